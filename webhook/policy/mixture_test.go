package policy_test

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// withoutInternal returns rules that drop the class nginx-internal.
func withoutInternal() policy.Config {
	return oneView(policy.Rule{Match: policy.Match{IngressClasses: []string{"nginx-internal"}}, Action: policy.Drop})
}

// The records of a dropped claim are not published, including those with its own set identifier, and its MX records.
func TestRecordsOfADroppedClaimAreNotPublished(t *testing.T) {
	facts := policy.Facts{Claims: objects(
		ingress("a/int", "nginx-internal", "www.example.org", "10.0.0.1"),
		ingress("b/pub", "nginx", "www.example.org", "10.0.0.2"),
	)}
	r := adjust(t, withoutInternal(), facts,
		ep("www.example.org A 10.0.0.1", id("blue"), from("ingress/a/int")),
		ep("www.example.org A 10.0.0.2", id("green"), from("ingress/b/pub")))
	same(t, r.Endpoints, eps(ep("www.example.org A 10.0.0.2", id("green"), from("ingress/b/pub"))))

	mail := object("crd/a/mail", "www.example.org", func(*claim.Claim) {})
	dropCRD := oneView(policy.Rule{Match: policy.Match{Kinds: []string{"dnsendpoint"}}, Action: policy.Drop})
	r = adjust(t, dropCRD, policy.Facts{Claims: objects(mail, ingress("b/pub", "nginx", "www.example.org", "10.0.0.2"))},
		ep("www.example.org MX 10.mx.example.org", from("crd/a/mail")),
		ep("www.example.org A 10.0.0.2", from("ingress/b/pub")))
	same(t, r.Endpoints, eps(ep("www.example.org A 10.0.0.2", from("ingress/b/pub"))))
}

