package takeover

import (
	"bytes"
	"fmt"
	"io"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

func TestInvalidNamesAreRefusedBeforeAnythingIsRead(t *testing.T) {
	for _, name := range []string{
		"", " ", ".", "a..example.org", "a.example.org,b.example.org", "a.example.org b.example.org", "https://a.example.org",
		"ingress/shop/front", "shop?.example.org", "**.example.org", "{{namespace}}.example.org", "\ufffd.example.org",
	} {
		err := Run(t.Context(), "test", []string{"--config=missing.yaml", "www.example.org", name}, nil, io.Discard, io.Discard)
		if want := fmt.Sprintf("name %q: must be one host name", name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestOnlySelectedNamesAreChanged(t *testing.T) {
	const (
		ownedBy = " TXT heritage=external-dns,external-dns/owner="
		zone    = "$ORIGIN example.org.\n$TTL 300\n@ SOA ns host 1 2 3 4 5\n@ NS ns\n" +
			"www A 10.0.0.1\nblog A 10.0.0.1\n*.apps A 10.0.0.1\none.apps A 10.0.0.1\nxn--bcher-kva A 10.0.0.1\nmanual A 10.0.0.1\n" +
			"own A 203.0.113.10\na-own" + ownedBy + "default\n" +
			"moved A 10.0.0.1\na-moved" + ownedBy + "blue\n" +
			"gone A 10.0.0.1\na-gone" + ownedBy + "blue\n" +
			"needed A 10.0.0.1\na-needed" + ownedBy + "blue\n"
		requests = `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: shop}
spec:
  rules: [{host: www.example.org}, {host: blog.example.org}, {host: "*.apps.example.org"}, {host: one.apps.example.org},
    {host: xn--bcher-kva.example.org}, {host: own.example.org}, {host: new.example.org}, {host: moved.example.org}]
`
	)
	for _, c := range []struct {
		args    string
		changed string // the first labels of the records that are written or deleted, sorted
		output  string // a part of the output or the error
		fails   bool
	}{
		{args: "www.example.org", changed: "a-www", output: "1 name belongs"},
		{args: "--yes WWW.example.org. bücher.example.org", changed: "a-www a-xn--bcher-kva", output: "2 names belong"},
		{args: "*.apps.example.org", changed: "a-any.apps a-one.apps"},
		{args: `\*.apps.example.org`, changed: "a-any.apps"},
		{args: "www.example.org own.example.org", changed: "a-www", output: "own.example.org needs no takeover"},
		{args: "new.example.org", output: "new.example.org needs no takeover"},
		{args: "moved.example.org", output: "moved.example.org is left"},
		{args: "www.example.org wwww.example.org", output: `"wwww.example.org" matches no name`, fails: true},
		{args: "manual.example.org", output: `"manual.example.org" matches no name`, fails: true},
		{args: "*.example.net", output: `"*.example.net" matches no name`, fails: true},
		{args: "-- www.example.org", output: "www.example.org", fails: true},
		{args: "moved.example.org --from-owner=blue", changed: "a-moved"},
		{args: "www.example.org --from-owner=blue --skip-unowned", output: `owner "blue" has no record`},
		{args: "gone.example.org --from-owner=blue --delete-unrequested", changed: "a-gone gone", output: "Deleted 1 name"},
	} {
		t.Run(c.args, func(t *testing.T) {
			changed, output, err := runOn(t, zone, requests, strings.Fields(c.args)...)
			if got := strings.Join(changed, " "); got != c.changed || (err != nil) != c.fails || !strings.Contains(output, c.output) {
				t.Errorf("it changes %q and returns %v, want %q and %q in:\n%s", got, err, c.changed, c.output, output)
			}
		})
	}
}

// runOn runs the command on a zone file. It returns the sorted names of the changed records, and the output with the error.
func runOn(t *testing.T, zone, manifests string, args ...string) (changed []string, output string, _ error) {
	t.Helper()
	dir := t.TempDir()
	write := func(name, content string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	path := write("db.example.org", zone)
	cluster := write("kubeconfig", fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: c,
  contexts: [{name: c, context: {cluster: c}}], clusters: [{name: c, cluster: {server: %q}}]}`, serve(t, manifests)))
	args = append([]string{"--yes", "--config=" + write("config.yaml", toFile(dir)), "--kubeconfig=" + cluster}, args...)
	if !slices.Contains(args, "--") {
		args = append(args, "--")
	}
	var out bytes.Buffer
	runErr := Run(t.Context(), "test", append(args, "--source=ingress", "--txt-wildcard-replacement=any"), nil, &out, io.Discard)

	after, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	oldRecords, newRecords := recordsIn(t, zone), recordsIn(t, string(after))
	for _, record := range slices.Concat(oldRecords, newRecords) {
		if !slices.Contains(oldRecords, record) || !slices.Contains(newRecords, record) {
			changed = append(changed, strings.TrimSuffix(strings.Fields(record)[0], ".example.org."))
		}
	}
	slices.Sort(changed)
	return slices.Compact(changed), fmt.Sprint(&out, runErr), runErr
}

// recordsIn returns the records of a zone file, without the SOA record.
func recordsIn(t *testing.T, zone string) (records []string) {
	t.Helper()
	parser := dns.NewZoneParser(strings.NewReader(zone), "example.org.", "")
	for record, ok := parser.Next(); ok; record, ok = parser.Next() {
		if record.Header().Rrtype != dns.TypeSOA {
			records = append(records, record.String())
		}
	}
	if err := parser.Err(); err != nil {
		t.Fatal(err)
	}
	return records
}

// serve returns the URL of an API server with the objects of some manifests.
func serve(t *testing.T, manifests string) string {
	t.Helper()
	objects, problems := manifest.Read(manifest.Input{
		Paths:   []string{"-"},
		Stdin:   strings.NewReader(manifests),
		Address: netip.MustParseAddr("10.0.0.1"),
	})
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	const immediately = -1 // watches must not be buffered
	server := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(*httputil.ProxyRequest) {}, Transport: objects.Config().Transport, FlushInterval: immediately,
	})
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	return server.URL
}

func TestOnlySelectedSharedNamesAreChanged(t *testing.T) {
	command := start(t, strings.Replace(hub, "target: hub}", "target: hub, share: true}", 1), shop, "blue")
	zone := command.Backend(0).(*memory.Backend)
	put := func(name, typ, value string) {
		zone.Put("example.org", backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: []string{value}})
	}
	for _, host := range []string{"old.example.org", "api.example.org"} {
		put(host, "A", "203.0.113.1")
		put("a-"+host, "TXT", "heritage=external-dns,external-dns/owner=shared-by-clusters")
		put("_shared."+host, "TXT", `spokedns-share/1 {"cluster":"blue","records":[{"type":"A","ttl":60,"values":["203.0.113.1"]},`+
			`{"name":"a-`+host+`","type":"TXT","ttl":60,"values":["heritage=external-dns,external-dns/owner=blue"]}]}`)
	}
	if err := command.Synchronize(t.Context()); err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]int{"old.example.org": 1, "*.example.org": 2} {
		var err error
		if command.selected, err = parseSelection([]string{name}); err != nil {
			t.Fatal(err)
		}
		found, err := command.findShared(t.Context(), time.Now())
		if err != nil || len(found) != 1 || len(found[0].removals) != want {
			t.Fatalf("%s: got %+v and %v, want %d removals", name, found, err, want)
		}
		if keepsHeartbeat := command.leavesSharedNames(found[0].zone); keepsHeartbeat != (want == 1) {
			t.Errorf("%s: the heartbeat is kept: %t", name, keepsHeartbeat)
		}
	}
}
