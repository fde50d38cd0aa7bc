package policy_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

const acme = "_acme-challenge."

// The minutes at which objects are created.
const (
	beforeOwner  = 1
	ownerCreated = 2
	afterOwner   = 3
	afterAll     = 99
)

// txtClaim returns a DNSEndpoint with a TXT record.
func txtClaim(minute int, namespace, name string) *claim.Claim {
	return createdAt(minute, object("crd/"+namespace+"/txt", name, func(c *claim.Claim) {
		c.Beside = []string{name}
		c.Others = map[string][]string{name: {"TXT " + namespace}}
	}))
}

// refusedAt returns the namespaces that are not allowed to use a name.
func refusedAt(r policy.Result, name string) (namespaces []string) {
	for _, d := range r.Decisions {
		if d.Host == name && d.Detail != nil {
			for _, refusal := range d.Detail.Refused {
				namespaces = append(namespaces, refusal.Claim.Namespace)
			}
		}
	}
	slices.Sort(namespaces)
	return slices.Compact(namespaces)
}

// reportedFor returns the endpoints that external-dns reports: a TXT record for each txtClaim, and an A record for each Ingress.
func reportedFor(claims []*claim.Claim) (in []*endpoint.Endpoint) {
	for _, c := range claims {
		for _, host := range c.Beside { // the hosts for which it requests no address
			in = append(in, ep(host+" TXT "+c.Namespace, from(c.Ref.String())))
		}
		if len(c.Beside) == 0 {
			in = append(in, ep(c.Hosts[0]+" A "+c.Targets[0], from(c.Ref.String())))
		}
	}
	return in
}

