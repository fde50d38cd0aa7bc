package release_test

import (
	"context"

	"github.com/spokedns/spokedns/e2e/release"
)

// brokenProvider checks that the leader stays while the provider of a new pod has a wrong token, or crashes. The runbook's command applies
// the correct token.
func (h *suite) brokenProvider() {
	const namespace = release.PowerDNS
	setToken := func(token string) {
		h.must(h.Secret(h.Context(), namespace, "powerdns", map[string][]byte{"key": []byte(token)}))
		h.runInNamespace(namespace, h.documented("docs/runbooks/SpokednsDenied.md", "`(kubectl .* rollout restart .*)`"))
	}
	leader := h.pod(namespace, "webhook").Name
	setToken("wrong")
	h.awaitEvent(namespace, "ViewUnusable", "view default", "500")
	h.awaitDoctor(namespace, "is not ready.*view default")

	h.kubectl(namespace, "set", "env", "deploy/dns-webhook", "--containers=provider-pdns", "EXTERNAL_DNS_INTERVAL=invalid")
	h.eventually(func(ctx context.Context) error { return h.checkNewPodCrashed(ctx, namespace, leader) })
	h.awaitDoctor(namespace, "provider-pdns .* has exited.*invalid")
	h.kubectl(namespace, "rollout", "undo", "deploy/dns-webhook")

	setToken(h.PowerDNS.APIKey)
	h.kubectl(namespace, "rollout", "status", "deploy/dns-webhook", "--timeout=5m")
	h.applyIngress("token", "public", "token.example.org", "10.1.0.33")
	h.awaitAnswer(h.PowerDNS.Addr, "token.example.org", "A", hub)
	h.kubectl("default", "delete", "ingress", "token")
}
