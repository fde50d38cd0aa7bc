package zonecopy_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/backendtest"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/server/zonecopy"
)

// A copy behaves like any other backend, so that a simulation has the same result as the real changes.
func TestConformance(t *testing.T) {
	t.Parallel()
	backendtest.Run(t, backendtest.Harness{
		Unknown: "unknown.example",
		Fresh: func(t *testing.T) backendtest.Subject {
			zones := zonecopy.New(memoryZones(t))
			change := func(t *testing.T, zone string, key backend.Key, to *backend.RRset) {
				t.Helper()
				existing, err := zones.List(t.Context(), zone)
				if err != nil {
					t.Fatal(err)
				}
				c := backend.Change{New: to}
				for i := range existing {
					if existing[i].Key == key {
						c.Old = &existing[i]
					}
				}
				if err := zones.Apply(t.Context(), zone, []backend.Change{c}); err != nil {
					t.Fatal(err)
				}
			}
			return backendtest.Subject{
				Backend: zones, Zone: "zone.example", Other: "other.example",
				Put:    func(t *testing.T, zone string, r backend.RRset) { change(t, zone, r.Key, &r) },
				Remove: func(t *testing.T, zone string, key backend.Key) { change(t, zone, key, nil) },
			}
		},
	})
}

func memoryZones(t *testing.T) *memory.Backend {
	t.Helper()
	m, err := memory.New(memory.Config{Zones: []string{"zone.example", "other.example"}})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestOriginalIsNotChanged(t *testing.T) {
	t.Parallel()
	m := memoryZones(t)
	old := backend.RRset{Key: backend.Key{Name: "www.zone.example", Type: "A"}, Values: []string{"192.0.2.1"}}
	m.Put("zone.example", old)
	changed := old
	changed.Values = []string{"192.0.2.2"}
	zones := zonecopy.New(m)
	if err := zones.Apply(t.Context(), "zone.example", []backend.Change{{Old: &old, New: &changed}}); err != nil {
		t.Fatal(err)
	}

	before, after, err := zones.Zones(t.Context())
	hasOldBefore := len(before) == 1 && before[0].Same(&old)
	hasChangedAfter := len(after) == 1 && after[0].Same(&changed)
	if err != nil || !hasOldBefore || !hasChangedAfter {
		t.Errorf("got %v before the change and %v after it (%v), want %v and %v", before, after, err, old, changed)
	}
	if existing, err := m.List(t.Context(), "zone.example"); err != nil || len(existing) != 1 || !existing[0].Same(&old) {
		t.Errorf("the original zone has %v (%v), want %v", existing, err, old)
	}
}

func TestARecordThatIsAlsoListedInTheParentZoneCountsOnce(t *testing.T) {
	names := []string{"example.org", "dev.example.org"}
	source, err := memory.New(memory.Config{Zones: names})
	if err != nil {
		t.Fatal(err)
	}
	record := backend.RRset{Key: backend.Key{Name: "www.dev.example.org", Type: "A"}, TTL: time.Minute, Values: []string{"10.0.0.1"}}
	zones := zonecopy.New(source)
	for _, name := range names {
		source.Put(name, record)
		if _, err := zones.List(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	if err := zones.Apply(t.Context(), "dev.example.org", []backend.Change{{Old: &record}}); err != nil {
		t.Fatal(err)
	}
	if before, after, err := zones.Zones(t.Context()); len(before) != 1 || len(after) != 0 || err != nil {
		t.Errorf("before: %v, after: %v, error: %v; want one deleted record", before, after, err)
	}
}