// external-dns only merges endpoints with the same set identifier, so a kept claim does not contribute to the records of another one. If it
// may contribute, but its targets are unknown, the published records are kept.
func TestDropKeepsOtherSetIdentifiers(t *testing.T) {
	withSetID := func(setID string, c *claim.Claim) *claim.Claim {
		return annotated(c, newer+"set-identifier", setID)
	}
	dropped := ep(shop+" A 10.0.0.1", from("ingress/a/int"))
	old := ep(shop+" A 198.51.100.9", from("ingress/b/pub"))

	for _, tt := range []struct {
		name     string
		kept     *claim.Claim
		in, want []*endpoint.Endpoint
	}{
		{
			name: "an address",
			kept: withSetID("blue", ingress("b/pub", "nginx", shop, "10.0.0.2")),
			in:   eps(dropped, ep(shop+" A 10.0.0.2", id("blue"), from("ingress/b/pub"))),
			want: eps(ep(shop+" A 10.0.0.2", id("blue"), from("ingress/b/pub"))),
		},
		{
			name: "a host name",
			kept: object("crd/b/pub", shop, func(c *claim.Claim) { c.Targets, c.SetIDs = []string{"lb.example.net"}, []string{"blue"} }),
			in:   eps(dropped, ep(shop+" CNAME lb.example.net", id("blue"), from("crd/b/pub"))),
			want: eps(ep(shop+" CNAME lb.example.net", id("blue"), from("crd/b/pub"))),
		},
		{
			name: "a host name that is looked up",
			kept: withSetID("blue", ingress("b/pub", "nginx", shop, "lb.example.net")),
			in:   eps(dropped, ep(shop+" A 10.0.0.9", id("blue"), from("ingress/b/pub"))),
			want: eps(ep(shop+" A 10.0.0.9", id("blue"), from("ingress/b/pub"))),
		},
		{
			name: "addresses that are not known",
			kept: withSetID("blue", ingress("b/pub", "nginx", shop)),
			in:   eps(dropped, ep(shop+" A 10.0.0.9", id("blue"), from("ingress/b/pub"))),
			want: eps(ep(shop+" A 10.0.0.9", id("blue"), from("ingress/b/pub"))),
		},
		{
			name: "one object with two set identifiers",
			kept: object("crd/b/pub", shop,
				func(c *claim.Claim) {
					c.Targets = []string{"10.0.0.2", "10.0.0.3"}
					c.SetIDs = []string{"blue"}
				}),
			in:   eps(ep(shop+" A 10.0.0.1 10.0.0.3", from("crd/b/pub")), ep(shop+" A 10.0.0.2", id("blue"), from("crd/b/pub"))),
			want: eps(ep(shop+" A 10.0.0.3", from("crd/b/pub")), ep(shop+" A 10.0.0.2", id("blue"), from("crd/b/pub"))),
		},
		{
			name: "only the label identifies the object",
			kept: ingress("b/pub", "nginx", shop, "10.0.0.2"),
			in:   eps(ep(shop+" A 10.0.0.2", from("ingress/b/pub")), ep(shop+" A 10.0.0.7", id("blue"), from("ingress/a/int"))),
			want: eps(ep(shop+" A 10.0.0.2", from("ingress/b/pub"))),
		},
		{
			name: "unknown addresses without a set identifier",
			kept: ingress("b/pub", "nginx", shop),
			in:   eps(dropped),
			want: eps(old),
		},
		{
			name: "the same address",
			kept: withSetID("blue", ingress("b/pub", "nginx", shop, "10.0.0.1")),
			in:   eps(dropped, ep(shop+" A 10.0.0.1", id("blue"), from("ingress/b/pub"))),
			want: eps(ep(shop+" A 10.0.0.1", id("blue"), from("ingress/b/pub"))),
		},
		{
			name: "unknown addresses with the same set identifier",
			kept: withSetID("blue", ingress("b/pub", "nginx", shop)),
			in:   eps(ep(shop+" A 10.0.0.1", id("blue"), from("ingress/a/int"))),
			want: eps(ep(shop+" A 198.51.100.8", id("blue"), from("ingress/b/pub"))),
		},
		{
			name: "an address that external-dns has not seen yet",
			kept: withSetID("blue", ingress("b/pub", "nginx", shop, "10.0.0.3")),
			in:   eps(ep(shop+" A 10.0.0.1 10.0.0.2", id("blue"), from("ingress/a/int"))),
			want: eps(ep(shop+" A 10.0.0.3", id("blue"), from("ingress/b/pub"))),
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := adjust(t, withoutInternal(), policy.Facts{
				Claims:    objects(ingress("a/int", "nginx-internal", shop, "10.0.0.1"), tt.kept),
				Published: func(string, string) []*endpoint.Endpoint { return eps(old, ep(shop+" A 198.51.100.8", id("blue"))) },
			}, tt.in...)
			same(t, r.Endpoints, tt.want)
		})
	}
}

// The decision about a claim does not affect records with another set identifier, or for another view.
func TestDropDoesNotAffectOtherRewrites(t *testing.T) {
	for name, tt := range map[string]struct {
		own  string // set identifier of the published object
		want []*endpoint.Endpoint
	}{
		"a set identifier": {"blue", eps(
			ep(shop+" A 10.0.0.1", id("internal"), from("ingress/a/int")),
			ep(shop+" A 10.0.0.2", id("internal/blue"), from("ingress/a/int")),
			ep(shop+" A 203.0.113.10", id("public/blue"), ttl(60), from("ingress/b/pub")))},
		"one that names a view": {"public/blue", eps(
			ep(shop+" A 10.0.0.1", id("internal"), from("ingress/a/int")),
			ep(shop+" A 203.0.113.10", id("public/blue"), ttl(60), from("ingress/b/pub")))},
		"another view": {"internal", eps(
			ep(shop+" A 10.0.0.1 10.0.0.2", id("internal"), from("ingress/a/int")))},
	} {
		t.Run(name, func(t *testing.T) {
			facts := policy.Facts{Claims: objects(
				ingress("a/int", "nginx-internal", shop, "10.0.0.1"),
				annotated(ingress("b/pub", "nginx", shop, "10.0.0.2"), newer+"set-identifier", tt.own))}
			in := eps(ep(shop+" A 10.0.0.1", from("ingress/a/int")), ep(shop+" A 10.0.0.2", id(tt.own), from("ingress/b/pub")))
			same(t, adjust(t, splitHorizon(), facts, in...).Endpoints, tt.want)
		})
	}
}

