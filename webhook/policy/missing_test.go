package policy_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

func TestWhatAnUnreadableKindHolds(t *testing.T) {
	checkRecords(t, map[string]situation{
		"it may be the oldest kind": {
			unreadable: "ingress", objects: "service/a/x 10.0.0.2", reported: "ingress/a/x 10.0.0.1; service/a/x 10.0.0.2",
			says: "may be the oldest object",
		},
		"its object is dropped": {
			rules: dropB, unreadable: "ingress", objects: "service/a/x 10.0.0.2", reported: "ingress/b/x 10.0.0.1; service/a/x 10.0.0.2",
			want: "service/a/x 10.0.0.2",
		},
		"all addresses are in a range": {
			rules: dropPrivate, unreadable: "ingress", reported: "ingress/a/x 10.0.0.1", says: "drop by rule 1",
		},
		"only some are": {
			rules: dropPrivate, unreadable: "ingress", reported: "ingress/a/x 10.0.0.1 203.0.113.1", says: "hold",
		},
		"a flag may hide its addresses": {
			rules: dropPrivate, unreadable: "ingress", before: "ingress/a/x 10.0.0.1", reported: "ingress/a/x 203.0.113.1", says: "hold",
		},
		"its last address is reported": {
			rules: dropPrivate, unreadable: "ingress", before: "ingress/a/x 203.0.113.1", reported: "ingress/a/x 203.0.113.1",
			want: "ingress/a/x 203.0.113.1",
		},
		"a rule needs the type of a Service": {
			rules: "{match: {serviceTypes: [NodePort]}, action: drop}", unreadable: "service", reported: "service/a/x 10.0.0.1",
			says: "hold",
		},
		"it may be published without an address": {
			rules: evenWithout, unreadable: "ingress", objects: "service/b/x 10.0.0.2", reported: "service/b/x 10.0.0.2",
			published: "ingress/a/x 203.0.113.10 #blue", says: "cannot check whether ingress/a/x",
		},
		"external-dns reports that kind": {
			rules: evenWithout, unreadable: "ingress", reported: "ingress/a/x 10.0.0.1", published: "ingress/a/x 203.0.113.9",
			want: "ingress/a/x 203.0.113.10",
		},
		"no rule publishes it without an address": {
			rules: allToHub, unreadable: "ingress", objects: "service/b/x 10.0.0.2", reported: "service/b/x 10.0.0.2",
			published: "ingress/a/x 203.0.113.9", want: "service/b/x 203.0.113.10",
		},
		"the kind is left out on purpose": {
			rules: evenWithout, unreadable: "ingress: " + claim.NotWanted, objects: "service/b/x 10.0.0.2", reported: "service/b/x 10.0.0.2",
			published: "ingress/a/x 203.0.113.9", want: "service/b/x 203.0.113.10",
		},
		"the record is that of a readable kind": {
			rules: evenWithout, unreadable: "httproute", objects: "service/b/x 10.0.0.2", reported: "service/b/x 10.0.0.2",
			published: "ingress/a/x 203.0.113.10", want: "service/b/x 203.0.113.10",
		},
		"its object only has a TXT record": {
			unreadable: "crd", objects: "ingress/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1; crd/a/x hello",
			want: "ingress/a/x 10.0.0.1; crd/a/x hello",
		},
		"the object of the other kind is dropped": {
			rules: "{match: {kinds: [service]}, action: drop}", unreadable: "ingress", objects: "service/a/x 10.0.0.2",
			reported: "ingress/a/x 10.0.0.1; service/a/x 10.0.0.2", want: "ingress/a/x 10.0.0.1",
		},
		"a hidden object may be rewritten": {
			rules: "{match: {namespaces: [b]}, action: rewrite, target: hub}", unreadable: "ingress", reported: "ingress/a/x 10.0.0.1",
			says: "hold",
		},
		"a hidden object cannot change a rewrite": {
			rules: dropB + "," + allToHub, unreadable: "ingress", reported: "ingress/a/x 10.0.0.1 10.0.0.2",
			want: "ingress/a/x 203.0.113.10",
		},
		"only a wildcard had an override": {
			unreadable: "ingress",
			before:     "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2 {hosts: ['*.example.org'], annotations: {DNS/webhook-ttl: '5'}}",
			reported:   "ingress/a/x 10.0.0.1", want: "ingress/a/x 10.0.0.1",
		},
		"a second object had an override": {
			unreadable: "ingress", before: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2 {annotations: {DNS/webhook-ttl: '5'}}",
			reported: "ingress/a/x 10.0.0.1", says: "hold",
		},
		"its object is new": {
			unreadable: "ingress", before: "ingress/b/x 10.0.0.2", reported: "ingress/a/x 10.0.0.1", says: "hold",
		},
	})
}

