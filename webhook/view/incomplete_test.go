package view_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
)

// A conflict about an ownership record does not prevent the other changes in its view, even while another view cannot be listed.
func TestApplyWhileAnotherViewIsDown(t *testing.T) {
	var backends []*flaky // of the views public and internal
	s := twoViews()
	s.wrap = func(b backend.Backend) backend.Backend {
		backends = append(backends, &flaky{Backend: b})
		return backends[len(backends)-1]
	}
	r := start(t, s)
	r.apply(t, plan.Changes{Create: eps{in("public", a("www.example.org", "192.0.2.1")), in("public", owner("them", "A", "www.example.org"))}})
	r.records(t) // lists the zones; the next write makes that listing outdated
	r.apply(t, plan.Changes{Create: eps{in("public", a("x.example.org", "192.0.2.1"))}})

	internal := backends[1]
	internal.failAll(errDown)
	_ = r.Apply(t.Context(), &plan.Changes{
		Create:    []*endpoint.Endpoint{in("public", a("new.example.org", "192.0.2.9"))},
		UpdateOld: []*endpoint.Endpoint{in("public", owner("us", "A", "www.example.org"))},
		UpdateNew: []*endpoint.Endpoint{in("public", owner("us", "A", "www.example.org"))},
	}) // the ownership record causes a conflict, because its owner is "them"
	internal.repair()
	if got := lines(r.records(t)); !strings.Contains(got, "new.example.org") {
		t.Errorf("the other changes were not made:\n%s", got)
	}
}

// An object changes its address twice while the internal view is down. The public view must still get the last address.
func TestReaddressWhileAnotherViewIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		site := withReaddressingSetup(t, twoViews())

		// Reload with the same settings, but with an internal backend that can fail.
		s := twoViews()
		internal := &flaky{Backend: site.zones["internal"]}
		site.zones["internal"] = internal
		s.change = site.enableReaddressing
		site.configure(t, s)

		site.setObjects([]object{site.ingress("www", "www.example.org", "203.0.113.1")})
		site.readdress(t)
		site.synchronize(t)
		site.rig.records(t) // lists both views before the outage

		internal.failAll(errDown)
		for _, address := range []string{"203.0.113.2", "203.0.113.3"} {
			site.updateObjects([]object{site.ingress("www", "www.example.org", address)})
			_, _ = site.webhook.FollowObjects(t.Context()) // the error is about the other view
		}
		internal.repair()
		if got := lines(site.rig.records(t)); !strings.Contains(got, "203.0.113.3 (public)") {
			t.Errorf("the reachable view has\n%s", got)
		}
	})
}
