package policy_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

func TestATakeoverNamesOneHostAndOneNamespace(t *testing.T) {
	for want, entries := range map[string][]policy.Takeover{
		"":                                   {{Host: "Bücher.example.org.", Namespace: "a"}, {Host: "*.example.org"}, {Host: "_a.example.org"}},
		`takeOver[0].host: "a*.example.org"`: {{Host: "a*.example.org"}},
		`takeOver[0].host: "shop"`:           {{Host: "shop"}},
		`takeOver[0].host: must be one`:      {{Namespace: "shop"}},
		`takeOver[0].namespace: "*"`:         {{Host: "a.example.org", Namespace: "*"}},
		`must be listed only once`:           {{Host: "a.example.org", Namespace: "a"}, {Host: "A.example.org.", Namespace: "b"}},
	} {
		p, err := policy.New(policy.Config{
			Views: []policy.View{{Name: "public", Zones: []string{"example.org"}}}, Names: policy.Names{TakeOver: entries},
		})
		switch {
		case want != "" && (err == nil || !strings.Contains(err.Error(), want)), want == "" && err != nil:
			t.Errorf("%v: got %v, want %q", entries, err, want)
		case want == "" && !p.Takeovers()["xn--bcher-kva.example.org"].IsFor(claim.Ref{Kind: "ingress", Namespace: "a", Name: "b"}):
			t.Errorf("got %v", p.Takeovers())
		}
	}
}

func TestAnEntryWithoutANamespaceIsOnlyForTheConfiguration(t *testing.T) {
	for object, want := range map[string]bool{"config/hosts": true, "": false, "node/one": false, "ingress/shop/front": false} {
		ref, _ := claim.ParseRef(object)
		if got := (policy.Takeover{Host: "a.example.org"}).IsFor(ref); got != want {
			t.Errorf("%q: got %t", object, got)
		}
	}
}
