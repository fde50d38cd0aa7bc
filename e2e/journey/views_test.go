package journey_test

import (
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// splitHorizon publishes the hub's address to the world through BIND, and the real one inside through
// etcd and CoreDNS; what is internal stays out of the public view.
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

// One external-dns, two audiences.
func TestTwoViewsOnOneExternalDNS(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	public, internal := bind(s), coreDNS(s)
	s.start(splitHorizon(s), stack.ExternalDNSConfig{})

	shop := ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
	s.apply(shop, ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.11"}})
	public.answers("shop", "A", hub4)
	internal.answers("shop", "A", "10.1.0.10")
	internal.answers("admin", "A", "10.1.0.11")
	s.settle()
	public.holds("admin", "A")
	s.staysSettled(3)

	// The address inside changes, the one outside does not: the public server must not be touched.
	before := public.serial()
	shop.at = []string{"10.1.0.12"}
	s.apply(shop)
	internal.answers("shop", "A", "10.1.0.12")
	s.settle()
	public.holds("shop", "A", hub4)
	if after := public.serial(); after != before {
		t.Errorf("the public zone went from serial %d to %d though nothing public changed", before, after)
	}

	// The class changes: the name leaves the public view and stays inside.
	shop.class = "nginx-internal"
	s.apply(shop)
	public.answers("shop", "A")
	s.settle()
	internal.holds("shop", "A", "10.1.0.12")

	s.remove(shop)
	internal.answers("shop", "A")
	s.settle()
	s.alive()
}

// While the server of one view is down, that view loses nothing, and the other one continues: a new name, and a deleted one.
func TestAViewWhoseServerIsDownRecovers(t *testing.T) {
	t.Parallel()
	s := newSite(t)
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
	internal.answers("old", "A")
	internal.holds("shop", "A", "10.1.0.10")
	s.alive()

	own.restart()
	public.answers("later", "A", hub4)
	internal.answers("later", "A", "10.1.0.10")
	public.holds("shop", "A", hub4)
	public.answers("old", "A")
	s.settle()
}
