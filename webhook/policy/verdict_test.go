package policy_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/health"
)

func TestAnUnknownClassOnlyHoldsANameIfItMatters(t *testing.T) {
	const front, unknown = "ingress/a/x 10.0.0.1", "ingress/a/x 10.0.0.1 {unknown: forbidden}"
	forLAN := func(fields string) string {
		return "{match: {ingressClasses: [lan]}, action: rewrite, " + fields + "}," + allToHub
	}
	checkRecords(t, map[string]situation{
		"the same target": {
			rules: forLAN("target: hub"), objects: unknown, reported: front, want: "ingress/a/x 203.0.113.10",
		},
		"another target with the same address": {
			rules: forLAN("target: twin"), config: "targets: {hub: {static: [192.0.2.1]}, twin: {static: [192.0.2.1]}}", objects: unknown,
			reported: front, want: "ingress/a/x 192.0.2.1",
		},
		"another IPv6 address": {
			rules: forLAN("target: twin"), config: "targets: {hub: {static: ['fd00::1']}, twin: {static: ['fd00::2']}}", objects: unknown,
			reported: front, says: "hold",
		},
		"other mappings": {
			rules: forLAN("target: twin"), config: "targets: {hub: {nat: {10.0.0.1: 192.0.2.1}}, twin: {nat: {10.0.0.1: 192.0.2.2}}}",
			objects: unknown, reported: front, says: "hold",
		},
		"another TTL": {
			rules: forLAN("target: hub, ttl: 1m"), objects: unknown, reported: front, says: "hold",
		},
		"keepIPv6": {
			rules: forLAN("target: hub, keepIPv6: true"), objects: unknown, reported: front, says: "hold",
		},
		"an earlier rule may replace the rewrite of another object": {
			rules: forLAN("target: lan"), objects: unknown + "; ingress/b/x 10.0.0.1", reported: front, says: "hold",
		},
		"its address would be translated, too": {
			rules: dropLAN + "," + allToNAT, objects: unknown + "; ingress/b/x 10.20.0.1", reported: front + " 10.20.0.1", says: "hold",
		},
		"its kind is preferred": {
			rules: dropLAN + "," + allToHub, view: "prefer: [ingress]", objects: unknown + "; service/b/x 10.0.0.2",
			reported: front + "; service/b/x 10.0.0.2", says: "hold",
		},
		"another host name": {
			rules: forLAN("target: twin"), config: "targets: {hub: {static: [one.test]}, twin: {static: [two.test]}}", objects: unknown,
			reported: front, says: "hold",
		},
		"another Service": {
			rules: forLAN("target: twin"), objects: unknown, reported: front, says: "held: ingress/a/x: forbidden",
			config: "targets: {hub: {service: {namespace: a, name: x}}, twin: {service: {namespace: b, name: x}}}",
		},
		"evenWithoutAddress": {
			rules: forLAN("target: hub, evenWithoutAddress: true"), objects: unknown, reported: front, says: "hold",
		},
		"an earlier rule has the target of another object": {
			rules:   dropLAN + ", {match: {namespaces: [a]}, action: rewrite, target: hub}," + allToHub,
			objects: unknown + "; ingress/b/x 10.0.0.2", reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2",
			want: "ingress/a/x 203.0.113.10",
		},
		"a later rule has another target": {
			rules:   "{match: {namespaces: [b]}, action: rewrite, target: hub}," + dropLAN + ", {action: rewrite, target: lan}",
			objects: unknown + "; ingress/b/x 10.0.0.2", reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2",
			want: "ingress/a/x 203.0.113.10",
		},
		"its kind is preferred, but it is not reported": {
			rules: dropLAN + "," + allToHub, view: "prefer: [ingress]", objects: unknown + "; service/b/x 10.0.0.2",
			reported: "service/b/x 10.0.0.2", want: "service/b/x 203.0.113.10",
		},
	})
}

