package share

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/ownership"
)

// Removing a cluster keeps the records of all others, and the names that this cluster requests. Its external-dns then manages the records
// of which it has taken ownership.
func TestRemovingAClusterKeepsTheOthers(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w := newZone(t)
		addRandomClusters(rt, w)
		w.runFor(5 * time.Minute) // all clusters publish their names

		// Blue stops, and green removes it.
		blue, green := w.clusters[0], w.clusters[1]
		blue.running = false
		requested := func(host string) bool { return green.wants[host] != "" }
		if rapid.Bool().Draw(rt, "green requests another name") {
			green.wants["3.example.org"] = "203.0.113.2" // if only blue has published it so far, green takes its records
		}

		before := w.zone(green.registry)
		removals, err := before.Remove("blue", requested)
		if err != nil {
			rt.Fatal(err)
		}
		if overtaken, err := before.Write(t.Context(), slog.New(slog.DiscardHandler), w, Changes(removals)); overtaken || err != nil {
			rt.Fatalf("overtaken: %t, %v", overtaken, err)
		}

		after := w.zone(green.registry)
		for host, old := range before.Names {
			checkOnlyBlueIsRemoved(rt, w, old, after.Names[host], removals, requested(host))
		}

		// Where green has taken blue's record, it has exactly that record and its ownership record.
		for _, r := range removals {
			if !r.Taken {
				continue
			}
			own := after.Names[r.Host].recordsOf("green").Records
			hasTakenRecord := find(own, r.Records[0].Key) >= 0
			if !hasTakenRecord || len(own) != 2 {
				rt.Errorf("%s: green has %v, want %v and its ownership record", r.Host, own, r.Records)
			}
		}

		// Green's external-dns replaces blue's address in the records that green has taken.
		w.runFor(5 * time.Minute)
		for host, address := range green.wants {
			r := w.existing(host, "A")
			if r == nil || !slices.Contains(r.Values, address) || slices.Contains(r.Values, "203.0.113.1") {
				rt.Errorf("%s answers %v, want %s and not that of blue; the zone is\n%s", host, r, address, w)
			}
		}
		if strings.Contains(w.String(), `"cluster":"blue"`) {
			rt.Errorf("blue is left in the zone:\n%s", w)
		}
	})
}

// addRandomClusters adds blue, green and red, with the addresses 203.0.113.1, .2 and .3. Each requests some of four names.
func addRandomClusters(rt *rapid.T, w *world) {
	prefixes := []string{"", "_owner-%{record_type}."}
	for _, name := range []string{"blue", "green", "red"} {
		c := &cluster{
			world: w, monitor: HeartbeatMonitor{Timeout: DefaultTimeout}, wants: map[string]string{}, running: true,
			registry: ownership.New(ownership.Config{
				Registry: "txt", TXTOwnerID: name, TXTPrefix: rapid.SampledFrom(prefixes).Draw(rt, "prefix"),
			}),
		}
		for i := range 4 {
			if rapid.Bool().Draw(rt, name+" publishes") {
				c.wants[fmt.Sprintf("%d.example.org", i)] = fmt.Sprintf("203.0.113.%d", len(w.clusters)+1)
			}
		}
		w.clusters = append(w.clusters, c)
	}
}

// checkOnlyBlueIsRemoved compares a name before and after the removals. current is nil if the name is deleted.
func checkOnlyBlueIsRemoved(rt *rapid.T, w *world, old, current *Name, removals []Removal, isRequested bool) {
	host := old.Host
	i := slices.IndexFunc(removals, func(r Removal) bool { return r.Host == host })
	blueShared := old.hasRecordsOf("blue")
	hasRemoval := i >= 0
	blueRemains := current != nil && current.hasRecordsOf("blue")
	if blueShared != hasRemoval || blueRemains {
		rt.Fatalf("%s: blue shares it: %t, and it is in %v; the zone is\n%s", host, blueShared, removals, w)
	}
	if hasRemoval {
		isDeleted := current == nil
		wantDeleted := len(removals[i].Others) == 0 && !isRequested
		if isDeleted != wantDeleted {
			rt.Errorf("%s: the removal is %v, but the name is now %v", host, removals[i], current)
		}
	}
	for _, p := range old.Clusters {
		if p.Cluster != "blue" && current.recordsOf(p.Cluster).txt != p.txt {
			rt.Errorf("%s: the records of %s were changed: %v, %v", host, p.Cluster, p, current.recordsOf(p.Cluster))
		}
	}
}
