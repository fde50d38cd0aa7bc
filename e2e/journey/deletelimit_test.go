package journey_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
)

// withoutHosts returns an Ingress that a faulty template has rendered. Unlike its deletion, that does not make its names short-lived.
func (i ingress) withoutHosts() ingress {
	i.hosts = []string{i.name + "-left"}
	return i
}

// Most names of a zone disappear at once, as with a wrong filter. The webhook blocks the deletions, logs why, and applies other changes.
func TestMassDeletionIsBlockedUntilTheLimitIsRaised(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		s.hasFaults = true
		c := setup{views: []view{{name: "public", backend: svc.backend(s), rules: hubRules}}}
		s.start(c, stack.ExternalDNSConfig{})
		fleet := ingress{name: "fleet", class: "nginx", at: []string{"10.1.0.10"}}
		for i := range 30 {
			fleet.hosts = append(fleet.hosts, fmt.Sprintf("ship-%d", i))
		}
		s.apply(fleet, shopIngress())
		dns.answers("ship-0", "A", hub4)
		dns.answers("ship-29", "A", hub4)
		s.settle()

		s.apply(fleet.withoutHosts())
		s.logged(s.webhook.Part, s.zone, "maxDeleteShare")
		s.apply(ingress{name: "later", class: "nginx", hosts: []string{"later"}, at: []string{"10.1.0.10"}})
		dns.answers("later", "A", hub4)
		dns.answersNow("ship-0", "A", hub4)
		dns.answersNow("ship-29", "A", hub4)
		s.checkRunning()

		c.options = "rails: {maxDeleteShare: 1}\n"
		s.reload(c)
		dns.awaitNoRecords("ship-0", "A")
		dns.awaitNoRecords("ship-29", "A")
		s.settle()
		dns.answersNow("shop", "A", hub4)
	})
}

// Without --source=ingress, external-dns skips Ingresses that still exist. Their names are kept, but that of a deleted Service is removed.
func TestNamesOutliveAForgottenSource(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.start(setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules}}}, stack.ExternalDNSConfig{})
	for i := range 6 {
		n := fmt.Sprintf("shop%d", i)
		s.apply(ingress{name: n, class: "nginx", hosts: []string{n}, at: []string{"10.1.0.10"}})
	}
	mqtt := service{name: "mqtt", hosts: []string{"mqtt"}, at: []string{"10.1.0.30"}}
	gone := service{name: "gone", hosts: []string{"gone"}, at: []string{"10.1.0.31"}}
	s.apply(mqtt, gone)
	dns.answers("gone", "A", hub4)
	dns.answers("shop5", "A", hub4)
	s.settle()
	refused := alerttest.Watch(t, "webhook", "SpokednsDeletionsRefused", s.webhook.Status)
	refused.Silent()
	s.dns.Stop()

	s.remove(gone)
	s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-forgetful", Sources: []string{"service"}})
	dns.awaitNoRecords("gone", "A")
	s.logged(s.webhook.Part, "refused to delete many records at once", "a missing --source, or no permission to read the object")
	refused.Fires()
	for i := range 6 {
		dns.answersNow(fmt.Sprintf("shop%d", i), "A", hub4)
	}

	s.dns.Stop()
	s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-again"})
	s.settle()
	dns.answersNow("shop0", "A", hub4)
	s.checkRunning()
}

// All previews are deleted at once. They wait longer, also across a restart, but nobody is paged.
func TestShortLivedNamesNeedNoPerson(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t) // the restart is no ordinary one: the pod has another name
	dns := bind(s)
	s.allow("spokedns-webhook", `
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}`)
	c := setup{
		views:   []view{{name: "public", backend: s.bind(), rules: hubRules}},
		options: "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.'}\nrails: {deleteAfter: 1s, keepAddresses: 1h}\n",
	}
	previews := thirtyHosts("preview")
	s.apply(previews, shopIngress())
	leader := s.startPod(podName, c)
	dns.answers("preview29", "A", hub4)
	leader.dns.Stop()
	leader.webhook.Stop()
	s.awaitLeader(s.startPod("b", c), gaugeLeading)

	s.remove(previews)
	s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
		out, err := s.confirm(s.shared.identity.webhook, strings.NewReader("n\n")) // it only fails if a name needs the confirmation
		if err != nil || !strings.Contains(out, "\n"+s.name("preview0")) {
			return fmt.Errorf("got %w:\n%s", err, out)
		}
		return nil
	}))
	s.apply(ingress{name: "later", class: "nginx", hosts: []string{"later"}, at: []string{"10.1.0.10"}})
	dns.answers("later", "A", hub4)
	dns.answersNow("preview0", "A", hub4)
	alerttest.Watch(t, "webhook", "SpokednsDeletionsRefused", s.webhook.Status).Silent()

	if out, err := s.confirm(s.shared.identity.webhook, nil, "--yes"); err != nil {
		t.Fatalf("got %v:\n%s", err, out)
	}
	dns.awaitNoRecords("preview0", "A")
}
