package release_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/images"
)

// The cluster joins the landscape of its own center, because a second cluster would take much more time.
const (
	joinedCluster   = "joined"
	joinedNamespace = "external-dns"
	joinedZone      = joinedCluster + ".openmcp.cluster"
	joinedBank      = "bank.default." + joinedZone
)

// membership is what a joined cluster must keep.
type membership struct {
	Cluster, User, State string // from the center's entry for the subdomain
	Credential           string // a digest of the certificate and its key
}

// startJoining adds the cluster's kubeconfig to the center, and does not wait.
func (h *suite) startJoining() {
	h.Helper()
	kubeconfig, err := os.ReadFile(h.Cluster.Kubeconfig)
	h.must(err)
	h.must(h.Secret(h.Context(), release.Clusters, joinedCluster, map[string][]byte{"kubeconfig": kubeconfig}))
	h.kubectl(release.Clusters, "label", "secret", joinedCluster, "dns.spokedns.io/kubeconfig=true")
}

// awaitMembership waits until the joined cluster runs the webhook of the center's version, and its DNS resolves its name.
func (h *suite) awaitMembership() (m membership) {
	h.Helper()
	h.eventually(h.checkJoinedVersion)
	for _, condition := range []string{"Ready", "ExternalDNS"} {
		h.kubectl(release.Center, "wait", "--for=condition="+condition, "dnsforwarding/landscape", "--timeout="+waitTimeout.String())
	}
	h.awaitCentralAnswer(joinedBank, "10.2.0.10")
	h.eventually(func(ctx context.Context) error {
		out, err := h.Cluster.Exec(ctx, "dig", "+short", "+time=2", "+tries=1", "@"+h.Cluster.DNSIP.String(), joinedBank)
		if err == nil && strings.TrimSpace(out) != "10.2.0.10" {
			err = fmt.Errorf("the cluster's DNS answers %q for %s", out, joinedBank)
		}
		return err
	})

	entry := h.kubectl(release.Center, "get", "configmap/spokedns-corednsconfig-subdomains", "--output=jsonpath={.data."+joinedCluster+"}")
	h.must(json.Unmarshal([]byte(entry), &m))
	files := h.secretFiles(joinedNamespace, "etcd-client")
	m.Credential = fmt.Sprintf("%x", sha256.Sum256(slices.Concat(files["tls.crt"], files["tls.key"])))
	return m
}

// checkJoinedVersion returns an error unless all pods of the joined cluster's external-dns are ready, and have the center's version.
func (h *suite) checkJoinedVersion(ctx context.Context) error {
	pods, err := h.api.CoreV1().Pods(joinedNamespace).List(ctx, metav1.ListOptions{FieldSelector: "status.phase!=Succeeded"})
	if err != nil {
		return err
	}
	image := images.Registry + "/webhook:" + h.Package.Version
	for _, pod := range pods.Items {
		containers := slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers)
		if !slices.ContainsFunc(containers, func(c corev1.Container) bool { return c.Image == image }) {
			return fmt.Errorf("pod %s/%s does not have image %s", joinedNamespace, pod.Name, image)
		}
	}
	return h.checkReady(ctx, joinedNamespace)
}

// expectStillJoined checks that the cluster has the same membership after a change of the version, and can publish a new name.
func (h *suite) expectStillJoined(change versionChange) {
	h.Helper()
	// The new name must pass through the restarted members of etcd.
	h.kubectl(release.Center, "rollout", "status", "statefulset/dns-central-dns-etcd", "--timeout="+waitTimeout.String())
	if diff := cmp.Diff(change.membership, h.awaitMembership()); diff != "" {
		h.Errorf("%s: the membership before and after:\n%s", change.name, diff)
	}
	host := change.addedIngress + "." + joinedZone
	h.applyIngress("joined-"+change.addedIngress, "nginx-internal", host, "10.2.0.50")
	h.awaitCentralAnswer(host, "10.2.0.50")
}

// awaitCentralAnswer waits for up to waitTimeout until the central DNS has the address of a name.
func (h *suite) awaitCentralAnswer(name, address string) {
	h.Helper()
	server := h.centralAddr()
	h.eventually(func(ctx context.Context) error { return stack.EventuallyAnswers(ctx, server, name, "A", address) })
}
