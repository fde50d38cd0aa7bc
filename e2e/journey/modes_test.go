package journey_test

import (
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The variables are those of the hub-and-spoke operator.
func TestEnvironmentAloneConfiguresTheWebhook(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dns := bind(s)
	key := s.shared.bind.Key
	s.startWebhook(stack.WebhookConfig{Env: []string{
		"CLOUD_PROVIDER=rfc2136", "ZONE=" + s.zone, "CUSTOM_IP=" + hub4, "CUSTOM_TTL=120",
		"RFC2136_SERVERS=" + s.shared.bind.Addr, "RFC2136_TSIG_NAME=" + key.Name, "RFC2136_TSIG_SECRET=" + key.Secret,
	}})
	s.startExternalDNS(stack.ExternalDNSConfig{})
	s.apply(shopIngress(), ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.11"}})
	dns.answers("shop", "A", hub4)
	dns.answers("admin", "A", "10.1.0.11")
	dns.checkTTL("shop", "A", "2m")
	s.settle()
}

// external-dns does not know about the dry run, and must keep running.
func TestDryRunLogsChangesWithoutWriting(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules}}}
	s.startWebhook(stack.WebhookConfig{ConfigYAML: c.yaml(s), Args: []string{"--dry-run"}})
	s.startExternalDNS(stack.ExternalDNSConfig{})
	before := bind(s).serial()
	s.apply(shopIngress())
	s.logged(s.webhook.Part, s.name("shop"), hub4, "dry")
	if after := bind(s).serial(); after != before {
		t.Errorf("the zone went from serial %d to %d", before, after)
	}
	bind(s).checkNoRecords("shop", "A")
	s.checkRunning()
}
