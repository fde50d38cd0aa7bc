package policy_test

import (
	"testing"
)

func TestWhoseAddressesAMergedRecordHas(t *testing.T) {
	checkRecords(t, map[string]situation{
		"node addresses beside a dropped load balancer": {
			rules: dropB, objects: "service/a/x; service/b/x 10.0.0.2", reported: "service/b/x 10.0.0.1 10.0.0.2",
			want: "service/a/x 10.0.0.1",
		},
		"node addresses beside a refused load balancer": {
			config: "names: {exclusive: true}", objects: "service/a/x; service/b/x 10.0.0.2", reported: "service/b/x 10.0.0.1 10.0.0.2",
			want: "service/a/x 10.0.0.1",
		},
		"node addresses beside refused node addresses": {
			config: "names: {exclusive: true}", objects: "service/a/x; service/b/x", reported: "service/a/x 10.0.0.1 10.0.0.2",
			says: "the targets of the objects are unknown",
		},
		"node addresses beside dropped node addresses": {
			rules: dropB, objects: "service/a/x; service/b/x", reported: "service/b/x 10.0.0.1", want: "service/a/x 10.0.0.1",
		},
		"node addresses are not those of a load balancer": {
			rules: dropPrivate, objects: "service/a/x 203.0.113.1; service/b/x", reported: "service/a/x 10.0.0.1 203.0.113.1",
			want: "service/a/x 203.0.113.1",
		},
		"nor of a pending one": {
			rules: dropB + "," + allToHub, objects: "service/a/x {pending: true}; service/b/x", reported: "service/b/x 10.0.0.1",
		},
		"a resolved host name is not that of a pending object": {
			rules: dropB + "," + allToHub, objects: "service/a/x {pending: true}; service/b/x lb.example.net",
			reported: "service/b/x 10.0.0.1",
		},
		"default targets replace those of all kinds": {
			rules: dropB, objects: "service/a/x 10.0.0.1; ingress/b/x 10.0.0.2", reported: "ingress/b/x 203.0.113.9",
			want: "service/a/x 203.0.113.9",
		},
		"default targets with the label of an empty DNSEndpoint": {
			rules: dropB, objects: "ingress/a/x 10.0.0.1; crd/b/x; crd/b/y 10.0.0.2", reported: "crd/b/x 203.0.113.9",
			want: "ingress/a/x 203.0.113.9",
		},
		"default targets of only an empty DNSEndpoint": {
			rules: dropPrivate, objects: "crd/a/x 203.0.113.1; crd/b/x", reported: "crd/a/x 203.0.113.1; crd/b/x 10.0.0.9",
			want: "crd/a/x 203.0.113.1",
		},
		"a flag adds an address to a DNSEndpoint": {
			rules: dropPrivate, objects: "crd/a/x 203.0.113.1", reported: "crd/a/x 10.0.0.9 203.0.113.1", says: "drop by rule 1",
		},
		"a flag hides one address": {
			rules: dropB, objects: "ingress/a/x 10.0.0.1 10.0.0.3; ingress/b/x 10.0.0.2", reported: "ingress/a/x 10.0.0.1 10.0.0.2",
			want: "ingress/a/x 10.0.0.1",
		},
		"a pod beside a dropped object": {
			rules: dropB, objects: "ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.2; - 10.0.0.1", want: "- 10.0.0.1",
		},
		"an object without an address does not match a range": {
			rules: dropPrivate, objects: "ingress/a/x 10.0.0.1; crd/a/x {beside: [HOST], others: {HOST: [TXT hello]}}",
			reported: "ingress/a/x 10.0.0.1; crd/a/x hello", want: "crd/a/x hello",
		},
		"an address that is private after NAT does not displace another kind": {
			rules: allToNAT, view: "addresses: [public]", objects: "ingress/a/x 10.20.2.1; service/a/x 10.20.0.1",
			reported: "ingress/a/x 10.20.2.1; service/a/x 10.20.0.1", want: "service/a/x 203.0.113.1",
		},
		"two kinds have the same address": {
			objects: "ingress/a/x 10.0.0.1; service/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1; service/a/x 10.0.0.1",
			want: "ingress/a/x 10.0.0.1", omits: "conflict",
		},
		"an older object of another kind has only a TXT record": {
			objects:  "crd/a/x {beside: [HOST], others: {HOST: [TXT hello]}}; ingress/a/x 10.0.0.1",
			reported: "ingress/a/x 10.0.0.1; crd/a/x hello", want: "ingress/a/x 10.0.0.1; crd/a/x hello", omits: "conflict",
		},
		"an older object of another kind has node addresses": {
			objects: "service/a/x; ingress/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1; service/a/x 10.0.0.2",
			want: "ingress/a/x 10.0.0.1 10.0.0.2",
		},
		"a pod has the address of a dropped object": {
			rules: dropB, objects: "ingress/b/x 10.0.0.2", reported: "- 10.0.0.2", says: "drop by rule 1 for ingress/b/x",
		},
		"a pod does not make an object match a range": {
			rules: dropPrivate, objects: "ingress/a/x 203.0.113.1", reported: "ingress/a/x 203.0.113.1; - 10.0.0.1",
			want: "ingress/a/x 203.0.113.1",
		},
		"a TXT record without a label is no pod": {
			rules: dropB, objects: "ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.2; - hello", omits: "unnamed",
		},
		"a TXT record without a label is published": {
			objects: "ingress/a/x 10.0.0.1", reported: "ingress/a/x 10.0.0.1; - hello", want: "ingress/a/x 10.0.0.1; ingress/a/x hello",
		},
		"only a dropped object has the TXT value": {
			rules: dropB, objects: "crd/a/x 10.0.0.1; crd/b/x {beside: [HOST], others: {HOST: [TXT hello]}}",
			reported: "crd/a/x 10.0.0.1; crd/b/x hello", want: "crd/a/x 10.0.0.1",
		},
		"a dropped object has no TXT record": {
			rules: dropB, objects: "ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.2; node/a hello", want: "node/a hello",
		},
		"default targets skip a router without an address": {
			rules: dropB + "," + allToHub, objects: "ingressroute/a/x; ingress/b/x 10.0.0.2", reported: "ingress/b/x 203.0.113.9",
		},
		"default targets skip an Ingress without an address": {
			rules: dropB + "," + allToHub, objects: "ingress/a/x {withoutAddress: [HOST]}; ingress/b/x 10.0.0.2",
			reported: "ingress/b/x 203.0.113.9",
		},
		"default targets of a Service replace those of an Ingress": {
			rules: dropB, objects: "ingress/a/x 10.0.0.1; service/b/x 10.0.0.2", reported: "service/b/x 203.0.113.9",
			want: "ingress/a/x 203.0.113.9",
		},
		"default targets replace the host name of an Ingress": {
			rules: dropB, objects: "service/a/x 10.0.0.1; ingress/b/x lb.test", reported: "ingress/b/x 203.0.113.9",
			want: "service/a/x 203.0.113.9",
		},
		"a resolved host name is no default target": {
			rules: dropB + "," + allToHub, objects: "ingress/a/x 10.0.0.1; service/b/x lb.test", reported: "service/b/x 203.0.113.9",
		},
		"an additional address is no default target": {
			rules: dropB + "," + allToHub, objects: "service/a/x 10.0.0.1; ingress/b/x 10.0.0.2",
			reported: "ingress/b/x 10.0.0.2 203.0.113.9",
		},
		"an empty DNSEndpoint shows no replacement": {
			rules: dropB + "," + allToHub, objects: "ingress/a/x 10.0.0.1; crd/b/x", reported: "crd/b/x 203.0.113.9",
		},
		"node addresses do not explain the address of another kind": {
			rules: dropPrivate, objects: "ingress/a/x 203.0.113.1; service/a/x", reported: "ingress/a/x 10.0.0.1 203.0.113.1",
			says: "drop by rule 1",
		},
		"a DNSEndpoint with a TXT record does not explain an address": {
			rules: dropPrivate, objects: "crd/a/x 203.0.113.1; crd/b/x {beside: [HOST], others: {HOST: [TXT hello]}}",
			reported: "crd/a/x 10.0.0.9 203.0.113.1", says: "drop by rule 1",
		},
		"a filtered object has the address of a selected one": {
			config: "externalDNSFilters: {namespaces: [a]}", objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.1",
			reported: "ingress/a/x 10.0.0.1", want: "ingress/a/x 10.0.0.1", omits: "ingress/b/x",
		},
		"an address of a dropped object does not displace a CNAME": {
			rules: dropB, view: "addresses: [public]", objects: "ingress/a/x 10.0.0.1; ingress/b/x 203.0.113.2; ingress/c/x lb.test",
			reported: "ingress/a/x 10.0.0.1 203.0.113.2; ingress/c/x lb.test", want: "ingress/c/x lb.test",
		},
		"an omitted address does not displace a CNAME": {
			view: "addresses: [public]", objects: "ingress/a/x 10.0.0.1; ingress/b/x 203.0.113.2; ingress/c/x lb.test",
			reported: "ingress/a/x 10.0.0.1; ingress/c/x lb.test", want: "ingress/c/x lb.test",
		},
		"addresses of both families displace a CNAME": {
			rules: dropB, objects: "ingress/a/x 10.0.0.1 fd00::1 lb.test; ingress/b/x 10.0.0.2",
			reported: "ingress/a/x 10.0.0.1 10.0.0.2; ingress/a/x fd00::1; ingress/a/x lb.test",
			want:     "ingress/a/x 10.0.0.1; ingress/a/x fd00::1", says: "so lb.test is not published",
		},
		"a TXT record stays without an allowed address": {
			view: "addresses: [public]", reported: "node/a 10.0.0.1; node/a hello", want: "node/a hello",
			says: "keep, no address is left, for",
		},
		"a TXT record is not translated": {
			rules: allToNAT, reported: "node/a 10.20.0.1; node/a hello", want: "node/a 203.0.113.1; node/a hello", omits: "no mapping",
		},
		"a CNAME does not displace a translated address": {
			rules: allToNAT, view: "addresses: [public]", objects: "ingress/a/x 10.20.0.1; ingress/b/x lb.test",
			reported: "ingress/a/x 10.20.0.1; ingress/b/x lb.test", want: "ingress/a/x 203.0.113.1",
		},
		"public node addresses displace a CNAME": {
			view: "addresses: [public]", objects: "service/a/x; service/b/x lb.test",
			reported: "service/a/x 192.0.2.1; service/b/x lb.test", want: "service/a/x 192.0.2.1", says: "lb.test is not published",
		},
		"a CNAME is never translated": {
			rules: allToNAT, view: "addresses: [public]", objects: "ingress/a/x 10.0.0.1; ingress/b/x lb.test",
			reported: "ingress/a/x 10.0.0.1; ingress/b/x lb.test", says: "no mapping for 10.0.0.1",
		},
		"an annotation replaces default targets": {
			objects:  "ingress/a/x 10.0.0.1 {annotations: {hub-dns-operator.io/target-hostname: 10.0.0.9}}",
			reported: "ingress/a/x 192.0.2.1", want: "ingress/a/x 10.0.0.9",
		},
		"a pod has the same kind of record as a dropped object": {
			rules: dropB, objects: "ingress/b/x lb.test", reported: "ingress/b/x lb.test; - pod.test", want: "- pod.test",
		},
	})
}

