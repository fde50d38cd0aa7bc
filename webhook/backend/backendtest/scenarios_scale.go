package backendtest

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
)

// scaleScenarios test large zones and concurrent calls.
func scaleScenarios() []scenario {
	return []scenario{
		{"random zone contents", checkRandomContents},
		{"many names", checkManyNames},
		{"concurrent writers of different names", checkWritersOfDifferentNames},
		{"concurrent writers of one name", checkWritersOfOneName},
		{"list is complete during concurrent writes", checkListDuringWrites},
	}
}

func checkRandomContents(t *testing.T, _ Harness, z *zone) {
	random := rand.New(rand.NewPCG(1, 1))
	const rounds = 12
	for range sampletest.Size(rounds) {
		z.syncTo(t, randomRecords(random)...)
	}
}

func checkManyNames(t *testing.T, h Harness, z *zone) {
	const defaultNames = 2000
	n := cmp.Or(h.Names, sampletest.Size(defaultNames))
	z.syncTo(t, hosts(n, 1)...)
	z.syncTo(t, hosts(n, 2)...)
	z.syncTo(t, hosts(n/2, 2)...)
	z.syncTo(t)
}

func checkWritersOfDifferentNames(t *testing.T, _ Harness, z *zone) {
	const writers = 8
	want := map[backend.Key]backend.RRset{}
	parts := make([][]backend.Change, writers)
	for w := range writers {
		for i := range 25 {
			set := z.rrset(t, a(fmt.Sprintf("w%d-h%d", w, i), "192.0.2.1"))
			want[set.Key] = set
			parts[w] = append(parts[w], backend.Change{New: &set})
		}
	}
	errs := make([]error, writers)
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() { errs[w] = z.Backend.Apply(t.Context(), z.Zone, parts[w]) })
	}
	wg.Wait()
	for w, err := range errs {
		if err != nil {
			t.Errorf("writer %d: %v", w, err)
		}
	}
	z.want = want
	z.requireListed(t, "after concurrent writers")
}

func checkWritersOfOneName(t *testing.T, _ Harness, z *zone) {
	const writers = 8
	errs := make([]error, writers)
	attempts := make([]backend.RRset, writers)
	for w := range writers {
		attempts[w] = z.rrset(t, a("contested", fmt.Sprintf("192.0.2.%d", w)))
	}
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() { errs[w] = z.Backend.Apply(t.Context(), z.Zone, []backend.Change{{New: &attempts[w]}}) })
	}
	wg.Wait()

	won := map[backend.Key]backend.RRset{}
	for w, err := range errs {
		if err == nil {
			if len(won) > 0 {
				t.Fatalf("two writers succeeded in creating %s", attempts[w].Key)
			}
			won[attempts[w].Key] = attempts[w]
		} else {
			requireErrors(t, err, backend.Conflict, attempts[w].Key)
		}
	}
	requireEqual(t, "after a race for one name", won, z.list(t))
}

func checkListDuringWrites(t *testing.T, _ Harness, z *zone) {
	stable := z.rrsets(t, hosts(100, 1)...)
	z.syncRRsets(t, stable)

	changing := z.rrset(t, a("changing", "192.0.2.1"))
	done := make(chan error, 1)
	go func() {
		for range 10 {
			for _, c := range []backend.Change{{New: &changing}, {Old: &changing}} {
				if err := z.Backend.Apply(t.Context(), z.Zone, []backend.Change{c}); err != nil {
					done <- err
					return
				}
			}
		}
		done <- nil
	}()

	for finished := false; !finished; {
		select {
		case err := <-done:
			if err != nil {
				t.Fatal(err)
			}
			finished = true
		default:
		}
		got := z.list(t)
		delete(got, changing.Key)
		requireEqual(t, "while another name changes", stable, got)
	}
	z.requireListed(t, "at the end")
	if !maps.EqualFunc(z.want, stable, func(a, b backend.RRset) bool { return a.Same(&b) }) {
		t.Fatal("the suite lost track of the zone")
	}
}

// hosts returns n records, half of them addresses and half of them their ownership records. Each generation has other addresses.
func hosts(n, generation int) []record {
	out := make([]record, 0, n)
	for i := range n / 2 {
		label := fmt.Sprintf("host%04d", i)
		out = append(out, a(label, fmt.Sprintf("10.%d.%d.%d", generation, i/256, i%256)), owner(label, "A"))
	}
	return out
}

// randomRecords returns random records from a few names, types, values and TTLs, so that consecutive results overlap. The name a-www
// may have an A record in addition to the ownership record of www.
func randomRecords(random *rand.Rand) []record {
	var out []record
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	oneTo := func(n int) int { return 1 + random.IntN(n) }
	targets := []string{"lb.example.net.", "lb2.example.net."}
	texts := []string{"one", "two"}
	add := func(r record) {
		minutes := oneTo(2)
		out = append(out, r.seconds(60*minutes))
	}
	maybe := func(r record) {
		if oneIn(4) {
			add(r)
		}
	}
	for _, label := range []string{"www", "a.www", "b.a.www", "*.www", "mail"} {
		if oneIn(4) {
			add(cname(label, targets[random.IntN(len(targets))]))
			add(owner(label, "CNAME"))
			continue
		}
		if oneIn(2) {
			add(a(label, addresses(oneTo(3))...))
			add(owner(label, "A"))
		}
		maybe(txt(label, texts[:oneTo(len(texts))]...))
		maybe(mx(label, fmt.Sprintf("%d mail", 10*random.IntN(3))))
		maybe(srv(label, fmt.Sprintf("0 %d 80 mail", random.IntN(2))))
	}
	maybe(a("a-www", "192.0.2.7"))
	maybe(aaaa("@", fmt.Sprintf("2001:db8::%d", oneTo(2))))
	maybe(txt("@", "one"))
	return out
}
