package rfc2136

import (
	"fmt"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// With a low latency, smaller messages need less time in total. fill puts pending units, here one name each, into the next message,
// and returns their number.
func TestMessagesAreSmallerWithLowLatency(t *testing.T) {
	t.Parallel()
	const allUnits, smallMessage = 1000, 400
	const unknown = 0
	for roundTrip, want := range map[time.Duration]int{
		unknown:                allUnits,
		100 * time.Microsecond: smallMessage,
		20 * time.Millisecond:  allUnits,
	} {
		s := &session{server: &server{}, zone: "example.org", conn: &connection{}, scope: recordScope(), roundTrip: roundTrip}
		r := &run{session: s, limit: allUnits}
		for i := range allUnits {
			host := &backend.RRset{
				Key: backend.Key{Name: fmt.Sprintf("host%d.example.org", i), Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1"},
			}
			r.pending = append(r.pending, &unit{changes: []backend.Change{{New: host}}})
		}
		if _, n := r.fill(); n != want {
			t.Errorf("a server that answers after %s is given %d names at a time, want %d", roundTrip, n, want)
		}
	}
}
