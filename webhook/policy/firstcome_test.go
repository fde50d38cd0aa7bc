package policy_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// withDefaults gives situations the default settings for names.
func withDefaults(table map[string]situation) map[string]situation {
	for name, s := range table {
		s.isDefault = true
		table[name] = s
	}
	return table
}

func TestOnlyANamespaceThatLosesSomethingIsTold(t *testing.T) {
	const refusal = "belongs to namespace a, by ingress/a/x"
	checkRecords(t, withDefaults(map[string]situation{
		"the same address": {
			objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.1", reported: "ingress/b/x 10.0.0.1",
			want: "ingress/a/x 10.0.0.1", omits: refusal,
		},
		"the same target": {
			rules: allToHub, objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.1 10.0.0.2",
			want: "ingress/a/x 203.0.113.10", omits: refusal,
		},
		"no address yet": {
			objects: "ingress/a/x 10.0.0.1; ingress/b/x {pending: true}", reported: "ingress/a/x 10.0.0.1",
			want: "ingress/a/x 10.0.0.1", omits: refusal,
		},
		"another address": {
			objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.2", reported: "ingress/b/x 10.0.0.1 10.0.0.2",
			want: "ingress/a/x 10.0.0.1", says: refusal,
		},
		"another target": {
			rules: allToHub, objects: "ingress/a/x 10.0.0.1; ingress/b/x 10.0.0.1 {annotations: {DNS/webhook-target: 198.51.100.66}}",
			reported: "ingress/b/x 10.0.0.1", want: "ingress/a/x 203.0.113.10", says: refusal,
		},
		"the owner is internal": {
			rules: dropLAN, objects: "ingress/a/x 10.0.0.1 {ingressClass: lan}; ingress/b/x 10.0.0.1", reported: "ingress/b/x 10.0.0.1",
			says: refusal,
		},
		"a further record": {
			objects: "ingress/a/x 10.0.0.1; crd/b/x {beside: [HOST], others: {HOST: [TXT hello]}}", reported: "ingress/a/x 10.0.0.1; crd/b/x hello",
			want: "ingress/a/x 10.0.0.1", says: refusal,
		},
	}))
}

func TestTheAnswerStaysWhenItsOwnerLeaves(t *testing.T) {
	const intruder = "ingress/b/x 10.0.0.2 {annotations: {DNS/webhook-target: 198.51.100.66}}; "
	checkRecords(t, withDefaults(map[string]situation{
		"its own address": {
			objects: "ingress/b/x 10.0.0.2; ingress/c/x 10.0.0.1", reported: "ingress/b/x 10.0.0.1 10.0.0.2",
			published: "ingress/a/x 10.0.0.1", want: "ingress/c/x 10.0.0.1",
		},
		"a target": {
			rules: allToHub, objects: intruder + "ingress/c/x 10.0.0.1", reported: "ingress/b/x 10.0.0.1 10.0.0.2",
			published: "ingress/a/x 203.0.113.10", want: "ingress/c/x 203.0.113.10",
		},
		"nobody else has it": {
			objects: "ingress/b/x 10.0.0.2; ingress/c/x 10.0.0.3", reported: "ingress/b/x 10.0.0.2 10.0.0.3",
			published: "ingress/a/x 10.0.0.1", want: "ingress/b/x 10.0.0.2",
		},
	}))
}

func TestAWeightedRecordOfARefusedNamespaceStays(t *testing.T) {
	const (
		blue    = "ingress/a/x 10.0.0.1 {annotations: {DNS/set-identifier: blue}}; "
		green   = "ingress/b/x 10.0.0.2 {annotations: {DNS/set-identifier: green}}"
		both    = "ingress/a/x 10.0.0.1 #blue; ingress/b/x 10.0.0.2 #green"
		labeled = "ingress/a/x 10.0.0.1 #blue; ingress/a/x 10.0.0.2 #green"
	)
	checkRecords(t, withDefaults(map[string]situation{
		"its ownership record names the owner": {objects: blue + green, reported: both, published: labeled, want: labeled},
		"it was the owner's": {
			objects: blue + green, reported: both, published: "ingress/a/x 10.0.0.1 #blue; ingress/a/x 10.0.0.3 #green",
			want: "ingress/a/x 10.0.0.1 #blue",
		},
	}))
}

func TestAnAddressOfAnotherNamespaceIsNotAdded(t *testing.T) {
	const owner, reported = "service/a/x 10.0.0.1; ", "service/a/x 10.0.0.1 10.0.0.2"
	checkRecords(t, withDefaults(map[string]situation{
		"a headless Service":   {objects: owner + "service/b/x {hosts: [example.org]}", reported: reported, want: "service/a/x 10.0.0.1"},
		"a template":           {objects: owner + "service/b/x 10.0.0.2 {hosts: []}", reported: reported, want: "service/a/x 10.0.0.1"},
		"the owner's template": {objects: owner + "service/a/y 10.0.0.2 {hosts: []}", reported: reported, want: reported},
		"the owner's nodes":    {objects: "service/a/x", reported: reported, want: reported},
	}))
}

