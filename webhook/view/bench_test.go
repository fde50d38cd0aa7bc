package view_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/view"
)

// manyIngresses returns the endpoints of n Ingresses, and an index with their claims.
func manyIngresses(n int) (eps, *claim.Index) {
	x := claim.NewIndex()
	x.Watch("ingress", kindIsRead, "")
	out := make(eps, n)
	for i := range n {
		host := fmt.Sprintf("host-%06d.example.org", i)
		ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: fmt.Sprintf("host-%06d", i)}
		x.Put(&claim.Claim{Ref: ref, Hosts: []string{host}, IngressClass: "nginx", Targets: []string{"10.0.0.1"}})
		out[i] = endpoint.NewEndpointWithTTL(host, "A", 300, "10.0.0.1").WithLabel("resource", ref.String())
	}
	return out, x
}

// fullIndex is an index with all objects.
type fullIndex struct {
	index
	facts *claim.Index
}

func (k *fullIndex) Snapshot() claim.Facts { return k.facts.Snapshot() }

// BenchmarkAdjust is a POST /adjustendpoints without HTTP: decode, decide by claims, fit, encode.
func BenchmarkAdjust(b *testing.B) {
	const n = 100_000
	in, x := manyIngresses(n)
	body := extdns.Encode(slices.Values(in), 0)
	s := hub()
	s.change = func(c *view.Config) { c.Claims = &fullIndex{facts: x} }
	r := start(b, s)
	var decoded eps
	step := func(name string, do func(b *testing.B)) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				do(b)
			}
		})
	}
	decode := func(b *testing.B) {
		var err error
		if decoded, err = fromJSON[eps](body); err != nil {
			b.Fatal(err)
		}
	}

	step("peer doing nothing", func(b *testing.B) { // as external-dns's own server would
		var eps []*endpoint.Endpoint
		if err := json.Unmarshal(body, &eps); err != nil {
			b.Fatal(err)
		}
		if err := json.NewEncoder(io.Discard).Encode(eps); err != nil {
			b.Fatal(err)
		}
	})
	step("decode", decode)
	step("all", func(b *testing.B) {
		decode(b)
		adjusted := r.adjust(b, decoded...)
		_ = extdns.Encode(slices.Values(adjusted), len(body)) // only the time of encoding matters
		if len(adjusted) != n || adjusted[0].Targets[0] != "203.0.113.10" {
			b.Fatalf("%d endpoints, the first %v", len(adjusted), adjusted[0])
		}
	})
}

// BenchmarkRecords is GET /records without HTTP and without encoding: unchanged, and after one change.
func BenchmarkRecords(b *testing.B) {
	r := start(b, one())
	in, _ := manyIngresses(100_000)
	r.apply(b, plan.Changes{Create: in})
	r.records(b)
	b.Run("unchanged", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			r.records(b)
		}
	})
	b.Run("one change", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			x := a("extra.example.org", "192.0.2.1")
			r.apply(b, plan.Changes{Create: eps{x}})
			r.records(b)
			r.apply(b, plan.Changes{Delete: eps{x}})
			r.records(b)
		}
	})
}

// BenchmarkApply measures the overhead of the view in a first synchronization.
func BenchmarkApply(b *testing.B) {
	all := ownedRecords(100_000, "h%d.example.org")
	b.ReportAllocs()
	for b.Loop() {
		b.StopTimer()
		r := start(b, one())
		b.StartTimer()
		r.apply(b, plan.Changes{Create: all})
	}
}

// copyOnWrite is a backend that changes a copy of the zone, as rfc2136 does. Only the view needs more time for a larger zone.
type copyOnWrite struct {
	backend.Backend
	sets  []backend.RRset
	index map[backend.Key]int
}

func (c *copyOnWrite) List(context.Context, string) ([]backend.RRset, error) { return c.sets, nil }

func (c *copyOnWrite) Apply(_ context.Context, _ string, changes []backend.Change) error {
	c.sets = slices.Clone(c.sets)
	for _, change := range changes {
		i, exists := c.index[change.Key()]
		switch {
		case !exists:
			c.index[change.Key()] = len(c.sets)
			c.sets = append(c.sets, *change.New)
		case change.New != nil:
			c.sets[i] = *change.New
		default: // a deletion moves the last RRset into the gap
			last := len(c.sets) - 1
			c.sets[i] = c.sets[last]
			c.sets = c.sets[:last]
			if i < last {
				c.index[c.sets[i].Key] = i
			}
			delete(c.index, change.Key())
		}
	}
	return nil
}

