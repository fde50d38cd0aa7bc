package journey_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// One of two primaries is killed and loses its zone. The webhook continues with the other one and reports the degradation. When the server
// is back, the webhook restores its records, although external-dns requests no changes.
func TestEmptiedPrimaryIsRestored(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	startPrimary := func(name string) *stack.Named {
		primary, err := s.own.Named(s.ctx, stack.NamedConfig{Name: name, Zones: []string{s.zone}})
		s.must(err)
		return primary
	}
	healthyBIND := startPrimary("first")
	failingBIND := startPrimary("second")
	healthyDNS, failingDNS := server{s, healthyBIND.Addr}, server{s, failingBIND.Addr}
	oneServer := fmt.Sprintf("[%q]", healthyDNS.addr)
	bothServers := fmt.Sprintf("[%q, %q]", healthyDNS.addr, failingDNS.addr)
	section := strings.Replace(rfc2136Section(healthyBIND), oneServer, bothServers, 1)
	config := stack.WebhookConfig{ConfigYAML: setup{views: []view{{name: "public", backend: section, rules: "- action: keep"}}}.yaml(s)}
	s.startWebhook(config)

	untouched := record(s, "untouched", "A", "10.1.0.1")
	source := stack.NewConnector(s, untouched, record(s, "moved", "A", "10.1.0.2"), record(s, "deleted", "A", "10.1.0.3"))
	s.startExternalDNS(source.ExternalDNS())
	for _, v := range []server{healthyDNS, failingDNS} {
		v.answers("untouched", "A", "10.1.0.1")
		v.answers("deleted", "A", "10.1.0.3")
	}

	// The records change while one primary is down.
	failingBIND.Kill()
	source.Serve(untouched, record(s, "moved", "A", "10.2.0.2"), record(s, "new", "A", "10.2.0.4"))
	awaitChangedRecords := func(v server) {
		t.Helper()
		v.answers("new", "A", "10.2.0.4")
		v.answers("moved", "A", "10.2.0.2")
		v.awaitNoRecords("deleted", "A")
		v.answers("untouched", "A", "10.1.0.1")
	}
	awaitChangedRecords(healthyDNS)
	s.logged(s.webhook.Part, "degraded", failingDNS.addr)
	s.awaitPage("/readyz", "ok", "degraded since", failingDNS.addr)
	s.awaitPage("/zones", "degraded since", failingDNS.addr)
	if got := s.metric("spokedns_degraded", "view=public", "server="+failingDNS.addr); got != 1 {
		t.Errorf("%g zones continue without the server that was killed, want 1", got)
	}
	s.settle()

	// The primary returns with an empty zone.
	s.must(failingBIND.Wipe())
	s.must(failingBIND.Restart(s.ctx))
	awaitChangedRecords(failingDNS)
	awaitChangedRecords(healthyDNS)
	s.logged(s.webhook.Part, "in use again", failingDNS.addr)
	if got := s.metric("spokedns_degraded"); got != 0 {
		t.Errorf("%g zones continue without a server, though all are back", got)
	}
	s.staysSettled(3)

	// The zone is lost again while no webhook runs, so the next webhook has not seen the outage.
	s.dns.Stop()
	s.webhook.Stop()
	failingBIND.Kill()
	s.must(failingBIND.Wipe())
	s.must(failingBIND.Restart(s.ctx))
	config.Name = "webhook-again"
	s.startWebhook(config)
	again := source.ExternalDNS()
	again.Name = "external-dns-again"
	s.startExternalDNS(again)
	awaitChangedRecords(failingDNS)
	awaitChangedRecords(healthyDNS)
	s.settle()
}

// awaitPage waits until a page of the webhook contains all the words.
func (s *site) awaitPage(path string, words ...string) {
	s.Helper()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
		resp, err := http.Get(s.webhook.Status + path)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		for _, word := range words {
			if !strings.Contains(string(text), word) {
				return fmt.Errorf("%s does not contain %q (%w):\n%s", path, word, err, text)
			}
		}
		return nil
	}))
}
