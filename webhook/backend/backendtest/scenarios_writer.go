package backendtest

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// writerScenarios test zones that have more than one writer.
func writerScenarios() []scenario {
	return []scenario{
		{"conflict on create", func(t *testing.T, _ Harness, z *zone) {
			foreign, ours := z.rrset(t, a("www", "198.51.100.1")), z.rrset(t, a("www", "192.0.2.1"))
			z.putAsOtherWriter(t, foreign)
			z.requireConflict(t, backend.Change{New: &ours})
		}},
		{"conflict on update", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.1"))
			old, wanted := z.rrset(t, a("www", "192.0.2.1")), z.rrset(t, a("www", "192.0.2.2"))
			z.putAsOtherWriter(t, z.rrset(t, a("www", "198.51.100.1")))
			z.requireConflict(t, backend.Change{Old: &old, New: &wanted})
		}},
		{"conflict on update after another writer added a value", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.1"))
			old, wanted := z.rrset(t, a("www", "192.0.2.1")), z.rrset(t, a("www", "192.0.2.2"))
			z.putAsOtherWriter(t, z.rrset(t, a("www", "192.0.2.1", "198.51.100.1")))
			z.requireConflict(t, backend.Change{Old: &old, New: &wanted})
		}},
		{"conflict on update after another writer deleted the RRset", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.1"))
			old, wanted := z.rrset(t, a("www", "192.0.2.1")), z.rrset(t, a("www", "192.0.2.2"))
			z.removeAsOtherWriter(t, old.Key)
			z.requireConflict(t, backend.Change{Old: &old, New: &wanted})
		}},
		{"conflict on delete", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.1"))
			old := z.rrset(t, a("www", "192.0.2.1"))
			z.putAsOtherWriter(t, z.rrset(t, a("www", "198.51.100.1")))
			z.requireConflict(t, backend.Change{Old: &old})
		}},
		{"conflict on create of a TXT record", func(t *testing.T, _ Harness, z *zone) {
			z.putAsOtherWriter(t, z.rrset(t, txt("a-www", "owner=other")))
			ours := z.rrset(t, txt("a-www", "owner=hub"))
			z.requireConflict(t, backend.Change{New: &ours})
		}},
		{"conflict of a CNAME with an existing address", func(t *testing.T, _ Harness, z *zone) {
			z.putAsOtherWriter(t, z.rrset(t, a("www", "198.51.100.1")))
			ours := z.rrset(t, cname("www", "lb.example.net."))
			z.requireConflict(t, backend.Change{New: &ours})
		}},
		{"conflict of an address with an existing CNAME", func(t *testing.T, _ Harness, z *zone) {
			z.putAsOtherWriter(t, z.rrset(t, cname("www", "lb.example.net.")))
			ours := z.rrset(t, a("www", "192.0.2.1"))
			z.requireConflict(t, backend.Change{New: &ours})
		}},
		{"create succeeds if an identical RRset exists", func(t *testing.T, _ Harness, z *zone) {
			same := z.rrset(t, a("www", "192.0.2.1"))
			z.putAsOtherWriter(t, same)
			if err := z.Backend.Apply(t.Context(), z.Zone, []backend.Change{{New: &same}}); err != nil {
				t.Fatalf("create an existing RRset: %v", err)
			}
			z.requireListed(t, "after creating an existing RRset")
		}},
		{"delete succeeds if another writer deleted the RRset", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.1"), a("stays", "192.0.2.2"))
			old := z.rrset(t, a("www", "192.0.2.1"))
			z.removeAsOtherWriter(t, old.Key)
			if err := z.Backend.Apply(t.Context(), z.Zone, []backend.Change{{Old: &old}}); err != nil {
				t.Fatalf("delete an RRset that no longer exists: %v", err)
			}
			z.requireListed(t, "after deleting an RRset that no longer exists")
		}},
		{"a TTL change by another writer is not a conflict", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.1").seconds(300))
			old := z.rrset(t, a("www", "192.0.2.1").seconds(300))
			z.putAsOtherWriter(t, z.rrset(t, a("www", "192.0.2.1").seconds(600)))
			wanted := z.rrset(t, a("www", "192.0.2.2").seconds(300))
			if err := z.Backend.Apply(t.Context(), z.Zone, []backend.Change{{Old: &old, New: &wanted}}); err != nil {
				t.Fatalf("update while the record has another TTL: %v", err)
			}
			z.want[wanted.Key] = wanted
			z.requireListed(t, "after the update")
		}},
		{"a TTL that another writer reverted can be changed again", func(t *testing.T, _ Harness, z *zone) {
			old := z.rrset(t, a("www", "192.0.2.1").seconds(600))
			wanted := z.rrset(t, a("www", "192.0.2.1").seconds(300))
			for range 2 { // in the second round, the other writer reverts the change of the first
				z.putAsOtherWriter(t, old)
				if err := z.Backend.Apply(t.Context(), z.Zone, []backend.Change{{Old: &old, New: &wanted}}); err != nil {
					t.Fatalf("change the TTL: %v", err)
				}
				z.want[wanted.Key] = wanted
			}
			z.requireListed(t, "after the second change")
		}},
		{"another writer's records are listed and left alone", func(t *testing.T, _ Harness, z *zone) {
			foreign := z.rrset(t, a("theirs", "198.51.100.1", "198.51.100.2"))
			z.putAsOtherWriter(t, foreign)
			z.syncTo(t, a("theirs", "198.51.100.1", "198.51.100.2"), a("ours", "192.0.2.1"), txt("theirs", "ours beside theirs"))
			z.syncTo(t, a("theirs", "198.51.100.1", "198.51.100.2"))
		}},
		{"two backends list and update each other's records", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.1"), owner("www", "A"))
			first := z.Backend
			z.Backend = z.reopen(t)
			z.requireListed(t, "in the second backend")
			z.syncTo(t, a("www", "192.0.2.2"), owner("www", "A"), a("new", "192.0.2.3"))
			z.Backend = first
			z.requireListed(t, "in the first backend, after the second one wrote,")
			z.syncTo(t, a("new", "192.0.2.4"))
		}},
		{"a change based on an outdated listing is a conflict", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.1"))
			stale := z.plan(z.list(t), z.rrsets(t, a("www", "192.0.2.2")))
			second := *z
			second.Backend = z.reopen(t)
			second.syncTo(t, a("www", "192.0.2.3"))
			z.want = second.want
			requireErrors(t, z.Backend.Apply(t.Context(), z.Zone, stale), backend.Conflict, stale[0].Key())
			z.requireListed(t, "after a stale change")
		}},
	}
}

