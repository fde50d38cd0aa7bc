package journey_test

import (
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// splitHorizon publishes the hub's address in a public view on BIND, and the real address in an internal view on etcd. The public view
// excludes the internal Ingress class.
func splitHorizon(s *site) setup {
	return setup{views: []view{
		{
			name:    "public",
			backend: s.bind(),
			rules:   "- {match: {ingressClasses: [nginx-internal]}, action: drop}\n- {action: rewrite, target: hub}",
		},
		{name: "internal", backend: s.etcd(), rules: "- action: keep"},
	}}
}

func TestOneExternalDNSUpdatesTwoViewsIndependently(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	public, internal := bind(s), coreDNS(s)
	s.start(splitHorizon(s), stack.ExternalDNSConfig{})

	shop := ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
	s.apply(shop, ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.11"}})
	public.answers("shop", "A", hub4)
	internal.answers("shop", "A", "10.1.0.10")
	internal.answers("admin", "A", "10.1.0.11")
	s.settle()
	public.checkNoRecords("admin", "A")
	s.staysSettled(3)

	// Only the internal address changes, so the public zone must not be written.
	before := public.serial()
	shop.at = []string{"10.1.0.12"}
	s.apply(shop)
	internal.answers("shop", "A", "10.1.0.12")
	s.settle()
	public.answersNow("shop", "A", hub4)
	if after := public.serial(); after != before {
		t.Errorf("the public zone went from serial %d to %d though nothing public changed", before, after)
	}

	// The class changes: the name leaves the public view and stays inside.
	shop.class = "nginx-internal"
	s.apply(shop)
	public.awaitNoRecords("shop", "A")
	s.settle()
	internal.answersNow("shop", "A", "10.1.0.12")

	s.remove(shop)
	internal.awaitNoRecords("shop", "A")
	s.settle()
	s.checkRunning()
}

// While the server of one view is down, that view loses no records, and the other view still creates and deletes names.
func TestAViewWhoseServerIsDownRecovers(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	own := s.ownBIND()
	both := splitHorizon(s)
	both.views[0].backend = own.backend
	public, internal := own.server, coreDNS(s)
	s.start(both, stack.ExternalDNSConfig{})
	named := func(name string) ingress {
		return ingress{name: name, class: "nginx", hosts: []string{name}, at: []string{"10.1.0.10"}}
	}
	s.apply(named("shop"), named("old"))
	for _, host := range []string{"shop", "old"} {
		public.answers(host, "A", hub4)
		internal.answers(host, "A", "10.1.0.10")
	}
	s.settle()

	own.stop()
	s.apply(named("later"))
	s.remove(named("old"))
	internal.answers("later", "A", "10.1.0.10")
	internal.awaitNoRecords("old", "A")
	internal.answersNow("shop", "A", "10.1.0.10")
	s.checkRunning()

	own.restart()
	public.answers("later", "A", hub4)
	internal.answers("later", "A", "10.1.0.10")
	public.answersNow("shop", "A", hub4)
	public.awaitNoRecords("old", "A")
	s.settle()
}
