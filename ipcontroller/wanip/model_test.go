package wanip_test

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// The test simulates changes of the leader, errors of the server and manual edits. In all writes, sequences increase,
// histories only grow at their end, and no address is removed. At the end, the ConfigMap has the address that the last leader has
// detected.
func TestWritesStayConsistentUnderRandomFaults(t *testing.T) {
	addrs := []netip.Addr{v4, netip.MustParseAddr("9.9.9.9"), netip.MustParseAddr("1.1.1.1")}
	synctest.Test(t, func(t *testing.T) {
		// The wrapper hides the deadline of the test from rapid, because it is not in the time of the bubble.
		rapid.Check(struct{ *testing.T }{t}, func(t *rapid.T) {
			a := newAPIServer()
			// All leaders so far, by epoch. Deposed ones keep trying to write.
			leaders := []*wanip.Writer{writer(a, 0, wanip.IPv4)}
			anyLeader := func() *wanip.Writer { return rapid.SampledFrom(leaders).Draw(t, "leader") }
			var last wanip.State // of the last write that was checked
			checkAndClearWrites := func() {
				for _, cm := range a.writes {
					s, err := wanip.Decode(cm)
					if err != nil {
						t.Fatalf("written: %v", err)
					}
					checkSuccessor(t, last, s)
					last = s
				}
				a.writes = nil
			}

			// Errors of the leaders are expected here. Only what they write is checked.
			t.Repeat(map[string]func(*rapid.T){
				"wait":  func(*rapid.T) { time.Sleep(40 * time.Second) },
				"elect": func(*rapid.T) { leaders = append(leaders, writer(a, int64(len(leaders)), wanip.IPv4)) },
				"claim": func(t *rapid.T) { _, _ = anyLeader().Claim(t.Context()) },
				"report": func(t *rapid.T) {
					_, _ = anyLeader().Write(t.Context(), quorum(rapid.SampledFrom(addrs).Draw(t, "address")))
				},
				"canary": func(t *rapid.T) {
					_, _ = anyLeader().Write(t.Context(), canary(rapid.SampledFrom(addrs).Draw(t, "address")))
				},
				"hold": func(t *rapid.T) {
					_, _ = anyLeader().Write(t.Context(), wanip.Report{Family: wanip.IPv4, At: time.Now(), Status: wanip.Holding})
				},
				"check": func(t *rapid.T) { _, _ = anyLeader().Write(t.Context()) },
				"fault": func(t *rapid.T) {
					a.faults = rapid.SliceOfN(rapid.SampledFrom([]fault{none, refused, lost, hangs, conflict}), 1, 4).Draw(t, "faults")
				},
				"foreign edit": func(*rapid.T) {
					if a.stored(name) != nil {
						a.edit(name, a.foreignEdit)
					}
				},
				"": func(*rapid.T) { checkAndClearWrites() }, // rapid runs this after every action
			})

			// Without faults, a new leader publishes its address, and no earlier leader can write any more.
			a.faults = nil
			const finalEpoch = 1000 // higher than that of any leader above
			w := writer(a, finalEpoch, wanip.IPv4)
			if _, err := w.Claim(t.Context()); err != nil {
				t.Fatal(err)
			}
			if _, err := w.Write(t.Context(), quorum(v4)); err != nil {
				t.Fatal(err)
			}
			checkAndClearWrites()
			if ipv4, _ := last.At(time.Now()); ipv4.Addr != v4 || last.Epoch != finalEpoch {
				t.Fatalf("in the end the ConfigMap has %+v", last)
			}

			for _, deposed := range leaders {
				_, _ = deposed.Write(t.Context(), quorum(addrs[1]))
			}
			if len(a.writes) != 0 {
				t.Fatal("a deposed leader has written")
			}
		})
	})
}

// checkSuccessor checks that s may be written after last: it has a higher sequence, continues the history, and still has an address.
func checkSuccessor(t *rapid.T, last, s wanip.State) {
	if s.Sequence <= last.Sequence {
		t.Fatalf("sequence %d after %d", s.Sequence, last.Sequence)
	}
	added := newChanges(last, s)
	dropped := max(0, len(last.History)+len(added)-wanip.HistoryLength) // a full history loses its oldest changes
	wantHistory := slices.Concat(last.History[dropped:], added)
	if diff := cmp.Diff(wantHistory, s.History, equal()); diff != "" {
		t.Fatal("the history was rewritten:", diff)
	}
	if last.IPv4.Addr.IsValid() && !s.IPv4.Addr.IsValid() {
		t.Fatalf("the address was removed: %+v", s.IPv4)
	}
}

// newChanges returns the changes that s has in addition to last.
func newChanges(last, s wanip.State) (out []wanip.Change) {
	for _, c := range s.History {
		if c.Sequence > last.Sequence {
			out = append(out, c)
		}
	}
	return out
}
