package journey_test

import (
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The classic hub and spoke, in BIND and in etcd behind CoreDNS.
func TestOnlyPublicIngressesGetTheHubAddress(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		s.start(setup{views: []view{{name: "public", backend: svc.backend(s), rules: hubRules}}}, stack.ExternalDNSConfig{})

		s.apply(
			ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}},
			ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.11"}},
			ingress{name: "old-admin", hosts: []string{"old-admin"}, at: []string{"10.1.0.11"},
				annotations: map[string]string{"kubernetes.io/ingress.class": "nginx-internal"}},
			ingress{name: "old-shop", hosts: []string{"old-shop"}, at: []string{"10.1.0.10"},
				annotations: map[string]string{"kubernetes.io/ingress.class": "nginx"}},
		)
		dns.answers("shop", "A", hub4)
		dns.answers("admin", "A", "10.1.0.11")
		dns.answers("old-admin", "A", "10.1.0.11")
		dns.answers("old-shop", "A", hub4)
		s.settle()
		s.checkRunning()
	})
}

// The default class also applies if it is set later. The test is not parallel, because the default class affects the whole cluster.
func TestIngressWithoutAClassUsesTheDefault(t *testing.T) {
	s := newSite(t)
	dns := bind(s)
	s.start(setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules}}}, stack.ExternalDNSConfig{})

	s.apply(ingress{name: "shop", hosts: []string{"shop"}, at: []string{"10.1.0.11"}})
	dns.answers("shop", "A", hub4)

	internal := ingressClass{name: "nginx-internal", isDefault: true}
	s.apply(internal)
	defer s.remove(internal)
	dns.answers("shop", "A", "10.1.0.11")
}

// external-dns merges Ingresses that share a host, and names a random one of them to the webhook in each synchronization. The answer must
// not depend on that choice.
func TestSharedHostIsStable(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.start(setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules}}}, stack.ExternalDNSConfig{})

	outside := ingress{name: "outside", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
	inside := ingress{name: "inside", class: "nginx-internal", hosts: []string{"shop"}, at: []string{"10.1.0.11"}}
	s.apply(outside, inside)
	dns.answers("shop", "A", hub4)
	s.settle()
	s.staysSettled(10)
	dns.answersNow("shop", "A", hub4)

	s.remove(outside)
	dns.answers("shop", "A", "10.1.0.11")
	s.settle()
	s.apply(outside)
	dns.answers("shop", "A", hub4)
}

func TestRecordsFollowIngressChanges(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		s.start(setup{views: []view{{name: "public", backend: svc.backend(s), rules: hubRules}}}, stack.ExternalDNSConfig{})

		admin := ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.11"}}
		s.apply(admin)
		dns.answers("admin", "A", "10.1.0.11")

		admin.at = []string{"10.1.0.12", "10.1.0.13"}
		s.apply(admin)
		dns.answers("admin", "A", "10.1.0.12", "10.1.0.13")

		admin.class = "nginx"
		s.apply(admin)
		dns.answers("admin", "A", hub4)

		admin.hosts = []string{"office"}
		s.apply(admin)
		dns.answers("office", "A", hub4)
		dns.awaitNoRecords("admin", "A")

		s.remove(admin)
		dns.awaitNoRecords("office", "A")
		dns.awaitNoRecords("_owner-a.office", "TXT")
		s.settle()
	})
}

// A dual-stack load balancer gets both addresses of a dual-stack hub. With an IPv4-only hub it gets no AAAA record, because its private
// IPv6 address must not leak.
func TestDualStackNamesGetOnlyTheHubsFamilies(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		both := setup{hub: []string{hub4, hub6}, views: []view{{name: "public", backend: svc.backend(s), rules: hubRules}}}
		s.start(both, stack.ExternalDNSConfig{})

		s.apply(
			ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10", "fd00:1::10"}},
			ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.11", "fd00:1::11"}},
		)
		dns.answers("shop", "A", hub4)
		dns.answers("shop", "AAAA", hub6)
		dns.answers("admin", "A", "10.1.0.11")
		dns.answers("admin", "AAAA", "fd00:1::11")

		both.hub = []string{hub4}
		s.reload(both)
		dns.awaitNoRecords("shop", "AAAA")
		dns.answersNow("shop", "A", hub4)
		dns.answersNow("admin", "AAAA", "fd00:1::11")
		s.settle()
	})
}

