package charts_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestPodsFitManagedClusters(t *testing.T) {
	everyCase(t, func(t *testing.T, _, dir, values string) { expectFit(render(t, dir, values)) })
}

// expectFit checks a release against the defaults of GKE, of the cluster autoscaler, and of a namespace that denies all traffic.
func expectFit(r release) {
	pods := podTemplates(r)
	for _, u := range r.objects {
		name := u.GetKind() + " " + u.GetName()
		pod, hasPods := pods[name]
		if !hasPods {
			continue
		}
		precedesQuota := strings.Contains(u.GetAnnotations()["helm.sh/hook"], "pre-")
		if class := pod.Spec.PriorityClassName; strings.HasPrefix(class, "system-") && (precedesQuota || !hasQuota(r, class)) {
			r.t.Errorf("%s has the class %s without a quota", name, class)
		}
		if mustEnd(name) {
			expectEgress(r, u, pod)
			continue
		}
		evictable := strings.Split(pod.Annotations["cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"], ",")
		for _, volume := range pod.Spec.Volumes {
			if (volume.EmptyDir != nil || volume.HostPath != nil) && !slices.Contains(evictable, volume.Name) {
				r.t.Errorf("volume %s of %s keeps its node", volume.Name, name)
			}
		}
	}
	for _, budget := range all[policyv1.PodDisruptionBudget](r, "PodDisruptionBudget") {
		if policy := budget.Spec.UnhealthyPodEvictionPolicy; policy == nil || *policy != policyv1.AlwaysAllow {
			r.t.Errorf("the budget %s keeps unready pods", budget.Name)
		}
	}
}

func hasQuota(r release, class string) bool {
	return slices.ContainsFunc(all[corev1.ResourceQuota](r, "ResourceQuota"), func(q *corev1.ResourceQuota) bool {
		return slices.Contains(q.Spec.ScopeSelector.MatchExpressions[0].Values, class)
	})
}

// expectEgress expects a policy that exists before a Job runs, and is removed with it, unless the release has no policies.
func expectEgress(r release, job *unstructured.Unstructured, pod corev1.PodTemplateSpec) {
	policies := all[networkingv1.NetworkPolicy](r, "NetworkPolicy")
	needsNoNetwork := pod.Labels["app.kubernetes.io/name"] == "spokedns-nameserver-check" ||
		slices.Contains(pod.Spec.Containers[0].Args, "central-corefile")
	if needsNoNetwork || len(policies) == 0 {
		return
	}
	weight := func(annotations map[string]string) int {
		n, _ := strconv.Atoi(annotations["helm.sh/hook-weight"])
		return n
	}
	hooks := job.GetAnnotations()["helm.sh/hook"]
	if !slices.ContainsFunc(policies, func(p *networkingv1.NetworkPolicy) bool {
		comesAndGoes := weight(p.Annotations) < weight(job.GetAnnotations()) &&
			strings.Contains(p.Annotations["helm.sh/hook-delete-policy"], "hook-succeeded")
		return matchesSelector(pod.Labels, p.Spec.PodSelector.MatchLabels) && len(p.Spec.Egress) > 0 &&
			p.Annotations["helm.sh/hook"] == hooks && (hooks == "" || comesAndGoes)
	}) {
		r.t.Errorf("no NetworkPolicy lets %s %s connect", job.GetKind(), job.GetName())
	}
}

func TestTheDigestOfCorednsconfigStaysInTheCenter(t *testing.T) {
	r := render(t, chartDir(t, "spokedns"), exampleFile("landscape-center"), "--set", "corednsconfig.image.tag=1.2.3@"+someDigest)
	_, joining := joinForwarding(r)
	if tag, _, _ := unstructured.NestedString(joining, "values", "image", "tag"); tag != "1.2.3" {
		t.Errorf("joining clusters pull the tag %q", tag)
	}
}

func TestASingleNodeGetsNoDisruptionBudget(t *testing.T) {
	s := startServer(t)
	s.ensureNamespace(namespace)
	s.applyThirdPartyCRDs()
	// With a Secret in the namespace, the charts notice that they can read the cluster.
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "any"}}
	if _, err := s.client.CoreV1().Secrets(namespace).Create(t.Context(), secret, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	dir := chartDir(t, "spokedns")
	budgets := func(values string) int {
		text, err := helm(t, "template", "edge", dir, "--values", values, "--set", "webhook.replicas=2",
			"--namespace", namespace, "--dry-run=server", "--kubeconfig", s.api.Kubeconfig)
		if err != nil {
			t.Fatal(err)
		}
		r := parsed(t, text)
		expectFit(r) // with a cluster, the charts have further hooks
		return len(all[policyv1.PodDisruptionBudget](r, "PodDisruptionBudget"))
	}
	for i, wantsBudgets := range []bool{false, true} {
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("node-", i)}}
		if _, err := s.client.CoreV1().Nodes().Create(t.Context(), node, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		for _, example := range []string{"own-names", "zones-as-objects", "landscape-center", "changing-address"} {
			if got := budgets(exampleFile(example)); got > 0 != wantsBudgets {
				t.Errorf("%s has %d budgets with %d nodes", example, got, i+1)
			}
			if budgets(exampleFile(example)+","+filepath.Join(dir, "values-production.yaml")) == 0 {
				t.Errorf("%s has no budget in production", example)
			}
		}
	}
}