func TestWhichObjectGivesWayToAHealthierOne(t *testing.T) {
	const ready, downAndUp = "{action: keep, ready: true}", "ingress/down/x 203.0.113.1; ingress/up/x 10.0.0.2"
	health := func(c *claim.Claim, _ string, _ time.Duration) health.State {
		return map[string]health.State{"up": health.Up, "down": health.Down}[c.Namespace] // All others are unknown.
	}
	checkRecords(t, map[string]situation{
		"all are down": {
			rules: ready, facts: policy.Facts{Ready: health}, objects: "ingress/down/x 10.0.0.1; ingress/down/y 10.0.0.2",
			reported: "ingress/down/x 10.0.0.1 10.0.0.2", want: "ingress/down/x 10.0.0.1 10.0.0.2",
		},
		"the healthy one is dropped": {
			rules: "{match: {namespaces: [up]}, action: drop}," + ready, facts: policy.Facts{Ready: health}, objects: downAndUp,
			reported: downAndUp, want: "ingress/down/x 203.0.113.1",
		},
		"the healthy one is private": {
			rules: ready, view: "addresses: [public]", facts: policy.Facts{Ready: health}, objects: downAndUp, reported: downAndUp,
			want: "ingress/down/x 203.0.113.1",
		},
		"the healthy one has the addresses of nodes": {
			rules: ready, facts: policy.Facts{Ready: health}, objects: "service/down/x 10.0.0.1; service/up/x",
			reported: "service/down/x 10.0.0.1 10.0.0.2", want: "service/up/x 10.0.0.2",
		},
		"the healthy one has a resolved host name": {
			rules: ready, facts: policy.Facts{Ready: health}, objects: "service/down/x 10.0.0.1; service/up/x lb.test",
			reported: "service/down/x 10.0.0.1 10.0.0.2", want: "service/up/x 10.0.0.2",
		},
		"node addresses of unknown health stay": {
			rules: ready, facts: policy.Facts{Ready: health}, objects: "service/new/x; service/up/x 10.0.0.1",
			reported: "service/new/x 10.0.0.1 10.0.0.2", published: "service/new/x 10.0.0.1 10.0.0.2",
			want: "service/new/x 10.0.0.1 10.0.0.2",
		},
		"a displaced CNAME is not recovering": {
			rules: ready, facts: policy.Facts{Ready: health}, objects: "ingress/warming/x lb.test; ingress/up/x 10.0.0.1",
			reported: "ingress/warming/x lb.test; ingress/up/x 10.0.0.1", published: "ingress/up/x 10.0.0.1",
			want: "ingress/up/x 10.0.0.1", says: "lb.test is not published",
		},
		"a CNAME of another kind is": {
			rules: ready, facts: policy.Facts{Ready: health}, objects: "service/new/x lb.test; ingress/up/x 10.0.0.1",
			reported: "service/new/x lb.test; ingress/up/x 10.0.0.1", published: "ingress/up/x 10.0.0.1", want: "ingress/up/x 10.0.0.1",
		},
		"the only object is undecided": {
			rules: dropLAN + "," + ready, facts: policy.Facts{Ready: health}, objects: "ingress/up/x 10.0.0.1 {unknown: forbidden}",
			reported: "ingress/up/x 10.0.0.1", says: "hold",
		},
		"no rule requires ready endpoints": {
			facts: policy.Facts{Ready: health, ReadyUnknown: "cannot watch"}, objects: downAndUp, reported: downAndUp,
			want: "ingress/down/x 10.0.0.2 203.0.113.1", omits: "cannot watch",
		},
		"only the unready object is named": {
			rules: ready, facts: policy.Facts{Ready: health}, objects: downAndUp, reported: downAndUp, want: "ingress/up/x 10.0.0.2",
			says: "no ready endpoints: ingress/down/x. ",
		},
		"the healthy one only has a TXT record": {
			rules: ready, facts: policy.Facts{Ready: health},
			objects:  "ingress/down/x 10.0.0.1; crd/up/x {beside: [HOST], others: {HOST: [TXT hello]}}",
			reported: "ingress/down/x 10.0.0.1; crd/up/x hello", want: "ingress/down/x 10.0.0.1; crd/up/x hello",
		},
		"the healthy one is not rewritten": {
			rules: "{match: {namespaces: [down]}, action: rewrite, target: hub, ready: true}," + ready, facts: policy.Facts{Ready: health},
			objects: downAndUp, reported: downAndUp, want: "ingress/down/x 203.0.113.10",
		},
		"the healthy one has a private target by annotation": {
			rules: "{action: rewrite, target: hub, ready: true}", facts: policy.Facts{Ready: health},
			objects: downAndUp + " {annotations: {DNS/webhook-target: lan}}", reported: downAndUp, want: "ingress/down/x 203.0.113.10",
		},
		"the healthy one has its address from an annotation": {
			rules: ready, facts: policy.Facts{Ready: health},
			objects:  downAndUp + " {annotations: {hub-dns-operator.io/target-hostname: 10.0.0.9}}",
			reported: "ingress/down/x 10.0.0.2 203.0.113.1", want: "ingress/up/x 10.0.0.9",
		},
		"the healthy one needs no address": {
			rules: "{action: rewrite, target: hub, ready: true, evenWithoutAddress: true}", facts: policy.Facts{Ready: health},
			objects: "ingress/down/x 10.0.0.1; ingress/up/x {pending: true, withoutAddress: [HOST]}", reported: "ingress/down/x 10.0.0.1",
			want: "ingress/up/x 203.0.113.10",
		},
		"a resolved host name of unknown health stays": {
			rules: ready, facts: policy.Facts{Ready: health}, objects: "service/new/x lb.test; service/up/x 10.0.0.1",
			reported: "service/new/x 10.0.0.1 10.0.0.2", published: "service/new/x 10.0.0.1 10.0.0.2",
			want: "service/new/x 10.0.0.1 10.0.0.2",
		},
		"an unready object can pause the name": {
			rules: ready, facts: policy.Facts{Ready: health},
			objects: "ingress/down/x 203.0.113.1 {annotations: {DNS/webhook-pause: now}}; ingress/up/x 10.0.0.2", reported: downAndUp,
			says: "is paused",
		},
	})
}

