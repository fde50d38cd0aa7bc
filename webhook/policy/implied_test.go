package policy_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

func TestACertificateChangesNoAnswer(t *testing.T) {
	const (
		solver   = "ingress/a/solver 10.0.0.2 {isSolver: true}"
		internal = "ingress/a/x 10.0.0.1 {ingressClass: lan}; "
		merged   = "ingress/a/solver 10.0.0.1 10.0.0.2"
	)
	checkRecords(t, withDefaults(map[string]situation{
		"a solver adds no address": {objects: "ingress/a/x 10.0.0.1; " + solver, reported: merged, want: "ingress/a/x 10.0.0.1"},
		"an internal name":         {rules: dropLAN + ", " + allToHub, objects: internal + solver, reported: merged, says: "drop by rule 1"},
		"a CNAME stays": {
			objects: "ingress/a/x edge.test; " + solver, reported: "ingress/a/x edge.test; ingress/a/solver 10.0.0.2", want: "ingress/a/x edge.test",
		},
		"the solver of a Gateway is older": {
			objects: "httproute/net/solver 10.0.0.2 {isSolver: true}; httproute/a/x 10.0.0.1", reported: "httproute/net/solver 10.0.0.1 10.0.0.2",
			published: "httproute/net/solver 10.0.0.2", want: "httproute/a/x 10.0.0.1", omits: "not allowed",
		},
		"a wildcard has the name": {
			objects: "ingress/a/x 10.0.0.1 {hosts: ['*.example.org']}; " + solver, reported: "ingress/a/solver 10.0.0.2", says: "only a certificate",
		},
		"its object is deleted":     {before: "ingress/a/x 10.0.0.1", objects: solver, reported: "ingress/a/solver 10.0.0.2"},
		"only a solver requests it": {objects: solver, reported: "ingress/a/solver 10.0.0.2", want: "ingress/a/solver 10.0.0.2"},
		"another Ingress lists it under tls": {
			rules: dropLAN, objects: internal + "ingress/a/y 10.0.0.2 {onlyInTLS: [HOST]}", reported: "ingress/a/y 10.0.0.1 10.0.0.2",
		},
		"it is under tls, below an internal wildcard": {
			rules: dropLAN, reported: "ingress/a/y 10.0.0.2",
			objects: "ingress/a/x 10.0.0.1 {ingressClass: lan, hosts: ['*.example.org']}; ingress/a/y 10.0.0.2 {onlyInTLS: [HOST]}",
		},
		"as with external-dns": {
			config: "names: {fromCertificates: true}", objects: "ingress/a/x 10.0.0.1; " + solver, reported: merged, want: merged,
		},
	}))
}

func TestARouteLosesTheNameOfAListenerThatItHasLeft(t *testing.T) {
	const moved = "httproute/a/x 10.0.0.1 {left: [HOST]}"
	checkRecords(t, withDefaults(map[string]situation{
		"it is kept":      {objects: moved, reported: "httproute/a/x 10.0.0.1", says: "moved to another listener"},
		"it is rewritten": {rules: allToHub, objects: moved, reported: "httproute/a/x 10.0.0.1", says: "moved to another listener"},
		"a route of another namespace gets it": {
			objects: moved + "; httproute/b/y 10.0.0.2", reported: "httproute/a/x 10.0.0.1 10.0.0.2", published: "httproute/a/x 10.0.0.1",
			want: "httproute/b/y 10.0.0.2", omits: "not allowed",
		},
	}))
}

func TestAWildcardIsOnlyPublishedIfItIsServed(t *testing.T) {
	const wildcard = "*.example.org"
	for name, test := range map[string]struct {
		with                          func(*claim.Claim)
		fromCertificates, isPublished bool
	}{
		"in a rule":             {with: func(*claim.Claim) {}, isPublished: true},
		"under tls":             {with: func(c *claim.Claim) { c.OnlyInTLS = c.Hosts }},
		"in a listener":         {with: func(c *claim.Claim) { c.InheritsHosts = true }},
		"with a backend":        {with: func(c *claim.Claim) { c.OnlyInTLS, c.IsCatchAll = c.Hosts, true }, isPublished: true},
		"with fromCertificates": {with: func(c *claim.Claim) { c.OnlyInTLS = c.Hosts }, fromCertificates: true, isPublished: true},
	} {
		all := []*claim.Claim{ingress("a/x", "nginx", wildcard, "10.0.0.1")}
		test.with(all[0])
		config := hubAndSpoke()
		config.Names = policy.Names{FromCertificates: test.fromCertificates}
		if r := adjust(t, config, factsWith(all, nil), reportedFor(all)...); (len(r.Endpoints) > 0) != test.isPublished {
			t.Errorf("%s: got %v", name, r.Decisions)
		}
	}
}

func TestNoSolverChangesAnAnswer(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawScenario(t)
		s.config.Names.Allow = nil
		object, solver := drawIngress(t, 0), drawIngress(t, rapid.SampledFrom([]int{1, 3}).Draw(t, "solver")) // 3 is in the same namespace
		object.Unknown, solver.Hosts, solver.IsSolver = "", object.Hosts, true
		want, got := s.answersFor(t, object), s.answersFor(t, object, solver)
		if got != want {
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}
	})
}

func TestRulesCanMatchInternalServices(t *testing.T) {
	const rules = "{match: {internal: true}, action: drop}, " + allToHub
	const reported, rewritten = "service/a/x 10.0.0.1", "service/a/x 203.0.113.10"
	checkRecords(t, map[string]situation{
		"a load balancer":  {rules: rules, objects: reported + " {isInternal: true}", reported: reported},
		"an internal host": {rules: rules, objects: reported + " {internalHosts: [HOST]}", reported: reported},
		"its other host":   {rules: rules, objects: reported + " {internalHosts: [db.example.org]}", reported: reported, want: rewritten},
		"it is unreadable": {rules: rules, unreadable: "service", reported: reported, says: "held"},
	})
}
