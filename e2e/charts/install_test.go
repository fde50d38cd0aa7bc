package charts_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The subtests share one API server.
func TestHelmInstalls(t *testing.T) {
	s := startServer(t)
	t.Run("missing CRDs are reported", func(t *testing.T) { s.on(t).reportsMissingCRDs(t) })
	t.Run("uninstalling leaves nothing behind", func(t *testing.T) { s.on(t).uninstallsCleanly(t) })
	s.ensureNamespace(namespace)
	t.Run("the documented commands update CRDs", func(t *testing.T) { s.on(t).updatesCRDs(t) })
	t.Run("immutable fields do not fail an upgrade", func(t *testing.T) { s.on(t).upgradesDespiteImmutableFields(t) })
	t.Run("an upgrade keeps the annotation prefix", func(t *testing.T) { s.on(t).keepsAnnotations(t) })
	t.Run("the commands in the notes work", func(t *testing.T) { s.on(t).leadsToAFirstName(t) })
	t.Run("hooks suit the tool that installs them", func(t *testing.T) { s.on(t).choosesHooksByTool(t) })
	t.Run("a pinned image keeps its hooks", func(t *testing.T) { s.on(t).rendersTheRemovalForAPinnedImage(t) })
	s.applyThirdPartyCRDs()
	t.Run("upgrades work between any two values files", func(t *testing.T) { s.on(t).changesValues(t) })
	t.Run("an invalid landscape is rejected", func(t *testing.T) { s.on(t).refusesAWrongLandscape(t) })
	t.Run("an invalid configuration is rejected", func(t *testing.T) { s.on(t).refusesAWrongConfiguration(t) })
}

// helm installs, upgrades, rolls back and uninstalls each chart. Only the CRDs may remain. Hooks are disabled, because no controller would
// run their Jobs.
func (s server) uninstallsCleanly(t *testing.T) {
	s.ensureNamespace("wan")
	for _, chart := range chartNames(t) {
		t.Run(chart, func(t *testing.T) {
			s := s.on(t)
			dir := chartDir(t, chart)
			values := cases(t, chart)[0]
			if chart != "spokedns" {
				values = "testdata/" + chart + "/least.yaml"
			}
			run := func(args ...string) string {
				t.Helper()
				out, err := helm(t, append(args, "--namespace", "dns", "--kubeconfig", s.api.Kubeconfig)...)
				if err != nil {
					t.Fatal(err)
				}
				return out
			}

			run("install", "edge", dir, "--values", values, "--create-namespace", "--no-hooks")
			before := s.labelledObjects()
			if len(before) == 0 {
				t.Fatal("nothing was installed")
			}

			run("upgrade", "edge", dir, "--values", values, "--no-hooks", "--set", upgradeValue(chart))
			run("rollback", "edge", "1", "--no-hooks")
			if after := s.labelledObjects(); !slices.Equal(before, after) {
				t.Errorf("installed %q, rolled back to %q", before, after)
			}

			run("uninstall", "edge", "--no-hooks")
			if left := s.labelledObjects(); len(left) > 0 {
				t.Errorf("left behind: %q", left)
			}
		})
	}
}

// Helm never updates CRDs, so the documented commands must replace the installed ones.
func (s server) updatesCRDs(t *testing.T) {
	page := readFile(t, stack.Root(), "docs", "upgrading.md")
	// For example: kubectl apply --server-side --force-conflicts --filename charts/zonecontroller/crds
	lines := regexp.MustCompile(`(?m)^ *(kubectl apply .* charts/(\w+)/crds)\b`).FindAllStringSubmatch(page, -1)
	const chartsWithCRDs = 3
	if len(lines) != chartsWithCRDs {
		t.Fatalf("docs/upgrading.md shows %d lines that update CRDs: %q", len(lines), lines)
	}

	crds := s.api.Dynamic.Resource(schema.GroupVersionResource{
		Group:    "apiextensions.k8s.io",
		Version:  "v1",
		Resource: "customresourcedefinitions",
	})
	for _, line := range lines {
		command, chart := line[1], line[2]
		olderChart, crdNames := copyChartWithOlderCRDs(t, chart)
		for _, crd := range crdNames {
			deleteCRDAndWait(t, crds, crd) // so that helm installs the older one
		}
		if err := s.helmWithoutHooks("install", "edge", olderChart, "--values", "testdata/"+chart+"/least.yaml"); err != nil {
			t.Fatal(err)
		}
		for _, crd := range crdNames {
			if got := ageColumn(t, crds, crd); got != `"name":"Older"` {
				t.Fatalf("helm installed no older %s: %s", crd, got)
			}
		}

		s.runShell([]string{"cd " + stack.Root(), command})
		for _, crd := range crdNames {
			if got := ageColumn(t, crds, crd); got != `"name":"Age"` {
				t.Errorf("%s: %s is still the older one: %s", command, crd, got)
			}
		}
		if err := s.helmWithoutHooks("uninstall", "edge"); err != nil {
			t.Error(err)
		}
	}
}

