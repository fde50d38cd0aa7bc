package clouddns_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
)

// chaosNames is the number of names that the test changes.
const chaosNames = 20

// chaos is a zone that other clients change, too, in a service that sometimes fails.
type chaos struct {
	random *rand.Rand
	server *clouddnstest.Server
	b      backend.Backend
}

// Every change is made or has an error, changes of other clients are kept, and without failures the zone becomes as intended.
func TestChaos(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s, c := startFake(t)
			c.BatchSize = 10
			s.Limit(func(l *clouddnstest.Limits) {
				l.Page = 9
				l.Additions = 8
				l.VagueMessage = seed%2 == 0
				l.IndexedMessage = seed == 1
			})
			z := &chaos{random: rand.New(rand.NewPCG(seed, 7)), server: s, b: openBackend(t, c)}
			for range sampletest.Size(12) {
				z.round(t)
			}
		})
	}
}

func (z *chaos) round(t *testing.T) {
	t.Helper()
	changes := z.plan(mustList(t, z.b), z.intended())
	theirs := z.changeAsOthers()
	z.injectRandomFault()
	err := z.b.Apply(t.Context(), zone, changes)
	z.server.Heal()
	z.check(t, changes, theirs, err)

	want := z.intended()
	mustApply(t, z.b, z.plan(mustList(t, z.b), want))
	if left := z.plan(mustList(t, z.b), want); len(left) != 0 {
		t.Fatalf("%d changes are left after an Apply without faults, the first is %s", len(left), left[0].Key())
	}
}

// intended returns random records: for each name a CNAME, addresses of one or both families, or nothing, with their ownership records.
func (z *chaos) intended() map[backend.Key]backend.RRset {
	want := map[backend.Key]backend.RRset{}
	add := func(r backend.RRset) { want[r.Key] = r }
	for i := range chaosNames {
		label := fmt.Sprintf("n%d", i)
		value := fmt.Sprintf("192.0.2.%d", z.random.IntN(3))
		switch z.random.IntN(4) {
		case 0:
			continue
		case 1:
			add(set(label, "CNAME", "lb.example.net"))
		case 2:
			add(set(label, "A", value))
			add(set(label, "AAAA", "2001:db8::1"))
		case 3:
			add(set(label, "A", value, "192.0.2.9"))
		}
		add(set("own-"+label, "TXT", "owner "+label))
	}
	return want
}

func (z *chaos) plan(have []backend.RRset, want map[backend.Key]backend.RRset) []backend.Change {
	var changes []backend.Change
	seen := map[backend.Key]bool{}
	for _, old := range have {
		seen[old.Key] = true
		next, ok := want[old.Key]
		switch {
		case !ok:
			changes = append(changes, backend.Change{Old: &old, Unit: unitOf(old.Name)})
		case !next.Same(&old) || next.TTL != old.TTL:
			changes = append(changes, backend.Change{Old: &old, New: &next, Unit: unitOf(old.Name)})
		}
	}
	for key, next := range want {
		if !seen[key] {
			changes = append(changes, backend.Change{New: &next, Unit: unitOf(key.Name)})
		}
	}
	return changes
}

func unitOf(name string) string { return strings.TrimPrefix(name, "own-") }

// changeAsOthers changes records as another client and returns them.
func (z *chaos) changeAsOthers() map[backend.Key]backend.RRset {
	theirs := map[backend.Key]backend.RRset{}
	for range z.random.IntN(4) {
		label := fmt.Sprintf("n%d", z.random.IntN(chaosNames))
		if find(z.server, label, "CNAME") != nil {
			continue // the service rejects an address beside a CNAME
		}
		r := set(label, "A", fmt.Sprintf("198.51.100.%d", z.random.IntN(200)))
		z.server.Put(project, "main", record(r))
		theirs[r.Key] = r
	}
	if z.random.IntN(3) == 0 {
		z.server.Remove(project, "main", fmt.Sprintf("own-n%d.%s.", z.random.IntN(chaosNames), zone), "TXT")
	}
	return theirs
}

func (z *chaos) injectRandomFault() {
	f := clouddnstest.Fault{Operation: "changes.create", After: z.random.IntN(4)}
	switch z.random.IntN(6) {
	case 0:
		f.LoseReply = true
	case 1:
		f.Status = http.StatusServiceUnavailable
	case 2:
		f.Status, f.Reason = http.StatusNotImplemented, "notImplemented" // is not repeated
	case 3:
		f.Status, f.Reason = http.StatusBadRequest, "invalid"
		f.Message = "Bad Request" // names no record set
	default: // no fault in two of six rounds
		return
	}
	z.server.Fail(f)
}

// check compares the existing records with the changes and their errors.
func (z *chaos) check(t *testing.T, changes []backend.Change, theirs map[backend.Key]backend.RRset, err error) {
	t.Helper()
	failed := map[backend.Key]bool{}
	if err != nil {
		for _, e := range backend.Errors(err) {
			failed[e.Key] = true
		}
	}
	if failed[backend.Key{}] {
		t.Fatalf("unexpected error about the whole zone: %v", err)
	}
	existing := map[backend.Key]backend.RRset{}
	for _, r := range mustList(t, z.b) {
		existing[r.Key] = r
	}
	for _, c := range changes {
		got, exists := existing[c.Key()]
		made := !exists
		if c.New != nil {
			made = exists && got.Same(c.New)
		}
		if !made && !failed[c.Key()] {
			t.Fatalf("%s was not made and not reported: it is %q; %v", c.Key(), got.Values, err)
		}
	}
	for key, r := range theirs {
		if got := existing[key]; !got.Same(&r) {
			t.Fatalf("%s is %q, but another client wrote %q after the listing", key, got.Values, r.Values)
		}
	}
}
