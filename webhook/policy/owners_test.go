package policy_test

import (
	"testing"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/policy"
)

// ownedBy returns Owners that remember the namespace of a host, unless that is "".
func ownedBy(host, namespace string) policy.Owners {
	if namespace == "" {
		return policy.Owners{}
	}
	return policy.Owners{Tenures: map[tenancy.Title]tenancy.Tenure{tenancy.Title(host): {Owner: namespace}}}
}

// namespacesOf returns the present owner of each remembered title.
func namespacesOf(owners policy.Owners) map[string]string {
	namespaces := map[string]string{}
	for title, tenure := range owners.Tenures {
		namespaces[string(title)] = tenure.Owner
	}
	return namespaces
}

func TestAnOwnerIsRememberedAsLongAsItsContest(t *testing.T) {
	for _, s := range []situation{
		{objects: "ingress/a/x; ingress/b/x", want: "a"},
		{objects: "ingress/b/x; ingress/a/x", want: "a"},
		{objects: "ingress/a/x; ingress/a/y"},
		{objects: "ingress/b/x; ingress/c/x", want: "b"},
		{objects: "ingress/b/x", want: "b"}, // until a can no longer return
		{objects: "ingress/a/x; ingress/b/x", config: "names: {allow: [{namespaces: [a], hosts: ['*']}]}"},
		{unreadable: "ingress", want: "a"},
	} {
		s.isDefault, s.facts.Owners = true, ownedBy(wwwHost, "a")
		s.facts.Owners.Tenures["outside.test"] = tenancy.Tenure{Owner: "a"}
		if got := namespacesOf(s.parts(t).Owners(nil)); got[wwwHost] != s.want || got["outside.test"] != "" {
			t.Errorf("%s: got %v, want %q", s.objects+s.unreadable, got, s.want)
		}
	}
}