// BenchmarkSynchronization measures each call of a synchronization after a single change, and the publication of an object's new address.
func BenchmarkSynchronization(b *testing.B) {
	const n = 100_000
	in, x := manyIngresses(n)
	registry := ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me", TXTPrefix: "_owner-%{record_type}."})
	s := one()
	s.wrap = func(m backend.Backend) backend.Backend { return &copyOnWrite{Backend: m, index: map[backend.Key]int{}} }
	s.change = func(c *view.Config) {
		c.Claims = &fullIndex{facts: x}
		c.Changes = x.Changes
		c.Registry = registry
		c.Failover = true
	}
	r := start(b, s)
	owned := func(e *endpoint.Endpoint) eps { // returns e and its ownership record
		value := `"heritage=external-dns,external-dns/owner=me,external-dns/resource=` + e.Labels["resource"] + `"`
		text := endpoint.NewEndpoint(registry.TextName(e.DNSName, e.RecordType), "TXT", value)
		return eps{e.DeepCopy().WithLabel("owner", "me"), text.WithLabel("ownedRecord", e.DNSName)}
	}

	var all eps
	for _, e := range in {
		all = append(all, owned(e)...)
	}
	body := extdns.Encode(slices.Values(in), 0)
	adjust := func() {
		decoded, err := fromJSON[eps](body)
		if err != nil {
			b.Fatal(err)
		}
		r.adjust(b, decoded...)
	}
	readdress := func(want int) { // publishes new addresses of objects, and expects that many changes
		if changes, err := r.FollowObjects(b.Context()); changes.Records != want || err != nil {
			b.Fatalf("%v changes (%v), want %d", changes, err, want)
		}
	}

	adjust()
	r.apply(b, plan.Changes{Create: all})
	readdress(0)

	took := map[string]time.Duration{}
	measure := func(what string, do func()) {
		start := time.Now()
		do()
		took[what] += time.Since(start)
	}

	i := 0 // the next Ingress that gets a new address
	for b.Loop() {
		measure("list", func() {
			labelled, err := r.Labelled(b.Context())
			if err != nil {
				b.Fatal(err)
			}
			for e := range labelled.All() {
				if e.Labels["owner"] != "me" {
					b.Fatalf("%s has the labels %v", e, e.Labels)
				}
			}
		})
		measure("adjust", adjust)
		// Two Ingresses get a new address in turn. The second is measured separately, because the first has just changed the zone.
		for _, what := range []string{"new-address", "next-address"} {
			e := in[i%n]
			ref, _ := claim.ParseRef(e.Labels["resource"])
			x.Put(&claim.Claim{Ref: ref, Hosts: []string{e.DNSName}, IngressClass: "nginx", Targets: []string{"10.0.0.2"}})
			measure(what, func() { readdress(1) })
			i++
		}

		more := owned(a(fmt.Sprintf("extra-%d.example.org", i), "192.0.2.1"))
		measure("create", func() { r.apply(b, plan.Changes{Create: more}) })
		measure("delete", func() { r.apply(b, plan.Changes{Delete: more}) })
	}

	for what, total := range took {
		b.ReportMetric(float64(total.Microseconds())/1000/float64(b.N), what+"-ms")
	}
}

// BenchmarkFailOver moves 10,000 names to a site's new address.
func BenchmarkFailOver(b *testing.B) {
	const n = 10_000
	in, x := manyIngresses(n)
	w := &wan{v4: []string{"8.8.8.8"}}
	s := atSite(w)
	s.wrap = func(m backend.Backend) backend.Backend { return &copyOnWrite{Backend: m, index: map[backend.Key]int{}} }
	change := s.change
	s.change = func(c *view.Config) {
		change(c)
		c.Claims, c.Log = &fullIndex{facts: x}, slog.New(slog.DiscardHandler)
	}
	r := start(b, s)
	r.synchronizeAs(b, "hub", in...)
	for b.Loop() {
		w.v4 = append(w.v4, fmt.Sprint("9.9.9.", len(w.v4)))
		if moved := r.failOver(b); moved.Records != n {
			b.Fatalf("got %+v; the limit allows -benchtime=3x", moved)
		}
	}
}