// helmWithoutHooks runs helm against the server.
func (s server) helmWithoutHooks(args ...string) error {
	s.Helper()
	_, err := helm(s.T, append(args, "--no-hooks", "--namespace", namespace, "--kubeconfig", s.api.Kubeconfig)...)
	return err
}

// copyChartWithOlderCRDs simulates an older version of a chart: in the CRDs of the copy, the column Age is called Older.
func copyChartWithOlderCRDs(t *testing.T, chart string) (dir string, crdNames []string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), chart)
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(stack.Root(), "charts", chart))); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "crds", "*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %v, %v", chart, files, err)
	}
	for _, file := range files {
		current := readFile(t, file)
		crdNames = append(crdNames, submatches(`(?m)^  name: (.*)$`, current)[0])
		older := strings.ReplaceAll(current, "name: Age", "name: Older")
		if err := os.WriteFile(file, []byte(older), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir, crdNames
}

// ageColumn returns the piece of an installed CRD's JSON that shows whether it is the current or the older one.
func ageColumn(t *testing.T, crds dynamic.ResourceInterface, crd string) string {
	t.Helper()
	u, err := crds.Get(t.Context(), crd, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := u.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile(`"name":"(Age|Older)"`).FindString(string(encoded))
}

func deleteCRDAndWait(t *testing.T, crds dynamic.ResourceInterface, crd string) {
	t.Helper()
	if err := crds.Delete(t.Context(), crd, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	err := stack.Eventually(t.Context(), time.Minute, func(ctx context.Context) error {
		if _, err := crds.Get(ctx, crd, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
			return fmt.Errorf("%s is still there: %w", crd, err)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Fields that Kubernetes does not allow to change must not fail an upgrade. The update strategy depends on the number of replicas, and
// volume claim templates are kept unchanged.
func (s server) upgradesDespiteImmutableFields(t *testing.T) {
	for chart, values := range map[string][]string{
		"webhook":     {"replicas=2", "replicas=1", "replicas=2", "drain=true", "replicas=2", "replicas=1"},
		"nameserver":  {"replicas=2", "storage.resources.requests.storage=2Gi", "storage.storageClassName=fast"},
		"central-dns": {"etcd.replicas=3", "etcd.storage.resources.requests.storage=9Gi", "etcd.storage.storageClassName=fast"},
	} {
		dir := chartDir(t, chart)
		for _, value := range values {
			err := s.helmWithoutHooks("upgrade", "--install", "edge", dir, "--values", "testdata/"+chart+"/least.yaml", "--set", value)
			if err != nil {
				t.Error(err)
			}
		}
		if err := s.helmWithoutHooks("uninstall", "edge"); err != nil {
			t.Error(err)
		}
	}
}

// An upgrade keeps the annotation prefixes that the installed external-dns reads. With more, it would publish objects that are meant for
// another external-dns; with fewer, it would lose names. The steps change one release, in this order.
func (s server) keepsAnnotations(t *testing.T) {
	chart := chartDir(t, "webhook")
	const defaults = "" // sets no value
	older := []string{"--annotation-prefix=external-dns.alpha.kubernetes.io/"}
	both := []string{"--annotation-prefix=external-dns.kubernetes.io/", "--enable-legacy-annotation-prefix"}
	digest := "externalDNS.image.digest=" + someDigest
	const former = "former" // an upgrade, after which the Deployment lacks the annotation, as with the charts before 0.8.0
	for _, c := range []struct {
		verb, set string
		want      []string
	}{
		{"install", "externalDNS.image.tag=v0.21.0", older},
		{"upgrade", "externalDNS.image.tag=v0.24.0", older},
		{former, defaults, older},
		{"upgrade", digest, older},
		{"upgrade", digest, older},
		{"upgrade", "drain=true", older},
		{"upgrade", defaults, older},
		{"upgrade", "externalDNS.sources={istio-gateway}", both}, // with one prefix, external-dns would not find the Ingress of a Gateway
		{"upgrade", "externalDNS.annotationPrefix=dns.example.org/", []string{"--annotation-prefix=dns.example.org/"}},
		{"upgrade", defaults, both},
		{"upgrade", defaults, both},
		{"upgrade", digest, []string{bothIfPossible}},
		{"upgrade", defaults, both},
		// Those charts dropped the newer prefix for a digest.
		{former, digest + ",externalDNS.annotationPrefix=external-dns.alpha.kubernetes.io/", older},
		{"upgrade", digest, []string{bothIfPossible}},
	} {
		verb := strings.Replace(c.verb, former, "upgrade", 1)
		if err := s.helmWithoutHooks(verb, "edge", chart, "--values", "testdata/webhook/least.yaml", "--set", c.set); err != nil {
			t.Fatal(err)
		}

		deployment, err := s.client.AppsV1().Deployments(namespace).Get(t.Context(), "edge-webhook", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got := prefixSettings(deployment); !slices.Equal(got, c.want) {
			t.Errorf("%s with %q reads %q, want %q", c.verb, c.set, got, c.want)
		}
		if c.verb == former {
			delete(deployment.Annotations, "dns.spokedns.io/only-prefix")
			if _, err := s.client.AppsV1().Deployments(namespace).Update(t.Context(), deployment, metav1.UpdateOptions{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := s.helmWithoutHooks("uninstall", "edge"); err != nil {
		t.Error(err)
	}
}

// upgradeValue returns a value to set in an upgrade of the chart.
func upgradeValue(chart string) string {
	return map[string]string{
		"webhook": "config.dryRun=true", "ipcontroller": "replicas=3", "corednsconfig": "sources={Kubeconfig}",
		"zonecontroller": "replicas=3", "nameserver": "replicas=3",
		"central-dns": "landscape.clusters[0].name=workload01", "spokedns": "webhook.podDisruptionBudget.enabled=true",
	}[chart]
}

// labelledObjects are the objects in the server that carry our label.
func (s server) labelledObjects() (out []string) {
	s.Helper()
	for _, r := range []schema.GroupVersionResource{
		{Version: "v1", Resource: "configmaps"}, {Version: "v1", Resource: "services"}, {Version: "v1", Resource: "serviceaccounts"},
		{Group: "apps", Version: "v1", Resource: "deployments"}, {Group: "apps", Version: "v1", Resource: "statefulsets"},
		{Group: "policy", Version: "v1", Resource: "poddisruptionbudgets"},
		{Group: "networking.k8s.io", Version: "v1", Resource: "networkpolicies"},
		{Group: "rbac.authorization.k8s.io", Version: "v1", Resource: "roles"},
		{Group: "rbac.authorization.k8s.io", Version: "v1", Resource: "rolebindings"},
		{Group: "rbac.authorization.k8s.io", Version: "v1", Resource: "clusterroles"},
		{Group: "rbac.authorization.k8s.io", Version: "v1", Resource: "clusterrolebindings"},
		{Group: "dns.spokedns.io", Version: "v1alpha1", Resource: "dnsforwardings"},
		{Group: "dns.spokedns.io", Version: "v1alpha1", Resource: "dnsservers"},
		{Group: "dns.spokedns.io", Version: "v1alpha1", Resource: "dnszones"},
	} {
		list, err := s.api.Dynamic.Resource(r).List(s.Context(), metav1.ListOptions{LabelSelector: "app.kubernetes.io/part-of=spokedns"})
		if err != nil {
			s.Fatal(err)
		}
		for _, u := range list.Items {
			out = append(out, r.Resource+" "+u.GetNamespace()+"/"+u.GetName())
		}
	}
	return out
}

// Without the Prometheus operator's CRDs, helm installs nothing and names the missing kind.
func (s server) reportsMissingCRDs(t *testing.T) {
	for value, kind := range map[string]string{
		"serviceMonitor.enabled=true": "ServiceMonitor",
		"prometheusRule.enabled=true": "PrometheusRule",
	} {
		_, err := helm(t, "install", "edge", chartDir(t, "webhook"), "--values", "testdata/webhook/least.yaml", "--set", value,
			"--namespace", "dns", "--create-namespace", "--kubeconfig", s.api.Kubeconfig)
		if err == nil || !strings.Contains(err.Error(), kind) {
			t.Errorf("%s: %v; want the message to name %s", value, err, kind)
		}
		if left := s.labelledObjects(); len(left) > 0 {
			t.Errorf("%s: installed %q", value, left)
		}
	}
}
