package policy_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/policy/retention"
)

func TestWhichRulesLookMisspelledWithoutEarlierOnes(t *testing.T) {
	const object = "ingress/payments/x 10.0.0.1 {ingressClass: public, ignored: {labels: {exposure: internet}}}"
	for match, want := range map[string]string{
		"ingressClasses: [pubilc]":                         `did you mean "public"`,
		"namespaces: [shop, paymnets]":                     `did you mean "payments"`,
		"ingressClasses: [pubilc], namespaces: [paymnets]": "did you mean",
		"labels: {exposrue: internet}":                     `did you mean "exposure=internet"`,
		"hosts: ['w*.exmaple.org']":                        `did you mean "w*.example.org"`,
		"hosts: [www.exmaple.org]":                         `did you mean "www.example.org"`,
		"hosts: ['x*.exmaple.org']":                        "",
		"ingressClasses: [pubilc], namespaces: [shop]":     "",
		"hosts: [www2.example.org]":                        "",
		"ingressClasses: [future]":                         "",
		"ingressClasses: [public-2]":                       "",
	} {
		s := situation{rules: "{match: {" + match + "}, action: keep}, {action: drop}", objects: object, reported: "ingress/payments/x 10.0.0.1"}
		record := retention.NewRecord("public", wwwHost, "A", "", []string{"10.0.0.1"}, "ingress/payments/x", true)
		got := s.parts(t).Review(&record, parseRecords(s.reported))
		if !hasMessage(got.Suspicion, want) || (got.Ground == retention.Presumed) != (want != "") {
			t.Errorf("%s: got %+v, want the suspicion %q", match, got, want)
		}
	}
}
