package journey_test

import (
	"context"
	"fmt"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// startInPod starts both programs with split-horizon DNS and the object of their pod. Only external-dns knows of the further flags.
func (s *site) startInPod(flags ...string) {
	s.Helper()
	c := splitHorizon(s)
	c.options = "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any, namespace: " + s.ns + "}\n" +
		"externalDNSFilters: {sources: [ingress, service, gateway-httproute]}\n"
	dns := stack.ExternalDNSConfig{Namespace: s.ns, Sources: []string{"ingress", "service", "gateway-httproute"}, ExtraArgs: flags}
	webhook, err := s.shared.api.DescribePod(s.ctx, stack.WebhookConfig{ConfigYAML: c.yaml(s)}, dns)
	s.must(err)
	s.startWebhook(webhook)
	s.startExternalDNS(dns)
	s.settle()
}

// staysWithoutRecords checks for a second that a host gets no address.
func (v server) staysWithoutRecords(host string) {
	for range 10 {
		time.Sleep(100 * time.Millisecond)
		v.checkNoRecords(host, "A")
	}
}

func TestNewNamesDoNotWaitForExternalDNS(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	public, internal := bind(s), coreDNS(s)
	s.apply(gateway{name: "edge", class: "envoy", at: []string{"10.1.0.3"}})
	s.startInPod()
	s.doctorSays("ok +cluster +new names")

	s.must(s.dns.Freeze())
	s.apply(
		ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.4"}},
		ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.1"}},
		service{name: "mail", hosts: []string{"mail"}, at: []string{"10.1.0.2"}},
		httpRoute{name: "api", gateway: "edge", hosts: []string{"api"}},
	)
	for host, address := range map[string]string{"shop": "10.1.0.1", "mail": "10.1.0.2", "api": "10.1.0.3"} {
		public.answers(host, "A", hub4)
		internal.answers(host, "A", address)
	}
	internal.answers("admin", "A", "10.1.0.4")
	public.checkNoRecords("admin", "A")
	s.explains("shop", "published", hub4)

	// external-dns finds the records, with their ownership records, as it would have written them.
	const created = 14 // seven addresses, each with its ownership record
	s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
		if changes := s.metric("spokedns_changes_total"); changes < created {
			return fmt.Errorf("only %g changes so far", changes)
		}
		return nil
	}))
	s.must(s.dns.Signal(syscall.SIGCONT))
	s.settle()
	if changes := s.metric("spokedns_changes_total"); changes != created {
		t.Errorf("the confirmation has raised the number of changes from %d to %g", created, changes)
	}
	s.remove(service{name: "mail"})
	public.awaitNoRecords("mail", "A")

	s.settle()
	s.dns.Kill()
	s.apply(ingress{name: "late", class: "nginx", hosts: []string{"late"}, at: []string{"10.1.0.5"}})
	public.staysWithoutRecords("late")
}

func TestAFilterThatOnlyThePodHasPublishesNothing(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	public := bind(s)
	s.startInPod("--annotation-filter=dns=on")

	s.must(s.dns.Freeze())
	s.apply(
		ingress{name: "hidden", class: "nginx", hosts: []string{"hidden"}, at: []string{"10.1.0.1"}},
		ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.2"}, annotations: map[string]string{"dns": "on"}},
	)
	public.staysWithoutRecords("hidden")
	s.must(s.dns.Signal(syscall.SIGCONT))
	public.answers("shop", "A", hub4)
	public.checkNoRecords("hidden", "A")

	s.doctorSays("new names .* does not repeat the flag --annotation-filter")
}

func (s *site) doctorSays(pattern string) {
	s.Helper()
	if report := s.doctor("--url=" + s.webhook.Status); !regexp.MustCompile("(?i)" + pattern).MatchString(report) {
		s.Fatalf("want %q in:\n%s", pattern, report)
	}
}

// The webhook has not listed the zone since the record was added.
func TestANewNameDoesNotClaimARecordThatHasJustAppeared(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	public, internal := bind(s), coreDNS(s)
	s.startInPod()
	hosts := []string{"a", "b", "c", "d"}
	for _, host := range hosts {
		s.settle()
		s.nsupdate("A", host, hub4)
		s.apply(ingress{name: host, class: "nginx", hosts: []string{host}, at: []string{"10.1.0.1"}})
		internal.answers(host, "A", "10.1.0.1")
	}
	s.settle()
	for _, host := range hosts {
		public.checkNoRecords("_owner-a."+host, "TXT")
	}
}

// The zones have not shown any other cluster before.
func TestANewNameThatAnotherClusterHasJustTakenIsInNoView(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.startInPod()
	s.must(s.dns.Freeze())
	time.Sleep(1500 * time.Millisecond) // so that the next check of the zones is not about to begin
	s.nsupdate("TXT", "_owner-a.shop", `"heritage=external-dns,external-dns/owner=blue"`)
	s.nsupdate("A", "shop", "203.0.113.99")
	s.apply(ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.1"}})
	coreDNS(s).staysWithoutRecords("shop")
	s.must(s.dns.Signal(syscall.SIGCONT))
	s.settle()
	coreDNS(s).checkNoRecords("shop", "A")
	bind(s).answersNow("shop", "A", "203.0.113.99")
}
