package policy_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// In these tests, shop is a host name, and newer is the annotation prefix "external-dns.kubernetes.io/".

// The webhook derives provider properties from the annotations of an object. Since v0.22, external-dns passes none of them to a webhook.
func TestProviderAnnotationsArePropertiesWithAndWithoutAddress(t *testing.T) {
	for annotation, want := range map[string][]string{
		"cloudflare-proxied":      {"cloudflare/proxied", newer + "cloudflare-proxied"},
		"aws-weight":              {"aws/weight"},
		"scw-priority":            {"scw/priority"},
		"coredns-group":           {"coredns/group"},
		"azure-tags":              {"azure/tags"},
		"webhook-aws-weight":      {"webhook/aws-weight"},
		"ingress-hostname-source": nil,
	} {
		with := annotated(ingress("a/www", "nginx", shop, "10.0.0.1"), newer+annotation, "5")
		without := withoutAddress("ingress/a/www", func(c *claim.Claim) { c.Annotations = with.Annotations })
		for state, r := range map[string]policy.Result{
			"with":    adjust(t, oneView(including()), policy.Facts{Claims: objects(with)}, ep(shop+" A 10.0.0.1", from("ingress/a/www"))),
			"without": adjust(t, oneView(including()), policy.Facts{Claims: objects(without), WithoutAddress: without.Hosts}),
		} {
			var got []string
			for _, p := range r.Endpoints[0].ProviderSpecific {
				got = append(got, p.Name)
			}
			if !cmp.Equal(got, want) {
				t.Errorf("%s, %s an address: the properties are %v, want %v", annotation, state, got, want)
			}
		}
	}
}

func TestEachSetIdentifierHasThePropertiesOfItsOwnObjects(t *testing.T) {
	weighted := func(name, address, weight string) *claim.Claim {
		return annotated(ingress("a/"+name, "nginx", shop, address), newer+"set-identifier", name, newer+"webhook-aws-weight", weight)
	}
	r := adjust(t, oneView(), policy.Facts{Claims: objects(weighted("blue", "10.0.0.1", "90"), weighted("green", "10.0.0.2", "10"))},
		ep(shop+" A 10.0.0.1", id("blue"), from("ingress/a/blue")), ep(shop+" A 10.0.0.2", id("green"), from("ingress/a/green")))
	for i, want := range []string{"90", "10"} {
		if got, _ := r.Endpoints[i].GetProviderSpecificProperty("webhook/aws-weight"); got != want {
			t.Errorf("%s has the weight %s, want %s", r.Endpoints[i].SetIdentifier, got, want)
		}
	}
}

// external-dns merges the endpoints of both, and keeps the properties of any one.
func TestMergedDNSEndpointsHaveThePropertiesOfBoth(t *testing.T) {
	plain := object("crd/a/plain", shop, func(c *claim.Claim) { c.Targets = []string{"10.0.0.1"} })
	green := object("crd/a/green", shop, func(c *claim.Claim) {
		c.Targets = []string{"10.0.0.2"}
		c.HostProperties = map[string]map[string]string{shop: {"webhook/color": "green"}}
	})
	r := adjust(t, oneView(), policy.Facts{Claims: objects(plain, green)}, ep(shop+" A 10.0.0.1 10.0.0.2", from("crd/a/plain")))
	if want := (endpoint.ProviderSpecific{{Name: "webhook/color", Value: "green"}}); !cmp.Equal(r.Endpoints[0].ProviderSpecific, want) {
		t.Errorf("the properties are %v, want %v", r.Endpoints[0].ProviderSpecific, want)
	}
}

// external-dns labels a merged endpoint with any one of its objects, so the result must not depend on that.
func TestUnpublishedDNSEndpointAddsNoProperties(t *testing.T) {
	green := object("crd/a/green", shop, func(c *claim.Claim) {
		c.Targets = []string{"10.0.0.2"}
		c.HostProperties = map[string]map[string]string{shop: {"webhook/color": "green"}}
	})
	// Only the address of the older object is published.
	older := ingress("a/www", "nginx", shop, "10.0.0.1")
	older.Created = time.Unix(1, 0)
	green.Created = time.Unix(2, 0)
	reported := ep(shop+" A 10.0.0.2", from("crd/a/green"))
	reported.SetProviderSpecificProperty("webhook/color", "green")
	r := adjust(t, oneView(), policy.Facts{Claims: objects(older, green)}, ep(shop+" A 10.0.0.1", from("ingress/a/www")), reported)
	if len(r.Endpoints) != 1 || len(r.Endpoints[0].ProviderSpecific) > 0 {
		t.Errorf("the endpoints are %v, want the address of the Ingress without properties", r.Endpoints)
	}
}

