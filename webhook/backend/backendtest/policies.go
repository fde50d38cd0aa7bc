package backendtest

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Policy is a sample of attributes that a service stores.
type Policy struct {
	Name string // the name of the subtest

	// One and Two are two different, valid sets of attributes for an RRset.
	One, Two map[string]string

	// SetIDs means that the attributes need a set identifier, and that One and Two can coexist at one name and type.
	SetIDs bool

	// Alias means that the attributes describe an alias record, whose only value is a domain name.
	Alias bool
}

// runPolicies tests Limits.SetIDs and Limits.Attrs. If the backend lists attributes without AnyAttr, the harness must provide samples.
func runPolicies(t *testing.T, h Harness) {
	t.Helper()
	limits := h.Fresh(t).Backend.Limits()
	anyAttr := slices.Contains(limits.Attrs, backend.AnyAttr)
	policies := h.Policies
	if len(policies) == 0 && len(limits.Attrs) > 0 && !anyAttr {
		t.Errorf("attributes %v can be stored, but the harness has no Policies to try them with", limits.Attrs)
	}

	withSetIDs := slices.ContainsFunc(policies, func(p Policy) bool { return p.SetIDs })
	switch {
	case limits.SetIDs && !withSetIDs && len(limits.Attrs) == 0:
		policies = append(policies, Policy{Name: "set identifiers without attributes", SetIDs: true})
	case limits.SetIDs && !withSetIDs && !anyAttr:
		t.Error("set identifiers can be stored, but the harness has no Policies to try them with")
	}

	for _, p := range policies {
		t.Run(strings.ReplaceAll(p.Name, " ", "-"), func(t *testing.T) {
			for _, s := range policyScenarios(p) {
				t.Run(strings.ReplaceAll(s.name, " ", "-"), func(t *testing.T) { s.check(t, h, open(t, h)) })
			}
		})
	}
}

// policyScenarios are the tests of one sample.
func policyScenarios(p Policy) []scenario {
	one := p.record("www", "192.0.2.1", "blue", p.One)
	two := p.record("www", "192.0.2.1", "blue", p.Two)
	plain := a("www", "192.0.2.7")
	var all []scenario
	add := func(name string, steps ...[]record) {
		all = append(all, scenario{name, func(t *testing.T, _ Harness, z *zone) { z.syncSteps(t, p, steps...) }})
	}

	if p.One != nil {
		add("only the attributes change", []record{one}, []record{two}, []record{one})
		add("attributes are added and removed", []record{plain}, []record{one}, []record{plain}, []record{two})
		all = append(all,
			scenario{"attributes are listed", func(t *testing.T, _ Harness, z *zone) { z.requireAttrsListed(t, p, one) }},
			scenario{"outdated attributes cause a conflict", func(t *testing.T, _ Harness, z *zone) { z.requireAttrsConflict(t, p, one, two) }})
	}
	if !p.SetIDs {
		return all
	}

	other := p.record("www", "192.0.2.2", "Green set", p.Two)
	both := []record{one, other}
	add("sets are created and deleted independently", both, []record{other}, both, []record{one}, []record{plain}, both)
	add("sets change together", both, []record{one.seconds(90), other.seconds(90)}, both)
	beside := []record{txt("www", "beside"), a("elsewhere", "192.0.2.9"), mx("www", "10 mail")}
	add("sets coexist with other records", slices.Concat(both, beside), beside, append(slices.Clone(beside), other))

	owned := func(r record) []record {
		text := owner("www", "A").set(r.setID)
		text.attrs = r.attrs
		return []record{r, text}
	}
	if !p.Alias {
		changed := one
		changed.values = []string{"198.51.100.1"}
		add("sets change values", both, []record{changed, other}, both)
		add("sets with ownership records", slices.Concat(owned(one), owned(other)), owned(other), slices.Concat(owned(changed), owned(other)))
	}
	return append(all, scenario{"a second backend lists and deletes sets", func(t *testing.T, _ Harness, z *zone) {
		z.syncSteps(t, p, both)
		z.Backend = z.reopen(t)
		z.requireListed(t, "in the second backend")
		z.syncSteps(t, p, []record{other})
	}})
}

