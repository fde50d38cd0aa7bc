package view

import (
	"errors"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/synchronization"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
	"github.com/spokedns/spokedns/webhook/view/zonestest"
)

// listerWith returns a Lister for the owner ID "me", whose zone has these records, such as "www A 192.0.2.1".
func listerWith(t *testing.T, records ...string) *zones.Lister {
	t.Helper()
	service, err := memory.New(memory.Config{Zones: []string{zonestest.Zone}})
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range records {
		service.Put(zonestest.Zone, rrsetOf(text))
	}
	return zonestest.NewLister(t, service, "me")
}

func rrsetOf(text string) backend.RRset {
	fields := strings.Fields(text)
	return backend.RRset{Key: backend.Key{Name: fields[0] + "." + zonestest.Zone, Type: fields[1]}, Values: fields[2:]}
}

const ownedBy = " TXT heritage=external-dns,external-dns/owner="

func publicRules(t *testing.T) *policy.Policy {
	t.Helper()
	rules, err := policy.New(policy.Config{Views: []policy.View{{Name: "public", Zones: []string{zonestest.Zone}}}})
	if err != nil {
		t.Fatal(err)
	}
	return rules
}

func TestALateResultReachesTheNextConfigurationUntilThatHasItsOwn(t *testing.T) {
	config := &Config{Views: []View{{Name: "public"}}, Policy: publicRules(t), Failover: true}
	old, next := newResults(config), newResults(config)
	following := func(host string) *result {
		return &result{followers: new(immediate.Followers).After(nil, []policy.Decision{{View: "public", Host: host, Follows: "hub"}}, nil)}
	}
	follows := func(host string) bool {
		return !next.current().followers.Where(func(n immediate.Name) bool { return n.Host == host }).IsEmpty()
	}
	old.passTo(next)
	if old.set(following("late")); !follows("late") {
		t.Error("the result of the former configuration is missing")
	}
	next.set(following("own"))
	if old.set(following("later")); !follows("own") || follows("later") {
		t.Error("the result of the current configuration was replaced")
	}
}

func TestNameCheckerRefusesOnlyConflicts(t *testing.T) {
	lister := listerWith(t, "www A 192.0.2.1", "a-www"+ownedBy+"me", "www AAAA 2001:db8::1")
	checker := nameChecker{registry: lister.Registry, snapshot: lister.Last(), requested: func() map[deletion.Key]bool { return nil }}
	for record, want := range map[string]string{
		"shop A 192.0.2.1":           "",
		"www A 192.0.2.2":            "",
		"_shared.www TXT text":       "reserved for spokedns",
		"a-www CNAME lb.example.net": "reserved for the ownership record of www.example.org A",
		"www CNAME lb.example.net":   "a record of type AAAA that external-dns does not own",
	} {
		err := checker.conflict(lister.Views.All[0], new(rrsetOf(record)))
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got the error %v, want %q", record, err, want)
		}
	}
}

func TestReaderBeginsASynchronization(t *testing.T) {
	r := &reader{
		zones: listerWith(t, "www A 192.0.2.1"), synchronization: &synchronization.State{}, decisionLog: &decisionLog{},
		mismatches: &ownershipMismatches{}, externalDNS: &externalDNSProcess{}, metrics: NewMetrics(prometheus.NewRegistry()),
		failing: &write.FailingZones{},
	}
	r.synchronization.CaughtUp(1)
	records, err := r.list(t.Context())
	if err != nil || records.Len() != 1 || r.synchronization.IsInSync(1) || r.synchronization.TakeListing() != r.zones.Last() {
		t.Errorf("got %d records and the error %v; in sync: %t", records.Len(), err, r.synchronization.IsInSync(1))
	}
	if r.haveZonesChanged(t.Context()) {
		t.Error("the zones have changed")
	}
}

func TestApplierRefusesAPlanForFormerViews(t *testing.T) {
	a := &applier{
		rules: publicRules(t), zones: listerWith(t), synchronization: &synchronization.State{}, metrics: NewMetrics(prometheus.NewRegistry()),
	}
	a.synchronization.NoteNewViews()
	changes := &plan.Changes{Create: []*endpoint.Endpoint{endpoint.NewEndpoint("www.example.org", "A", "192.0.2.1")}}
	err := a.applyIn(t.Context(), allViews, func(yield func(*plan.Changes, error) bool) { yield(changes, nil) })
	if !errors.Is(err, errViewsChanged) {
		t.Errorf("got the error %v", err)
	}
}
