package policy_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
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
	})
}

func TestWhichObjectGivesWayToAHealthierOne(t *testing.T) {
	const ready, downAndUp = "{action: keep, ready: true}", "ingress/down/x 203.0.113.1; ingress/up/x 10.0.0.2"
	health := func(c *claim.Claim, _ string, _ time.Duration) policy.Health {
		return map[string]policy.Health{"up": policy.HealthUp, "down": policy.HealthDown}[c.Namespace] // All others are unknown.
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
	})
}