func TestMissingClassesAddressesAndKeys(t *testing.T) {
	const front = "ingress/a/x 10.0.0.1"
	checkRecords(t, map[string]situation{
		"the default class was deleted": {
			rules: dropLAN, facts: policy.Facts{LastDefaultClass: "lan"}, objects: front + " {hasDefaultClass: true}", reported: front,
			says: "was deleted",
		},
		"the default class exists": {
			rules: dropLAN, facts: policy.Facts{LastDefaultClass: "wan"}, objects: front + " {hasDefaultClass: true, ingressClass: wan}",
			reported: front, want: front,
		},
		"a local view does not remember it": {
			rules: dropLAN, facts: policy.Facts{LastDefaultClass: "lan", Local: allViewsAreLocal},
			objects: front + " {hasDefaultClass: true}", reported: front, want: front,
		},
		"a future address may be dropped": {
			rules: dropPrivate + "," + evenWithout, objects: "ingress/a/x {pending: true, withoutAddress: [HOST]}",
		},
		"an object that never gets an address": {
			rules: dropPrivate + "," + evenWithout, objects: "ingressroute/a/x {withoutAddress: [HOST]}",
			want: "ingressroute/a/x 203.0.113.10",
		},
		"a future address may be kept": {
			rules:   "{match: {targetCIDRs: [10.0.0.0/8]}, action: keep}," + evenWithout,
			objects: "ingress/a/x {pending: true, withoutAddress: [HOST]}", want: "ingress/a/x 203.0.113.10",
		},
		"the owner is encrypted": {
			config: "names: {exclusive: true}", facts: policy.Facts{Encrypted: func(_, _ string) bool { return true }},
			objects: front + "; ingress/b/x 10.0.0.1", reported: front, says: "has no key",
		},
		"the owner is known nevertheless": {
			config: "names: {exclusive: true}", facts: policy.Facts{Encrypted: func(_, _ string) bool { return true }},
			objects: front + "; ingress/b/x 10.0.0.1", reported: front, published: "ingress/b/x 10.0.0.9", want: "ingress/b/x 10.0.0.1",
		},
		"the owner has lost its Gateway": {
			config: "names: {exclusive: true}", objects: front + "; httproute/b/x {hosts: [], unserved: [HOST]}", reported: front,
			published: "httproute/b/x 10.0.0.9", says: "belongs to namespace b",
		},
		"a rival has no Gateway": {
			config: "names: {exclusive: true}", objects: "httproute/b/x {hosts: [], unserved: [HOST]};" + front, reported: front,
			want: front,
		},
		"a local view keeps a record for an unreadable class": {
			rules: dropLAN, facts: policy.Facts{Local: allViewsAreLocal, IngressClasses: []string{}},
			objects: front + " {unknown: forbidden}", reported: front, published: front, want: front,
		},
		"and for unreadable classes": {
			rules: dropLAN, config: "names: {knownClasses: true}", facts: policy.Facts{Local: allViewsAreLocal},
			objects: front + " {ingressClass: other}", reported: front, published: front, want: front,
		},
		"but not for a class that does not exist": {
			rules: dropLAN, config: "names: {knownClasses: true}",
			facts: policy.Facts{Local: allViewsAreLocal, IngressClasses: []string{"lan"}}, objects: front + " {ingressClass: other}",
			reported: front, published: front,
		},
		"a local view keeps a record for an unreadable namespace": {
			config: "names: {allow: [{namespaceLabels: {dns: public}, hosts: ['*']}]}", facts: policy.Facts{Local: allViewsAreLocal},
			objects: front, reported: front, published: front, want: front,
		},
		"another name is encrypted": {
			config: "names: {exclusive: true}", facts: policy.Facts{Encrypted: func(_, _ string) bool { return false }},
			objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2",
			want: "ingress/a/x 10.0.0.1",
		},
		"an owner without a Gateway is filtered out": {
			config:  "names: {exclusive: true}, externalDNSFilters: {namespaces: [a]}",
			objects: front + "; httproute/b/x {hosts: [], unserved: [HOST]}", reported: front, published: "httproute/b/x 10.0.0.9",
			want: front,
		},
		"an owner without a Gateway has no grant": {
			config:  "names: {exclusive: true, allow: [{namespaces: [a], hosts: ['*']}]}",
			objects: front + "; httproute/b/x {hosts: [], unserved: [HOST]}", reported: front, published: "httproute/b/x 10.0.0.9",
			want: front,
		},
		"the former owner only has a wildcard": {
			config: "names: {exclusive: true}", objects: front + "; ingress/b/x 10.0.0.2 {hosts: ['*.example.org']}", reported: front,
			published: "ingress/b/x 10.0.0.2", want: front,
		},
		"the grant of the oldest object is unknown": {
			config:  "names: {exclusive: true, allow: [{namespaceLabels: {a: b}, hosts: ['*']}, {namespaces: [b], hosts: ['*']}]}",
			objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", says: "hold",
			omits: "not allowed",
		},
		"the age of a rival is unknown": {
			config: "names: {exclusive: true}", objects: front, reported: front + "; node/a 10.0.0.2", published: "- 10.0.0.9",
			want: "ingress/a/x 10.0.0.9", says: "node/a may be the oldest object",
		},
		"the age does not matter for a published name": {
			config: "names: {exclusive: true}", objects: front, reported: front + "; node/a 10.0.0.2", published: front, want: front,
			says: "not allowed for node/a",
		},
		"a local view keeps no record for an unknown age": {
			config: "names: {exclusive: true}", facts: policy.Facts{Local: allViewsAreLocal},
			objects:  front + "; ingress/b/x 10.0.0.2 {created: '0001-01-01T00:00:00Z'}",
			reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", published: "- 10.0.0.9", says: "its age is unknown",
		},
		"an object with an age comes before one without": {
			objects:  "ingress/a/x 10.0.0.1 {created: '0001-01-01T00:00:00Z'}; service/a/x 10.0.0.2",
			reported: "ingress/a/x 10.0.0.1; service/a/x 10.0.0.2", want: "service/a/x 10.0.0.2",
		},
		"a refused object does not keep a record of the configuration": {
			config: "names: {allow: []}", reported: "- 10.0.0.1", published: "config/hosts 203.0.113.10", says: "namespace (none)",
		},
		"a refused object does not keep a record that a rule drops": {
			rules: dropB, config: "names: {allow: []}", objects: "ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.2",
			published: "- 10.0.0.9", says: "drop",
		},
		"a refused object does not keep the record of another namespace": {
			config: "names: {allow: []}", objects: "ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.2",
			published: "ingress/a/x 10.0.0.1", says: "drop",
		},
		"an unreadable class is not reported as deleted": {
			rules: dropLAN, facts: policy.Facts{LastDefaultClass: "lan"}, objects: front + " {hasDefaultClass: true, unknown: forbidden}",
			reported: front, says: "forbidden",
		},
		"a future address may be dropped by an earlier rule": {
			rules: dropPrivate + "," + dropB + "," + evenWithout, objects: "ingress/a/x {pending: true, withoutAddress: [HOST]}",
		},
		"only the future addresses of others are dropped": {
			rules:   "{match: {namespaces: [b], targetCIDRs: [10.0.0.0/8]}, action: drop}," + evenWithout,
			objects: "ingress/a/x {pending: true, withoutAddress: [HOST]}", want: "ingress/a/x 203.0.113.10",
		},
		"the address of a future Gateway may be dropped": {
			rules:   "{match: {gatewayClasses: [lan], targetCIDRs: [10.0.0.0/8]}, action: drop}," + evenWithout,
			objects: "httproute/a/x {pending: true, withoutAddress: [HOST], parents: [{namespace: net, name: edge, missing: true}]}",
		},
		"a local view keeps its record while the site is unknown": {
			rules: allToHub, config: "targets: {hub: {wanIP: {}}}", facts: policy.Facts{Local: allViewsAreLocal}, objects: front,
			reported: front, published: "ingress/a/x 203.0.113.10", want: "ingress/a/x 203.0.113.10",
		},
		"a rule has the type of a Service": {
			rules:    "{match: {serviceTypes: [NodePort]}, action: drop}",
			objects:  "service/a/x 10.0.0.1 {serviceType: LoadBalancer}; service/b/x 10.0.0.2 {serviceType: NodePort}",
			reported: "service/a/x 10.0.0.1 10.0.0.2", want: "service/a/x 10.0.0.1",
		},
		"a rule needs the labels of a kind that is never read": {
			rules: "{match: {labelFilter: dns}, action: drop}", reported: "node/a 10.0.0.1", says: "limit it with match.kinds",
		},
		"a rule needs the labels of a kind that can be read": {
			rules: "{match: {labelFilter: dns}, action: drop}", reported: "httpproxy/a/x 10.0.0.1", says: "it needs the permission",
		},
		"node addresses equal the address of a load balancer": {
			rules: dropPrivate, objects: "service/a/x; service/b/x 10.0.0.2", reported: "service/a/x 10.0.0.2", says: "drop by rule 1",
		},
		"such addresses are outside the range": {
			rules: dropPrivate, objects: "service/a/x; service/b/x 192.0.2.1", reported: "service/a/x 192.0.2.1",
			want: "service/a/x 192.0.2.1",
		},
		"an unreadable class is not reported as misspelled": {
			rules: dropLAN, config: "names: {knownClasses: true}", objects: front + " {ingressClass: other, unknown: forbidden}",
			reported: front, says: "held: ingress/a/x: forbidden",
		},
		"the zones of the view are found elsewhere": {
			rules: allToHub, facts: policy.Facts{Covers: func(_, _ string) bool { return false }}, objects: front, reported: front,
			want: front, omits: "www",
		},
		"no health check runs": {
			rules: allToHub, config: "targets: {hub: {static: [192.0.2.1, 192.0.2.2], check: {tcp: 1, every: 1s, failures: 1}}}",
			objects: front, reported: front, want: "ingress/a/x 192.0.2.1 192.0.2.2",
		},
	})
}

