package view

import (
	"hash/maphash"
	"strconv"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// If a creation and a deletion have the same hash, a name that returns causes a false warning.
func TestDifferentChangesAreNoRepeats(t *testing.T) {
	const changes, tolerated = 1_000_000, 1 // the seed is random, so a collision remains possible
	r := repeats{seed: maphash.MakeSeed(), last: map[uint32]repeat{}}
	change := &write.Entry{View: &zones.View{}, Key: backend.Key{Name: "www.example.org", Type: "TXT"}, New: &backend.RRset{}}
	repeated := 0
	for i := range changes {
		change.New.Values = []string{strconv.Itoa(i)}
		if r.count(change) > 1 {
			repeated++
		}
	}
	if repeated > tolerated {
		t.Errorf("%d of %d different changes count as repeats, want at most %d", repeated, changes, tolerated)
	}
}
