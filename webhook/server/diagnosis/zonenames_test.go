package diagnosis

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/config"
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

func TestOnlyUnselectedZonesNeedOtherLabels(t *testing.T) {
	public := map[string]string{"view": "public"}
	from := &zonesource.From{Selector: zonesource.Selector{MatchLabels: public}}
	got := whyNoZoneObject(from, []config.View{{}, {ZonesFrom: from}}, []zonesource.Object{
		{Namespace: "blog", Name: "rejected", Labels: public, Unaccepted: true, Message: "it selects no server"},
		{Namespace: "dns", Name: "unlabelled"},
	})
	want := "zonesFrom (DNSZones with view=public) selects no usable DNSZone; " +
		"no server accepts DNSZone blog/rejected: it selects no server; no view selects DNSZone dns/unlabelled, so check its labels"
	if got != want {
		t.Errorf("got %q", got)
	}
}