func TestAPreferredObjectNeedsAnAddressThatTheViewPublishes(t *testing.T) {
	const both = "service/a/x 203.0.113.1; ingress/b/x 10.0.0.2"
	checkRecords(t, map[string]situation{
		"it is private": {
			view: "prefer: [ingress], addresses: [public]", objects: both, reported: both, want: "service/a/x 203.0.113.1",
		},
		"it is dropped": {
			rules: dropB, view: "prefer: [ingress]", objects: both, reported: both, want: "service/a/x 203.0.113.1",
		},
		"it is not reported": {
			view: "prefer: [ingress]", objects: both, reported: "service/a/x 203.0.113.1", want: "service/a/x 203.0.113.1",
		},
		"it is reported, but unreadable": {
			view: "prefer: [ingress]", unreadable: "ingress", objects: "service/a/x 203.0.113.1", reported: both,
			want: "ingress/b/x 10.0.0.2",
		},
		"the other kind is not in the list": {
			view: "prefer: [ingress, httproute]", objects: both, reported: both, want: "service/a/x 203.0.113.1",
		},
		"a dropped object cannot state a preference": {
			rules: "{match: {namespaces: [c]}, action: drop}", config: "overrides: {prefer: true}",
			objects: both + "; ingress/c/x {annotations: {DNS/webhook-prefer: ingress}}", reported: both, want: "service/a/x 203.0.113.1",
		},
		"a preference names nothing": {
			config: "overrides: {prefer: true}", objects: both + " {annotations: {DNS/webhook-prefer: ','}}", reported: both,
			want: "service/a/x 203.0.113.1", says: "names nothing",
		},
		"its host name may be private": {
			rules: "{match: {kinds: [service]}, action: rewrite, target: hub}", view: "prefer: [ingress]",
			objects: "service/a/x 10.0.0.1; ingress/b/x lb.test", reported: "service/a/x 10.0.0.1; ingress/b/x lb.test",
			want: "service/a/x 203.0.113.10", says: "is still rewritten",
		},
		"its unreadable addresses may be private": {
			rules: "{match: {kinds: [service]}, action: rewrite, target: hub}", view: "prefer: [ingress]", unreadable: "ingress",
			objects: "service/a/x 203.0.113.1", reported: both, want: "ingress/b/x 203.0.113.10", says: "is still rewritten",
		},
		"only a dropped object is private": {
			rules: dropB + ", {match: {kinds: [service]}, action: rewrite, target: hub}", view: "prefer: [ingress]",
			objects: both + "; ingress/c/x 192.0.2.1", reported: both + " 192.0.2.1", want: "ingress/c/x 192.0.2.1",
		},
		"it has the addresses of nodes": {
			view: "prefer: [service]", objects: "service/a/x; ingress/b/x 10.0.0.2", reported: both,
			want: "ingress/b/x 10.0.0.2 203.0.113.1", omits: "comes first",
		},
		"a broken route is dropped anyway": {
			rules: dropB, view: "prefer: [httproute]", objects: "ingress/a/x 10.0.0.1; httproute/b/x 10.0.0.2 {unresolvedRefs: true}",
			reported: "ingress/a/x 10.0.0.1; httproute/b/x 10.0.0.2", want: "ingress/a/x 10.0.0.1", omits: "ResolvedRefs",
		},
		"a broken route has the same kind": {
			view: "prefer: [httproute]", objects: "httproute/a/x 10.0.0.1; httproute/b/x 10.0.0.2 {unresolvedRefs: true}",
			reported: "httproute/a/x 10.0.0.1 10.0.0.2", want: "httproute/a/x 10.0.0.1 10.0.0.2",
		},
	})
}

