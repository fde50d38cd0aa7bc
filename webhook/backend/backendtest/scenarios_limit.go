package backendtest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
)

// limitScenarios test what a service limits by default.
func limitScenarios() []scenario {
	return []scenario{
		{"a full zone", checkFullZone},
		{"many zones", checkManyZones},
	}
}

func checkFullZone(t *testing.T, h Harness, _ *zone) {
	if h.Small == nil {
		t.Log("The service does not limit the size of a zone.")
		return
	}
	z := open(t, Harness{Fresh: h.Small})
	const records = 80
	first := z.fill(t, z.rrsets(t, hosts(records, 1)...))
	if len(first) == 0 || len(first) == records {
		t.Fatalf("%d of %d records are published, want a full zone", len(first), records)
	}

	// A new backend has not learned the limit, so it tries the new names, too.
	if z.Reopen != nil {
		z.Backend = z.Reopen(t)
	}
	want := z.rrsets(t, hosts(records, 2)...)
	moved := z.fill(t, want)
	for key := range first {
		if _, isPublished := moved[key]; !isPublished {
			t.Fatalf("%s has not followed its address", key)
		}
	}

	leaving := z.units[sortedKeys(moved)[0]]
	maps.DeleteFunc(want, func(key backend.Key, _ backend.RRset) bool { return z.units[key] == leaving })
	refilled := z.fill(t, want)
	const calls = 2 // names that are written at the same time can each get half of the room, and wait for the next call
	for i := 0; i < calls && len(refilled) < len(moved); i++ {
		refilled = z.fill(t, want)
	}
	if len(refilled) < len(moved) {
		t.Errorf("after the deletion of a name the zone has %d records, want %d, because another one has room", len(refilled), len(moved))
	}
}

// fill changes a zone that is too small for want, and returns its records. Each name must be as wanted, or be absent and have ErrFull.
func (z *zone) fill(t *testing.T, want map[backend.Key]backend.RRset) map[backend.Key]backend.RRset {
	t.Helper()
	changes := z.plan(z.list(t), want)
	slices.SortStableFunc(changes, func(a, b backend.Change) int { return backend.Growth(b) - backend.Growth(a) }) // the worst order
	waiting := map[string]bool{}
	for _, e := range backend.Errors(z.Backend.Apply(t.Context(), z.Zone, changes)) {
		if !errors.Is(e, backend.ErrFull) {
			t.Fatalf("got %v, want an error about a full zone", e)
		}
		for _, key := range append(e.Rest, e.Key) {
			waiting[z.units[key]] = true
		}
	}
	z.want = maps.Clone(want)
	maps.DeleteFunc(z.want, func(key backend.Key, _ backend.RRset) bool { return waiting[z.units[key]] })
	return z.requireListed(t, "in a full zone")
}

func sortedKeys(sets map[backend.Key]backend.RRset) []backend.Key {
	return slices.SortedFunc(maps.Keys(sets), compare)
}

func checkManyZones(t *testing.T, h Harness, z *zone) {
	b, zones := z.Backend, slices.DeleteFunc([]string{z.Zone, z.Other}, func(name string) bool { return name == "" })
	if h.Many != nil {
		const defaultZones = 200
		zones = make([]string, cmp.Or(h.Zones, sampletest.Size(defaultZones)))
		for i := range zones {
			zones[i] = fmt.Sprintf("customer%04d.example", i)
		}
		b = h.Many(t, zones)
	}

	recordOf := func(i int) *backend.RRset {
		key := backend.Key{Name: "www." + zones[i], Type: "A"}
		return &backend.RRset{Key: key, TTL: b.Limits().Clamp(time.Hour), Values: []string{fmt.Sprintf("10.0.%d.%d", i/256, i%256)}}
	}
	var group errgroup.Group
	for i, name := range zones {
		group.Go(func() error { return b.Apply(t.Context(), name, []backend.Change{{New: recordOf(i)}}) })
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	for i, name := range zones {
		requireEqual(t, "in "+name, map[backend.Key]backend.RRset{recordOf(i).Key: *recordOf(i)}, list(t, b, name))
	}
}
