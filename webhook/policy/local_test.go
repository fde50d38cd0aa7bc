package policy_test

import (
	"fmt"
	"slices"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/policy/tree/treetest"
)

const localHost = "pay.example.org"

func allViewsAreLocal(string) bool { return true }

func TestLocalViewOnlyKeepsRecordsOfUnreadObjects(t *testing.T) {
	pay := func() *claim.Claim { return ingress("shop/pay", "nginx", localHost, "10.0.0.2") }
	const prefix = "external-dns.kubernetes.io/"
	for name, c := range map[string]struct {
		objects *cluster
		want    []string // a shared view keeps 10.0.0.1 in all cases
	}{
		"paused":          {objects(annotated(pay(), prefix+"webhook-pause", "incident")), []string{"10.0.0.2"}},
		"misspelled view": {objects(annotated(pay(), prefix+"webhook-view", "nosuch")), []string{"10.0.0.2"}},
		"not read yet":    {objects(), []string{"10.0.0.1"}},
		"forbidden":       {objects().deny("ingress", "forbidden"), []string{"10.0.0.1"}},
	} {
		t.Run(name, func(t *testing.T) {
			config := oneView(policy.Rule{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: policy.Drop})
			facts := policy.Facts{Claims: c.objects, Published: records(ep(localHost + " A 10.0.0.1"))}
			expect := func(addresses ...string) {
				t.Helper()
				var want []*endpoint.Endpoint
				for _, address := range addresses {
					want = append(want, ep(localHost+" A "+address, from("ingress/shop/pay")))
				}
				same(t, adjust(t, config, facts, ep(localHost+" A 10.0.0.2", from("ingress/shop/pay"))).Endpoints, want)
			}
			expect("10.0.0.1")
			facts.Local = allViewsAreLocal
			expect(c.want...)
		})
	}
}

func TestHolderOfANameComesBeforeTheOldestObject(t *testing.T) {
	claims := []*claim.Claim{
		createdAt(beforeOwner, ingress("blog/news", "nginx", localHost, "10.0.0.1")),
		createdAt(ownerCreated, ingress("shop/pay", "nginx", localHost, "10.0.0.2")),
	}
	for holder, want := range map[string]string{"shop": "[blog]", "blog": "[shop]", "deleted": "[shop]"} {
		facts := policy.Facts{Claims: objects(claims...), Published: records(), Owners: ownedBy(localHost, holder)}
		if got := refusedAt(adjust(t, exclusive(oneView()), facts, reportedFor(claims)...), localHost); fmt.Sprint(got) != want {
			t.Errorf("holder %s: got refusals of %s, want %s", holder, got, want)
		}
	}
}

func TestALocalViewOmitsTheWildcardOfACertificateEvenWithFromCertificates(t *testing.T) {
	s := situation{
		otherView: internalView, objects: "ingress/a/x 10.0.0.1 {hosts: ['*.example.org'], onlyInTLS: ['*.example.org']}",
		facts: policy.Facts{Local: func(view string) bool { return view == "internal" }}, config: "names: {fromCertificates: true}",
	}
	const want = "[public *.example.org: keep, no rule matches, for ingress/a/x " +
		"internal *.example.org: drop, the wildcard is only under tls or in a listener, for ingress/a/x]"
	r, err := s.parts(t).Adjust(eps(ep("*.example.org A 10.0.0.1", from("ingress/a/x"))), nil)
	if got := fmt.Sprint(r.Decisions); err != nil || got != want {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestAnImpliedWildcardOnlyOwnsItsNameWhileItIsPublished(t *testing.T) {
	const (
		wildcard    = "*.example.org"
		certificate = "ingress/a/x 10.0.0.1 {hosts: ['*.example.org'], onlyInTLS: ['*.example.org']}"
		redirect    = "httproute/a/x 10.0.0.1 {hosts: ['*.example.org'], inheritsHosts: true}"
		catchAll    = "ingress/a/x 10.0.0.1 {hosts: ['*.example.org'], onlyInTLS: ['*.example.org'], isCatchAll: true}"
		explicit    = "; ingress/b/x 10.0.0.2 {hosts: ['*.example.org']}"
		another     = "; ingress/b/x 10.0.0.2 {hosts: ['*.example.org'], onlyInTLS: ['*.example.org']}"
		dropA       = "{match: {namespaces: [a]}, action: drop}"
	)
	for name, test := range map[string]struct {
		situation
		holder, refused string
	}{
		"a certificate":                 {situation{objects: certificate + explicit, want: "[10.0.0.2]"}, "", "[a]"},
		"a listener":                    {situation{objects: redirect + explicit, want: "[10.0.0.2]"}, "", "[a]"},
		"it was stored as the holder":   {situation{objects: certificate + explicit, want: "[10.0.0.2]"}, "a", "[a]"},
		"no view would publish it":      {situation{objects: certificate + explicit, rules: dropA, want: "[10.0.0.2]"}, "a", "[]"},
		"the public view has it":        {situation{objects: certificate + explicit, published: "ingress/a/x 10.0.0.1", want: "[]"}, "a", "[b]"},
		"it has a backend":              {situation{objects: catchAll + explicit, want: "[10.0.0.1]"}, "", "[b]"},
		"two teams share a certificate": {situation{objects: certificate + another, rules: dropB, want: "[]"}, "", "[]"},
	} {
		s := test.situation
		s.otherView, s.config = internalView, "names: {exclusive: true, fromCertificates: true}"
		s.facts = policy.Facts{Local: func(view string) bool { return view == "internal" }, Owners: ownedBy(wildcard, test.holder)}
		r, err := s.parts(t).Adjust(reportedFor(parseObjects(t, s.objects)), nil)
		var inLocalView []string
		for _, e := range r.Endpoints {
			if e.SetIdentifier == "internal" {
				inLocalView = append(inLocalView, e.Targets...)
			}
		}
		refused := slices.Compact(refusedAt(r, wildcard))
		if err != nil || fmt.Sprint(inLocalView) != s.want || fmt.Sprint(refused) != test.refused {
			t.Errorf("%s: got %v, refusals of %v and %v; want %s and %s", name, inLocalView, refused, err, s.want, test.refused)
		}
	}
}

func TestOnlyALocalViewForgetsTheAddressOfADeletedTarget(t *testing.T) {
	following := func(isLocal, isGone bool, want string) situation {
		last := tree.Reading{Value: tree.ValueOf([]string{"192.0.2.1"}), IsGone: isGone}
		targets := treetest.Reading(tree.Targets{"hub": {Service: &tree.Object{Namespace: "a", Name: "x"}}}, last, nil)
		return situation{
			rules: allToHub, config: "targets: {hub: {service: {namespace: a, name: x}}}", reported: "node/a 10.0.0.1", want: want,
			facts: policy.Facts{Local: func(string) bool { return isLocal }, Targets: targets},
		}
	}
	checkRecords(t, map[string]situation{
		"it is deleted":         following(true, true, ""),
		"it exists":             following(true, false, "node/a 192.0.2.1"),
		"the view is not local": following(false, true, "node/a 192.0.2.1"),
	})
}
