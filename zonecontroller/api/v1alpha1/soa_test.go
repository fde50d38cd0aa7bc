package v1alpha1_test

import (
	"encoding/json"
	"testing"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

func TestAnOmittedNegativeTTLDiffersFromEveryValue(t *testing.T) {
	t.Parallel()
	const names = `{"primaryNS":"ns.example.net","adminEmail":"a@example.net"`
	for text, want := range map[string]struct {
		seconds  int64
		isStated bool
	}{
		names + `}`:                   {300, false},
		names + `,"negativeTTL":0}`:   {0, true},
		names + `,"negativeTTL":300}`: {300, true},
	} {
		var soa v1alpha1.SOA
		if err := json.Unmarshal([]byte(text), &soa); err != nil || soa.NegativeTTL != want.seconds || soa.StatesNegativeTTL() != want.isStated {
			t.Errorf("%s: got %+v, %v, want %+v", text, soa, err, want)
		}
		if got, err := json.Marshal(soa); err != nil || string(got) != text {
			t.Errorf("%s is written as %s, %v", text, got, err)
		}
		soa.NegativeTTL = 60
		if got, err := json.Marshal(soa); err != nil || string(got) != names+`,"negativeTTL":60}` {
			t.Errorf("%s is written as %s, %v, after a program has set 60", text, got, err)
		}
	}
}
