package backendtest

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// unitScenarios test that a unit does not change a name that another cluster has taken since the last listing.
func unitScenarios() []scenario {
	return []scenario{
		{"a guard that matches allows its unit", func(t *testing.T, _ Harness, z *zone) {
			address, ownership := z.createOwnedName(t)
			updated := z.rrset(t, a("www", "192.0.2.2"))
			err := z.applyUnit(t, address.Name,
				backend.Change{Old: &address, New: &updated},
				backend.Change{Old: &ownership, New: &ownership, Guard: true})
			if err != nil {
				t.Fatalf("update with a guard that matches: %v", err)
			}
			z.want[updated.Key] = updated
			z.requireListed(t, "after a guarded update")
		}},
		{"a guard that differs prevents an update", func(t *testing.T, _ Harness, z *zone) {
			address, ownership := z.createOwnedName(t)
			updated := z.rrset(t, a("www", "192.0.2.2"))
			z.changeOwner(t, ownership)
			err := z.applyUnit(t, address.Name,
				backend.Change{Old: &address, New: &updated},
				backend.Change{Old: &ownership, New: &ownership, Guard: true})
			requireReported(t, err, backend.Conflict, ownership.Key)
			z.requireListed(t, "after an update whose guard differs")
		}},
		{"a guard that differs prevents a deletion", func(t *testing.T, _ Harness, z *zone) {
			// backend.Sequence deletes the ownership record last, so only the guard protects the address.
			address, ownership := z.createOwnedName(t)
			z.changeOwner(t, ownership)
			err := z.applyUnit(t, address.Name, backend.Change{Old: &address}, backend.Change{Old: &ownership, Guard: true})
			requireReported(t, err, backend.Conflict, ownership.Key)
			z.requireListed(t, "after a deletion whose guard differs")
		}},
		{"a record is not created if its ownership record fails", func(t *testing.T, _ Harness, z *zone) {
			address := z.rrset(t, a("www", "192.0.2.1"))
			ownership := z.rrset(t, txt("a-www", "owner=hub"))
			z.changeOwner(t, ownership)
			err := z.applyUnit(t, address.Name, backend.Change{New: &address}, backend.Change{New: &ownership})
			requireReported(t, err, backend.Conflict, ownership.Key)
			z.requireListed(t, "after the first creation of a unit failed")
		}},
		{"an ownership record is not deleted if its record fails", func(t *testing.T, _ Harness, z *zone) {
			address, ownership := z.createOwnedName(t)
			z.putAsOtherWriter(t, z.rrset(t, a("www", "198.51.100.1")))
			err := z.applyUnit(t, address.Name, backend.Change{Old: &ownership}, backend.Change{Old: &address})
			requireReported(t, err, backend.Conflict, address.Key)
			z.requireListed(t, "after the first deletion of a unit failed")
		}},
	}
}

// createOwnedName creates an A record of www and its ownership record.
func (z *zone) createOwnedName(t *testing.T) (address, ownership backend.RRset) {
	t.Helper()
	www := a("www", "192.0.2.1")
	ownerOfWWW := txt("a-www", "owner=hub").in("www")
	z.syncTo(t, www, ownerOfWWW)
	return z.rrset(t, www), z.rrset(t, ownerOfWWW)
}

// changeOwner writes an ownership record as another cluster. The backend under test does not list the zone afterwards.
func (z *zone) changeOwner(t *testing.T, ownership backend.RRset) {
	t.Helper()
	ownership.Values = []string{"owner=other"}
	z.putWithoutListing(t, ownership)
}

// applyUnit applies the changes as one unit.
func (z *zone) applyUnit(t *testing.T, unit string, changes ...backend.Change) error {
	t.Helper()
	for i := range changes {
		changes[i].Unit = unit
	}
	return z.Backend.Apply(t.Context(), z.Zone, changes)
}