// record returns a sample RRset. An alias ignores the address, and a policy without SetIDs ignores setID.
func (p Policy) record(label, address, setID string, attrs map[string]string) record {
	r := a(label, address)
	if p.Alias {
		r.values = []string{aliasTarget}
	}
	if p.SetIDs {
		r = r.set(setID)
	}
	r.attrs = maps.Clone(attrs)
	return r
}

// aliasTarget is the relative name that alias records point to.
const aliasTarget = "target"

// syncSteps sets the zone to each list of records in turn, after the backend has adjusted it.
func (z *zone) syncSteps(t *testing.T, p Policy, steps ...[]record) {
	t.Helper()
	for _, records := range steps {
		if p.Alias {
			records = append(slices.Clone(records), a(aliasTarget, "192.0.2.250"))
		}
		for i, r := range records {
			if len(r.values) == 1 && r.values[0] == aliasTarget {
				records[i].values = []string{absolute(aliasTarget, z.Zone)}
			}
		}
		z.syncRRsets(t, z.adjusted(t, records...))
	}
}

// adjusted converts records to RRsets as the webhook does: it calls Adjust and clamps the TTLs. It also requires that Adjust is idempotent.
func (z *zone) adjusted(t *testing.T, records ...record) map[backend.Key]backend.RRset {
	t.Helper()
	sets := make([]backend.RRset, 0, len(records))
	unitOf := map[string]string{}
	for _, r := range records {
		set, unit, err := r.rrset(z.Zone, z.limits)
		if err != nil {
			t.Fatal(err)
		}
		sets = append(sets, set)
		unitOf[set.Name] = unit
	}

	if adjuster, ok := z.Backend.(backend.Adjuster); ok {
		once, err := adjuster.Adjust(t.Context(), z.Zone, sets)
		if err != nil {
			t.Fatalf("adjust: %v", err)
		}
		twice, err := adjuster.Adjust(t.Context(), z.Zone, once)
		if err != nil {
			t.Fatalf("adjust a second time: %v", err)
		}
		requireEqual(t, "adjusted twice", byKey(once), byKey(twice))
		sets = once
	}
	out := make(map[backend.Key]backend.RRset, len(sets))
	for _, set := range sets {
		set.TTL = z.limits.Clamp(set.TTL)
		if err := z.limits.Check(z.Zone, set); err != nil {
			t.Fatalf("%s with %v is a sample from Policies, but Limits excludes it: %v", set.Key, set.Attrs, err)
		}
		out[set.Key] = set
		z.units[set.Key] = unitOf[set.Name]
	}
	return out
}

func byKey(sets []backend.RRset) map[backend.Key]backend.RRset {
	out := make(map[backend.Key]backend.RRset, len(sets))
	for _, set := range sets {
		out[set.Key] = set
	}
	return out
}

// requireAttrsListed requires that a sample is listed with attributes, whatever form the backend gives them.
func (z *zone) requireAttrsListed(t *testing.T, p Policy, r record) {
	t.Helper()
	z.syncSteps(t, p, []record{r})
	for key, set := range z.list(t) {
		if key.Name == absolute(r.label, z.Zone) && len(set.Attrs) == 0 {
			t.Errorf("%s is listed without attributes, but was written with %v", key, r.attrs)
		}
	}
}

// requireAttrsConflict requires that a change whose Old has outdated attributes is a conflict and changes nothing.
func (z *zone) requireAttrsConflict(t *testing.T, p Policy, one, two record) {
	t.Helper()
	z.syncSteps(t, p, []record{one})
	var stale []backend.Change
	for key, set := range z.want {
		if key.Name == absolute(one.label, z.Zone) {
			stale = append(stale, backend.Change{Old: &set})
		}
	}
	first := z.Backend
	z.Backend = z.reopen(t)
	z.syncSteps(t, p, []record{two})
	z.Backend = first
	for _, c := range stale {
		requireErrors(t, z.Backend.Apply(t.Context(), z.Zone, []backend.Change{c}), backend.Conflict, c.Key())
	}
	z.requireListed(t, "after a change with outdated attributes")
}