func TestEachSetIdentifierHasItsOwnObjects(t *testing.T) {
	const blue = " {annotations: {DNS/set-identifier: blue}}"
	checkRecords(t, map[string]situation{
		"the other one is dropped": {
			rules: dropB + "," + allToHub, objects: "ingress/a/x 10.0.0.1" + blue + "; ingress/b/x 10.0.0.1",
			reported: "ingress/a/x 10.0.0.1 #blue; ingress/b/x 10.0.0.1", want: "ingress/a/x 203.0.113.10 #blue",
		},
		"its object is dropped": {
			rules: dropB + "," + allToHub, objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.1" + blue,
			reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.1 #blue", want: "ingress/a/x 203.0.113.10",
		},
		"a DNSEndpoint has another one": {
			rules: dropB + "," + allToHub, objects: "crd/a/x 10.0.0.1 {setIDs: [blue]}; crd/b/x 10.0.0.2",
			reported: "crd/a/x 10.0.0.1 #blue; crd/b/x 10.0.0.2", want: "crd/a/x 203.0.113.10 #blue",
		},
		"its object may be dropped": {
			rules: dropLAN + "," + allToHub, objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2 {unknown: forbidden, setIDs: [blue]}",
			reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2 #blue", want: "ingress/a/x 203.0.113.10",
			says: "held: ingress/b/x: forbidden",
		},
		"an object without an address has another one": {
			rules: dropB + "," + evenWithout, objects: "ingress/a/x {withoutAddress: [HOST]}; ingress/b/x 10.0.0.2" + blue,
			reported: "ingress/b/x 10.0.0.2 #blue", want: "ingress/a/x 203.0.113.10",
		},
		"a held record is stored without it": {
			rules: dropLAN, objects: "ingress/a/x 10.0.0.1 {unknown: forbidden}", reported: "ingress/a/x 10.0.0.1 #blue",
			published: "ingress/a/x 10.0.0.9", want: "ingress/a/x 10.0.0.9",
		},
		"another held record has none": {
			rules: dropLAN, objects: "ingress/a/x 10.0.0.1 {unknown: forbidden}",
			reported: "ingress/a/x 10.0.0.1 #blue; ingress/a/x 10.0.0.1", published: "ingress/a/x 10.0.0.9", want: "ingress/a/x 10.0.0.9",
		},
		"only a TXT record has none": {
			rules: dropLAN, objects: "ingress/a/x 10.0.0.1 {unknown: forbidden}",
			reported: "ingress/a/x 10.0.0.1 #blue; ingress/a/x hello", published: "ingress/a/x 10.0.0.9", want: "ingress/a/x 10.0.0.9",
		},
		"a held record has it, and another one has none": {
			rules: dropLAN, objects: "ingress/a/x 10.0.0.1 {unknown: forbidden}", reported: "ingress/a/x 10.0.0.1 #blue",
			published: "ingress/a/x 10.0.0.8; ingress/a/x 10.0.0.9 #blue", want: "ingress/a/x 10.0.0.9 #blue",
		},
		"a DNSEndpoint shares it with a dropped one": {
			rules: dropB, objects: "crd/a/x 10.0.0.1; crd/b/x 10.0.0.2", reported: "crd/b/x 10.0.0.1 10.0.0.2 #blue",
			want: "crd/a/x 10.0.0.1 #blue",
		},
		"only the label shows its object": {
			rules: dropB, objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2",
			reported: "ingress/a/x 10.0.0.1; ingress/a/x 10.0.0.1 #blue; ingress/b/x 10.0.0.2 #blue",
			want:     "ingress/a/x 10.0.0.1; ingress/a/x 10.0.0.1 #blue",
		},
		"only the address shows its object": {
			rules: dropB, objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2; ingress/c/x 10.0.0.3",
			reported: "ingress/b/x 10.0.0.2 10.0.0.1 #blue; ingress/c/x 10.0.0.3",
			want:     "ingress/a/x 10.0.0.3; ingress/a/x 10.0.0.1 #blue",
		},
		"only the annotation shows its object": {
			rules: dropB + "," + allToHub, objects: "service/a/x" + blue + "; service/b/x 10.0.0.2" + blue,
			reported: "service/b/x 10.0.0.1 10.0.0.2 #blue", want: "service/a/x 203.0.113.10 #blue",
		},
		"an object without an address shares it with a dropped one": {
			rules:    dropB + "," + evenWithout,
			objects:  "ingress/a/x {withoutAddress: [HOST], annotations: {DNS/set-identifier: blue}}; ingress/b/x 10.0.0.2" + blue,
			reported: "ingress/b/x 10.0.0.2 #blue", want: "ingress/a/x 203.0.113.10 #blue",
		},
		"an object without an address is beside a TXT record": {
			rules: evenWithout, objects: "ingress/a/x {withoutAddress: [HOST]}; crd/a/x {beside: [HOST], others: {HOST: [TXT hello]}}",
			reported: "crd/a/x hello", want: "ingress/a/x 203.0.113.10; crd/a/x hello",
		},
		"its other object is certainly dropped": {
			rules:    dropB + "," + dropLAN + "," + allToHub,
			objects:  "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2" + blue + "; ingress/c/x 10.0.0.3 {unknown: forbidden, setIDs: [blue]}",
			reported: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2 10.0.0.3 #blue", want: "ingress/a/x 203.0.113.10",
			says: "held: ingress/c/x",
		},
	})
}