func TestWhichOutcomeDecidesForSeveralObjects(t *testing.T) {
	checkRecords(t, map[string]situation{
		"the earlier rule keeps": {
			rules: "{match: {namespaces: [b]}, action: keep}, {action: keep}", objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2",
			reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", want: "ingress/a/x 10.0.0.1 10.0.0.2", says: "keep by rule 1 for",
		},
		"the earlier rule rewrites": {
			rules:   "{match: {namespaces: [b]}, action: rewrite, target: lan}," + allToHub,
			objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2",
			want: "ingress/a/x 10.9.9.9", says: "conflict: ingress/a/x is for rewrite to hub, ingress/b/x is for rewrite to lan",
		},
		"a private annotation replaces a private target": {
			rules:    "{action: rewrite, target: lan}",
			objects:  "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2 {annotations: {DNS/webhook-target: 10.0.0.9}}",
			reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", want: "ingress/a/x 10.0.0.9",
		},
		"a host name by annotation replaces a public target": {
			rules: allToHub, objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2 {annotations: {DNS/webhook-target: lb.test}}",
			reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", want: "ingress/a/x lb.test",
		},
		"a private translation does not replace a public target": {
			rules: allToHub, objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2 {annotations: {DNS/webhook-target: nat}}",
			reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", want: "ingress/a/x 203.0.113.10",
		},
		"a refused address does not hide the rule for a TXT record": {
			config: "names: {exclusive: true}", objects: "crd/a/x {beside: [HOST], others: {HOST: [TXT hello]}}; ingress/b/x 10.0.0.2",
			reported: "crd/a/x hello; ingress/b/x 10.0.0.2", want: "crd/a/x hello", says: "keep, no rule matches, for",
		},
	})
}
