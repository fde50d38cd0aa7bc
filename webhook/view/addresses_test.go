package view_test

import (
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/policy"
)

// external-dns can have planned changes before addresses was set.
func TestApplyWritesOnlyAllowedAddresses(t *testing.T) {
	s := one()
	s.views[0].Addresses = policy.Addresses{"public"}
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
	r.loop(t, "hub", a("www.example.org", "10.0.0.1"))
	for _, step := range []struct{ site, want string }{{"9.9.9.9", "8.8.8.8"}, {"8.8.4.4", "8.8.4.4"}} {
		w.v4 = append(w.v4, step.site)
		r.failOver(t)
		check(t, "at "+step.site, r.addresses(t), "www.example.org A "+step.want)
	}
}
