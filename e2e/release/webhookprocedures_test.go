package release_test

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// pausesAName pauses a name, changes the address of its object, and ends the pause.
func (h *suite) pausesAName() {
	const page = "docs/incidents.md"
	const otherAddress = "10.3.0.2"
	h.shell(h.Dir, "kubectl "+h.documented(page, `kubectl --namespace shop (annotate .*webhook-pause=.*)`))
	h.eventually(func(ctx context.Context) error {
		out, err := h.Kubectl(ctx, "exec", "deploy/dns-webhook", "-c", "webhook", "-n", release.Workload, "--", "/spokedns", "explain", frontHost)
		if !strings.Contains(out, "paused") {
			return errors.Join(err, errors.New("the name is not paused: "+out))
		}
		return nil
	})

	h.must(h.Address(h.Context(), "default", "ingress/front", otherAddress))
	h.publishCentrally("during-pause") // shows that a synchronization has run since the change
	h.expectAnswer(h.centralAddr(), frontHost, frontAddress)
	h.shell(h.Dir, "kubectl "+h.documented(page, `kubectl --namespace shop (annotate .*webhook-pause-.*)`))
	h.awaitAnswer(h.centralAddr(), frontHost, "A", otherAddress)
	h.publishCentrally("front") // restores the address for later procedures
}

// encryptsOwnership turns on encryption, and changes the TTL so that existing ownership records are written again.
func (h *suite) encryptsOwnership() {
	const page = "docs/production.md"
	h.runInNamespace(release.Workload, h.documented(page, `(openssl rand .*\n.*)`))
	secret := h.documented(page, "`(\\S+txtEncryptSecret)`") + "=ownership"
	h.upgradeScenario(release.Workload, "--set", secret, "--wait")
	h.upgradeScenario(release.Workload, "--set", secret, "--set", "webhook.config.views.internal.ttl=61s")

	server := h.centralAddr()
	h.eventually(func(ctx context.Context) error {
		texts, err := stack.Query(ctx, server, "_owner-a."+frontHost, "TXT")
		if len(texts) != 1 || strings.Contains(texts[0], "heritage=") {
			return errors.Join(err, fmt.Errorf("the ownership record is %q, want one encrypted text", texts))
		}
		return nil
	})
}