func TestAnnotationsOverrideRulesUnlessDisabled(t *testing.T) {
	t.Parallel()
	const prefix = "external-dns.alpha.kubernetes.io/"
	s := newFaultySite(t)
	public, internal := bind(s), coreDNS(s)
	both := setup{views: []view{
		{name: "public", backend: s.bind(), rules: hubRules},
		{name: "internal", backend: s.etcd(), rules: "- action: keep"},
	}}
	s.start(both, stack.ExternalDNSConfig{})

	s.apply(
		ingress{name: "other", class: "nginx", hosts: []string{"other"}, at: []string{"10.1.0.10"},
			annotations: map[string]string{prefix + "webhook-target": "203.0.113.77"}},
		ingress{name: "young", class: "nginx", hosts: []string{"young"}, at: []string{"10.1.0.10"},
			annotations: map[string]string{"external-dns.kubernetes.io/webhook-target": "203.0.113.78"}},
		ingress{name: "private", class: "nginx", hosts: []string{"private"}, at: []string{"10.1.0.10"},
			annotations: map[string]string{prefix + "webhook-view": "internal"}},
		ingress{name: "brief", class: "nginx", hosts: []string{"brief"}, at: []string{"10.1.0.10"},
			annotations: map[string]string{prefix + "webhook-ttl": "30s"}},
		ingress{name: "seed", class: "nginx", hosts: []string{"seed"}, at: []string{"10.1.0.10"},
			annotations: map[string]string{"hub-dns-operator.io/target-hostname": "edge.example.net", "hub-dns-operator.io/record-type": "CNAME"}},
	)
	public.answers("other", "A", "203.0.113.77")
	public.answers("young", "A", "203.0.113.78")
	internal.answers("private", "A", "10.1.0.10")
	public.answers("brief", "A", hub4)
	public.answers("seed", "CNAME", "edge.example.net")
	s.settle()
	public.checkNoRecords("private", "A")
	public.checkTTL("brief", "A", "30s")

	both.overrides = "{target: false, view: false, ttl: false}"
	s.reload(both)
	public.answers("other", "A", hub4)
	public.answers("private", "A", hub4)
	public.answers("seed", "A", hub4)
	s.settle()
	public.checkNoRecords("seed", "CNAME")
	public.checkTTL("brief", "A", "1m")
}

// The apex cannot have a CNAME record, so it is not published.
func TestHubHostNameIsPublishedAsCNAME(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		s.hasFaults = true
		c := setup{hub: []string{"edge.example.net"}, views: []view{{name: "public", backend: svc.backend(s), rules: hubRules}}}
		s.start(c, stack.ExternalDNSConfig{})
		s.apply(ingress{name: "shop", class: "nginx", hosts: []string{"shop", "@"}, at: []string{"10.1.0.10", "fd00:1::10"}})
		dns.answers("shop", "CNAME", "edge.example.net")
		s.logged(s.webhook.Part, "record not published", s.zone+" CNAME")
		s.settle()
		s.staysSettled(3)
		dns.checkNoRecords("@", "A")

		c.hub = []string{hub4, hub6}
		s.reload(c)
		dns.answers("shop", "A", hub4)
		dns.answers("shop", "AAAA", hub6)
		dns.answers("@", "A", hub4)
		s.settle()
		s.checkRunning()
	})
}

// During an upgrade, an ingress controller clears the status of its Ingresses, so that external-dns skips them.
func TestNamesOutliveTheStatusOfTheirIngress(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	public, internal := bind(s), coreDNS(s)
	s.start(splitHorizon(s), stack.ExternalDNSConfig{})
	shop := ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
	s.apply(shop)
	public.answers("shop", "A", hub4)
	internal.answers("shop", "A", "10.1.0.10")
	s.settle()

	serial := public.serial()
	cleared := shop
	cleared.at = nil
	s.apply(cleared)
	s.logged(s.webhook.Part, "has no address now", "internal shop")
	s.settle() // the current synchronization may have started before the change
	s.staysSettled(5)
	public.answersNow("shop", "A", hub4)
	internal.answersNow("shop", "A", "10.1.0.10")
	if now := public.serial(); now != serial {
		t.Errorf("the zone has changed: serial %d, then %d", serial, now)
	}

	shop.at = []string{"10.1.0.12"}
	s.apply(shop)
	internal.answers("shop", "A", "10.1.0.12")
	s.remove(shop)
	public.awaitNoRecords("shop", "A")
	internal.awaitNoRecords("shop", "A")
}
