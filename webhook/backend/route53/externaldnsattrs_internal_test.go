package route53

import (
	"maps"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// The properties aws/* of external-dns's own provider become attributes of this backend. Their routing policy is ignored if the record
// has one in this backend's attributes, or has no set identifier.
func TestPropertiesOfTheProviderOfExternalDNS(t *testing.T) {
	type attrs = map[string]string
	for name, c := range map[string]struct {
		setID       string
		given, want attrs
	}{
		"a weight":                 {"blue", attrs{"aws/weight": "5"}, attrs{attrWeight: "5"}},
		"our own takes precedence": {"blue", attrs{"aws/weight": "5", attrWeight: "7"}, attrs{attrWeight: "7"}},
		"also with another policy": {"blue", attrs{"aws/weight": "5", attrRegion: "eu-west-1"}, attrs{attrRegion: "eu-west-1"}},
		"no set identifier":        {"", attrs{"aws/weight": "5", "aws/health-check-id": "x"}, attrs{attrHealthCheck: "x"}},
		"any value is true":        {"blue", attrs{"aws/multi-value-answer": "enabled"}, attrs{attrMultiValue: yes}},
	} {
		if got := withOwnAttributes(backend.RRset{Key: backend.Key{SetID: c.setID}, Attrs: c.given}); !maps.Equal(got.Attrs, c.want) {
			t.Errorf("%s: got %v, want %v", name, got.Attrs, c.want)
		}
	}

	// A property can also restrict a record to one hosted zone.
	pinned := backend.RRset{Attrs: attrs{attrOnlyZone: "/hostedzone/Z1"}}
	if checkOnlyZone(pinned, "Z1") != nil || checkOnlyZone(pinned, "Z2") == nil {
		t.Error("only hosted zone Z1 should get the record")
	}
}