func TestAnUnreadableKindOnlyHoldsNamesThatMayBeContested(t *testing.T) {
	const held = "ingress/a/x 10.0.0.9"
	checkRecords(t, withDefaults(map[string]situation{
		"its owner moves": {unreadable: "ingress", published: held, reported: "ingress/a/x 10.0.0.1", want: "ingress/a/x 10.0.0.1"},
		"another namespace": {
			unreadable: "ingress", published: held, reported: "ingress/b/x 10.0.0.1", want: "ingress/b/x 10.0.0.9", says: "held",
		},
		"merged addresses": {unreadable: "ingress", published: held, reported: "ingress/a/x 10.0.0.1 10.0.0.2", want: held, says: "held"},
		"a rewrite": {
			rules: allToHub, unreadable: "ingress", published: held, reported: "ingress/a/x 10.0.0.1 10.0.0.2", want: "ingress/a/x 203.0.113.10",
		},
	}))
}

// factsWith returns the facts for objects, with the records that are published for some of them.
func factsWith(all, published []*claim.Claim) policy.Facts {
	return policy.Facts{
		Claims: indexOf(all...).Snapshot(), Published: records(reportedFor(published)...),
		RecordObject: func(_, name, _, _ string) (string, bool) {
			if i := slices.IndexFunc(published, func(c *claim.Claim) bool { return c.Names(name) }); i >= 0 {
				return published[i].String(), true
			}
			return "", false
		},
	}
}

func TestAWildcardBelongsToTheOwnerOfTheHostAbove(t *testing.T) {
	at := func(minute int, path, host string) *claim.Claim {
		return createdAt(minute, ingress(path, "nginx", host, "10.0.0.1"))
	}
	host, apex := at(2, "shop/x", shop), at(2, "shop/x", "example.org")
	older, younger := at(1, "blog/x", "*."+shop), at(3, "blog/x", "*."+shop)
	for name, test := range map[string]struct {
		host, wildcard, published *claim.Claim
		holder                    string
		isRefused                 bool
	}{
		"the host is older":            {host: host, wildcard: younger, isRefused: true},
		"the wildcard is older":        {host: host, wildcard: older},
		"it is added to an old object": {host: host, wildcard: older, published: host, isRefused: true},
		"it was published first":       {host: host, wildcard: younger, published: younger},
		"a local view had it first":    {host: host, wildcard: younger, holder: "blog"},
		"a local view has refused it":  {host: host, wildcard: older, holder: "shop", isRefused: true},
		"it is the owner's":            {host: host, wildcard: at(3, "shop/y", "*."+shop), published: host},
		"below the apex":               {host: apex, wildcard: at(3, "blog/x", "*.example.org"), published: apex},
		"further below the apex":       {host: apex, wildcard: younger, published: apex},
	} {
		all, wildcard := []*claim.Claim{test.host, test.wildcard}, test.wildcard.Hosts[0]
		facts := factsWith(all, slices.DeleteFunc(slices.Clone(all), func(c *claim.Claim) bool { return c != test.published }))
		if test.holder != "" {
			facts.Owners = ownedBy(wildcard, test.holder)
		}
		r := adjust(t, exclusive(oneView()), facts, reportedFor(all)...)
		isPublished := slices.ContainsFunc(r.Endpoints, func(e *endpoint.Endpoint) bool { return e.DNSName == wildcard })
		isRefused := refusedAt(r, wildcard) != nil
		if isRefused != test.isRefused || isPublished == isRefused || refusedAt(r, test.host.Hosts[0]) != nil {
			t.Errorf("%s: got %v", name, r.Decisions)
		}
	}
}

func TestALocalViewRemembersWhoCameFirstWithoutARefusal(t *testing.T) {
	first, second := createdAt(2, ingress("blog/x", "nginx", shop, "10.0.0.1")), createdAt(1, ingress("shop/x", "nginx", shop, "10.0.0.1"))
	wildcard := createdAt(3, ingress("web/x", "nginx", "*."+shop, "10.0.0.1"))
	facts := factsWith([]*claim.Claim{first, second, wildcard}, []*claim.Claim{first, wildcard})
	facts.Local = allViewsAreLocal
	got := fmt.Sprint(namespacesOf(compiled(t, exclusive(oneView())).InParts(facts).Owners(nil)))
	if got != "map[*.www.example.org:web www.example.org:blog]" {
		t.Errorf("got %s", got)
	}
}

var adviceInRefusal = regexp.MustCompile(`set names: (\{.*\})|add (\{.*\}) to names.allow`)

