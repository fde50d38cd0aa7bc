package manifest_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/source"
	"sigs.k8s.io/external-dns/source/annotations"
	"sigs.k8s.io/external-dns/source/types"
	"sigs.k8s.io/external-dns/source/wrappers"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

const address = "203.0.113.7"

func TestMain(m *testing.M) {
	annotations.SetAnnotationPrefix("external-dns.alpha.kubernetes.io/")
	m.Run()
}

// read parses the manifests in paths, or in text if there are no paths. Any problem fails the test.
func read(t *testing.T, text string, paths ...string) *manifest.Objects {
	t.Helper()
	if paths == nil {
		paths = []string{"-"}
	}
	objects, problems := manifest.Read(manifest.Input{Paths: paths, Stdin: strings.NewReader(text), Address: netip.MustParseAddr(address)})
	for _, p := range problems {
		t.Error(p)
	}
	return objects
}

// endpoints returns what external-dns's sources publish for the objects, as "name type targets".
func endpoints(t *testing.T, objects *manifest.Objects, sources ...string) []string {
	t.Helper()
	cfg, err := source.NewSourceConfig(&upstream.Config{Sources: sources, GatewayListenerSets: true},
		source.WithClientGenerator(externaldns.Clients(objects.Config())))
	if err != nil {
		t.Fatal(err)
	}
	built, err := wrappers.Build(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	found, err := built.Endpoints(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	all := []string{}
	for _, e := range found {
		all = append(all, fmt.Sprintf("%s %s %s", e.DNSName, e.RecordType, strings.Join(e.Targets, ",")))
	}
	slices.Sort(all)
	return all
}

// claims returns what the webhook reads from the objects.
func claims(t *testing.T, objects *manifest.Objects) claim.Facts {
	t.Helper()
	watcher, err := watch.New(watch.Config{Client: objects.Config(), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = watcher.Run(t.Context()) }()
	for range 1000 { // about ten seconds
		if err = watcher.Synced(); err == nil {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	for _, s := range watcher.Status() {
		if s.State != watch.Synced {
			t.Errorf("%+v", s)
		}
	}
	return watcher.Snapshot()
}

func TestAnObjectThatIsBeingDeletedGetsNoAddress(t *testing.T) {
	objects := read(t, `
apiVersion: v1
kind: Service
metadata: {name: mqtt, deletionTimestamp: "2026-01-01T00:00:00Z", annotations: {external-dns.kubernetes.io/hostname: mqtt.example.org}}
spec: {type: LoadBalancer, loadBalancerIP: 203.0.113.1}`)
	if got := endpoints(t, objects, types.Service); len(got) > 0 || len(objects.WithAssumedAddress) > 0 {
		t.Errorf("got %v, and an assumed address for %v", got, objects.WithAssumedAddress)
	}
}

// external-dns and the webhook find the same five hosts in the demo's samples, in each input format. Without a status, the objects get
// the assumed address.
func TestSamplesOfDemo(t *testing.T) {
	const samples = "../../command/demo/samples"
	var text string
	for _, name := range []string{"admin", "api", "gateways", "mqtt", "shop", "wiki"} {
		sample, err := os.ReadFile(filepath.Join(samples, name+".yaml"))
		if err != nil {
			t.Fatal(err)
		}
		text += string(sample) + "\n---\n"
	}
	text = regexp.MustCompile(`(?m)^status: .*\n`).ReplaceAllString(text, "") // like manifests in git

	emptyList := asList(t, "kind: None") // asList skips documents without metadata
	for name, objects := range map[string]*manifest.Objects{
		"unchanged":           read(t, text),
		"as from kubectl get": read(t, asList(t, text)),
		"several JSON values": read(t, strings.ReplaceAll(asList(t, text), "\n", "")+emptyList),
		"a file from Windows": read(t, "", folder(t, map[string]string{"a/samples.yml": "\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n")})),
	} {
		if objects.Count != 8 || len(objects.WithAssumedAddress) != 5 {
			t.Errorf("%s: got %d objects, and %s with the assumed address; want 8 and 5", name, objects.Count, objects.WithAssumedAddress)
		}

		want := []string{
			"admin.example.org A " + address,
			"api.example.org A " + address,
			"mqtt.example.org A " + address,
			"shop.example.org A " + address,
			"wiki.example.org A " + address,
		}
		if diff := cmp.Diff(want, endpoints(t, objects, types.Ingress, types.Service, types.GatewayHttpRoute)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}

		facts := claims(t, objects)
		for host, kind := range map[string]string{
			"admin.example.org": "ingress", "api.example.org": "httproute", "mqtt.example.org": "service", "shop.example.org": "ingress",
			"wiki.example.org": "httproute",
		} {
			if got := facts.ByHost(host); len(got) != 1 || got[0].Kind != kind || !slices.Equal(got[0].Targets, []string{address}) {
				t.Errorf("%s: %s is requested by %+v, want one %s with %s", name, host, got, kind, address)
			}
		}
	}
}

// asList returns the documents as one List, like kubectl get -o json.
func asList(t *testing.T, text string) string {
	t.Helper()
	items := []any{}
	for part := range strings.SplitSeq(text, "\n---\n") {
		var item map[string]any
		if err := yaml.Unmarshal([]byte(part), &item); err != nil {
			t.Fatal(err)
		}
		if item["metadata"] != nil {
			items = append(items, item)
		}
	}
	list, err := json.MarshalIndent(map[string]any{
		"apiVersion": "v1", "kind": "List", "metadata": map[string]any{"resourceVersion": ""}, "items": items,
	}, "", "    ")
	if err != nil {
		t.Fatal(err)
	}
	return string(list)
}

func folder(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
