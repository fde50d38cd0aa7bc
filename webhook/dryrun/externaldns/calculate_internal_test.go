package externaldns

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"
)

func TestADividedPlanHasTheSameChanges(t *testing.T) {
	for _, names := range []int{0, 20, 8000} {
		got, err := calculate(randomPlan(names))
		if err != nil {
			t.Fatal(err)
		}
		want := describeChanges(new(randomPlan(names)).Calculate().Changes)
		if len(want) < names/2 {
			t.Errorf("%d names have only %d changes, too few for a useful comparison", names, len(want))
		}
		if got := describeChanges(got); !slices.Equal(got, want) {
			t.Errorf("%d names: the parts have %d changes, and the whole plan has %d", names, len(got), len(want))
		}
	}
}

// randomPlan returns the same plan in each call. Some of its names have records of another owner, which block those of the other type.
func randomPlan(names int) plan.Plan {
	random := rand.New(rand.NewPCG(1, 2))
	records := func() (all []*endpoint.Endpoint) {
		for i := range names {
			for _, family := range []struct{ typ, prefix string }{{"A", "10.0.0."}, {"AAAA", "fd00::"}} {
				owner := []string{"me", "me", "me", "other"}[random.IntN(4)]
				e := endpoint.NewEndpoint(fmt.Sprintf("n%d.example.org", i), family.typ, fmt.Sprint(family.prefix, random.IntN(3)))
				if exists := random.IntN(2) == 0; exists {
					all = append(all, e.WithLabel(endpoint.OwnerLabelKey, owner))
				}
			}
		}
		return all
	}
	return plan.Plan{Current: records(), Desired: records(), ManagedRecords: []string{"A", "AAAA"}, OwnerID: "me"}
}

func describeChanges(c *plan.Changes) (lines []string) {
	for kind, list := range [][]*endpoint.Endpoint{c.Create, c.UpdateOld, c.UpdateNew, c.Delete} {
		for _, e := range list {
			lines = append(lines, fmt.Sprint(kind, e))
		}
	}
	slices.Sort(lines)
	return lines
}
