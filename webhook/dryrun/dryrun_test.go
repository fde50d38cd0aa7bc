package dryrun

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// configWithDetection returns a configuration that publishes a site's address, and allows the webhook to detect it.
func configWithDetection(t *testing.T) string {
	t.Helper()
	source := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the simulation queried a source for the WAN address")
	}))
	t.Cleanup(source.Close)
	return strings.ReplaceAll(`
views:
  - name: public
    zones: [example.org]
    backend: {memory: {}}
    rules: [{action: rewrite, target: site}]
targets: {site: {wanIP: {namespace: dns, detect: {sources: ["a=URL", "b=URL", "c=URL"]}}}}
`, "URL", source.URL)
}

// A dry run runs on the user's machine, so it would detect that machine's address instead of the site's.
func TestADryRunDetectsNoAddress(t *testing.T) {
	const manifests = "apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: web}\nspec: {rules: [{host: www.example.org}]}\n"
	objects, problems := manifest.Read(manifest.Input{Paths: []string{"-"}, Stdin: strings.NewReader(manifests)})
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	f, err := config.Decode("config.yaml", []byte(configWithDetection(t)), backendkind.All())
	if err != nil {
		t.Fatal(err)
	}

	settings := Settings{Invocation: &commandline.Invocation{}, Cluster: objects.Config(), Log: slog.New(slog.DiscardHandler)}
	s, err := settings.Start(t.Context(), f)
	if err != nil {
		t.Fatal(err)
	}
	s.Stop() // the source in the configuration fails the test if it was queried
}

// Outside a pod, a dry run reads the WAN address in external-dns's namespace, unless the target has a namespace.
func TestWANIPNamespaceDefaultsToThatOfExternalDNS(t *testing.T) {
	const outsideAPod, leftUnset = "", ""
	for podNamespace, want := range map[string]string{outsideAPod: "edge", "dns": leftUnset} {
		t.Setenv("POD_NAMESPACE", podNamespace)
		settings := Settings{Invocation: &commandline.Invocation{}}
		if err := settings.UseFlagsOf(t.Context(), Like{Namespace: "edge"}); err != nil {
			t.Fatal(err)
		}
		f := settings.Effective(&config.File{Targets: tree.Targets{
			"site": {WANIP: &tree.WANIP{Detect: &tree.Detect{}}}, "named": {WANIP: &tree.WANIP{Namespace: "wan"}},
		}})
		site, named := f.Targets["site"].WANIP, f.Targets["named"].WANIP
		if site.Namespace != want || site.Detect != nil || named.Namespace != "wan" {
			t.Errorf("in namespace %q: %+v and %+v, want namespaces %q and wan, and no detection", podNamespace, site, named, want)
		}
	}
}

func TestInThePodADryRunDetectsTheAddress(t *testing.T) {
	settings := Settings{Invocation: &commandline.Invocation{Flags: commandline.Flags{Config: commandline.ChartConfig}}}
	f := settings.Effective(&config.File{Targets: tree.Targets{"site": {WANIP: &tree.WANIP{Detect: &tree.Detect{}}}}})
	if f.Targets["site"].WANIP.Detect == nil {
		t.Error("the dry run would hold the names that the webhook publishes")
	}
}

func TestInThePodADryRunHasTheFlagsOfTheChart(t *testing.T) {
	t.Setenv("FLAGS_OF_EXTERNAL_DNS",
		`["--policy=sync", "--fqdn-template={{.Name}}.example.org", "--source=node", "--of-a-fork", "--domain-filter=$(SECRET)"]`)
	inPod := &commandline.Invocation{Flags: commandline.Flags{Config: commandline.ChartConfig}}
	settings := Settings{Invocation: inPod, Flags: []string{"--policy=upsert-only"}}
	err := settings.UseFlagsOf(t.Context(), Like{})
	if want := []string{"--policy=upsert-only", "--fqdn-template={{.Name}}.example.org"}; err != nil || !slices.Equal(settings.Flags, want) {
		t.Errorf("got %q and %v, want %q", settings.Flags, err, want)
	}
}
