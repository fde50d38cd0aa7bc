package policy_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/policy"
)

// An Ingress has lost its address, so rules with targetCIDRs have nothing to match. The published record then shows which rule applied.
// A name that was rewritten gets the hub's current address. Any other name is held without an endpoint; package view keeps its record.
func TestPublishedRecordSelectsTheRuleForALostAddress(t *testing.T) {
	byAddress := func(cidr string, r policy.Rule) policy.Rule {
		r.Match.TargetCIDRs = []string{cidr}
		return r
	}

	keep := policy.Rule{Action: policy.Keep}
	drop := policy.Rule{Action: policy.Drop}
	toHub := policy.Rule{Action: policy.Rewrite, Target: "hub"}
	const held = "" // no address is returned
	const hubAddress, own = "203.0.113.10", "198.51.100.1"

	for name, c := range map[string]struct {
		rules     []policy.Rule
		published string
		want      string
	}{
		"only a range is rewritten":          {[]policy.Rule{byAddress("10.0.0.0/8", toHub), drop}, hubAddress, hubAddress},
		"the same, after the hub has moved":  {[]policy.Rule{byAddress("10.0.0.0/8", toHub), drop}, "203.0.113.9", hubAddress},
		"it was outside the kept range":      {[]policy.Rule{byAddress("198.51.100.0/24", keep), toHub}, hubAddress, hubAddress},
		"it was in the kept range":           {[]policy.Rule{byAddress("198.51.100.0/24", keep), toHub}, own, held},
		"it was in the rewritten range":      {[]policy.Rule{byAddress("10.0.0.0/8", toHub)}, hubAddress, hubAddress},
		"it was outside the rewritten range": {[]policy.Rule{byAddress("10.0.0.0/8", toHub)}, own, held},
	} {
		lost := ingress("a/www", "nginx", shop)
		lost.Pending = true
		facts := policy.Facts{Claims: objects(lost), WithoutAddress: lost.Hosts, Published: records(ep(shop + " A " + c.published))}
		r := adjust(t, oneView(c.rules...), facts)
		got := ""
		for _, e := range r.Endpoints {
			got += e.Targets.String()
		}
		action := policy.Rewrite
		if c.want == held {
			action = policy.Hold
		}
		hasWantedAction := len(r.Decisions) == 1 && r.Decisions[0].Action == action
		if got != c.want || !hasWantedAction {
			t.Errorf("%s: %q is published by %v, want %q", name, got, r.Decisions, c.want)
		}
	}
}

// The name is published for another object, so nothing is known about the address that the new one will get.
func TestANewObjectHasNotLostAnAddress(t *testing.T) {
	c := oneView(policy.Rule{Match: policy.Match{TargetCIDRs: []string{"10.0.0.0/8"}}, Action: policy.Rewrite, Target: "hub"})
	waiting := ingress("a/new", "nginx", shop)
	waiting.Pending = true
	facts := policy.Facts{
		Claims: objects(waiting, ingress("a/www", "nginx", shop, "198.51.100.2")), Published: records(ep(shop + " A 198.51.100.1")),
	}
	reported := ep(shop+" A 198.51.100.2", from("ingress/a/www"))
	same(t, adjust(t, c, facts, reported).Endpoints, eps(reported))
}
