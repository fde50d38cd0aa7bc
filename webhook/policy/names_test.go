package policy_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// createdAt sets the creation time of an object.
func createdAt(minute int, c *claim.Claim) *claim.Claim {
	c.Created = time.Date(2026, 1, 1, 0, minute, 0, 0, time.UTC)
	return c
}

// exclusive adds names.exclusive to a configuration.
func exclusive(c policy.Config) policy.Config {
	c.Names.Exclusive = nil // the default
	return c
}

func allowing(c policy.Config, grants ...policy.Grant) policy.Config {
	c.Names.Allow = append([]policy.Grant{}, grants...)
	return c
}

const (
	shop = "www.example.org"
	ours = "ingress/team-a/www"
)

// In every case, www.example.org already has the records A 198.51.100.9 and TXT "before". A case that wants one of them expects a hold.
// Unless a case sets other times, the object of team-a is older than that of team-b.
func TestNamespacesPublishOnlyAllowedNames(t *testing.T) {
	const annotationPrefix = newer
	teamA := func(annotations ...string) *claim.Claim {
		return annotated(createdAt(1, ingress("team-a/www", "nginx", shop, "10.0.0.1")), annotations...)
	}
	teamB := func(annotations ...string) *claim.Claim {
		return annotated(createdAt(2, ingress("team-b/www", "nginx", shop, "10.0.0.2")), annotations...)
	}
	grantToTeams := func(values ...string) []policy.Grant {
		return []policy.Grant{{Namespaces: []string{"team-*"}, Hosts: values}}
	}
	txtObject := func(namespace string, minute int, others ...string) *claim.Claim {
		return createdAt(minute, object("crd/"+namespace+"/txt", shop, func(c *claim.Claim) {
			c.Beside = []string{shop} // it requests no address for the name
			c.Others = map[string][]string{shop: others}
		}))
	}

	keep := oneView() // publishes the addresses of the objects; hubAndSpoke replaces them with that of the hub
	atHub := ep("www.example.org A 203.0.113.10", from(ours))
	for _, tt := range []struct {
		name       string
		config     policy.Config
		claims     []*claim.Claim
		labels     map[string]map[string]string // of namespaces
		unreadable string                       // why Ingresses cannot be read
		in         []*endpoint.Endpoint
		want       []*endpoint.Endpoint
		message    string // in the decision
		owner      string // the object of the existing records; by default, it is in a third namespace
		txtOwner   string // the object of the existing TXT record, if it differs
	}{
		{
			name:    "a foreign target override",
			config:  exclusive(hubAndSpoke()),
			claims:  []*claim.Claim{teamA(), teamB(annotationPrefix+"webhook-target", "198.51.100.66")},
			in:      eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from("ingress/team-b/www"))),
			want:    eps(atHub),
			message: "not allowed for ingress/team-b/www: www.example.org belongs to namespace team-a, by ingress/team-a/www",
		},
		{
			name:    "an older object adds the name",
			config:  exclusive(keep),
			claims:  []*claim.Claim{createdAt(9, ingress("team-a/www", "nginx", shop, "10.0.0.1")), teamB()},
			in:      eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from(ours))),
			want:    eps(ep("www.example.org A 10.0.0.1", from(ours))),
			message: "not allowed for ingress/team-b/www",
			owner:   "ingress/team-a/before",
		},
		{
			name:    "an empty list",
			config:  allowing(keep, []policy.Grant{}...),
			claims:  []*claim.Claim{teamA()},
			in:      eps(ep("www.example.org A 10.0.0.1", from(ours))),
			want:    nil,
			message: "namespace team-a is not allowed to publish",
		},
		{
			name:    "a foreign address",
			config:  exclusive(keep),
			claims:  []*claim.Claim{teamA(), teamB()},
			in:      eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from(ours))),
			want:    eps(ep("www.example.org A 10.0.0.1", from(ours))),
			message: "not allowed for ingress/team-b/www",
		},
		{
			name:   "without restrictions",
			config: keep,
			claims: []*claim.Claim{teamA(), teamB()},
			in:     eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from(ours))),
			want:   eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from(ours))),
		},
		{
			name:    "the older one has no address yet",
			config:  exclusive(hubAndSpoke()),
			claims:  []*claim.Claim{createdAt(1, ingress("team-a/www", "nginx", shop)), annotated(teamB(), newer+"webhook-target", "keep")},
			in:      eps(ep("www.example.org A 10.0.0.2", from("ingress/team-b/www"))),
			want:    eps(atHub),
			message: "not allowed for ingress/team-b/www",
		},
		{
			name:   "two objects of one namespace",
			config: exclusive(keep),
			claims: []*claim.Claim{teamA(), createdAt(3, ingress("team-a/www2", "nginx", shop, "10.0.0.3"))},
			in:     eps(ep("www.example.org A 10.0.0.1 10.0.0.3", from(ours))),
			want:   eps(ep("www.example.org A 10.0.0.1 10.0.0.3", from(ours))),
		},
		{
			name:    "the same age",
			config:  exclusive(keep),
			claims:  []*claim.Claim{createdAt(1, ingress("team-b/www", "nginx", shop, "10.0.0.2")), teamA()},
			in:      eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from(ours))),
			want:    eps(ep("www.example.org A 10.0.0.1", from(ours))),
			message: "not allowed for ingress/team-b/www",
		},
		{
			name:    "an object of unknown age",
			config:  exclusive(keep),
			claims:  []*claim.Claim{teamA(), ingress("team-b/www", "nginx", shop, "10.0.0.2")},
			in:      eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from(ours))),
			want:    eps(ep("www.example.org A 198.51.100.9", from(ours))),
			message: "its age is unknown",
		},
		{
			name:   "shared by name",
			config: allowing(exclusive(keep), policy.Grant{Namespaces: []string{"team-a", "team-b"}, Hosts: []string{shop}, Shared: true}),
			claims: []*claim.Claim{teamA(), teamB()},
			in:     eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from(ours))),
			want:   eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from(ours))),
		},
		{
			name:    "a foreign TXT record",
			config:  exclusive(keep),
			claims:  []*claim.Claim{teamA(), txtObject("team-b", 2, "TXT stolen")},
			in:      eps(ep("www.example.org A 10.0.0.1", from(ours)), ep("www.example.org TXT stolen", from("crd/team-b/txt"))),
			want:    eps(ep("www.example.org A 10.0.0.1", from(ours))),
			message: "not allowed for crd/team-b/txt",
		},
		{
			name:    "own and foreign TXT values",
			config:  exclusive(keep),
			claims:  []*claim.Claim{txtObject("team-a", 1, "TXT ours"), txtObject("team-b", 2, "TXT stolen")},
			in:      eps(ep("www.example.org TXT ours stolen", from("crd/team-b/txt"))),
			want:    eps(ep("www.example.org TXT ours", from("crd/team-a/txt"))),
			message: "not allowed for crd/team-b/txt",
		},
		{
			name:    "a TXT value of no object",
			config:  exclusive(keep),
			claims:  []*claim.Claim{txtObject("team-a", 1, "TXT ours"), txtObject("team-b", 2, "TXT stolen")},
			in:      eps(ep("www.example.org TXT ours other", from("crd/team-b/txt"))),
			want:    eps(ep("www.example.org TXT before", from("crd/team-a/txt"))),
			message: "the owner of the values is unknown",
		},
		{
			name:    "an address beside our TXT record",
			config:  exclusive(hubAndSpoke()),
			claims:  []*claim.Claim{txtObject("team-a", 1, "TXT ours"), teamB()},
			in:      eps(ep("www.example.org A 10.0.0.2", from("ingress/team-b/www")), ep("www.example.org TXT ours", from("crd/team-a/txt"))),
			want:    eps(ep("www.example.org TXT ours", from("crd/team-a/txt"))),
			message: "not allowed for ingress/team-b/www",
			owner:   "crd/team-a/txt",
		},
		{
			name:    "a foreign set identifier",
			config:  exclusive(keep),
			claims:  []*claim.Claim{teamA(), teamB(annotationPrefix+"set-identifier", "b")},
			in:      eps(ep("www.example.org A 10.0.0.1", from(ours)), ep("www.example.org A 10.0.0.2", id("b"), from("ingress/team-b/www"))),
			want:    eps(ep("www.example.org A 10.0.0.1", from(ours))),
			message: "not allowed for ingress/team-b/www",
		},
		{
			name:   "a name of its own",
			config: allowing(hubAndSpoke(), grantToTeams("*.{{namespace}}.example.org", "www.example.org")...),
			claims: []*claim.Claim{teamA()},
			in:     eps(ep("www.example.org A 10.0.0.1", from(ours))),
			want:   eps(atHub),
		},
		{
			name:   "a new name without a grant",
			config: allowing(hubAndSpoke(), grantToTeams("*.{{namespace}}.example.org")...),
			claims: []*claim.Claim{createdAt(1, ingress("team-a/new", "nginx", "new.example.org", "10.0.0.1"))},
			in:     eps(ep("new.example.org A 10.0.0.1", from("ingress/team-a/new"))),
			want:   nil,
			message: "drop, not allowed, for ingress/team-a/new; not allowed for ingress/team-a/new: " +
				"namespace team-a is not allowed to publish new.example.org",
		},
		{
			name:    "its own records are kept",
			config:  allowing(hubAndSpoke(), grantToTeams("*.{{namespace}}.example.org")...),
			claims:  []*claim.Claim{teamA()},
			in:      eps(ep("www.example.org A 10.0.0.1", from(ours))),
			want:    eps(ep("www.example.org A 198.51.100.9", from(ours))),
			message: "hold",
			owner:   "ingress/team-a/before",
		},
		{
			name:    "foreign records are dropped",
			config:  allowing(hubAndSpoke(), grantToTeams("*.{{namespace}}.example.org")...),
			claims:  []*claim.Claim{teamA()},
			in:      eps(ep("www.example.org A 10.0.0.1", from(ours))),
			want:    nil,
			message: "drop",
			owner:   "ingress/team-b/www",
		},
		{
			name:     "a TXT record beside a foreign address",
			config:   exclusive(keep),
			claims:   []*claim.Claim{txtObject("team-a", 1, "TXT ours"), teamB()},
			in:       eps(ep("www.example.org A 10.0.0.2", from("ingress/team-b/www")), ep("www.example.org TXT ours", from("crd/team-a/txt"))),
			want:     eps(ep("www.example.org A 10.0.0.2", from("ingress/team-b/www")), ep("www.example.org TXT before", from("crd/team-a/txt"))),
			message:  "not allowed for crd/team-a/txt",
			owner:    "ingress/team-b/www",
			txtOwner: "crd/team-a/txt",
		},
		{
			name:    "addresses that are looked up",
			config:  exclusive(keep),
			claims:  []*claim.Claim{createdAt(1, ingress("team-a/www", "nginx", shop, "lb.example.net")), teamB()},
			in:      eps(ep("www.example.org A 10.0.0.2 10.0.0.9", from(ours))),
			want:    eps(ep("www.example.org A 10.0.0.9", from(ours))),
			message: "not allowed for ingress/team-b/www",
		},
		{
			name:   "a foreign object whose addresses are not known",
			config: exclusive(keep),
			claims: []*claim.Claim{
				createdAt(1, ingress("team-a/www", "nginx", shop)),
				createdAt(2, object("service/team-b/pods", shop, func(*claim.Claim) {})),
			},
			in:      eps(ep("www.example.org A 10.0.0.66", from("service/team-b/pods"))),
			want:    eps(ep("www.example.org A 198.51.100.9", from(ours))),
			message: "not allowed for service/team-b/pods",
		},
		{
			name:   "a foreign object with our set identifier",
			config: exclusive(keep),
			claims: []*claim.Claim{
				createdAt(1, object("crd/team-a/blue", shop, func(c *claim.Claim) { c.Targets, c.SetIDs = []string{"10.0.0.1"}, []string{"blue"} })),
				createdAt(2, object("crd/team-b/blue", shop, func(c *claim.Claim) { c.Targets, c.SetIDs = []string{"10.0.0.2"}, []string{"blue"} }))},
			in:      eps(ep("www.example.org A 10.0.0.1 10.0.0.2", id("blue"), from("crd/team-b/blue"))),
			want:    eps(ep("www.example.org A 10.0.0.1", id("blue"), from("crd/team-a/blue"))),
			message: "not allowed for crd/team-b/blue",
		},
		{
			name:    "a grant outranks age",
			config:  allowing(exclusive(hubAndSpoke()), policy.Grant{Namespaces: []string{"team-a"}, Hosts: []string{"*"}}),
			claims:  []*claim.Claim{createdAt(9, ingress("team-a/www", "nginx", shop, "10.0.0.1")), teamB()},
			in:      eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from(ours))),
			want:    eps(atHub),
			message: "namespace team-b is not allowed to publish",
		},
		{
			name:   "by a namespace's label",
			config: allowing(hubAndSpoke(), policy.Grant{NamespaceLabels: map[string]string{"dns": "*"}, Hosts: []string{shop}}),
			claims: []*claim.Claim{teamA()},
			labels: map[string]map[string]string{"team-a": {"dns": "yes"}},
			in:     eps(ep("www.example.org A 10.0.0.1", from(ours))),
			want:   eps(atHub),
		},
		{
			name: "a namespace without the label",
			config: allowing(hubAndSpoke(),
				policy.Grant{NamespaceLabels: map[string]string{"dns": "yes"}, Hosts: []string{"*"}}),
			claims:  []*claim.Claim{createdAt(1, ingress("team-a/new", "nginx", "new.example.org", "10.0.0.1"))},
			labels:  map[string]map[string]string{"team-a": {"dns": "no"}},
			in:      eps(ep("new.example.org A 10.0.0.1", from("ingress/team-a/new"))),
			want:    nil,
			message: "is not allowed to publish",
		},
		{
			name: "labels that are not known",
			config: allowing(hubAndSpoke(),
				policy.Grant{NamespaceLabels: map[string]string{"dns": "yes"}, Hosts: []string{"*"}}),
			claims:  []*claim.Claim{teamA()},
			in:      eps(ep("www.example.org A 10.0.0.1", from(ours))),
			want:    eps(ep("www.example.org A 198.51.100.9", from(ours))),
			message: "the labels of namespace team-a",
		},
		{
			name:       "objects that cannot be read",
			config:     exclusive(keep),
			unreadable: "ingresses are forbidden",
			in:         eps(ep("www.example.org A 10.0.0.1 10.0.0.2", from(ours))),
			want:       eps(ep("www.example.org A 198.51.100.9", from(ours))),
			message:    "other objects may request the name, too: ingresses are forbidden",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			seen := objects(tt.claims...)
			if tt.unreadable != "" {
				seen.deny("ingress", tt.unreadable)
			}
			r := adjust(t, tt.config, policy.Facts{
				Claims: seen, Published: records(ep("www.example.org A 198.51.100.9"), ep("www.example.org TXT before")),
				RecordObject: func(_, _, typ, _ string) (string, bool) {
					if typ == "TXT" && tt.txtOwner != "" {
						return tt.txtOwner, true
					}
					return cmp.Or(tt.owner, "ingress/gone/www"), true
				},
				NamespaceLabels: func(name string) (map[string]string, bool) {
					l, ok := tt.labels[name]
					return l, ok
				},
			}, tt.in...)
			same(t, r.Endpoints, tt.want)

			text := fmt.Sprint(r.Decisions)
			hasUnwantedRefusal := tt.message == "" && strings.Contains(text, "not allowed")
			if !strings.Contains(text, tt.message) || hasUnwantedRefusal {
				t.Errorf("decided %s, want %q", text, tt.message)
			}
		})
	}
}