func TestWhenExternalDNSIsBehind(t *testing.T) {
	checkRecords(t, map[string]situation{
		"it reports the nodes of a deleted Service": {
			before: "service/b/x", objects: "service/a/x 10.0.0.1", reported: "service/a/x 10.0.0.1 10.0.0.2",
			says: "it still reports 10.0.0.2",
		},
		"a flag has replaced all addresses": {
			before: "service/b/x", objects: "service/a/x 10.0.0.1", reported: "service/a/x 10.0.0.2", want: "service/a/x 10.0.0.2",
		},
		"it reports a deleted load balancer beside nodes": {
			before: "service/b/x 10.0.0.2", objects: "service/a/x", reported: "service/a/x 10.0.0.1 10.0.0.2",
			says: "it still reports 10.0.0.2",
		},
		"it only reports the nodes": {
			before: "service/b/x 10.0.0.2", objects: "service/a/x", reported: "service/a/x 10.0.0.1", want: "service/a/x 10.0.0.1",
		},
		"a template gives the object its former host": {
			before: "ingress/a/x 10.0.0.1", objects: "ingress/a/x 10.0.0.2 {hosts: []}", reported: "ingress/a/x 10.0.0.2",
			want: "ingress/a/x 10.0.0.2",
		},
		"an interruption does not concern an unwatched kind": {
			facts: policy.Facts{Interrupted: "EOF"}, reported: "node/a 10.0.0.1", want: "node/a 10.0.0.1",
		},
		"a dropped object is not held": {
			rules: dropB, before: "ingress/b/x 10.0.0.2", objects: "ingress/b/x 10.0.0.3", reported: "ingress/b/x 10.0.0.2",
			published: "ingress/b/x 10.0.0.2", says: "drop by rule 1",
		},
		"node addresses do not explain the address of an Ingress": {
			before: "ingress/b/x 10.0.0.2; service/a/x 10.0.0.1", objects: "service/a/x; ingress/b/x 10.0.0.3",
			reported: "ingress/b/x 10.0.0.2", says: "it still reports 10.0.0.2",
		},
		"a node has the former address of its Service": {
			before: "service/a/x 10.0.0.1", objects: "service/a/x", reported: "service/a/x 10.0.0.1", want: "service/a/x 10.0.0.1",
		},
		"the nodes of a deleted Service do not concern an Ingress": {
			before: "service/b/x", objects: "ingress/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1 10.0.0.2",
			want: "ingress/a/x 10.0.0.1 10.0.0.2",
		},
		"a former address does not match a range": {
			rules: dropPrivate, before: "ingress/a/x 10.0.0.1", objects: "ingress/a/x {pending: true}", reported: "ingress/a/x 10.0.0.1",
			says: "it still reports 10.0.0.1",
		},
		"it reports a deleted object with a default target": {
			before: "ingress/b/x 10.0.0.2", objects: "ingress/a/x 10.0.0.1", reported: "ingress/b/x 203.0.113.9",
			says: "it still reports ingress/b/x",
		},
		"an interruption holds an unknown address": {
			facts: policy.Facts{Interrupted: "EOF"}, objects: "service/a/x", reported: "service/a/x 10.0.0.1",
			says: "reports 10.0.0.1, and the objects may have changed: EOF",
		},
		"an interruption does not hold a known address": {
			facts: policy.Facts{Interrupted: "EOF"}, objects: "ingress/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1; - 10.0.0.2",
			want: "ingress/a/x 10.0.0.1 10.0.0.2",
		},
	})
}