func TestADroppedClaimDoesNotAffectTheTTL(t *testing.T) {
	facts := policy.Facts{Claims: objects(
		annotated(ingress("a/int", "nginx-internal", "www.example.org", "10.0.0.1"), newer+"webhook-ttl", "5"),
		annotated(ingress("b/pub", "nginx", "www.example.org", "10.0.0.2"), newer+"webhook-ttl", "50"),
	)}
	r := adjust(t, withoutInternal(), facts, ep("www.example.org A 10.0.0.1 10.0.0.2", from("ingress/a/int")))
	same(t, r.Endpoints, eps(ep("www.example.org A 10.0.0.2", ttl(50), from("ingress/b/pub"))))
}

// An earlier rule could rewrite a claim of unknown class to another target.
func TestAnUncertainClaimCouldDecide(t *testing.T) {
	route := object("httproute/a/x", "www.example.org", func(c *claim.Claim) { c.Unknown = "gateway infra/dmz: forbidden" })
	config := oneView(
		policy.Rule{Match: policy.Match{GatewayClasses: []string{"dmz"}}, Action: policy.Rewrite, Target: "dmz"},
		policy.Rule{Action: policy.Rewrite, Target: "hub"})
	config.Targets["dmz"] = tree.Target{Static: []string{"198.51.100.1"}}
	facts := policy.Facts{
		Claims:    objects(route, ingress("b/pub", "nginx", "www.example.org", "10.0.0.2")),
		Published: records(ep("www.example.org A 198.51.100.9")),
	}
	in := ep("www.example.org A 10.0.0.2", from("ingress/b/pub"))
	r := adjust(t, config, facts, in)
	same(t, r.Endpoints, eps(ep("www.example.org A 198.51.100.9", from("ingress/b/pub"))))
	if d := r.Decisions[0]; d.Action != policy.Hold || d.Detail.Reason != "httproute/a/x: gateway infra/dmz: forbidden" {
		t.Errorf("%v, want a hold for the route's class", d)
	}
	config.Targets["dmz"] = config.Targets["hub"] // then it makes no difference
	same(t, adjust(t, config, facts, in).Endpoints, eps(ep("www.example.org A 203.0.113.10", from("ingress/b/pub"))))
}

// If a name is outside the zones of the view in its set identifier, that is an ordinary set identifier.
func TestSetIdentifierOfAnotherZonesView(t *testing.T) {
	r := adjust(t, splitHorizon(), policy.Facts{}, ep("wiki.corp.example A 10.0.0.3", id("public")))
	same(t, r.Endpoints, eps(ep("wiki.corp.example A 10.0.0.3", id("internal/public"))))
}

// A DNSEndpoint with only a TXT record does not affect the address of the name, and the claim with the address does not affect the TXT
// record.
func TestATXTRecordAndAnAddressAreIndependent(t *testing.T) {
	text := object("crd/ops/site-verification", "www.example.org", func(c *claim.Claim) { c.Beside = c.Hosts })
	address := ep("www.example.org A 10.0.0.1", from("ingress/a/int"))
	txt := ep("www.example.org TXT x", from("crd/ops/site-verification"))
	dropText := oneView(policy.Rule{Match: policy.Match{Kinds: []string{"dnsendpoint"}}, Action: policy.Drop},
		policy.Rule{Action: policy.Rewrite, Target: "hub"})
	for name, claims := range map[string]claim.Facts{
		"known objects": objects(text, ingress("a/int", "nginx-internal", "www.example.org", "10.0.0.1")),
		"labels alone":  nil,
	} {
		t.Run(name, func(t *testing.T) {
			byNamespace := policy.Match{Namespaces: []string{"a"}}
			keep := oneView(policy.Rule{Match: byNamespace, Action: policy.Keep}, policy.Rule{Action: policy.Rewrite, Target: "hub"})
			drop := oneView(policy.Rule{Match: byNamespace, Action: policy.Drop}, policy.Rule{Action: policy.Rewrite, Target: "hub"})
			facts := policy.Facts{Claims: claims}
			same(t, adjust(t, keep, facts, address, txt).Endpoints, eps(address, txt))
			same(t, adjust(t, drop, facts, address, txt).Endpoints, eps(txt))
			same(t, adjust(t, dropText, facts, address, txt).Endpoints, eps(ep("www.example.org A 203.0.113.10", from("ingress/a/int"))))
			same(t, adjust(t, drop, facts, txt).Endpoints, eps(txt))
		})
	}
}

