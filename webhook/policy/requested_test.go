package policy_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// listingConfig returns two views, of which the first lists two hosts and drops all others.
func listingConfig() policy.Config {
	hosts := policy.Match{Hosts: []string{"Home.example.org.", "www.example.org"}}
	return policy.Config{
		Views: []policy.View{
			{Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{
				{Match: hosts, Action: policy.Rewrite, Target: "hub", EvenWithoutObject: true}, {Action: policy.Drop},
			}},
			{Name: "internal", Zones: []string{"example.org"}},
		},
		Targets: tree.Targets{"hub": {Static: []string{"203.0.113.10"}}, "spare": {Static: []string{"203.0.113.11"}}},
	}
}

func shopWith(annotations map[string]string) claim.Facts {
	return indexOf(&claim.Claim{
		Ref: claim.Ref{Kind: "ingress", Namespace: "shop", Name: "front"}, Annotations: annotations,
		Hosts: []string{"shop.example.org", "www.example.org"}, Targets: []string{"10.0.0.1"},
	}).Snapshot()
}

func TestObjectsAndTheConfigurationRequestHosts(t *testing.T) {
	rules, err := policy.New(listingConfig())
	if err != nil {
		t.Fatal(err)
	}
	for want, objects := range map[string]claim.Facts{
		"home: public, www: public":                                nil,
		"home: public, shop: internal, www: public, www: internal": shopWith(nil),
	} {
		var got []string
		for _, host := range slices.Sorted(rules.RequestedHosts(objects)) {
			for _, view := range rules.Views() {
				if rules.InParts(policy.Facts{Claims: objects}).IsRequested(view, host) {
					got = append(got, strings.TrimSuffix(host, ".example.org")+": "+view)
				}
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestATargetIsUsedByARuleOrAnObject(t *testing.T) {
	const unused = "targets.spare: no rule uses it, so it has no effect unless the annotation webhook-target names it; " +
		"the rules rewrite to hub"
	for annotation, want := range map[string]string{"": unused, "hub": unused, " spare": "<nil>"} {
		objects := shopWith(map[string]string{"external-dns.kubernetes.io/webhook-target": annotation})
		if got := fmt.Sprint(errors.Join(listingConfig().UnusedTargets(objects)...)); got != want {
			t.Errorf("%q: got %q, want %q", annotation, got, want)
		}
	}
}

func TestAnObjectOnlyRequestsItsExactHostsInTheViewsThatPublishIt(t *testing.T) {
	for objects, want := range map[string]bool{"ingress/a/x": true, "ingress/b/x": false, "ingress/a/x {hosts: ['*.example.org']}": false} {
		if got := (situation{rules: dropB, objects: objects}).parts(t).IsRequested("public", wwwHost); got != want {
			t.Errorf("%s: got %t", objects, got)
		}
	}
}
