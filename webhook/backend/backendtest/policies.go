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
	for _, p := range policiesToTest(t, h) {
		t.Run(strings.ReplaceAll(p.Name, " ", "-"), func(t *testing.T) {
			for _, s := range policyScenarios(p) {
				t.Run(strings.ReplaceAll(s.name, " ", "-"), func(t *testing.T) { s.check(t, h, open(t, h)) })
			}
		})
	}
}

// policiesToTest returns the samples of the harness. It fails the test if the backend supports a feature for which a sample is missing.
func policiesToTest(t *testing.T, h Harness) []Policy {
	t.Helper()
	limits := h.Fresh(t).Backend.Limits()
	storesAttrs := len(limits.Attrs) > 0
	needsSamples := storesAttrs && !slices.Contains(limits.Attrs, backend.AnyAttr)
	if needsSamples && len(h.Policies) == 0 {
		t.Errorf("attributes %v can be stored, but the harness has no Policies to try them with", limits.Attrs)
	}

	lacksSetIDSample := limits.SetIDs && !slices.ContainsFunc(h.Policies, func(p Policy) bool { return p.SetIDs })
	if lacksSetIDSample && needsSamples {
		t.Error("set identifiers can be stored, but the harness has no Policies to try them with")
	}
	if lacksSetIDSample && !storesAttrs { // such a sample is the same for every service
		return append(h.Policies, Policy{Name: "set identifiers without attributes", SetIDs: true})
	}
	return h.Policies
}

// policyScenarios are the tests of one sample.
func policyScenarios(p Policy) (all []scenario) {
	if hasAttrs := p.One != nil; hasAttrs {
		all = append(all, attributeScenarios(p)...)
	}
	if p.SetIDs {
		all = append(all, setIDScenarios(p)...)
	}
	return all
}

// inSteps returns a scenario that sets the zone to each list of records in turn.
func (p Policy) inSteps(name string, steps ...[]record) scenario {
	return scenario{name, func(t *testing.T, _ Harness, z *zone) { z.syncSteps(t, p, steps...) }}
}

// attributeScenarios test one RRset whose attributes change.
func attributeScenarios(p Policy) []scenario {
	one := p.record("www", "192.0.2.1", "blue", p.One)
	two := p.record("www", "192.0.2.1", "blue", p.Two)
	plain := a("www", "192.0.2.7")
	return []scenario{
		p.inSteps("only the attributes change", []record{one}, []record{two}, []record{one}),
		p.inSteps("attributes are added and removed", []record{plain}, []record{one}, []record{plain}, []record{two}),
		{"attributes are listed", func(t *testing.T, _ Harness, z *zone) { z.requireAttrsListed(t, p, one) }},
		{"outdated attributes cause a conflict", func(t *testing.T, _ Harness, z *zone) { z.requireAttrsConflict(t, p, one, two) }},
	}
}

// setIDScenarios test two RRsets with the same name and type.
func setIDScenarios(p Policy) []scenario {
	blue := p.record("www", "192.0.2.1", "blue", p.One)
	green := p.record("www", "192.0.2.2", "Green set", p.Two)
	both := []record{blue, green}
	plain := a("www", "192.0.2.7")
	unrelated := []record{txt("www", "beside"), a("elsewhere", "192.0.2.9"), mx("www", "10 mail")}
	all := []scenario{
		p.inSteps("sets are created and deleted independently", both, []record{green}, both, []record{blue}, []record{plain}, both),
		p.inSteps("sets change together", both, []record{blue.seconds(90), green.seconds(90)}, both),
		p.inSteps("sets coexist with other records", slices.Concat(both, unrelated), unrelated, append(slices.Clone(unrelated), green)),
	}
	if !p.Alias { // an alias has no address that could change
		changedBlue := blue
		changedBlue.values = []string{"198.51.100.1"}
		all = append(all,
			p.inSteps("sets change values", both, []record{changedBlue, green}, both),
			p.inSteps("sets with ownership records", withOwners(blue, green), withOwners(green), withOwners(changedBlue, green)))
	}
	return append(all, scenario{"a second backend lists and deletes sets", func(t *testing.T, _ Harness, z *zone) {
		z.syncSteps(t, p, both)
		z.Backend = z.reopen(t)
		z.requireListed(t, "in the second backend")
		z.syncSteps(t, p, []record{green})
	}})
}

// withOwners returns each record followed by an ownership record with the same set identifier and attributes.
func withOwners(records ...record) (all []record) {
	for _, r := range records {
		ownership := owner(r.label, r.typ).set(r.setID)
		ownership.attrs = r.attrs
		all = append(all, r, ownership)
	}
	return all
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

// syncSteps sets the zone to each list of records in turn, after the backend has adjusted it. For aliases, it adds the record that they
// point to, and makes their target absolute.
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
	var staleDeletions []backend.Change
	for key, set := range z.want {
		if key.Name == absolute(one.label, z.Zone) {
			staleDeletions = append(staleDeletions, backend.Change{Old: &set})
		}
	}

	// Another writer changes the attributes. The first backend then tries to delete the RRsets as it knows them.
	first := z.Backend
	z.Backend = z.reopen(t)
	z.syncSteps(t, p, []record{two})
	z.Backend = first
	for _, c := range staleDeletions {
		requireErrors(t, z.Backend.Apply(t.Context(), z.Zone, []backend.Change{c}), backend.Conflict, c.Key())
	}
	z.requireListed(t, "after a change with outdated attributes")
}
