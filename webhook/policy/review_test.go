package policy_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

func TestWhyAnUnreportedRecordStays(t *testing.T) {
	checkFindings(t, map[string]situation{
		"its object is gone": {
			published: "ingress/a/x 10.0.0.1", cause: retention.NoObjectLeft, says: "neither external-dns nor a known object",
		},
		"its CRD is gone": {
			published: "httproute/a/x 10.0.0.1", cause: retention.DefinitionMissing,
		},
		"its kind is never watched": {
			rules: evenWithout, published: "node/a 10.0.0.1", cause: retention.NoObjectLeft,
		},
		"an optional kind is not needed": {
			published: "httpproxy/a/x 10.0.0.1", cause: retention.NoObjectLeft,
		},
		"an optional kind is needed": {
			rules: evenWithout, published: "httpproxy/a/x 10.0.0.1", cause: retention.DefinitionMissing,
		},
		"its kind is left out": {
			unreadable: "ingress: " + claim.NotWanted, published: "ingress/a/x 10.0.0.1", cause: retention.NoObjectLeft,
		},
		"external-dns omits that kind, too": {
			unreadable: "ingress: " + claim.NotWanted, published: "ingress/a/x 10.0.0.1",
			record: retention.Record{Filter: retention.EmptyLabelFilter}, cause: retention.NotSelected, says: "kubernetes.kinds",
		},
		"the kind of a TXT record is unreadable": {
			unreadable: "crd", published: "crd/a/x hello", cause: retention.Held,
		},
		"its object no longer has a TXT record": {
			objects: "crd/a/x 10.0.0.1", published: "crd/a/x hello", cause: retention.NoObjectLeft,
		},
		"its TXT record is omitted": {
			objects: "crd/a/x {others: {HOST: [TXT hello]}}", published: "crd/a/x hello", cause: retention.NotSelected,
			says: "does not report the object",
		},
		"it is filtered out and has no address": {
			config: "externalDNSFilters: {namespaces: [b]}", objects: "ingress/a/x {pending: true}", cause: retention.NotSelected,
			says: "externalDNSFilters.namespaces excludes it",
		},
		"it has just got its address": {
			before: "ingress/a/x {pending: true}", objects: "ingress/a/x 10.0.0.1", cause: retention.ObjectIncomplete, says: "has just got",
		},
		"external-dns has seen that": {
			before: "ingress/a/x {pending: true}", objects: "ingress/a/x 10.0.0.1",
			record: retention.Record{RequestedAt: time.Now().Add(time.Hour)}, cause: retention.NotSelected,
		},
		"a local view waits for external-dns, too": {
			facts: policy.Facts{Local: allViewsAreLocal}, before: "ingress/a/x {pending: true}", objects: "ingress/a/x 10.0.0.1",
			cause: retention.ObjectIncomplete,
		},
		"a template may name a pending object": {
			objects: "ingress/a/x {hosts: [], pending: true}", cause: retention.ObjectIncomplete, says: "may request the name",
		},
		"or one with a new address": {
			before: "ingress/a/x {hosts: [], pending: true}", objects: "ingress/a/x 10.0.0.1 {hosts: []}", cause: retention.ObjectIncomplete,
		},
		"unless external-dns reports it": {
			before: "ingress/a/x {hosts: [], pending: true}", objects: "ingress/a/x 10.0.0.1 {hosts: []}",
			record: retention.Record{IsObjectReported: true}, cause: retention.NoObjectLeft,
		},
		"it has other hosts": {
			objects: "ingress/a/x 10.0.0.1 {hosts: []}", cause: retention.NoObjectLeft,
		},
		"it may have lost its address unnoticed": {
			facts: policy.Facts{Interrupted: "EOF"}, objects: "ingress/a/x 10.0.0.1 {hosts: []}", cause: retention.Held,
		},
		"it has given up the host before": {
			facts: policy.Facts{Interrupted: "EOF"}, before: "ingress/a/x 10.0.0.1", objects: "ingress/a/x 10.0.0.1 {hosts: []}",
			cause: retention.NoObjectLeft,
		},
		"external-dns still reports a deleted object": {
			before: "ingress/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1", cause: retention.Held,
		},
		"an unreadable object had the host": {
			unreadable: "ingress", before: "ingress/a/x 10.0.0.1", published: "- 10.0.0.1", cause: retention.Held,
		},
		"it was filtered out": {
			config: "externalDNSFilters: {namespaces: [b]}", unreadable: "ingress", before: "ingress/a/x 10.0.0.1", published: "- 10.0.0.1",
			cause: retention.NoObjectLeft,
		},
		"a record without an object may be that of an omitted one": {
			objects: "ingress/a/x 10.0.0.1", published: "- 10.0.0.9", cause: retention.NotSelected,
		},
		"a paused object has its set identifier": {
			objects:   "ingress/b/x 10.0.0.1 {annotations: {DNS/webhook-pause: now, DNS/set-identifier: blue}}",
			published: "ingress/a/x 10.0.0.9 #blue", cause: retention.Held,
		},
		"it has another one": {
			objects:   "ingress/b/x 10.0.0.1 {annotations: {DNS/webhook-pause: now, DNS/set-identifier: green}}",
			published: "ingress/a/x 10.0.0.9 #blue", cause: retention.NoObjectLeft,
		},
		"a refused object waits for an address": {
			config: "names: {allow: []}", objects: "ingress/b/x {pending: true}", published: "ingress/a/x 10.0.0.9",
			cause: retention.NoObjectLeft,
		},
		"an allowed one does": {
			objects: "ingress/b/x {pending: true}", published: "ingress/a/x 10.0.0.9", cause: retention.ObjectIncomplete,
		},
		"a record without an object may be an omitted TXT record": {
			objects: "crd/a/x {others: {HOST: [TXT hello]}}", published: "- other", cause: retention.NotSelected,
		},
		"a record without an object has the value of a filtered one": {
			config: "externalDNSFilters: {namespaces: [b]}", objects: "ingress/a/x 10.0.0.1", published: "- 10.0.0.1",
			cause: retention.NotSelected, says: "does not report the object",
		},
		"a record without an object has another value": {
			config: "externalDNSFilters: {namespaces: [b]}", objects: "ingress/a/x 10.0.0.1", published: "- 10.0.0.9",
			cause: retention.NoObjectLeft,
		},
		"a paused object has no set identifier": {
			objects: "ingress/b/x 10.0.0.2 {annotations: {DNS/webhook-pause: now}}", published: "ingress/a/x 10.0.0.1 #blue",
			cause: retention.Held,
		},
		"a paused object has it with the view": {
			objects:   "ingress/b/x 10.0.0.2 {annotations: {DNS/webhook-pause: now, DNS/set-identifier: public/blue}}",
			published: "ingress/a/x 10.0.0.1 #blue", cause: retention.Held,
		},
		"the record has no set identifier": {
			objects:   "ingress/b/x 10.0.0.2 {annotations: {DNS/webhook-pause: now, DNS/set-identifier: blue}}",
			published: "ingress/a/x 10.0.0.1", cause: retention.Held,
		},
		"a paused object is filtered out": {
			config: "externalDNSFilters: {namespaces: [b]}", objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-pause: now}}",
			cause: retention.NotSelected,
		},
		"a paused object is refused": {
			config: "names: {allow: []}", objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-pause: now}}",
			cause: retention.NotSelected,
		},
		"a local view ignores a pause": {
			facts: policy.Facts{Local: allViewsAreLocal}, objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-pause: now}}",
			cause: retention.NoObjectLeft,
		},
		"a local view does not wait for an address": {
			facts: policy.Facts{Local: allViewsAreLocal}, objects: "ingress/a/x {pending: true}", cause: retention.NoObjectLeft,
		},
		"a local view waits while the watch is interrupted": {
			facts: policy.Facts{Local: allViewsAreLocal, Interrupted: "EOF"}, objects: "ingress/a/x {pending: true}",
			cause: retention.ObjectIncomplete,
		},
		"only another view is local": {
			facts: policy.Facts{Local: func(view string) bool { return view == "lan" }}, objects: "ingress/a/x {pending: true}",
			cause: retention.ObjectIncomplete,
		},
		"a local view waits for an unreadable kind": {
			facts: policy.Facts{Local: allViewsAreLocal}, unreadable: "ingress", published: "ingress/a/x 10.0.0.1", cause: retention.Held,
		},
		"a local view does not wait for a missing Gateway": {
			facts:   policy.Facts{Local: allViewsAreLocal},
			objects: "httproute/a/x {hosts: [], unserved: [HOST], unknown: not found, unconfirmed: true}", cause: retention.NoObjectLeft,
		},
		"a local view waits while external-dns is behind": {
			facts: policy.Facts{Local: allViewsAreLocal}, before: "ingress/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1",
			cause: retention.Held,
		},
		"external-dns reports a former address": {
			before: "ingress/a/x 10.0.0.1", objects: "ingress/a/x 10.0.0.2", reported: "ingress/a/x 10.0.0.1", cause: retention.Held,
			says: "it still reports 10.0.0.1",
		},
		"external-dns reports a lost address": {
			before: "ingress/a/x 10.0.0.1", objects: "ingress/a/x {pending: true}", reported: "ingress/a/x 10.0.0.1",
			cause: retention.Held, says: "it still reports 10.0.0.1",
		},
		"external-dns reports a deleted object beside a complete one": {
			before: "ingress/b/x 10.0.0.2", objects: "ingress/a/x 10.0.0.1", reported: "ingress/b/x 10.0.0.2",
			published: "ingress/a/x 10.0.0.1", cause: retention.Held,
		},
		"external-dns reports a deleted object beside a pending one": {
			before: "ingress/b/x 10.0.0.2", objects: "ingress/a/x {pending: true}", reported: "ingress/b/x 10.0.0.2",
			published: "ingress/a/x 10.0.0.1", cause: retention.ObjectIncomplete,
		},
		"external-dns reports a deleted object beside a router": {
			rules: evenWithout, before: "ingress/b/x 10.0.0.2", objects: "ingressroute/a/x {withoutAddress: [HOST]}",
			reported: "ingress/b/x 10.0.0.2", published: "ingressroute/a/x 203.0.113.10", cause: retention.Held,
			says: "it still reports",
		},
		"external-dns only reports another deleted object": {
			before: "ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.2", published: "ingress/a/x 10.0.0.1",
			cause: retention.NoObjectLeft,
		},
		"a dropped object has just given up the host": {
			rules: dropB, before: "ingress/b/x 10.0.0.2", objects: "ingress/b/x 10.0.0.2 {hosts: []}", reported: "ingress/b/x 10.0.0.2",
			cause: retention.Held,
		},
		"a dropped object has just changed its address": {
			rules: dropB, before: "ingress/b/x 10.0.0.2", objects: "ingress/b/x 10.0.0.3", reported: "ingress/b/x 10.0.0.2",
			cause: retention.ExcludedByRule,
		},
		"a router is rewritten": {
			rules: evenWithout, objects: "ingressroute/a/x {withoutAddress: [HOST]}", cause: retention.ObjectIncomplete,
			says: "never get one",
		},
		"a router may be rewritten": {
			rules: dropLAN + "," + evenWithout, objects: "ingressroute/a/x {withoutAddress: [HOST], unknown: forbidden}",
			cause: retention.Held,
		},
		"its route waits with another host": {
			objects: "httproute/a/x {hosts: [], unserved: [other.example.org]}", cause: retention.NoObjectLeft,
		},
		"its route is served, and waits with a wildcard": {
			objects: "httproute/a/x 10.0.0.1 {unserved: ['*.example.org']}", cause: retention.NotSelected,
		},
		"another object only has a wildcard": {
			objects: "ingress/b/x {hosts: ['*.example.org'], pending: true}", published: "ingress/a/x 10.0.0.1",
			cause: retention.NoObjectLeft,
		},
		"an unreadable object only had a wildcard": {
			unreadable: "ingress", before: "ingress/a/x 10.0.0.1 {hosts: ['*.example.org']}", published: "- 10.0.0.1",
			cause: retention.NoObjectLeft,
		},
		"an unreadable object had the host beside another kind": {
			unreadable: "ingress", before: "ingress/a/x 10.0.0.1", objects: "service/a/x 10.0.0.2", reported: "service/a/x 10.0.0.2",
			published: "- 10.0.0.1", cause: retention.Held,
		},
		"external-dns reports another object of the unreadable kind": {
			unreadable: "ingress", before: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.2",
			published: "- 10.0.0.1", cause: retention.NoObjectLeft,
		},
		"its target is unknown": {
			rules: allToHub, config: "targets: {hub: {wanIP: {}}}", objects: "ingress/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1",
			cause: retention.Held, says: "the address of target hub is unknown",
		},
		"its object is published with other values": {
			objects: "ingress/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1", cause: retention.NoObjectLeft,
		},
		"its object only has a TXT record now": {
			objects: "crd/a/x {beside: [HOST], annotations: {DNS/webhook-pause: now}}", cause: retention.NoObjectLeft,
		},
		"its object only reports a TXT record": {
			objects: "crd/a/x 10.0.0.1 {others: {HOST: [TXT hello]}}", reported: "crd/a/x hello", cause: retention.NotSelected,
		},
		"its TXT record has another value now": {
			objects: "crd/a/x {beside: [HOST], others: {HOST: [TXT hello]}}", reported: "crd/a/x hello", published: "crd/a/x old",
			cause: retention.NoObjectLeft,
		},
		"an undecided object reports a TXT record": {
			rules: dropLAN, objects: "ingress/a/x 10.0.0.1 {unknown: forbidden}", reported: "ingress/a/x hello",
			published: "ingress/a/x old", cause: retention.Held,
		},
		"an undecided object reports no TXT record": {
			rules: dropLAN, objects: "ingress/a/x 10.0.0.1 {unknown: forbidden}", reported: "ingress/a/x 10.0.0.1",
			published: "ingress/a/x old", cause: retention.NoObjectLeft,
		},
		"an object with a TXT record is filtered out": {
			config: "externalDNSFilters: {namespaces: [b]}", objects: "crd/a/x {beside: [HOST], others: {HOST: [TXT hello]}}",
			reported: "node/a other", published: "crd/a/x hello", cause: retention.NotSelected,
		},
		"a refused object waits in the namespace of the record": {
			config: "names: {allow: []}", objects: "ingress/a/x {pending: true}", cause: retention.ObjectIncomplete,
		},
		"it has given up the host and got its address back": {
			before: "ingress/a/x 10.0.0.1; ingress/a/x {pending: true}", objects: "ingress/a/x 10.0.0.1 {hosts: []}",
			cause: retention.NoObjectLeft,
		},
		"a template gives its object only a TXT record": {
			objects: "ingress/a/x 10.0.0.1 {hosts: []}", reported: "ingress/a/x hello", cause: retention.NotSelected,
		},
		"a record without an object is not that of a router": {
			objects: "ingressroute/a/x", published: "- 10.0.0.1", cause: retention.NoObjectLeft,
		},
		"a local view waits for the new address": {
			facts: policy.Facts{Local: allViewsAreLocal}, before: "ingress/a/x 10.0.0.1", objects: "ingress/a/x 10.0.0.2",
			reported: "ingress/a/x 10.0.0.1", cause: retention.Held,
		},
		"an unwatched object shares the name with a deleted one": {
			before: "ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.2; node/a 10.0.0.1", published: "node/a 10.0.0.1",
			cause: retention.Held,
		},
	})
}