// requireConflict applies a change and requires that it is a conflict and touches nothing.
func (z *zone) requireConflict(t *testing.T, c backend.Change) {
	t.Helper()
	requireErrors(t, z.Backend.Apply(t.Context(), z.Zone, []backend.Change{c}), backend.Conflict, c.Key())
	z.requireListed(t, "after a conflict")
	z.requireServed(t)
}

// putAsOtherWriter creates or replaces an RRset, and requires that the backend lists it.
func (z *zone) putAsOtherWriter(t *testing.T, r backend.RRset) {
	t.Helper()
	z.putWithoutListing(t, r)
	z.requireListed(t, "after another writer's change")
}

func (z *zone) putWithoutListing(t *testing.T, r backend.RRset) {
	t.Helper()
	if z.Put != nil {
		z.Put(t, z.Zone, r)
	} else {
		z.applyAsOtherWriter(t, backend.Change{Old: z.existing(r.Key), New: &r})
	}
	z.want[r.Key] = r
}

// removeAsOtherWriter deletes an RRset, and requires that the backend no longer lists it.
func (z *zone) removeAsOtherWriter(t *testing.T, key backend.Key) {
	t.Helper()
	if z.Remove != nil {
		z.Remove(t, z.Zone, key)
	} else {
		z.applyAsOtherWriter(t, backend.Change{Old: z.existing(key)})
	}
	delete(z.want, key)
	z.requireListed(t, "after another writer's change")
}

func (z *zone) existing(key backend.Key) *backend.RRset {
	if r, ok := z.want[key]; ok {
		return &r
	}
	return nil
}

func (z *zone) applyAsOtherWriter(t *testing.T, c backend.Change) {
	t.Helper()
	if err := z.reopen(t).Apply(t.Context(), z.Zone, []backend.Change{c}); err != nil {
		t.Fatalf("as another writer: %v", err)
	}
}

func (z *zone) reopen(t *testing.T) backend.Backend {
	t.Helper()
	if z.Reopen == nil {
		return z.Backend
	}
	return z.Reopen(t)
}
