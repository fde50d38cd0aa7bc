package policy_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
	"github.com/spokedns/spokedns/webhook/internal/decision/ruleedit"
)

// editedFrom returns the situation with the dangling edits since it had these rules and this rest of the configuration.
func (s situation) editedFrom(t *testing.T, rules, config string) situation {
	t.Helper()
	former := s
	former.rules, former.config = rules, config
	_, memory := former.parts(t).Edits(ruleedit.Memory{})
	s.facts.Dangling, _ = s.parts(t).Edits(memory)
	return s
}

func TestADanglingEditHoldsANameUntilItIsConfirmed(t *testing.T) {
	const byClass = "{match: {ingressClasses: [public]}, action: rewrite, target: hub}, {action: drop}"
	for name, c := range map[string]struct{ former, edited, address, problem string }{
		"a misspelled class":    {byClass, strings.Replace(byClass, "public", "pubilc", 1), "10.0.0.1", `"pubilc" selects no object`},
		"a private target":      {allToHub, "{action: rewrite, target: lan}", "10.0.0.1", `target "lan" is 10.9.9.9`},
		"private own addresses": {allToHub, "{action: keep}", "10.0.0.1", "only have addresses such as 10.0.0.1"},
		"public own addresses":  {allToHub, "{action: keep}", "203.0.113.1", ""},
		"private after NAT":     {allToHub, allToNAT, "10.20.2.1", "maps no address of its objects, such as 10.20.2.1"},
		"public after NAT":      {allToHub, allToNAT, "10.20.0.1", ""},
	} {
		s := situation{
			rules: dropB + "," + c.edited, view: "addresses: [public]", reported: "ingress/a/x " + c.address,
			objects: "ingress/a/x " + c.address + " {ingressClass: public}; ingress/b/x 203.0.113.2 {hosts: [b.test], ingressClass: public};" +
				"service/a/pending {hosts: [c.test]}; service/a/private 10.99.0.1 {hosts: [c.test]}",
		}.editedFrom(t, dropB+","+c.former, "")
		if got := problemsOf(s.facts.Dangling); !hasMessage(got, c.problem) {
			t.Errorf("%s: got the problems %q, want %q", name, got, c.problem)
		}
		for _, isConfirmed := range []bool{false, true} {
			s.facts.Confirmed = func(_, _ string) bool { return isConfirmed }
			d := s.adjust(t).Decisions[0]
			isHeld := d.Detail != nil && d.Detail.Suspicious && strings.Contains(d.Detail.Reason, c.problem)
			if isHeld != (c.problem != "" && !isConfirmed) {
				t.Errorf("%s, confirmed: %t: got %v", name, isConfirmed, d)
			}
		}
		for _, edit := range s.facts.Dangling {
			if got := strings.Join(s.parts(t).HostsAffectedBy(edit), " "); strings.Contains(got, "b.test") || !strings.Contains(got, wwwHost) {
				t.Errorf("%s: the edit affects %q", name, got)
			}
		}
	}
}

func TestAnEditOfTheFiltersOnlyMakesTheirDeletionsSuspicious(t *testing.T) {
	for filters, want := range map[string]string{
		"ingressClasses: [pubilc]":         `"pubilc" selects no object`,
		"ingressClasses: [internal]":       "",
		"ingressClasses: [public, pubilc]": "",
	} {
		s := situation{
			config:  "externalDNSFilters: {" + filters + "}",
			objects: "ingress/a/x 10.0.0.1 {ingressClass: public}; ingress/b/x 10.0.0.2 {ingressClass: internal}; service/a/x 10.0.0.3",
		}.editedFrom(t, "", "externalDNSFilters: {ingressClasses: [public]}")
		for object, want := range map[string]string{"ingress/a/x": want, "ingress/a/gone": ""} {
			record := retention.NewRecord("public", wwwHost, "A", "", []string{"10.0.0.1"}, object, true)
			if got := s.parts(t).Review(&record, nil); !hasMessage(got.Suspicion, want) {
				t.Errorf("%s, %s: got %+v, want the suspicion %q", filters, object, got, want)
			}
		}
	}
}
