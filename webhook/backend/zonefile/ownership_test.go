package zonefile_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

const ownershipText = "heritage=external-dns,external-dns/owner=dns,external-dns/resource=ingress/shop/front"

func TestLocalServerGetsNoOwnershipRecords(t *testing.T) {
	t.Parallel()
	token := strings.Repeat("QUJD", 30)
	for name, c := range map[string]struct {
		name     string
		values   []string
		isServed bool
	}{
		"ownership record":           {"_owner-a.www.db.example", []string{ownershipText}, false},
		"encrypted ownership record": {"_owner-a.www.db.example", []string{token}, false},
		"token of an object":         {"www.db.example", []string{token}, true},
		"owner beside another value": {"www.db.example", []string{ownershipText, "v=spf1 -all"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			directory := t.TempDir()
			text := &backend.RRset{Key: backend.Key{Name: c.name, Type: "TXT"}, Values: c.values}
			if err := openLocal(t, directory).Apply(t.Context(), "db.example", []backend.Change{{New: text, Unit: "www.db.example"}}); err != nil {
				t.Fatal(err)
			}
			if got := strings.Contains(servedText(t, directory), c.values[0]); got != c.isServed {
				t.Errorf("served: got %t, want %t", got, c.isServed)
			}
			expectTexts(t, openLocal(t, directory), c.name)

			if err := openLocal(t, directory).Apply(t.Context(), "db.example", []backend.Change{{Old: text}}); err != nil {
				t.Fatal(err)
			}
			expectTexts(t, openLocal(t, directory))
		})
	}
}

// A volume can outlive the pod, and have a file in the first format, or manual records.
func TestOwnershipRecordsLeaveAnExistingFile(t *testing.T) {
	t.Parallel()
	const records = "note TXT manual\nwww.db.example. 300 IN A 10.0.0.1\n"
	directory := t.TempDir()
	save(t, filepath.Join(directory, "db.db.example"), smallest+records+`_owner-a.www.db.example. 300 IN TXT "`+ownershipText+"\"\n")
	if err := openLocal(t, directory).Create(t.Context(), "db.example"); err != nil {
		t.Fatal(err)
	}
	if got := servedText(t, directory); !strings.HasSuffix(got, records) {
		t.Errorf("got %q, want it to end with %q", got, records)
	}
	expectTexts(t, openLocal(t, directory), "_owner-a.www.db.example", "note.db.example")
	expectTexts(t, open(t, directory), "_owner-a.www.db.example", "note.db.example") // the records keep their owner without localServer
}

func TestRecordIsNotServedWithoutItsOwner(t *testing.T) {
	t.Parallel()
	directory := t.TempDir()
	if err := os.Mkdir(filepath.Join(directory, ".spokedns-db_db_example-next"), 0o700); err != nil {
		t.Fatal(err)
	}
	err := openLocal(t, directory).Apply(t.Context(), "db.example", []backend.Change{
		{New: &backend.RRset{Key: backend.Key{Name: "www.db.example", Type: "A"}, Values: []string{"10.0.0.1"}}},
		{New: &backend.RRset{Key: backend.Key{Name: "a-www.db.example", Type: "TXT"}, Values: []string{ownershipText}}, Unit: "www.db.example"},
	})
	if got := servedText(t, directory); err == nil || strings.Contains(got, "www") {
		t.Errorf("got %q, %v; want an error and no record", got, err)
	}
}

// servedText returns all that CoreDNS's plugin auto would load from a directory.
func servedText(t *testing.T, directory string) string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(directory, "*db.*"))
	if len(paths) != 1 || err != nil {
		t.Fatalf("got %q, %v; want one zone file", paths, err)
	}
	text, err := os.ReadFile(paths[0])
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// expectTexts checks the sorted names of all TXT records.
func expectTexts(t *testing.T, b backend.Backend, want ...string) {
	t.Helper()
	sets, err := b.List(t.Context(), "db.example")
	var got []string
	for _, set := range sets {
		if set.Type == "TXT" {
			got = append(got, set.Name)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) || err != nil {
		t.Errorf("TXT records: got %q, %v; want %q", got, err, want)
	}
}