func TestOnlyEvidenceExcludesARecord(t *testing.T) {
	checkFindings(t, map[string]situation{
		"its address is private after NAT": {
			rules: allToNAT, view: "addresses: [public]", objects: "ingress/a/x 10.20.2.1", reported: "ingress/a/x 10.20.2.1",
			cause: retention.ExcludedByRule, says: "with addresses: public",
		},
		"its target is private": {
			rules: "{action: rewrite, target: lan}", view: "addresses: [public]", objects: "ingress/a/x {pending: true}",
			cause: retention.ExcludedByRule,
		},
		"it may get an IPv6 address": {
			rules: "{action: rewrite, target: lan, keepIPv6: true}", view: "addresses: [public]", objects: "ingress/a/x {pending: true}",
			cause: retention.ObjectIncomplete,
		},
		"its nodes are private": {
			view: "addresses: [public]", objects: "service/a/x", reported: "service/a/x 10.0.0.1", cause: retention.ExcludedByRule,
		},
		"its public address is not reported": {
			view: "addresses: [public]", objects: "ingress/a/x 10.0.0.1 203.0.113.1", reported: "ingress/a/x 10.0.0.1",
			cause: retention.ObjectIncomplete,
		},
		"its address is outside the range": {
			rules: onlyPublicNet, objects: "ingress/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1", cause: retention.ExcludedByRule,
		},
		"it has no address to compare": {
			rules: onlyPublicNet, objects: "ingress/a/x {pending: true}", cause: retention.ObjectIncomplete,
		},
		"it never gets one": {
			rules: onlyPublicNet, objects: "ingressroute/a/x {withoutAddress: [HOST]}", cause: retention.ExcludedByRule,
		},
		"it has lost its target annotation": {
			rules: onlyPublicNet, objects: "ingressroute/a/x", cause: retention.ObjectIncomplete,
		},
		"it has no class": {
			rules: onlyClassWAN, objects: "ingress/a/x 10.0.0.1 {hasDefaultClass: true}", reported: "ingress/a/x 10.0.0.1",
			cause: retention.ExcludedByRule,
		},
		"its default class may have been deleted": {
			rules: onlyClassWAN, config: "names: {knownClasses: true}", objects: "ingress/a/x 10.0.0.1 {hasDefaultClass: true}",
			reported: "ingress/a/x 10.0.0.1", cause: retention.ObjectIncomplete, says: "no default IngressClass",
		},
		"its grant was reverted": {
			config: "names: {allow: []}", facts: policy.Facts{Reverted: func(_, _, _, _ string) bool { return true }},
			objects: "ingress/a/x 10.0.0.1", cause: retention.ExcludedByRule, says: "was reverted",
		},
		"it needs no grant": {
			facts: policy.Facts{Reverted: func(_, _, _, _ string) bool { return true }}, objects: "ingress/a/x 10.0.0.1",
			cause: retention.NotSelected,
		},
		"another grant was reverted": {
			config: "names: {allow: []}", facts: policy.Facts{Reverted: func(_, _, _, _ string) bool { return false }},
			objects: "ingress/a/x 10.0.0.1", cause: retention.NotSelected,
		},
		"another object rewrites the name to a private address": {
			rules: "{match: {namespaces: [b]}, action: rewrite, target: lan}", view: "addresses: [public]",
			objects: "ingress/a/x 203.0.113.1; ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.2 203.0.113.1",
			cause: retention.ExcludedByRule, says: "no address is left",
		},
		"a TXT record does not need an allowed address": {
			view: "addresses: [public]", reported: "node/a 10.0.0.1; node/a hello", published: "node/a old", cause: retention.NoObjectLeft,
		},
		"a TXT record is no allowed address": {
			view: "addresses: [public]", reported: "node/a 10.0.0.1; node/a hello", published: "node/a 203.0.113.1", cause: retention.ExcludedByRule,
		},
		"its nodes have the public address of a dropped Service": {
			rules: dropB, view: "addresses: [public]", objects: "service/a/x; service/b/x 203.0.113.2",
			reported: "service/a/x 203.0.113.2", published: "service/a/x 203.0.113.1", cause: retention.Held,
		},
		"its IPv6 address is not reported": {
			rules: "{action: rewrite, target: lan, keepIPv6: true}", view: "addresses: [public]",
			objects: "ingress/a/x 10.0.0.1 2001:db8::1", reported: "ingress/a/x 10.0.0.1", cause: retention.ObjectIncomplete,
		},
		"an annotation replaces its public address": {
			view: "addresses: [public]",
			objects: "ingress/a/x 203.0.113.1 {annotations: {hub-dns-operator.io/target-hostname: 10.0.0.1}, " +
				"parents: [{namespace: net, name: edge, missing: true}]}",
			reported: "ingress/a/x 203.0.113.1", cause: retention.ExcludedByRule,
		},
		"an unreadable object may have a public address": {
			view: "addresses: [public]", unreadable: "ingress", reported: "ingress/a/x 10.0.0.1", published: "ingress/a/x 203.0.113.1",
			cause: retention.ObjectIncomplete,
		},
		"a pending object is served without an address": {
			rules: onlyPublicNet, objects: "ingress/a/x {pending: true, withoutAddress: [HOST]}", cause: retention.ObjectIncomplete,
		},
		"a dropped object no longer has a TXT record": {
			rules: dropB, objects: "crd/b/x 10.0.0.1", published: "crd/b/x hello", cause: retention.ExcludedByRule,
		},
		"a dropped object has the target of a pending one": {
			rules: dropB + "," + allToHub, objects: "ingress/b/x 203.0.113.10; ingress/a/x {pending: true}",
			published: "ingress/b/x 203.0.113.10", cause: retention.ObjectIncomplete,
		},
		"a dropped object has the address of an unreadable one": {
			rules: dropB, unreadable: "ingress", before: "ingress/a/x 10.0.0.1", objects: "service/b/x 10.0.0.1", published: "- 10.0.0.1",
			cause: retention.Held,
		},
		"the record names that dropped object": {
			rules: dropB, unreadable: "ingress", objects: "service/b/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1",
			published: "service/b/x 10.0.0.1", cause: retention.ExcludedByRule,
		},
		"only a dropped object has an allowed address": {
			rules: dropB, view: "addresses: [public]", objects: "ingress/b/x 192.0.2.1",
			reported: "node/a 10.0.0.1; ingress/b/x 192.0.2.1", published: "node/a 203.0.113.1", cause: retention.ExcludedByRule,
		},
	})
}