// The annotations are unknown, so cloudflare/proxied is taken from the existing record. The other property is not kept: external-dns would
// report it if the object still had it.
func TestARecordKeepsItsProviderPropertiesWhileItsObjectCannotBeRead(t *testing.T) {
	existing := ep(shop+" A 10.0.0.1").WithProviderSpecific("cloudflare/proxied", "false").WithProviderSpecific("webhook/colour", "green")
	claims := claim.NewIndex()
	makeIngressesUnreadable(claims, "forbidden")
	facts := policy.Facts{Claims: claims.Snapshot()}
	facts.Published = func(string, string) []*endpoint.Endpoint { return []*endpoint.Endpoint{existing} }
	got := adjust(t, oneView(), facts, ep(shop+" A 10.0.0.2", from("ingress/a/www"))).Endpoints[0]
	want := endpoint.ProviderSpecific{{Name: "cloudflare/proxied", Value: "false"}}
	if got.Targets[0] != "10.0.0.2" || !cmp.Equal(got.ProviderSpecific, want) {
		t.Errorf("the record is %v, want 10.0.0.2 with %v", got, want)
	}
}

// The weight of the existing record is kept, as if from the annotation aws-weight, unless external-dns reports another routing policy.
func TestARecordKeepsItsWeightWhileItsObjectCannotBeRead(t *testing.T) {
	claims := claim.NewIndex()
	makeIngressesUnreadable(claims, "forbidden")
	facts := policy.Facts{Claims: claims.Snapshot()}
	facts.Published = func(string, string) []*endpoint.Endpoint {
		return []*endpoint.Endpoint{ep(shop+" A 10.0.0.1").WithProviderSpecific("webhook/aws-weight", "7")}
	}
	failover := endpoint.ProviderSpecific{{Name: "webhook/aws-failover", Value: "PRIMARY"}}
	for _, c := range []struct{ reported, want endpoint.ProviderSpecific }{
		{reported: nil, want: endpoint.ProviderSpecific{{Name: "aws/weight", Value: "7"}}},
		{reported: failover, want: failover},
	} {
		in := ep(shop+" A 10.0.0.2", from("ingress/a/www"))
		in.ProviderSpecific = c.reported
		if got := adjust(t, oneView(), facts, in).Endpoints[0].ProviderSpecific; !cmp.Equal(got, c.want) {
			t.Errorf("external-dns reports %v: the properties are %v, want %v", c.reported, got, c.want)
		}
	}
}

func TestPreferAliasAppliesToAllObjectsOfAName(t *testing.T) {
	const target = "lb.example.net"
	// If the dropped object has the annotation alias, the property is its own. With any other annotation, it comes from --prefer-alias.
	for annotation, want := range map[string]string{"ttl": "true", "alias": ""} {
		dropped := annotated(ingress("a/admin", "nginx-internal", shop, target), newer+annotation, "true")
		facts := policy.Facts{Claims: objects(dropped, ingress("a/www", "nginx", shop, target))}
		reported := ep(shop+" CNAME "+target, from("ingress/a/admin")).WithProviderSpecific("alias", "true")
		r := adjust(t, withoutInternal(), facts, reported)
		if got, _ := r.Endpoints[0].GetProviderSpecificProperty("alias"); got != want {
			t.Errorf("the dropped object has the annotation %s: alias is %q, want %q", annotation, got, want)
		}
	}
}

func TestARecordFromNAT64HasThePropertiesOfItsDNSEndpoint(t *testing.T) {
	const v6 = "64:ff9b::a00:1" // 10.0.0.1 in the prefix of NAT64
	// If the object has only the IPv6 address, external-dns has derived the A record from it, so the A record gets the weight of the AAAA
	// record. If the object also has the IPv4 address, the A record is its own, and has no weight.
	for wantWeight, targets := range map[string][]string{"5": {v6}, "": {"10.0.0.1", v6}} {
		weighted := object("crd/a/www", shop, func(c *claim.Claim) {
			c.Targets = targets
			c.ProviderProperties = map[string][]claim.Property{shop: {{Type: "AAAA", Name: "aws/weight", Value: "5"}}}
		})
		r := adjust(t, oneView(), policy.Facts{Claims: objects(weighted)},
			ep(shop+" A 10.0.0.1", from("crd/a/www")), ep(shop+" AAAA "+v6, from("crd/a/www")))
		if got, _ := r.Endpoints[0].GetProviderSpecificProperty("aws/weight"); got != wantWeight {
			t.Errorf("with the targets %v, the A record has the weight %q, want %q", targets, got, wantWeight)
		}
	}
}

func TestThePropertiesOfAReadableObjectReplaceThePublishedOnes(t *testing.T) {
	const address = wwwHost + " A 10.0.0.1"
	facts := policy.Facts{Claims: objects(www(newer+"azure-tags", "tier=front, empty=, team = shop"))}
	facts.Published = records(ep(address, prop("aws/weight", "5")))
	got := adjust(t, oneView(), facts, ep(address, from("ingress/a/www")))
	same(t, got.Endpoints, eps(ep(address, from("ingress/a/www"), prop("azure/tags", "team=shop,tier=front"))))
}

