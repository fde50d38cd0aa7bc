package share

import (
	"log/slog"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
)

// clusterAboutToShare returns a cluster that has published www.example.org for itself, and whose rules now share the name. The name
// becomes shared in its next call of maintain.
func clusterAboutToShare(w *world) *cluster {
	blue := &cluster{
		world: w, registry: registryOf("blue"), monitor: HeartbeatMonitor{Timeout: DefaultTimeout},
		wants: map[string]string{"www.example.org": "203.0.113.1"}, unshared: true,
	}
	blue.synchronize()
	blue.unshared = false
	return blue
}

// The address of a name changes while the name becomes shared: the new one stays.
func TestAnAddressChangeIsKeptWhileTheNameBecomesShared(t *testing.T) {
	for _, maintainFirst := range []bool{true, false} {
		moveAndShare(t, maintainFirst)
	}
}

// moveAndShare lets two operations race: maintain, which shares the name, and a change of its address. The first one reads the zone, and
// is overtaken by the second one just before it writes.
func moveAndShare(t *testing.T, maintainFirst bool) {
	w := newZone(t)
	blue := clusterAboutToShare(w)

	address := w.existing("www.example.org", "A")
	moved := *address
	moved.Values = []string{"203.0.113.9"}
	move := func() {
		change := []backend.Change{{Old: address, New: &moved, Unit: address.Name}} // as a failover does, without the ownership record
		if err := w.zone(blue.registry).Apply(t.Context(), slog.New(slog.DiscardHandler), w, change, blue.policies()); err != nil {
			t.Error(err)
		}
	}

	first, second := blue.maintain, move
	if !maintainFirst {
		first, second = move, blue.maintain
	}
	w.beforeWrite = second
	first()

	for range 3 {
		blue.maintain()
		if r := w.existing("www.example.org", "A"); r.Values[0] != "203.0.113.9" {
			t.Fatalf("the former address is back:\n%s", w)
		}
	}
	if w.zone(blue.registry).Names["www.example.org"] == nil {
		t.Errorf("the name is not shared:\n%s", w)
	}
}

func TestARecordThatIsCreatedWhileTheNameBecomesSharedIsSharedToo(t *testing.T) {
	const host = "www.example.org"
	w := newZone(t)
	blue := clusterAboutToShare(w)

	address := set(host, "AAAA", "2001:db8::1")
	ownerTXT := set(blue.registry.TextName(host, "AAAA"), "TXT", blue.registry.Text())
	w.beforeWrite = func() { // external-dns creates the record after maintain has read the zone
		creation := []backend.Change{{New: &address, Unit: host}, {New: &ownerTXT, Unit: host}}
		if err := w.zone(blue.registry).Apply(t.Context(), slog.New(slog.DiscardHandler), w, creation, blue.policies()); err != nil {
			t.Error(err)
		}
	}
	blue.maintain()

	z := w.zone(blue.registry)
	isInAnswer := find(z.Names[host].Answer, address.Key) >= 0
	hasSharedOwner := z.ownerIn(ownerTXT.Key) == Owner
	if !isInAnswer || !hasSharedOwner {
		t.Errorf("the AAAA record is not shared:\n%s", w)
	}
}

// newZone returns a zone with these records, and without clusters.
func newZone(t *testing.T, records ...backend.RRset) *world {
	b, err := memory.New(memory.Config{Zones: []string{zoneName}})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		b.Put(zoneName, r)
	}
	return &world{Backend: b, now: time.Unix(1_800_000_000, 0)}
}

// When a cluster begins to share a name, all its existing records are shared: external-dns can still change and delete them.
func TestExistingRecordsAreSharedCompletely(t *testing.T) {
	const host = "www.example.org"
	registry := registryOf("blue")
	address, mail := set(host, "A", "203.0.113.1"), set(host, "MX", "10 mx.example.org")
	ownerTXT := func(typ string) backend.RRset { return set(registry.TextName(host, typ), "TXT", registry.Text()) }
	for _, c := range []struct {
		name     string
		existing []backend.RRset
		requests []backend.RRset // what external-dns creates before the name is shared
	}{
		{name: "owned by the cluster", existing: []backend.RRset{address, ownerTXT("A")}},
		{name: "of several types", existing: []backend.RRset{address, mail, ownerTXT("A"), ownerTXT("MX")}},
		{name: "written by hand, and taken over", existing: []backend.RRset{address}, requests: []backend.RRset{ownerTXT("A")}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newZone(t, c.existing...)
			blue := &cluster{
				world: w, registry: registry, monitor: HeartbeatMonitor{Timeout: DefaultTimeout},
				wants: map[string]string{host: address.Values[0]},
			}
			apply := func(changes ...backend.Change) {
				t.Helper()
				for i := range changes {
					changes[i].Unit = host
				}
				if err := w.zone(registry).Apply(t.Context(), slog.New(slog.DiscardHandler), w, changes, blue.policies()); err != nil {
					t.Fatal(err)
				}
			}

			for _, r := range c.requests {
				apply(backend.Change{New: &r})
			}
			blue.maintain()
			if w.zone(registry).Names[host] == nil {
				t.Fatalf("the name is not shared:\n%s", w)
			}

			moved := set(host, "A", "203.0.113.9")
			apply(backend.Change{Old: &address, New: &moved})

			var deletions []backend.Change
			for _, r := range w.zone(registry).Own {
				deletions = append(deletions, backend.Change{Old: &r})
			}
			apply(deletions...)
			blue.maintain()
			if left := w.listed(); len(left) > 0 {
				t.Errorf("left behind:\n%s", w)
			}
		})
	}
}