func TestANameStaysWithItsLoadBalancer(t *testing.T) {
	const both = "ingress/a/x two.test; ingress/b/x one.test"
	checkRecords(t, map[string]situation{
		"a new name": {
			objects: both, reported: both, want: "ingress/b/x one.test", says: "two.test is not published",
		},
		"the published target": {
			objects: both, reported: both, published: "ingress/b/x two.test", want: "ingress/a/x two.test",
		},
		"the new target of its object": {
			objects: both, reported: both, published: "ingress/a/x old.test", want: "ingress/a/x two.test",
		},
		"its object is gone": {
			objects: both, reported: both, published: "ingress/c/x old.test", want: "ingress/b/x one.test",
		},
		"objects that are not watched": {
			reported: "node/a one.test; node/b two.test", published: "node/b old.test", want: "node/b two.test",
		},
		"a dropped object has the same target": {
			rules: dropB, objects: "ingress/b/x one.test; ingress/c/x one.test", reported: "ingress/b/x one.test",
			want: "ingress/c/x one.test",
		},
		"two objects have the published target": {
			objects: both + "; ingress/c/x one.test", reported: both, published: "ingress/c/x one.test", want: "ingress/b/x one.test",
		},
		"its object is dropped": {
			rules: dropB, objects: "ingress/a/x one.test; ingress/b/x two.test; ingress/c/x two.test",
			reported: "ingress/a/x one.test; ingress/b/x two.test", published: "ingress/b/x old.test", want: "ingress/a/x one.test",
		},
		"a pod has the target": {
			objects: "ingress/a/x two.test", reported: "ingress/a/x two.test; - one.test", published: "ingress/a/x two.test",
			want: "ingress/a/x two.test",
		},
	})
}
