package joining

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/centertest"
)

// Two teams ask for the subdomain prod. The one that comes later in the rollout has it. No step may rely on the regular full check.
func TestChangesAtTheCenter(t *testing.T) {
	c := &center{centertest.Start(t)}
	c.MustSetup()
	c.StartController("--discover=1s")
	c.reportPodsAsReady(c.API)
	l := landscape{c, map[string]member{"prod": c.simulateMember(1)}}
	labels := map[string]string{v1alpha1.KubeconfigLabel: "true", v1alpha1.SubdomainLabel: "prod"}
	l.Must(l.API.ApplyYAML(l.Context(), l.forwarding()))
	l.addSecret("team-b", l.members["prod"], labels)
	l.awaitCondition("kubeconfig/dns/team-b", "Installed", "")
	l.addSecret("team-a", c.simulateMember(2), labels)
	l.awaitCondition("kubeconfig/dns/team-a", "SubdomainRefused", "team-b has it")

	for _, step := range []struct {
		name string
		do   func()
	}{
		{"a restored center gives each cluster its former subdomain", l.survivesRestore},
		{"a lost ConfigMap returns", l.rewritesConfigMap},
		{"the metrics show when the certificates expire", l.showsExpiry},
		{"a new CA reaches the clusters, unless etcd rejects it", l.replacesCA},
		{"clusters lose their credentials after joining is turned off", l.revokesWithoutJoining},
	} {
		t.Log(step.name)
		step.do()
	}
}

func (l landscape) survivesRestore() {
	l.Controller.Stop()
	l.Etcd.Kill()
	l.Must(l.API.Clientset.CoreV1().ConfigMaps("dns").Delete(l.Context(), subdomainsConfigMap, metav1.DeleteOptions{}))
	const noFinalizers = `{"metadata": {"finalizers": null}}`
	_, err := l.forwardings().Patch(l.Context(), "landscape", types.MergePatchType, []byte(noFinalizers), metav1.PatchOptions{})
	l.Must(err)
	l.Must(l.forwardings().Delete(l.Context(), "landscape", metav1.DeleteOptions{}))

	l.StartEmptyEtcd()
	l.MustSetup()
	l.Must(l.API.ApplyYAML(l.Context(), l.forwarding()))
	l.StartController("--discover=1s")
	l.awaitCondition("kubeconfig/dns/team-a", "SubdomainRefused", "team-b has it")
	l.awaitCondition("kubeconfig/dns/team-b", "Installed", "")
	l.Must(l.Publish(l.credentialOf(l.members["prod"]), "prod"))
}

func (l landscape) rewritesConfigMap() {
	l.Must(l.API.Clientset.CoreV1().ConfigMaps("dns").Delete(l.Context(), subdomainsConfigMap, metav1.DeleteOptions{}))
	l.awaitEntry("prod", "team-b")
}

// awaitMetric waits until the sum of a metric's series with these labels is in a range.
func (l landscape) awaitMetric(low, high int64, name string, labels ...string) {
	l.Helper()
	l.Eventually(func(ctx context.Context) error {
		metrics, err := stack.Scrape(ctx, l.ControllerURL+"/metrics")
		if got := int64(metrics.Sum("spokedns_corednsconfig_"+name, labels...)); err == nil && (got < low || got > high) {
			return fmt.Errorf("%s%s is %d, want %d to %d", name, labels, got, low, high)
		}
		return err
	})
}

func (l landscape) showsExpiry() {
	awaitYears := func(years int, name, label string) {
		end := time.Now().AddDate(0, 0, 365*years)
		l.awaitMetric(end.AddDate(0, 0, -2).Unix(), end.AddDate(0, 0, 1).Unix(), name+"_expiry_timestamp_seconds", label)
	}
	awaitYears(20, "central", "certificate=CA")
	awaitYears(10, "central", "certificate=etcd")
	awaitYears(1, "credential", "cluster=kubeconfig/dns/team-b")
}

// documentedCA creates a CA with the command of the runbook.
func (l landscape) documentedCA() map[string][]byte {
	read := func(path string) []byte {
		content, err := os.ReadFile(path)
		l.Must(err)
		return content
	}
	runbook := read(filepath.Join(stack.Root(), "docs", "runbooks", "SpokednsCentralCertificateExpires.md"))
	cmd := exec.CommandContext(l.Context(), "sh", "-c", string(regexp.MustCompile(`openssl req .*`).Find(runbook)))
	cmd.Dir = l.Path()
	l.Must(cmd.Run())
	return map[string][]byte{"tls.crt": read(l.Path("next.crt")), "tls.key": read(l.Path("next.key"))}
}

func (l landscape) replacesCA() {
	m, old, next := l.members["prod"], l.Secret("ca"), l.documentedCA()
	first := l.credentialOf(m)
	l.Mount("ca", next)
	l.awaitCondition("kubeconfig/dns/team-b", "JoinFailed", "keeps its certificate")
	l.awaitMetric(1, 1, "credential_outdated")
	l.Must(l.Publish(l.credentialOf(m), "prod"))
	l.Mount("ca", old)

	// step does what the chart does after a change of tls.trustedCAs or of the CA's Secret.
	step := func(trusted []byte) {
		former := l.credentialOf(m)
		l.Mount(".", map[string][]byte{"trusted-cas.crt": trusted})
		l.CreateCertificates()
		l.Mount("server", map[string][]byte{"ca.crt": trusted})
		l.Etcd.Stop()
		l.StartEtcd()
		l.Must(l.Publish(former, "prod"))
		l.Eventually(func(context.Context) error {
			if got := l.credentialOf(m)["ca.crt"]; !bytes.Equal(got, trusted) {
				return fmt.Errorf("the cluster trusts\n%s\nwant\n%s", got, trusted)
			}
			return nil
		})
		l.awaitMetric(0, 0, "credential_outdated")
		l.Must(l.Publish(l.credentialOf(m), "prod"))
	}
	step(slices.Concat(old["tls.crt"], next["tls.crt"]))
	l.Must(l.API.Apply(l.Context(), &corev1.Secret{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"}, ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: "ca"}, Data: next,
	}))
	step(slices.Concat(next["tls.crt"], old["tls.crt"]))
	step(next["tls.crt"])

	first["ca.crt"] = next["tls.crt"]
	if l.Publish(first, "prod") == nil {
		l.Error("a certificate of the former CA can still write")
	}
}

func (l landscape) revokesWithoutJoining() {
	const shortDrain = `{"spec": {"externalDNS": {"drainTimeout": "10s"}}}` // no external-dns runs here
	_, err := l.forwardings().Patch(l.Context(), "landscape", types.MergePatchType, []byte(shortDrain), metav1.PatchOptions{})
	l.Must(err)
	credential := l.credentialOf(l.members["prod"])
	l.StartController("--discover=1s", "--central-mode=Leave")
	l.awaitCondition("kubeconfig/dns/team-b", "JoinFailed", "join: true")
	l.Must(l.Publish(credential, "prod"))

	// Without a controller of namespaces, their deletion would never end.
	for _, namespace := range []string{"publisher-01", "publisher-02"} {
		l.Must(l.API.ApplyYAML(l.Context(), "{apiVersion: v1, kind: ConfigMap, metadata: {name: in-use, namespace: "+namespace+"}}"))
	}
	l.Must(l.forwardings().Delete(l.Context(), "landscape", metav1.DeleteOptions{}))
	l.AwaitUsers(nil)
	l.wantDenied(credential, "prod")
}