// A name such as _acme-challenge.www belongs to the namespace that owns www, even if another namespace has requested it earlier.
func TestNamesWithAnUnderscoreFollowTheirHost(t *testing.T) {
	ingressWith := func(namespace, name string) *claim.Claim {
		return createdAt(ownerCreated, ingress(namespace+"/www", "nginx", name, "10.0.0.1"))
	}
	exclusiveNames := exclusive(oneView())
	grant := func(namespaces, hosts string) policy.Grant {
		return policy.Grant{Namespaces: strings.Split(namespaces, " "), Hosts: []string{hosts}}
	}

	for _, tt := range []struct {
		name      string
		config    policy.Config
		owner     *claim.Claim
		applicant *claim.Claim
		message   string // "": the applicant may use the name
	}{
		{
			name:      "a certificate for a foreign host",
			config:    exclusiveNames,
			owner:     ingressWith("a", shop),
			applicant: txtClaim(beforeOwner, "b", acme+shop),
			message:   "_acme-challenge.www.example.org belongs to the owner of www.example.org, namespace a, by ingress/a/www",
		},
		{
			name:      "several labels",
			config:    exclusiveNames,
			owner:     ingressWith("a", shop),
			applicant: txtClaim(beforeOwner, "b", "_443._tcp."+shop),
			message:   "belongs to",
		},
		{
			name:      "a key for mail",
			config:    exclusiveNames,
			owner:     ingressWith("a", shop),
			applicant: txtClaim(beforeOwner, "b", "key._domainkey."+shop),
			message:   "belongs to",
		},
		{name: "its own host", config: exclusiveNames, owner: ingressWith("a", shop), applicant: txtClaim(afterOwner, "a", acme+shop)},
		{
			name:      "the zone's own name",
			config:    exclusiveNames,
			owner:     ingressWith("a", "example.org"),
			applicant: txtClaim(beforeOwner, "b", acme+"example.org"),
			message:   "belongs to",
		},
		{
			name:      "mail at the zone's own name",
			config:    exclusiveNames,
			owner:     ingressWith("a", "example.org"),
			applicant: txtClaim(beforeOwner, "b", "_dmarc.example.org"),
		},
		{
			name:      "a wildcard",
			config:    exclusiveNames,
			owner:     ingressWith("a", "*.example.org"),
			applicant: txtClaim(beforeOwner, "b", "_acme-challenge.example.org"),
			message:   "belongs to",
		},
		{
			name:      "below a wildcard, if no object has the host",
			config:    exclusiveNames,
			owner:     ingressWith("a", "*.example.org"),
			applicant: txtClaim(beforeOwner, "b", acme+shop),
		},
		{
			name:      "no object has the host",
			config:    exclusiveNames,
			owner:     ingressWith("a", "other.example.org"),
			applicant: txtClaim(beforeOwner, "b", acme+shop),
		},
		{
			name:      "an underscore within a host name",
			config:    exclusiveNames,
			owner:     ingressWith("a", "example.org"),
			applicant: txtClaim(beforeOwner, "b", "my_app.example.org"),
		},
		{name: "not exclusive", config: oneView(), owner: ingressWith("a", shop), applicant: txtClaim(beforeOwner, "b", acme+shop)},
		{
			name:      "a grant for the host",
			config:    allowing(exclusiveNames, grant("a", shop)),
			owner:     ingressWith("a", shop),
			applicant: txtClaim(afterOwner, "a", acme+shop),
		},
		{
			name:      "no grant for the host",
			config:    allowing(exclusiveNames, grant("a", shop)),
			owner:     ingressWith("a", shop),
			applicant: txtClaim(afterOwner, "b", acme+shop),
			message:   "namespace b is not allowed to publish",
		},
		{
			name:      "a grant for all hosts",
			config:    allowing(exclusiveNames, grant("a b", "*")),
			owner:     ingressWith("a", shop),
			applicant: txtClaim(beforeOwner, "b", acme+shop),
			message:   "belongs to",
		},
		{
			name:      "a host that is shared",
			config:    allowing(exclusiveNames, policy.Grant{Namespaces: []string{"a", "b"}, Hosts: []string{shop}, Shared: true}),
			owner:     ingressWith("a", shop),
			applicant: txtClaim(beforeOwner, "b", acme+shop),
		},
		{
			name:      "a grant for keys of mail",
			config:    allowing(exclusiveNames, grant("a", "*"), grant("b", "*._domainkey.*")),
			owner:     ingressWith("a", shop),
			applicant: txtClaim(beforeOwner, "b", "key._domainkey."+shop),
		},
		{
			name:      "a grant for such names",
			config:    allowing(exclusiveNames, grant("a", "*"), grant("b", acme+"*")),
			owner:     ingressWith("a", shop),
			applicant: txtClaim(beforeOwner, "b", acme+shop),
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			claims := []*claim.Claim{tt.owner, tt.applicant}
			r := adjust(t, tt.config, policy.Facts{Claims: objects(claims...), Published: records()}, reportedFor(claims)...)
			refused := len(refusedAt(r, tt.applicant.Hosts[0])) > 0
			wantRefused := tt.message != ""
			text := fmt.Sprint(r.Decisions)
			if !strings.Contains(text, tt.message) || refused != wantRefused {
				t.Errorf("decided %s, want %q", text, tt.message)
			}
		})
	}
}

// If a new restriction refuses a name, its existing records are kept.
func TestAnExistingRecordOfARefusedNamespaceStays(t *testing.T) {
	name := acme + shop
	claims := []*claim.Claim{createdAt(ownerCreated, ingress("a/www", "nginx", shop, "10.0.0.1")), txtClaim(beforeOwner, "b", name)}
	r := adjust(t, exclusive(oneView()), policy.Facts{
		Claims: objects(claims...), Published: records(ep(name + " TXT before")),
		RecordObject: func(_, host, _, _ string) (string, bool) { return "crd/b/txt", host == name },
	}, reportedFor(claims)...)
	if got := refusedAt(r, name); !slices.Equal(got, []string{"b"}) {
		t.Errorf("the refused namespaces are %q, want b", got)
	}
	if !slices.ContainsFunc(r.Endpoints, func(e *endpoint.Endpoint) bool { return e.DNSName == name && e.Targets[0] == "before" }) {
		t.Errorf("published %v, want the existing record", r.Endpoints)
	}
}