// For two Ingresses with one load balancer, external-dns sends the endpoint of either one, with or without the TTL.
func TestTTLDoesNotDependOnTheReportedObject(t *testing.T) {
	facts := policy.Facts{Claims: objects(
		annotated(ingress("a/api", "nginx", "www.example.org", "10.0.0.1"), older+"ttl", "1m"),
		ingress("a/web", "nginx", "www.example.org", "10.0.0.1"),
	)}
	for _, config := range []policy.Config{oneView(), hubAndSpoke()} {
		withTTL := adjust(t, config, facts, ep("www.example.org A 10.0.0.1", ttl(60), from("ingress/a/api"))).Endpoints
		same(t, adjust(t, config, facts, ep("www.example.org A 10.0.0.1", from("ingress/a/web"))).Endpoints, withTTL)
		if withTTL[0].RecordTTL != 60 {
			t.Errorf("TTL %d, want 60", withTTL[0].RecordTTL)
		}
	}
}

// For two DNSEndpoints with one name, external-dns sends the properties of either one.
func TestOverrideDoesNotDependOnTheReportedDNSEndpoint(t *testing.T) {
	plain := object("crd/a/x", "www.example.org", func(c *claim.Claim) { c.Targets = []string{"10.0.0.1"} })
	special := object("crd/b/x", "www.example.org", func(c *claim.Claim) {
		c.Targets = []string{"10.0.0.2"}
		c.HostProperties = map[string]map[string]string{"www.example.org": {"webhook/target": "hub"}}
	})
	config := oneView()
	config.Targets = hub
	facts := policy.Facts{Claims: objects(plain, special)}
	for _, in := range eps(
		ep("www.example.org A 10.0.0.1 10.0.0.2", from("crd/a/x")),
		ep("www.example.org A 10.0.0.1 10.0.0.2", from("crd/b/x"), prop("webhook/target", "hub")),
	) {
		same(t, adjust(t, config, facts, in).Endpoints, eps(ep("www.example.org A 203.0.113.10", from("crd/a/x"))))
	}
}

// In a migration from Ingresses to HTTPRoutes, the name gets the new address when the Ingress is deleted.
func TestOnlyTheKindOfTheOldestObjectIsPublished(t *testing.T) {
	createdOnDay := func(day int, c *claim.Claim) *claim.Claim {
		c.Created = time.Date(2026, 1, day, 0, 0, 0, 0, time.UTC)
		return c
	}
	route := createdOnDay(2, object("httproute/a/new", shop, func(c *claim.Claim) { c.Targets = []string{"10.0.0.2"} }))
	in := eps(ep(shop+" A 10.0.0.1 10.0.0.3", from("ingress/a/old")), ep(shop+" A 10.0.0.2", from("httproute/a/new")))
	ingresses := []*claim.Claim{
		createdOnDay(1, ingress("a/old", "nginx", shop, "10.0.0.1")),
		createdOnDay(3, ingress("a/other", "nginx", shop, "10.0.0.3")),
	}
	r := adjust(t, oneView(), policy.Facts{Claims: objects(append(ingresses, route)...)}, in...)
	same(t, r.Endpoints, eps(ep(shop+" A 10.0.0.1 10.0.0.3", from("ingress/a/old"))))
	const conflict = "the name has the address of ingress/a/old until that object is deleted, so those of httproute/a/new are not published"
	if d := r.Decisions[0]; d.Detail == nil || !strings.Contains(d.Detail.Conflict, conflict) {
		t.Errorf("%v, want a conflict that names both objects", d)
	}
	same(t, adjust(t, oneView(), policy.Facts{Claims: objects(route)}, in[1]).Endpoints, eps(ep(shop+" A 10.0.0.2", from("httproute/a/new"))))
}