// If a namespace owns a name, requests of other namespaces do not change its records.
func TestOtherNamespacesChangeNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawScenario(t)
		s.config.Names.Exclusive = new(true)
		got := s.adjusted(t, rapid.Uint64().Draw(t, "random"))
		refused := refusedByHost(got)

		// The same scenario without the refused requests, and without restrictions, must give the same records.
		var staying []*claim.Claim
		isStillRequested := map[string]bool{}
		for _, c := range s.claims.claims {
			without := *c
			without.Hosts = slices.DeleteFunc(slices.Clone(c.Hosts), func(h string) bool { return slices.Contains(refused[h], c.Ref) })
			for _, h := range without.Hosts {
				isStillRequested[h] = true
			}
			staying = append(staying, &without)
		}

		alone := s
		alone.config.Names = policy.Names{}
		alone.claims = objects(staying...)
		const anySeed = 1
		want := alone.adjusted(t, anySeed)
		ofRemainingHosts := func(eps []*endpoint.Endpoint) []*endpoint.Endpoint {
			return slices.DeleteFunc(slices.Clone(eps), func(e *endpoint.Endpoint) bool { return !isStillRequested[e.DNSName] })
		}

		if d := diff(ofRemainingHosts(got.Endpoints), ofRemainingHosts(want.Endpoints)); d != "" {
			t.Errorf("refused %v (-alone +with other namespaces):\n%s", refused, d)
		}
	})
}

// refusedByHost returns the objects that are not allowed to use each host.
func refusedByHost(result policy.Result) map[string][]claim.Ref {
	refused := map[string][]claim.Ref{}
	for _, d := range result.Decisions {
		if d.Detail == nil {
			continue
		}
		for _, r := range d.Detail.Refused {
			refused[d.Host] = append(refused[d.Host], r.Claim.Ref)
		}
	}
	return refused
}

// adjusted returns the result for the scenario if its existing records belong to none of the drawn namespaces.
func (s scenario) adjusted(t *rapid.T, seed uint64) policy.Result {
	p, err := policy.New(s.config)
	if err != nil {
		t.Fatal(err)
	}
	facts := s.facts()
	facts.RecordObject = func(string, string, string, string) (string, bool) { return "ingress/gone/x", true }
	r, err := p.Adjust(s.endpoints(seed), facts)
	if err != nil {
		t.Fatal(err)
	}
	return r
}