func TestARecordWaitsForAGatewayThatWouldPublishIt(t *testing.T) {
	const (
		front     = "httproute/a/x 10.0.0.1"
		plainHTTP = "name: edge, listeners: [http]"
		unserved  = "httproute/a/x {hosts: [], unserved: [HOST], parents: [{namespace: net, name: lan, missing: true}]"
	)
	servedBy := func(gateway, parent string) string {
		return front + " {gateways: [{namespace: net, targets: [10.0.0.1], " + gateway + "}], parents: [{namespace: net, " + parent + "}]}"
	}
	checkFindings(t, map[string]situation{
		"it does not exist": {
			rules: onlyEdge, objects: servedBy("name: lan", "name: edge, missing: true"), reported: front, cause: retention.ObjectIncomplete,
			says: "net/edge does not exist",
		},
		"another one does not exist": {
			rules: onlyEdge, objects: servedBy("name: lan", "name: other, missing: true"), reported: front, cause: retention.ExcludedByRule,
		},
		"a ListenerSet does not exist": {
			rules: onlyEdge, objects: servedBy("name: lan", "missing: true"), reported: front, cause: retention.ObjectIncomplete,
			says: "ListenerSets",
		},
		"its listener was removed": {
			rules: onlyHTTPS, objects: servedBy(plainHTTP, "name: edge, allListeners: [http]"), reported: front,
			cause: retention.ObjectIncomplete, says: "has no listener https",
		},
		"its listener has other hosts": {
			rules: onlyHTTPS, objects: servedBy(plainHTTP, "name: edge, allListeners: [http, https]"), reported: front,
			cause: retention.ExcludedByRule,
		},
		"the route names another listener": {
			rules: onlyHTTPS, objects: servedBy(plainHTTP, plainHTTP+", allListeners: [http]"), reported: front,
			cause: retention.ExcludedByRule,
		},
		"its listener does not accept the route": {
			rules: onlyHTTPS, objects: servedBy(plainHTTP, "name: edge, unaccepted: {HOST: [https]}"), reported: front,
			cause: retention.ObjectIncomplete, says: "on the listener https",
		},
		"the route names that listener": {
			rules: onlyHTTPS, objects: servedBy(plainHTTP, "name: edge, listeners: [https], hosts: [HOST]"), reported: front,
			cause: retention.ObjectIncomplete, says: "does not accept it now",
		},
		"its address is in the range": {
			rules: onlyPublicNet, objects: servedBy("name: lan", "name: edge, targets: [203.0.113.1]"), reported: front,
			cause: retention.ObjectIncomplete,
		},
		"its address is outside the range": {
			rules: onlyPublicNet, objects: servedBy("name: lan", "name: edge, targets: [10.0.0.2]"), reported: front,
			cause: retention.ExcludedByRule,
		},
		"its address is public": {
			view: "addresses: [public]", objects: servedBy("name: lan", "name: edge, targets: [203.0.113.1]"), reported: front,
			cause: retention.ObjectIncomplete,
		},
		"its address is private": {
			view: "addresses: [public]", objects: servedBy("name: lan", "name: edge, targets: [10.0.0.2]"), reported: front,
			cause: retention.ExcludedByRule,
		},
		"external-dns may read only that Gateway": {
			objects: servedBy("name: lan", "name: edge, missing: true"), cause: retention.ObjectIncomplete,
		},
		"no Gateway serves the route": {
			objects: unserved + "}", cause: retention.ObjectIncomplete, says: "accepts the route: its Gateway net/lan does not exist",
		},
		"its Gateway is unreadable": {
			objects: unserved + ", unknown: forbidden}", cause: retention.Held,
		},
		"its Gateway has not been seen": {
			objects: unserved + ", unknown: not found, unconfirmed: true}", cause: retention.ObjectIncomplete,
		},
		"a rule drops its Gateway by name": {
			rules: "{match: {gateways: [net/lan]}, action: drop}", objects: unserved + "}", cause: retention.ExcludedByRule,
		},
		"a rule may drop it by class": {
			rules: "{match: {gatewayClasses: [lan]}, action: drop}", objects: unserved + "}", cause: retention.ObjectIncomplete,
		},
		"a rule drops one of its listeners": {
			rules: "{match: {gateways: [net/lan/http]}, action: drop}", objects: unserved + "}", cause: retention.ObjectIncomplete,
		},
		"the route had the hosts of a listener": {
			objects: "httproute/a/x {hosts: [], unserved: ['']}", cause: retention.ObjectIncomplete, says: "Accepted condition",
		},
		"it has no address to compare": {
			rules: onlyPublicNet, objects: servedBy("name: lan", "name: edge"), reported: front, cause: retention.ObjectIncomplete,
		},
		"a Gateway of Istio has no class": {
			rules:   "{match: {gatewayClasses: [wan]}, action: keep}, {action: drop}",
			objects: "virtualservice/a/x 10.0.0.1 {parents: [{namespace: net, name: edge, missing: true}]}",
			cause:   retention.ExcludedByRule,
		},
		"a rule drops the only listener that the route names": {
			rules:   "{match: {gateways: [net/lan/http]}, action: drop}",
			objects: "httproute/a/x {hosts: [], unserved: [HOST], parents: [{namespace: net, name: lan, listeners: [http]}]}",
			cause:   retention.ExcludedByRule,
		},
		"a rule may drop the Gateway of a ListenerSet": {
			rules:   "{match: {gateways: [net/lan]}, action: drop}",
			objects: "httproute/a/x {hosts: [], unserved: [HOST], parents: [{missing: true}]}", cause: retention.ObjectIncomplete,
		},
		"no rule publishes its unreadable Gateway": {
			rules: onlyEdge, objects: unserved + ", unknown: forbidden}", cause: retention.ExcludedByRule,
		},
	})
}
