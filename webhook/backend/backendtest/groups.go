package backendtest

import (
	"slices"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// group is a sequence of steps, each of which lists the desired records of the whole zone.
type group struct {
	name  string
	steps []step
}

type step struct {
	zone    []record
	answers []record // expected answers for other names, to test wildcards; without values, no answer is expected
}

// zoneWith returns a step after which the zone must contain exactly these records.
func zoneWith(records ...record) step { return step{zone: records} }

// answering adds the expected answers to queries that match no record exactly.
func (s step) answering(records ...record) step { s.answers = records; return s }

func newGroup(name string, steps ...step) group { return group{name: name, steps: steps} }

func groups() []group {
	return slices.Concat(addressGroups(), textGroups(), hostGroups(), nameGroups(), ttlGroups(), swapGroups())
}

// runGroup applies the steps of a group and then empties the zone.
func runGroup(t *testing.T, s Subject, g group) {
	t.Helper()
	z := open(t, Harness{Fresh: func(*testing.T) Subject { return s }})
	for _, step := range g.steps {
		z.syncTo(t, step.zone...)
		z.requireAnswers(t, step.answers)
	}
	z.syncTo(t)
}

// requireAnswers verifies answers that follow from the zone's wildcards.
func (z *zone) requireAnswers(t *testing.T, answers []record) {
	t.Helper()
	if z.Verify == nil || !z.limits.Wildcard {
		return
	}
	for _, r := range answers {
		set, _, err := r.rrset(z.Zone, z.limits)
		if err != nil {
			t.Fatal(err)
		}
		if len(r.values) == 0 {
			set.Values = nil
		}
		set.TTL = 0 // only the values are verified
		z.Verify(t, z.Zone, []backend.RRset{set})
	}
}