// In this table, want has the properties of each published record.
func TestWhichRecordsGetAProperty(t *testing.T) {
	const weight = "providerProperties: {HOST: [{name: aws/weight, value: '1', "
	const color = "hostProperties: {HOST: {webhook/color: red}}"
	for name, s := range map[string]situation{
		"its set identifier": {
			objects: "crd/a/x 10.0.0.1 {" + weight + "type: A, setID: blue}]}}", reported: "crd/a/x 10.0.0.1; crd/a/x 10.0.0.1 #blue",
			want: "[][{aws/weight 1}]",
		},
		"its view": {
			otherView: internalView, objects: "crd/a/x 10.0.0.1 {" + weight + "type: A, setID: public}]}}",
			reported: "crd/a/x 10.0.0.1 #internal; crd/a/x 10.0.0.1 #public", want: "[][{aws/weight 1}]",
		},
		"all views": {
			otherView: internalView, objects: "crd/a/x 10.0.0.1 {" + weight + "type: A}]}}",
			reported: "crd/a/x 10.0.0.1; crd/a/x hello #public", want: "[{aws/weight 1}][{aws/weight 1}][]",
		},
		"its TXT record": {
			objects: "crd/a/x {" + weight + "type: TXT}]}}", reported: "crd/a/x 10.0.0.1; crd/a/x hello", want: "[][{aws/weight 1}]",
		},
		"its address beside another object": {
			objects:  "crd/a/x 10.0.0.1 {" + color + "}; crd/b/x {beside: [HOST], others: {HOST: [TXT hello]}}",
			reported: "crd/a/x 10.0.0.1; crd/b/x hello", want: "[{webhook/color red}][]",
		},
		"a TXT record that it shares": {
			objects:  "crd/a/x 10.0.0.1 {others: {HOST: [TXT hi]}, " + color + "}; crd/b/x {beside: [HOST], others: {HOST: [TXT hello]}}",
			reported: "crd/b/x hello hi", want: "[{webhook/color red}]",
		},
		"no TXT record that it has alone": {
			objects: "crd/a/x 10.0.0.1 {others: {HOST: [TXT hi]}, " + color + "}; crd/b/x 10.0.0.2", reported: "crd/a/x hi", want: "[]",
		},
		"none that external-dns reports for a single object": {
			objects: "crd/a/x 10.0.0.1 {annotations: {a: b}, " + color + "}", reported: "crd/a/x 10.0.0.1", want: "[]",
		},
		"a record without the set identifier of its only object": {
			objects:  "ingress/a/x 10.0.0.1 {annotations: {DNS/set-identifier: blue, DNS/aws-weight: '1'}}",
			reported: "ingress/a/x 10.0.0.1", want: "[{aws/weight 1}]",
		},
		"no record that displaces its CNAME": {
			objects:  "ingress/a/x 10.0.0.1; ingress/b/x lb.test {annotations: {DNS/aws-weight: '1'}}",
			reported: "ingress/a/x 10.0.0.1; ingress/b/x lb.test", want: "[]",
		},
		"a record with its node addresses": {
			objects: "service/a/x 10.0.0.1; service/b/x {annotations: {DNS/aws-weight: '1'}}", reported: "service/a/x 10.0.0.1 10.0.0.2",
			want: "[{aws/weight 1}]",
		},
		"a rewritten record with the address of another object": {
			rules: allToHub, objects: "ingress/a/x 203.0.113.10; ingress/b/x 10.0.0.2 {annotations: {DNS/aws-weight: '1'}}",
			reported: "ingress/a/x 203.0.113.10; ingress/b/x 10.0.0.2", want: "[{aws/weight 1}]",
		},
		"only alias with true": {
			objects:  "ingress/a/x 10.0.0.1 {annotations: {DNS/alias: 'false', DNS/other: 'true', DNS/record-type: ptr}}",
			reported: "ingress/a/x 10.0.0.1", want: "[{record-type ptr}]",
		},
		"alias without a rewrite": {
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/alias: 'true'}}", reported: "ingress/a/x 10.0.0.1", want: "[{alias true}]",
		},
		"only complete tags": {
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/azure-tags: 'b=2, =3, c=, a=1'}}", reported: "ingress/a/x 10.0.0.1",
			want: "[{azure/tags a=1,b=2}]",
		},
		"no empty tags": {
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/azure-tags: ' '}}", reported: "ingress/a/x 10.0.0.1", want: "[]",
		},
	} {
		got := ""
		for _, e := range s.adjust(t).Endpoints {
			got += fmt.Sprint([]endpoint.ProviderSpecificProperty(e.ProviderSpecific))
		}
		if got != s.want {
			t.Errorf("%s: got %s, want %s", name, got, s.want)
		}
	}
}

func TestAReportedPropertyStaysWithItsRecord(t *testing.T) {
	in := parseRecords("node/a 10.0.0.1; node/b 10.0.0.2 #blue; node/b hello; - 10.0.0.3 #green")
	for _, e := range in {
		e.SetProviderSpecificProperty("webhook/of-"+e.Targets[0], "true")
	}
	out := adjust(t, oneView(), policy.Facts{}, in...).Endpoints
	isWrong := func(e *endpoint.Endpoint) bool {
		return len(e.ProviderSpecific) != 1 || e.ProviderSpecific[0].Name != "webhook/of-"+e.Targets[0]
	}
	if len(out) != 4 || slices.ContainsFunc(out, isWrong) {
		t.Errorf("got %v", out)
	}
}
