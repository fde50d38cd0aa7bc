package release_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// takesOver has external-dns run in two replicas, and takes away the one that writes while names change.
func (h *house) takesOver() {
	_, err := h.Helm(h.Context(), h.Args("upgrade", h.scenarios[release.OnPremises], "--set-json", "webhook.replicas=2")...)
	h.must(err)
	h.ready(release.OnPremises)
	asking := h.ask(h.OnPremises.Addr, shop)
	for i, c := range []struct {
		end   string
		grace []string
	}{
		{"killed", []string{"--force", "--grace-period=0"}},
		{"deleted", nil},
	} {
		var leader string
		h.eventually(func(ctx context.Context) error {
			lease, err := h.api.CoordinationV1().Leases(release.OnPremises).Get(ctx, "dns-webhook", metav1.GetOptions{})
			if err == nil && (lease.Spec.HolderIdentity == nil || *lease.Spec.HolderIdentity == "") {
				err = errors.New("nobody leads")
			}
			if err == nil {
				leader = *lease.Spec.HolderIdentity
			}
			return err
		})
		began := time.Now()
		_, err := h.Kubectl(h.Context(),
			append([]string{"delete", "pod", leader, "--wait=false", "--namespace", release.OnPremises}, c.grace...)...)
		h.must(err)
		host := fmt.Sprintf("after%d", i)
		h.ingress(host, "public", host+".example.org", "10.1.0.30")
		h.answers(h.OnPremises.Addr, host+".example.org", "A", hub)
		h.Logf("the pod that writes is %s: a new name is published after %s", c.end, time.Since(began).Round(100*time.Millisecond))
		h.ready(release.OnPremises)
	}
	h.flawless("BIND", h.stop(asking))
	h.standsBy()
}

// privatePages has two replicas whose pages are on 127.0.0.1, as in values-production.yaml. The commands work nevertheless.
func (h *house) privatePages() {
	h.helm(h.Args("upgrade", h.scenarios[release.OnPremises], "--wait",
		"--set", "webhook.replicas=2,webhook.webhook.pagesListen=127.0.0.1:8081")...)
	h.ready(release.OnPremises)
	in := " --namespace=" + release.OnPremises
	program, err := stack.Program(h.Context(), "webhook")
	h.must(err)
	dir := h.TempDir()
	h.must(os.Symlink(program, filepath.Join(dir, "kubectl-dns")))
	pods := strings.Fields(h.shell(dir, "kubectl get pods --output=name --selector=app.kubernetes.io/name=spokedns-webhook"+in))
	if len(pods) != 2 {
		h.Errorf("pods %q, want 2", pods)
	}
	for _, pod := range pods {
		h.contains(h.shell(dir, "kubectl exec "+pod+in+" --container=webhook -- /spokedns explain ingress/default/shop --wait=5m"), hub)
	}
	h.contains(h.shell(dir, "kubectl dns explain "+shop+in), "published", hub)
	h.healthy(h.shell(dir, "kubectl dns doctor"+in))
}

// standsBy looks at both pods: each says the same of a name, and external-dns has nothing to complain about in either.
func (h *house) standsBy() {
	time.Sleep(15 * time.Second) // longer than a request of external-dns waits by itself
	pods, err := h.api.CoreV1().Pods(release.OnPremises).List(h.Context(),
		metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=spokedns-webhook"})
	h.must(err)
	for _, pod := range pods.Items {
		in := []string{"--namespace", release.OnPremises, pod.Name}
		said, err := h.Kubectl(h.Context(), append(append([]string{"exec"}, in...), "--container=webhook", "--", "/spokedns", "explain", shop)...)
		if err != nil || !strings.Contains(said, "published") {
			h.Errorf("pod %s: %v\n%s", pod.Name, err, said)
		}
		log, err := h.Kubectl(h.Context(), append(append([]string{"logs"}, in...), "--container=external-dns")...)
		if err != nil || strings.Contains(log, "level=error") {
			h.Errorf("pod %s: %v\n%s", pod.Name, err, log)
		}
	}
	if len(pods.Items) != 2 {
		h.Errorf("%d pods, want 2", len(pods.Items))
	}
}

// provides replaces a pod whose provider does not end when it is told to, while a name comes and one goes.
func (h *house) provides() {
	h.ingress("leaves", "public", "leaves.example.org", "10.1.0.31")
	h.answers(h.PowerDNS.Addr, "leaves.example.org", "A", hub)
	before := h.pod(release.PowerDNS, "webhook")
	asking := h.ask(h.PowerDNS.Addr, shop)
	began := time.Now()
	_, err := h.Helm(h.Context(), h.Args("upgrade", h.scenarios[release.PowerDNS], "--set", "webhook.externalDNS.logLevel=debug")...)
	h.must(err)
	h.eventually(func(ctx context.Context) error {
		old, err := h.api.CoreV1().Pods(release.PowerDNS).Get(ctx, before.Name, metav1.GetOptions{})
		switch {
		case apierrors.IsNotFound(err):
			return nil
		case err == nil && old.DeletionTimestamp == nil:
			err = fmt.Errorf("pod %s is not told to end", old.Name)
		}
		return err
	})
	told := time.Now()
	_, err = h.Kubectl(h.Context(), "delete", "ingress", "leaves")
	h.must(err)
	h.ingress("arrives", "public", "arrives.example.org", "10.1.0.32")
	h.answers(h.PowerDNS.Addr, "arrives.example.org", "A", hub)
	h.Logf("the new pod writes %s after the old one was told to end, and %s after helm began",
		time.Since(told).Round(100*time.Millisecond), time.Since(began).Round(100*time.Millisecond))
	h.answers(h.PowerDNS.Addr, "leaves.example.org", "A")
	h.ready(release.PowerDNS)
	h.flawless("PowerDNS", h.stop(asking))
}
