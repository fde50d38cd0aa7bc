package claim_test

import (
	"encoding/json"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Each key is written twice: in lower case, and capitalized as in the first release. The JSON of that release can still be read.
func TestRefInJSON(t *testing.T) {
	ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "front"}
	text, err := json.Marshal(ref)
	const want = `{"kind":"ingress","namespace":"shop","name":"front","Kind":"ingress","Namespace":"shop","Name":"front"}`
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
