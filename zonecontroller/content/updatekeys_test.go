package content_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

func TestUpdateKeysGetFullNames(t *testing.T) {
	z := zone()
	z.Spec.UpdateKeys = []v1alpha1.UpdateKey{{Name: "DHCP.", Names: []string{"pc", "@", "pc.example.org."}, Subdomains: []string{"lab"}}}
	want := []v1alpha1.UpdateKey{{Name: "dhcp", Names: []string{"example.org", "pc.example.org"}, Subdomains: []string{"lab.example.org"}}}
	got, faults := content.UpdateKeys(z)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%v\n%s", faults, diff)
	}
}

func TestInvalidUpdateKeysRejectTheZone(t *testing.T) {
	for want, key := range map[string]v1alpha1.UpdateKey{
		`name: "*"`:                             {Name: "*"},
		`names: "*.lab": must have no wildcard`: {Name: "k", Names: []string{"*.lab"}},
		`names: "pc.example.org" is relative`:   {Name: "k", Names: []string{"pc.example.org"}},
		`subdomains: "org." is outside`:         {Name: "k", Subdomains: []string{"org."}},
	} {
		z := zone()
		z.Spec.UpdateKeys = []v1alpha1.UpdateKey{key}
		if _, faults := content.Zone(z); len(faults) != 1 || !strings.Contains(faults[0].Error(), "spec.updateKeys[0]."+want) {
			t.Errorf("got %v, want %s", faults, want)
		}
	}
}
