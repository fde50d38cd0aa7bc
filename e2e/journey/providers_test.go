package journey_test

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// explains waits until the output of `spokedns explain` for a host contains all texts.
func (s *site) explains(host string, texts ...string) {
	s.Helper()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		out, err := exec.CommandContext(ctx, s.shared.program, "explain", s.name(host), "--url="+s.webhook.Status).CombinedOutput()
		for _, text := range texts {
			if !strings.Contains(string(out), text) {
				return fmt.Errorf("explain (%w) does not report %q:\n%s", err, text, out)
			}
		}
		return nil
	}))
}

// external-dns → the webhook → external-dns's provider for PowerDNS → PowerDNS, which is unreachable for a while.
func TestChainedPowerDNSRecoversFromAnOutage(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	p, err := s.own.PowerDNS(s.ctx, "", s.zone)
	s.must(err)
	_, err = s.own.WebhookServer(s.ctx, stack.WebhookServerConfig{
		Args: []string{"--provider=pdns", "--pdns-server=" + p.API, "--pdns-api-key=" + p.APIKey},
	})
	s.must(err)
	dns := server{s, p.Addr}
	misspelt := map[string]string{"external-dns.alpha.kubernetes.io/webhook-tll": "60"}
	kept := ingress{name: "kept", class: "nginx-internal", hosts: []string{"kept"}, at: []string{"10.1.0.11"}}
	s.apply(kept, ingress{name: "shop", hosts: []string{"shop"}, at: []string{"10.1.0.10"}, annotations: misspelt})
	config := setup{views: []view{{name: "public", backend: "chain: {provider: pdns}", rules: hubRules}}}
	s.start(config, stack.ExternalDNSConfig{})
	dns.answers("shop", "A", hub4)
	s.settle()
	s.staysSettled(3)
	if n := s.metric("spokedns_changes_total", "op=update"); n != 0 {
		t.Errorf("%g updates, want only the creation of the record with the misspelt annotation", n)
	}

	p.Kill()
	s.explains("shop", "published", "changes are paused", "unreachable since", "provider-pdns")
	kept.at = []string{"10.1.0.12"}
	s.apply(kept)
	s.explains("kept", "pending", "unreachable since")
	config.hub = []string{"203.0.113.77"}
	s.reload(config)
	s.explains("shop", "pending", "unreachable since")

	s.must(p.Restart(s.ctx))
	dns.answers("kept", "A", "10.1.0.12")
	dns.answers("shop", "A", "203.0.113.77")
	s.settle()
	s.checkRunning()
}
