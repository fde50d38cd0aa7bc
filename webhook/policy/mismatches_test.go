package policy_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/policy"
)

// Each case has the matches of a list of keep rules. Mismatches explains the rules before the first one that matches the Ingress wiki/web,
// which has the class internal, the label dns=internal and the address 10.0.0.1.
func TestMismatchesNameTheField(t *testing.T) {
	const host, prefix = "wiki.example.org", "rule 1 does not match ingress/wiki/web: it requires "
	const otherLabel = "labels dns=public, but the object has dns=internal"
	for matches, want := range map[string]string{
		"{namespaces: [wiki], ingressClasses: [public]}":                  prefix + "ingressClasses public, but the object has internal",
		"{labels: {dns: public}}, {kinds: [ingress]}, {kinds: [service]}": prefix + otherLabel,
		"{labelFilter: 'dns in (a, b)'}":                                  prefix + "labelFilter dns in (a, b), but the object has dns=internal",
		"{labels: {team: shop}}":                                          prefix + "labels team=shop, but the object has none",
		"{annotations: {dns: public}}":                                    prefix + "annotations dns=public, but the object has none",
		"{gateways: [infra/public]}":                                      prefix + "gateways infra/public, but the object has none",
		"{targetCIDRs: [10.9.0.0/16]}":                                    prefix + "targetCIDRs 10.9.0.0/16, but the object has 10.0.0.1",
		"{kinds: [crd]}, {labels: {dns: public}}, {gateways: [a/b]}":      strings.Replace(prefix, "1", "2", 1) + otherLabel,
		"{namespaces: [shop, wiki]}":                                      "",
	} {
		p, err := policy.New(keeping(t, matches))
		if err != nil {
			t.Fatal(err)
		}
		wiki := shopAndWiki().ByHost(host)[0]
		if got := strings.Join(p.Mismatches("public", wiki, host), "; "); got != want {
			t.Errorf("%s: got %q, want %q", matches, got, want)
		}
	}
}

func TestMismatchesNameWhatADropRuleMatches(t *testing.T) {
	c := keeping(t, "{ingressClasses: [internal, vpn], namespaces: [wiki]}")
	c.Views[0].Rules[0].Action = policy.Drop
	p, err := policy.New(c)
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Join(p.Mismatches("public", shopAndWiki().ByHost("wiki.example.org")[0], "wiki.example.org"), "; ")
	if !strings.HasPrefix(got, "rule 1 drops ingress/wiki/web: it matches ") || !strings.Contains(got, "ingressClasses internal, vpn") {
		t.Errorf("got %q, want the classes of the rule", got)
	}
}
