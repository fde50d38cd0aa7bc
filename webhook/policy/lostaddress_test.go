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

func TestWhichRulesCanExplainTheRecordOfALostAddress(t *testing.T) {
	checkRecords(t, map[string]situation{
		"a rule for other objects comes first": {
			rules: dropB + "," + privateToHub + ", {action: drop}", objects: "ingress/a/x {pending: true}",
			published: "ingress/a/x 203.0.113.10", want: "ingress/a/x 203.0.113.10",
		},
		"a rule for all addresses comes first": {
			rules: "{match: {namespaces: [a]}, action: keep}," + privateToHub, objects: "ingress/a/x {pending: true}",
			published: "ingress/a/x 203.0.113.10", says: "has no address now",
		},
		"the range only applies to other objects": {
			rules:   "{match: {namespaces: [b], targetCIDRs: [10.0.0.0/8]}, action: rewrite, target: hub}",
			objects: "ingress/a/x {pending: true}", published: "ingress/a/x 203.0.113.10", says: "has no address now",
		},
		"a rule for an unknown class has the range": {
			rules:   "{match: {ingressClasses: [lan], targetCIDRs: [10.0.0.0/8]}, action: rewrite, target: hub}",
			objects: "ingress/a/x {pending: true, unknown: forbidden}", published: "ingress/a/x 203.0.113.10",
			want: "ingress/a/x 203.0.113.10",
		},
		"the record is outside the kept range": {
			rules: "{match: {targetCIDRs: [198.51.100.0/24]}, action: keep}," + allToHub, objects: "ingress/a/x {pending: true}",
			published: "ingress/a/x 203.0.113.9", want: "ingress/a/x 203.0.113.10",
		},
		"a later rule keeps all addresses": {
			rules: privateToHub + ", {action: keep}", objects: "ingress/a/x {pending: true}", published: "ingress/a/x 203.0.113.9",
			says: "has no address now",
		},
		"the current rule needs no address": {
			rules: "{match: {targetCIDRs: [10.0.0.0/8]}, action: keep}," + evenWithout, objects: "ingress/a/x {pending: true}",
			published: "ingress/a/x 10.0.0.1", want: "ingress/a/x 203.0.113.10",
		},
		"the record names the object beside a rival": {
			rules: privateToHub, objects: "ingress/a/x {pending: true}; ingress/b/x 192.0.2.1", reported: "ingress/b/x 192.0.2.1",
			published: "ingress/a/x 203.0.113.10", want: "ingress/a/x 203.0.113.10",
		},
		"the record names the rival": {
			rules: privateToHub, objects: "ingress/a/x {pending: true}; ingress/b/x 192.0.2.1", reported: "ingress/b/x 192.0.2.1",
			published: "ingress/b/x 203.0.113.10", want: "ingress/b/x 192.0.2.1",
		},
		"the rival is refused": {
			rules: privateToHub, config: "names: {exclusive: true}", objects: "ingress/a/x {pending: true}; ingress/b/x 192.0.2.1",
			reported: "ingress/b/x 192.0.2.1", published: "- 203.0.113.10", want: "ingress/a/x 203.0.113.10",
		},
		"only a TXT record exists": {
			rules: allToHub, objects: "ingress/a/x {pending: true}", published: "ingress/a/x hello", omits: "www",
		},
		"a local view ignores its record": {
			rules: allToHub, facts: policy.Facts{Local: allViewsAreLocal}, objects: "ingress/a/x {pending: true}",
			published: "ingress/a/x 203.0.113.10", omits: "www",
		},
		"a dropped object without a record needs no decision": {
			rules: dropB, objects: "ingress/b/x {pending: true}", omits: "www",
		},
		"a pause holds the rewritten record": {
			rules: allToHub, objects: "ingress/a/x {pending: true, annotations: {DNS/webhook-pause: now}}",
			published: "ingress/a/x 203.0.113.9", want: "ingress/a/x 203.0.113.9", says: "is paused",
		},
		"a pause leaves the own address to the caller": {
			objects: "ingress/a/x {pending: true, annotations: {DNS/webhook-pause: now}}", published: "ingress/a/x 10.0.0.1",
		},
		"an undecided object is not rewritten with another one": {
			rules:   "{match: {namespaces: [b]}, action: rewrite, target: hub}," + dropLAN,
			objects: "ingress/a/x {pending: true, unknown: forbidden}; ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.2",
			published: "ingress/a/x 203.0.113.10", want: "ingress/b/x 203.0.113.10",
		},
		"a range that is dropped explains no record": {
			rules:   dropPrivate + ", {match: {targetCIDRs: [192.0.2.0/24]}, action: keep}, {action: drop}",
			objects: "ingress/a/x {pending: true}", published: "ingress/a/x 203.0.113.10", says: "has no address now",
		},
	})
}
