package doctor

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/zonesource"
)

// For a host outside all zones, missedZone returns the zone that would contain it without a typing error.
func TestMissedZone(t *testing.T) {
	zones := []string{"exmaple.org", "example.com", "example.co"}
	for host, want := range map[string]string{
		"www.example.org": "exmaple.org",
		"example.org":     "exmaple.org",
		"www.example.co":  "",
		"www.example.net": "",
		"localhost":       "",
	} {
		if got := missedZone(host, zones); got != want {
			t.Errorf("%s: got %q, want %q", host, got, want)
		}
	}
}

func TestSuggestValueOfZonesFrom(t *testing.T) {
	objects := []zonesource.Object{{Namespace: "infra", Labels: map[string]string{"view": "public"}}}
	for want, from := range map[string]zonesource.From{
		` (did you mean "view=public"?)`: {Selector: zonesource.Selector{MatchLabels: map[string]string{"view": "pubilc"}}},
		` (did you mean "infra"?)`:       {Namespaces: []string{"infar"}},
		"":                               {Namespaces: []string{"infra", "unrelated"}},
	} {
		if got := suggestValue(&from, objects); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
