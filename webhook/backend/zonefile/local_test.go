package zonefile_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/backendtest"
	"github.com/spokedns/spokedns/webhook/backend/zonefile"
)

func TestMissingFileOfALocalServerIsCreated(t *testing.T) {
	t.Parallel()
	directory := t.TempDir()
	b := openLocal(t, directory)
	expectInFile := func(zone, want string) {
		t.Helper()
		if text, err := os.ReadFile(filepath.Join(directory, "db."+zone)); !strings.Contains(string(text), want) {
			t.Errorf("%s: got %q, %v; want %q", zone, text, err, want)
		}
	}

	if _, err := b.List(t.Context(), "a.example"); err != nil {
		t.Fatal(err)
	}
	if files, err := os.ReadDir(directory); len(files) > 0 || err != nil {
		t.Errorf("a listing has written %v, %v", files, err)
	}

	www := &backend.RRset{Key: backend.Key{Name: "www.a.example", Type: "A"}, Values: []string{"10.0.0.1"}}
	if err := b.Apply(t.Context(), "a.example", []backend.Change{{New: www}}); err != nil {
		t.Fatal(err)
	}
	for _, zone := range []string{"a.example", "b.example"} {
		if err := b.Create(t.Context(), zone); err != nil {
			t.Fatal(err)
		}
		expectInFile(zone, "IN NS ns."+zone+".\n")
		expectInFile(zone, "@ 5 IN SOA ")
	}
	expectInFile("a.example", "www.a.example. 300 IN A 10.0.0.1\n")
}

func TestNSRecordOfALocalServerIsNoAlias(t *testing.T) {
	t.Parallel()
	aliasTo := func(target string) *backend.RRset {
		return &backend.RRset{Key: backend.Key{Name: "ns.db.example", Type: "CNAME"}, Values: []string{target}}
	}
	first, second := aliasTo("lb1.example.net"), aliasTo("lb2.example.net")
	for file, want := range map[string][]string{
		"":       {"lb1.example.net", "lb2.example.net", "ns.db.example"},
		smallest: {"ns1.example.net", "ns1.example.net", "ns1.example.net"},
	} {
		directory := t.TempDir()
		if file != "" {
			save(t, filepath.Join(directory, "db.db.example"), file)
		}
		b := openLocal(t, directory)
		for i, change := range []backend.Change{{New: first}, {Old: first, New: second}, {Old: second}} {
			err := b.Apply(t.Context(), "db.example", []backend.Change{change})
			if got := servedText(t, directory); err != nil || strings.Count(got, " NS ") != 1 || !strings.Contains(got, " NS "+want[i]+".\n") {
				t.Errorf("got %q, %v; want only the name server %s", got, err, want[i])
			}
		}
	}
}

func TestConformanceOfALocalServer(t *testing.T) {
	t.Parallel()
	backendtest.Run(t, backendtest.Harness{Fresh: func(t *testing.T) backendtest.Subject {
		directory := t.TempDir()
		return backendtest.Subject{
			Backend: openLocal(t, directory), Zone: "zone.example", Other: "other.example",
			Reopen: func(t *testing.T) backend.Backend { return openLocal(t, directory) },
		}
	}})
}

func openLocal(t *testing.T, directory string) *zonefile.Backend {
	t.Helper()
	b, err := zonefile.New(zonefile.Config{Directory: directory, LocalServer: "ns.*"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b
}
