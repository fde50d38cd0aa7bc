// Package hostedtest tests backends with a cache against the fakes of their services.
package hostedtest

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Cached is a backend with a cache.
type Cached interface {
	backend.Backend
	backend.Refresher
}

// Run tests that after each write, conflict and Refresh, cached lists the same records as another backend without a cache.
func Run(t *testing.T, cached Cached, other backend.Backend, zone string) {
	t.Helper()
	set := func(label, typ string, values ...string) *backend.RRset {
		return &backend.RRset{Key: backend.Key{Name: label + "." + zone, Type: typ}, Values: values}
	}
	apply := func(b backend.Backend, changes ...backend.Change) error { return b.Apply(t.Context(), zone, changes) }
	// check requires that the operations of a step have succeeded, and that both backends then list the same records.
	check := func(step string, errs ...error) {
		t.Helper()
		if slices.ContainsFunc(errs, func(err error) bool { return err != nil }) {
			t.Fatalf("%s: %v", step, errs)
		}
		if diff := cmp.Diff(listed(t, other, zone), listed(t, cached, zone)); diff != "" {
			t.Fatalf("%s (-service +cache):\n%s", step, diff)
		}
	}

	www := set("www", "A", "203.0.113.1")
	moved := set("www", "A", "203.0.113.2")
	alias := set("www", "CNAME", "a.example")
	owner := set("_owner-a.www", "TXT", `a "quoted" text`)
	theirs := set("_owner-a.shop", "TXT", "theirs")
	moved.TTL = time.Second // below the minimum of some services
	refresh := func() error { return cached.Refresh(t.Context(), zone, []backend.Key{theirs.Key}) }

	check("start")
	check("create", apply(cached, backend.Change{New: www}, backend.Change{New: owner}, backend.Change{New: set("*", "MX", "1 a.example")}))
	check("update", apply(cached, backend.Change{Old: www, New: moved}, backend.Change{Old: owner, New: owner, Unit: www.Name}))
	check("replace", apply(cached, backend.Change{Old: moved}, backend.Change{New: alias}))
	check("delete", apply(cached, backend.Change{Old: alias}, backend.Change{Old: owner, Unit: www.Name}))
	check("another creates", apply(other, backend.Change{New: theirs}), refresh())
	check("another deletes", apply(other, backend.Change{Old: theirs}), refresh())

	// The cache learns of this record without a Refresh, because its own write conflicts with it.
	otherErr := apply(other, backend.Change{New: www})
	if err := apply(cached, backend.Change{New: moved}); backend.KindOf(err) != backend.Conflict {
		t.Errorf("got %v, want a conflict", err)
	}
	check("conflict", otherErr)
}

func listed(t *testing.T, b backend.Backend, zone string) map[backend.Key][]backend.RRset {
	t.Helper()
	sets, err := b.List(t.Context(), zone)
	if err != nil {
		t.Fatal(err)
	}
	byKey := map[backend.Key][]backend.RRset{}
	for _, r := range sets {
		byKey[r.Key] = append(byKey[r.Key], r)
	}
	return byKey
}
