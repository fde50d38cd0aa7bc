package doctor

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/zonesource"
)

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
