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

const smallest = "@ 3600 IN SOA ns1.example.net. hostmaster.example.net. 1 7200 3600 1209600 3600\n@ 3600 IN NS ns1.example.net.\n"

func TestConformance(t *testing.T) {
	t.Parallel()
	withFiles := func(t *testing.T, text string, zones ...string) backendtest.Subject {
		directory := t.TempDir()
		for _, zone := range zones {
			save(t, filepath.Join(directory, "db."+zone), text)
		}
		return backendtest.Subject{
			Backend: open(t, directory), Zone: zones[0],
			Reopen: func(t *testing.T) backend.Backend { return open(t, directory) },
		}
	}
	backendtest.Run(t, backendtest.Harness{
		Unknown: "unknown.example",
		Fresh: func(t *testing.T) backendtest.Subject {
			s := withFiles(t, smallest, "zone.example", "other.example")
			s.Other = "other.example"
			return s
		},
		Small: func(t *testing.T) backendtest.Subject {
			const largest, room = 16 << 20, 2000
			return withFiles(t, smallest+strings.Repeat(strings.Repeat(" ", 1023)+"\n", largest/1024)[room:], "zone.example")
		},
		Many: func(t *testing.T, zones []string) backend.Backend { return withFiles(t, smallest, zones...).Backend },
	})
}

func open(t *testing.T, directory string) *zonefile.Backend {
	t.Helper()
	b, err := zonefile.New(zonefile.Config{Directory: directory})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b
}

func save(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
