package policy_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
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
			s.facts.ConfirmedEdit = func(_, _, _ string) bool { return isConfirmed }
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

func TestWhichObjectsADanglingEditConcerns(t *testing.T) {
	const front, keepA = "ingress/a/x 192.0.2.1", "{match: {namespaces: [a]}, action: keep}, "
	const misspelled = "{match: {ingressClasses: [pubilc]}, action: keep}, {action: drop}"
	const other = "; ingress/b/x 10.0.0.2 {hosts: [b.test], ingressClass: public}"
	afterClass := func(s situation) situation {
		s.rules, s.objects, s.reported = misspelled, s.objects+other, front
		return s.editedFrom(t, strings.Replace(misspelled, "pubilc", "public", 1), "")
	}
	afterTarget := func(s situation) situation {
		s.rules, s.view, s.objects, s.reported = keepA+"{action: rewrite, target: lan}", "addresses: [public]", s.objects+other, front
		return s.editedFrom(t, keepA+allToHub, "")
	}
	checkRecords(t, map[string]situation{
		"another view is not held": afterClass(situation{
			otherView: internalView + ", rules: [" + dropB + "]", objects: front + " {ingressClass: public}", want: front + " #internal",
		}),
		"the misspelled class is not suggested": afterClass(situation{objects: front + " {ingressClass: public}", omits: "mean pubilc"}),
		"another class is dropped":              afterClass(situation{objects: front + " {ingressClass: lan}", says: "drop by rule 2"}),
		"an unknown class has its own reason":   afterClass(situation{objects: front + " {unknown: forbidden}", says: "forbidden"}),
		"a pause mentions the edit": afterClass(situation{
			objects: front + " {ingressClass: public, annotations: {DNS/webhook-pause: now}}", says: "until you remove it; ",
		}),
		"another rule is not held":       afterTarget(situation{objects: front, want: front}),
		"an annotation names the target": afterTarget(situation{objects: front + " {annotations: {DNS/webhook-target: lan}}", says: "hold"}),
		"an annotation has another private address": afterTarget(situation{
			objects: front + " {annotations: {DNS/webhook-target: 10.0.0.9}}", says: "drop, no address is left",
		}),
	})
}

func TestWhichEditsAreDangling(t *testing.T) {
	for _, c := range []struct{ former, edited, objects, want string }{
		{"serviceTypes: [NodePort]", "serviceTypes: [ClusterIP]", "service/a/x {serviceType: NodePort}", "ClusterIP"},
		{"namespaces: [a]", "namespaces: [a], serviceTypes: [ClusterIP]", "ingress/a/x", ""},
		{"kinds: [ingress]", "kinds: [ingres]", "ingress/a/x", "ingres"},
		{"kinds: [ingress]", "kinds: [httproute]", "ingress/a/x", "httproute"},
		{"kinds: [ingress]", "kinds: [pod]", "ingress/a/x", ""},
		{"wildcard: false", "wildcard: true", "ingress/a/x", "wildcard"},
		{"hosts: [www.example.org]", "hosts: [hone.example.org]", "ingress/a/x", "hone"},
		{"hosts: [www.example.org]", "hosts: [home.example.org]", "ingress/a/x", ""},
	} {
		rules := func(match string) string {
			return "{match: {hosts: [home.example.org]}, action: rewrite, target: hub, evenWithoutObject: true}, " +
				"{match: {" + match + "}, action: keep}, {action: drop}"
		}
		s := situation{rules: rules(c.edited), objects: c.objects}.editedFrom(t, rules(c.former), "")
		if got := problemsOf(s.facts.Dangling); !hasMessage(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
