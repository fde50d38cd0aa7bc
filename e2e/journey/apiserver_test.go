package journey_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// A webhook that starts while the API server hangs must report that it is not ready, because it has not read the objects yet. Publishing
// continues when the server resumes.
func TestAPIServerHangKeepsPublishedRecords(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.ownCluster()
	dns := bind(s)
	c := setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules}}}
	s.start(c, stack.ExternalDNSConfig{})
	s.apply(shopIngress())
	dns.answers("shop", "A", hub4)
	s.settle()
	first := s.webhook

	s.must(s.shared.api.Freeze())
	s.staysSettled(3)
	dns.answersNow("shop", "A", hub4)

	s.startWebhook(stack.WebhookConfig{Name: "webhook-late", ConfigYAML: c.yaml(s), Unready: true})
	late := s.webhook
	s.webhook = first // startWebhook has replaced the field
	if late.Ready(s.ctx) == nil {
		t.Error("the webhook is ready before it has read any objects")
	}

	s.checkAdjustIsUnavailable(late)

	s.must(s.shared.api.Signal(syscall.SIGCONT)) // ends the freeze
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error { return late.Ready(ctx) }))
	s.apply(ingress{name: "later", class: "nginx", hosts: []string{"later"}, at: []string{"10.1.0.10"}})
	dns.answers("later", "A", hub4)
	s.checkRunning()
}

// checkAdjustIsUnavailable sends the endpoint of shop as external-dns would, and expects the status 503.
func (s *site) checkAdjustIsUnavailable(webhook *stack.Webhook) {
	s.Helper()
	body := fmt.Sprintf(`[{"dnsName":%q,"targets":["10.1.0.10"],"recordType":"A","labels":{"resource":"ingress/%s/shop"}}]`,
		s.name("shop"), s.ns)
	req, err := http.NewRequestWithContext(s.ctx, http.MethodPost, webhook.API+"/adjustendpoints", strings.NewReader(body))
	s.must(err)
	req.Header.Set("Content-Type", "application/external.dns.webhook+json;version=1")
	resp, err := http.DefaultClient.Do(req)
	s.must(err)
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusServiceUnavailable {
		s.Errorf("it answers %s, want 503", resp.Status)
	}
}

// ownCluster gives the test an API server that nobody else uses.
func (s *site) ownCluster() {
	s.Helper()
	env := *s.shared
	env.Stack = s.own
	s.must(env.startCluster(s.ctx))
	s.shared = &env
	s.must(env.api.ApplyYAML(s.ctx, "apiVersion: v1\nkind: Namespace\nmetadata: {name: "+s.ns+"}"))
}