func TestTheAdviceOfARefusalGrantsTheName(t *testing.T) {
	owner := createdAt(1, ingress("shop/x", "nginx", shop, "10.0.0.1"))
	for _, allow := range [][]policy.Grant{nil, {{Hosts: []string{"*"}}}, {{Namespaces: []string{"shop"}, Hosts: []string{"*"}}}} {
		for _, host := range []string{shop, "*." + shop, acme + shop} {
			config := exclusive(oneView())
			config.Names.Allow = slices.Clone(allow)
			all := []*claim.Claim{owner, createdAt(2, ingress("123/x", "nginx", host, "10.0.0.2"))}
			decide := func() policy.Result { return adjust(t, config, factsWith(all, all[:1]), reportedFor(all)...) }

			advice := adviceInRefusal.FindStringSubmatch(fmt.Sprint(decide().Decisions))
			if advice == nil {
				t.Fatalf("%s with %v: got no advice: %v", host, allow, decide().Decisions)
			}
			var entry policy.Grant
			err := yaml.UnmarshalWithOptions([]byte(advice[1]), &config.Names, yaml.Strict())
			if advice[2] != "" {
				err = yaml.UnmarshalWithOptions([]byte(advice[2]), &entry, yaml.Strict())
				config.Names.Allow = append(slices.Clone(allow), entry)
			}
			if r := decide(); err != nil || strings.Contains(fmt.Sprint(r.Decisions), "not allowed") {
				t.Errorf("%s with %v: after %q, got %v, %v", host, allow, advice[0], r.Decisions, err)
			}
		}
	}
}

func TestAGrantForAWildcardItselfDoesNotShareTheNamesBelow(t *testing.T) {
	config := allowing(exclusive(oneView()), policy.Grant{Hosts: []string{"*"}},
		policy.Grant{Hosts: []string{`\*.Example.org.`}, Shared: true})
	for host, isShared := range map[string]bool{"*.example.org": true, shop: false, "*." + shop: false} {
		first := createdAt(1, ingress("shop/x", "nginx", host, "10.0.0.1"))
		all := []*claim.Claim{first, createdAt(2, ingress("blog/x", "nginx", host, "10.0.0.2"))}
		if r := adjust(t, config, factsWith(all, nil), reportedFor(all)...); (refusedAt(r, host) == nil) != isShared {
			t.Errorf("%s: got %v", host, r.Decisions)
		}
	}
}

// Both a host and its wildcard are validated at the same name.
func TestAChallengeStaysWithWhoeverCameFirst(t *testing.T) {
	wildcard := createdAt(1, ingress("shop/x", "nginx", "*."+shop, "10.0.0.1"))
	host := createdAt(2, ingress("blog/x", "nginx", shop, "10.0.0.1"))
	ofShop, ofBlog := txtClaim(4, "shop", acme+shop), txtClaim(3, "blog", acme+shop)
	all := []*claim.Claim{wildcard, host, ofShop, ofBlog}
	for refused, published := range map[string][]*claim.Claim{"[blog]": {wildcard, host}, "[shop]": {wildcard, host, ofBlog}} {
		if r := adjust(t, exclusive(oneView()), factsWith(all, published), reportedFor(all)...); fmt.Sprint(refusedAt(r, acme+shop)) != refused {
			t.Errorf("got %v, want a refusal of %s", r.Decisions, refused)
		}
	}
}

// Whatever another namespace requests, and however old its objects are, the published names keep their answers.
func TestNoIntruderChangesAnAnswer(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawScenario(t)
		s.config.Names = policy.Names{}
		owner, intruder := drawIngress(t, 0), drawIngress(t, 1)
		owner.Unknown, intruder.Hosts = "", owner.Hosts
		want, got := s.answersFor(t, owner), s.answersFor(t, owner, intruder)
		if got != want {
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}
	})
}

// answersFor returns the records for objects. The existing records are those of the first one.
func (s scenario) answersFor(t *rapid.T, claims ...*claim.Claim) string {
	s.claims, s.published = objects(slices.Clone(claims)...), nil
	for _, host := range claims[0].Hosts {
		s.published = append(s.published, ep(host+" A 198.51.100.9"))
	}
	facts := s.facts()
	facts.RecordObject = func(_, _, _, _ string) (string, bool) { return claims[0].String(), true }
	p, err := policy.New(s.config)
	if err != nil {
		t.Fatal(err)
	}
	r, err := p.Adjust(s.endpoints(rapid.Uint64().Draw(t, "order")), facts)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, e := range r.Endpoints {
		if e.RecordType != "MX" { // an Ingress does not really have one
			lines = append(lines, fmt.Sprint(e.DNSName, e.SetIdentifier, e.RecordType, e.Targets, e.RecordTTL))
		}
	}
	return strings.Join(lines, "\n")
}
