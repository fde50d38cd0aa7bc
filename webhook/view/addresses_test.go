package view_test

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// external-dns may have planned its changes before the setting addresses was added.
func TestApplyWritesOnlyAllowedAddresses(t *testing.T) {
	s := one()
	s.views[0].Addresses = policy.Addresses{"public"} // allows 198.51.100.1, but not 10.0.0.1
	r := start(t, s)
	err := r.Apply(t.Context(), &plan.Changes{Create: []*endpoint.Endpoint{
		a("db.example.org", "10.0.0.1"), owner("hub", "A", "db.example.org"), a("www.example.org", "10.0.0.1", "198.51.100.1"),
	}})
	if err == nil || !strings.Contains(err.Error(), "addresses of view public does not allow 10.0.0.1") {
		t.Errorf("the error is %v", err)
	}
	if got := r.records(t); len(got) != 1 || r.addresses(t) != "www.example.org A 198.51.100.1" {
		t.Errorf("the zone has %v", got)
	}
}

func TestNoFailoverToAnAddressThatIsNotAllowed(t *testing.T) {
	w := &wan{v4: []string{"8.8.8.8"}}
	s := atSite(w)
	s.views[0].Addresses = policy.Addresses{"8.0.0.0/8"}
	r := start(t, s)
	r.synchronizeAs(t, "hub", a("www.example.org", "10.0.0.1"))
	for _, step := range []struct{ site, want string }{
		{site: "9.9.9.9", want: "8.8.8.8"}, // not allowed, so the old address stays
		{site: "8.8.4.4", want: "8.8.4.4"},
	} {
		w.v4 = append(w.v4, step.site) // the last one is the site's current address
		r.failOver(t)
		check(t, "at "+step.site, r.addresses(t), "www.example.org A "+step.want)
	}
}

func TestARecordThatWaitsForItsDeletionOnlyKeepsAllowedAddresses(t *testing.T) {
	s := one()
	s.views[0].Addresses = policy.Addresses{"public"} // allows 198.51.100.1, but not 10.0.0.1
	s.change = func(c *view.Config) {
		c.DeleteAfter = time.Hour
		c.Registry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "hub"})
	}
	r := start(t, s)
	var existing []backend.Change
	for name, values := range map[string][]string{"db.example.org": {"10.0.0.1"}, "www.example.org": {"10.0.0.1", "198.51.100.1"}} {
		text := []string{"heritage=external-dns,external-dns/owner=hub"}
		existing = append(existing,
			backend.Change{New: &backend.RRset{Key: backend.Key{Name: name, Type: "A"}, TTL: time.Minute, Values: values}},
			backend.Change{New: &backend.RRset{Key: backend.Key{Name: "a-" + name, Type: "TXT"}, TTL: time.Minute, Values: text}})
	}
	if err := r.backends[0].Apply(t.Context(), "example.org", existing); err != nil {
		t.Fatal(err)
	}

	// external-dns reads the zone, and requests nothing. Adjust returns what is kept until DeleteAfter has passed.
	r.records(t)
	switch got := r.adjust(t); {
	case len(got) != 1:
		t.Errorf("Adjust returns %v, want one record", got)
	case got[0].DNSName != "www.example.org":
		t.Errorf("Adjust keeps %s", got[0].DNSName)
	case got[0].Targets.String() != "198.51.100.1":
		t.Errorf("Adjust keeps the addresses %s", got[0].Targets)
	}
	if why := r.Explain("db.example.org")[0].Why; !strings.Contains(why, "does not allow 10.0.0.1") {
		t.Errorf("the reason for the deletion is %q", why)
	}
}
