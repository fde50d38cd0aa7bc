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
	})
}
