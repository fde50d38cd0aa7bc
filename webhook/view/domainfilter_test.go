package view_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/view"
)

// external-dns reads its domain filter when it starts, and leaves out names in zones that were added since.
func TestAnAddedZoneWaitsForARestartOfExternalDNS(t *testing.T) {
	with := func(zones ...string) *rig {
		s := one()
		s.views[0].Zones = zones
		return start(t, s)
	}

	var webhook view.Switch
	use := func(r *rig) { webhook.Replace(r.Provider) }
	use(with("example.org"))
	if _, err := webhook.Filter(true); err != nil { // external-dns starts with this call
		t.Fatal(err)
	}
	more := with("example.org", "sub.example.org", "example.net", "example.com")
	use(more)
	const want = "restart external-dns: it publishes no names in example.com, example.net"
	if got := more.DomainFilterOutdated(); !strings.HasPrefix(got, want+",") || !slices.Contains(more.Notes(), got) {
		t.Errorf("%q, want %q; the notes are %q", got, want, more.Notes())
	}
	if _, err := webhook.Filter(true); err != nil { // external-dns starts with this call
		t.Fatal(err)
	}
	if got := more.DomainFilterOutdated(); got != "" {
		t.Errorf("after a restart of external-dns: %q", got)
	}

	fewer := with("example.net")
	use(fewer)
	if got := fewer.DomainFilterOutdated(); got != "" {
		t.Errorf("after a zone was removed: %q", got)
	}
}

func TestWithoutZonesInTheFilterAnAddedZoneNeedsNoRestart(t *testing.T) {
	var webhook view.Switch
	webhook.Replace(start(t, one()).Provider)
	const listsZones = false
	if f, err := webhook.Filter(listsZones); err != nil || f.IsConfigured() {
		t.Fatalf("got %v, %v, want a filter that allows all names", f, err)
	}
	s := one()
	s.views[0].Zones = []string{"example.org", "example.net"}
	more := start(t, s)
	webhook.Replace(more.Provider)
	if got := more.DomainFilterOutdated(); got != "" {
		t.Errorf("got %q", got)
	}
}
