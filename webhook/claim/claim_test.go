package claim_test

import (
	"encoding/json"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Stored Events may have capitalized keys.
func TestRefInJSON(t *testing.T) {
	ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "front"}
	text, err := json.Marshal(ref)
	const want = `{"kind":"ingress","namespace":"shop","name":"front"}`
	if err != nil || string(text) != want {
		t.Errorf("%s, %v", text, err)
	}
	for _, text := range []string{want, `{"Kind":"ingress","Namespace":"shop","Name":"front"}`} {
		var read claim.Ref
		if err := json.Unmarshal([]byte(text), &read); err != nil || read != ref {
			t.Errorf("%s: %v, %v", text, read, err)
		}
	}
}

func TestImpliesWildcard(t *testing.T) {
	const wildcard, www = "*.example.org", "www.example.org"
	hosts := []string{wildcard, www}
	for name, tt := range map[string]struct {
		object claim.Claim
		want   bool
	}{
		"a rule":           {claim.Claim{Hosts: hosts}, false},
		"a certificate":    {claim.Claim{Hosts: hosts, OnlyInTLS: hosts}, true},
		"a catch-all":      {claim.Claim{Hosts: hosts, InheritsHosts: true, IsCatchAll: true}, false},
		"a listener":       {claim.Claim{Hosts: hosts, InheritsHosts: true}, true},
		"another listener": {claim.Claim{Hosts: []string{www}, InheritsHosts: true}, false},
	} {
		if got := tt.object.ImpliesWildcard(wildcard); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
		if tt.object.ImpliesWildcard(www) {
			t.Errorf("%s: %s counts as a wildcard", name, www)
		}
	}
}