// A namespace is allowed to use _acme-challenge.www only if it is also allowed to use www, whichever namespace owns it.
func TestNamesWithAnUnderscoreNeedPermissionForTheirHost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		namespaces := []string{"a", "b", "c", "d"}
		name := rapid.SampledFrom([]string{acme, "_443._tcp.", "key._domainkey."}).Draw(t, "name") + shop
		config := exclusive(oneView())
		if rapid.Bool().Draw(t, "grants") {
			some := rapid.SliceOfNDistinct(rapid.SampledFrom(namespaces), 1, 4, rapid.ID[string])
			config = allowing(config, policy.Grant{Namespaces: some.Draw(t, "allowed"), Hosts: []string{"*.example.org"}},
				policy.Grant{Namespaces: some.Draw(t, "sharing"), Hosts: []string{shop}, Shared: true})
		}
		var existing []*claim.Claim
		age := rapid.IntRange(1, 9)
		for _, ns := range namespaces {
			if rapid.Bool().Draw(t, ns+" has the host") {
				existing = append(existing, createdAt(age.Draw(t, "age"), ingress(ns+"/www", "nginx", shop, "10.0.0.1")))
			}
		}

		asking := rapid.SampledFrom(namespaces).Draw(t, "asking")
		forUnderscoreName := txtClaim(age.Draw(t, "age"), asking, name)
		forHost := createdAt(afterAll, ingress(asking+"/late", "nginx", shop, "10.0.0.2"))
		adjusted := func(claims []*claim.Claim) policy.Result {
			p, err := policy.New(config)
			if err != nil {
				t.Fatal(err)
			}
			r, err := p.Adjust(reportedFor(claims), policy.Facts{Claims: objects(claims...), Published: records()})
			if err != nil {
				t.Fatal(err)
			}
			return r
		}

		// The request for the name with an underscore must have the same result as a late request for the host itself.
		got := refusedAt(adjusted(append(slices.Clone(existing), forUnderscoreName)), name)
		want := refusedAt(adjusted(append(slices.Clone(existing), forHost)), shop)
		isRefused := slices.Contains(got, asking)
		wantRefused := slices.Contains(want, asking)
		if isRefused != wantRefused {
			t.Errorf("refused %s to %q, and %s to %q", name, got, shop, want)
		}
	})
}

// The owner of a name is found by the set identifier of its record, although another namespace has the older object.
func TestTheOwnerIsFoundBySetIdentifier(t *testing.T) {
	older := createdAt(1, ingress("a/www", "nginx", wwwHost, "10.0.0.1"))
	owner := createdAt(2, ingress("b/www", "nginx", wwwHost, "10.0.0.2"))
	facts := policy.Facts{
		Claims:       objects(older, owner),
		Published:    records(ep(wwwHost+" A 10.0.0.2", id("public/blue"))),
		RecordObject: func(_, _, _, setID string) (string, bool) { return "ingress/b/www", setID == "blue" },
	}
	r := adjust(t, exclusive(splitHorizon()), facts, ep(wwwHost+" A 10.0.0.2", from("ingress/b/www")))
	if got := refusedAt(r, wwwHost); !slices.Equal(got, []string{"a"}) {
		t.Errorf("the refused namespaces are %q, want a", got)
	}
}

func TestWhoOwnsTheBaseHostOfAName(t *testing.T) {
	const rival = "; crd/b/x {hosts: [_dmarc.HOST]}"
	for _, s := range []situation{
		{config: "names: {exclusive: true}", objects: "ingress/a/x 10.0.0.1", says: "belongs to the owner of www.example.org"},
		{
			config: "names: {exclusive: true}", objects: "crd/a/x {hosts: [_dmarc.HOST, HOST]}",
			says: "_dmarc.www.example.org belongs to namespace a",
		},
		{config: "names: {exclusive: true}, externalDNSFilters: {namespaces: [b]}", objects: "ingress/a/x 10.0.0.1", says: "keep"},
		{
			config:  "names: {exclusive: true, allow: [{namespaceLabels: {a: b}, hosts: ['*']}, {namespaces: [b], hosts: ['*']}]}",
			objects: "ingress/a/x 10.0.0.1", says: "held: crd/b/x: the labels of namespace a",
		},
	} {
		s.objects += rival
		r, err := s.parts(t).Adjust(eps(ep("_dmarc.www.example.org TXT hello", from("crd/b/x"))), nil)
		if got := fmt.Sprint(r.Decisions); err != nil || !strings.Contains(got, s.says) {
			t.Errorf("%s with %s: got %s, %v, want %q", s.objects, s.config, got, err, s.says)
		}
	}
}
