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
	})
}
