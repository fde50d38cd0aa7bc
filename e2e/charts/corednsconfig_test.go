package charts_test

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Secrets in other namespaces are readable only for sources that store their kubeconfigs there.
func TestSecretsAreReadableOnlyForTheirSource(t *testing.T) {
	// A permission is "namespace: verb resource.group name". Without a namespace, it applies to the whole cluster.
	for source, want := range map[string][]string{
		"Local":      {"dns: get secrets. *"},
		"Kubeconfig": {"dns: get secrets. *", "dns: list secrets. *"},
		"ClusterAPI": {": get secrets. *", "dns: get secrets. *"},
		"OpenMCP":    {": get secrets. *", "dns: get secrets. *"},
	} {
		r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml", "--set", "sources={"+source+"}")
		var got []string
		add := func(namespace string, rules []rbacv1.PolicyRule) {
			for _, permission := range flattenRules(rules) {
				if strings.Contains(permission, " secrets.") {
					got = append(got, namespace+": "+permission)
				}
			}
		}
		for _, role := range all[rbacv1.ClusterRole](r, "ClusterRole") {
			add("", role.Rules)
		}
		for _, role := range all[rbacv1.Role](r, "Role") {
			if role.Namespace != "kube-system" { // which has the program's state Secret
				add(role.Namespace, role.Rules)
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: want -, got +:\n%s", source, diff)
		}
	}
}

// Where kubeconfigs have a namespace of their own, no other Secret can be read.
func TestKubeconfigsCanHaveTheirOwnNamespace(t *testing.T) {
	r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml", "--set", "secretsNamespace=clusters")
	for _, role := range all[rbacv1.Role](r, "Role") {
		for _, permission := range flattenRules(role.Rules) {
			getsAnySecret := strings.Contains(permission, " secrets. *") && strings.HasPrefix(permission, "get")
			if getsAnySecret && role.Namespace != "clusters" {
				t.Errorf("in %s: %s", role.Namespace, permission)
			}
		}
	}
	permissions := flattenRules(get[rbacv1.Role](r, "Role", "edge-corednsconfig-secrets").Rules)
	if !slices.Equal(permissions, []string{"get secrets. *", "list secrets. *"}) {
		t.Errorf("%q", permissions)
	}
	args := get[appsv1.Deployment](r, "Deployment", "edge-corednsconfig").Spec.Template.Spec.Containers[0].Args
	if !slices.Contains(args, "--secrets-namespace=clusters") {
		t.Errorf("--secrets-namespace=clusters is missing: %q", args)
	}
}

// These sources store their kubeconfigs in namespaces that are not known in advance.
func TestSomeSourcesReadAllSecretsDespiteTheSecretsNamespace(t *testing.T) {
	for source, want := range map[string]bool{"Kubeconfig": false, "ClusterAPI": true, "OpenMCP": true} {
		r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml",
			"--set", "secretsNamespace=clusters,sources={"+source+"}")
		permissions := flattenRules(get[rbacv1.ClusterRole](r, "ClusterRole", "dns:edge-corednsconfig").Rules)
		if got := slices.Contains(permissions, "get secrets. *"); got != want {
			t.Errorf("%s: reads the Secrets of all namespaces: %t, want %t", source, got, want)
		}
	}
}

// The mode and the load gate determine whether corednsconfig may only read the cluster DNS, also write it, or also create pods.
func TestPermissionsDependOnTheMode(t *testing.T) {
	type abilities struct{ writes, creates, hasSecret bool }
	for _, c := range []struct {
		mode, gate string
		want       abilities
	}{
		{mode: "Plan", gate: "Auto"},
		{mode: "Plan", gate: "Off"},
		{mode: "Apply", gate: "Off", want: abilities{writes: true, hasSecret: true}},
		{mode: "Apply", gate: "Require", want: abilities{writes: true, creates: true}},
		{mode: "Apply", gate: "Auto", want: abilities{writes: true, creates: true}},
	} {
		r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml", "--set", "local.mode="+c.mode+",local.loadGate="+c.gate)
		role := get[rbacv1.Role](r, "Role", "edge-corednsconfig-dns")
		clusterRole := get[rbacv1.ClusterRole](r, "ClusterRole", "dns:edge-corednsconfig:local")
		permissions := append(flattenRules(role.Rules), flattenRules(clusterRole.Rules)...)
		writes := slices.ContainsFunc(permissions, func(permission string) bool {
			return !strings.HasPrefix(permission, "get ") && !strings.HasPrefix(permission, "list ")
		})
		creates := slices.Contains(permissions, "create pods. *") || slices.Contains(permissions, "create secrets. *")
		hasSecret := slices.Contains(r.kinds(), "Secret spokedns-corednsconfig")
		got := abilities{writes: writes, creates: creates, hasSecret: hasSecret}
		if got != c.want {
			t.Errorf("mode %s, load gate %s: writes %t, makes pods or Secrets %t, comes with the Secret %t:\n%s",
				c.mode, c.gate, writes, creates, hasSecret, strings.Join(permissions, "\n"))
		}
	}
}

// The chart creates the state Secret if corednsconfig lacks the permission to do so. No change of values may erase its content.
func TestTheStateSecretSurvivesUpgrades(t *testing.T) {
	s := startServer(t)
	secrets := s.client.CoreV1().Secrets("kube-system")
	s.ensureNamespace("kube-system")
	setState := func(secret *corev1.Secret) { secret.Data = map[string][]byte{"state.json": []byte("{}")} }
	helmKeepsState := func(args ...string) {
		t.Helper()
		args = append(args, chartDir(t, "corednsconfig"), "--namespace", namespace, "--kubeconfig", s.api.Kubeconfig,
			"--values", "testdata/corednsconfig/least.yaml", "--no-hooks")
		if _, err := helm(t, args...); err != nil {
			t.Fatal(err)
		}
		if secret, err := secrets.Get(t.Context(), "spokedns-corednsconfig", metav1.GetOptions{}); err != nil || len(secret.Data) == 0 {
			t.Errorf("%q: %v, content %q", args[:2], err, secret.Data)
		}
	}

	// First case: the program has created the Secret. Without the load gate it may not create Secrets, but the chart must not replace it.
	byProgram := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "spokedns-corednsconfig"}}
	setState(byProgram)
	if _, err := secrets.Create(t.Context(), byProgram, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	helmKeepsState("install", "edge", "--create-namespace")
	helmKeepsState("upgrade", "edge", "--set", "local.loadGate=Off")

	// Second case: the chart creates the Secret, and the program fills it.
	if err := secrets.Delete(t.Context(), byProgram.Name, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := helm(t, "install", "other", chartDir(t, "corednsconfig"), "--namespace", namespace, "--kubeconfig", s.api.Kubeconfig,
		"--values", "testdata/corednsconfig/least.yaml", "--no-hooks", "--set", "local.loadGate=Off"); err != nil {
		t.Fatal(err)
	}
	byChart, err := secrets.Get(t.Context(), byProgram.Name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	setState(byChart)
	if _, err := secrets.Update(t.Context(), byChart, metav1.UpdateOptions{FieldManager: "spokedns-corednsconfig"}); err != nil {
		t.Fatal(err)
	}
	helmKeepsState("upgrade", "other", "--set", "local.loadGate=Off,replicas=3")
	helmKeepsState("upgrade", "other")
}

// corednsconfig runs with the release's flags and service account. It must become the leader, discover clusters from every source and list
// them in the DNSForwarding's status, without a denied request.
func (s server) runsCorednsconfig(t *testing.T) {
	r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/full.yaml", "--set", "discover=1s")
	s.applyRBAC(r)
	program, err := stack.Program(t.Context(), "corednsconfig")
	if err != nil {
		t.Fatal(err)
	}
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	args := get[appsv1.Deployment](r, "Deployment", "forwarding").Spec.Template.Spec.Containers[0].Args
	cmd := exec.Command(program, append(args, "--kubeconfig="+s.kubeconfig("forwarding"), fmt.Sprintf("--listen=127.0.0.1:%d", port))...)
	cmd.Env = []string{"POD_NAMESPACE=" + namespace}
	process, err := stack.ForTest(t).Start(t.Context(), "corednsconfig", nil, cmd)
	if err != nil {
		t.Fatal(err)
	}

	i := slices.IndexFunc(r.objects, func(u *unstructured.Unstructured) bool { return u.GetKind() == "DNSForwarding" })
	if err := s.api.Apply(t.Context(), r.objects[i]); err != nil {
		t.Fatal(err)
	}
	reported := s.awaitClustersInStatus()

	log, err := os.ReadFile(process.Log)
	if err != nil {
		t.Fatal(err)
	}
	if !reported {
		t.Errorf("the status of the DNSForwarding names no cluster:\n%s", log)
	}
	if strings.Contains(string(log), "is forbidden: User") {
		t.Errorf("something was denied:\n%s", log)
	}

	scraped, err := stack.Scrape(t.Context(), fmt.Sprintf("http://127.0.0.1:%d/metrics", port))
	if err != nil {
		t.Fatal(err)
	}
	known := knownSeries(t)
	for name := range scraped {
		if _, documented := known[name]; strings.HasPrefix(name, "spokedns_") && !documented {
			t.Errorf("docs/metrics.md does not explain %s", name)
		}
	}
	if scraped["spokedns_corednsconfig_leader"] == nil || scraped["spokedns_build_info"] == nil {
		t.Error("the leader metric or the build metric is missing")
	}
}

// awaitClustersInStatus reports whether the status of the DNSForwarding lists a cluster within a minute.
func (s server) awaitClustersInStatus() bool {
	s.Helper()
	kind := schema.GroupVersionResource{Group: "dns.spokedns.io", Version: "v1alpha1", Resource: "dnsforwardings"}
	reported := false
	deadline := time.Now().Add(time.Minute)
	for !reported && time.Now().Before(deadline) {
		u, err := s.api.Dynamic.Resource(kind).Get(s.Context(), "landscape", metav1.GetOptions{})
		if err != nil {
			s.Fatal(err)
		}
		clusters, _, _ := unstructured.NestedSlice(u.Object, "status", "clusters")
		reported = len(clusters) > 0
		time.Sleep(200 * time.Millisecond)
	}
	return reported
}

// The chart accepts the values that "corednsconfig rights" prints for a DNSForwarding, and grants exactly those permissions.
func TestTheChartGrantsThePermissionsToInstall(t *testing.T) {
	program, err := stack.Program(t.Context(), "corednsconfig")
	if err != nil {
		t.Fatal(err)
	}
	page := readFile(t, stack.Root(), "docs", "landscape", "external-dns.md")
	_, section, _ := strings.Cut(page, "## Example")
	_, firstBlock, _ := strings.Cut(section, "```yaml\n")
	forwarding, _, _ := strings.Cut(firstBlock, "```")
	runRights := func(flags ...string) string {
		t.Helper()
		args := append([]string{"rights", "--forwarding=" + yamlFile(t, forwarding)}, flags...)
		out, err := exec.CommandContext(t.Context(), program, args...).Output()
		if err != nil {
			t.Fatal(err)
		}
		return string(out)
	}

	r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml", "--values", valuesFile(t, runRights("--chart-values")))

	// Without --chart-values, the command prints RBAC objects. The chart must have the same Role for the namespace of external-dns.
	printedRoles := release{t: t}
	for _, u := range parsed(t, runRights()).objects {
		if u.GetKind() == "Role" && u.GetNamespace() == "external-dns" {
			printedRoles.objects = append(printedRoles.objects, u)
		}
	}
	want := get[rbacv1.Role](printedRoles, "Role", "spokedns-corednsconfig")
	got := get[rbacv1.Role](r, "Role", "edge-corednsconfig-installs")
	if diff := cmp.Diff(want.Rules, got.Rules); diff != "" || got.Namespace != want.Namespace {
		t.Errorf("in %s: printed -, chart +\n%s", got.Namespace, diff)
	}

	clusterRole := get[rbacv1.ClusterRole](r, "ClusterRole", "dns:edge-corednsconfig:installs")
	if !slices.Contains(flattenRules(clusterRole.Rules), "create namespaces. external-dns") {
		t.Errorf("%q", flattenRules(clusterRole.Rules))
	}
}

func TestTheCorednsconfigChartRefusesWrongValues(t *testing.T) {
	expectRejected(t, "corednsconfig", "testdata/corednsconfig/least.yaml", []wrong{
		{`image.repository=`, "image.repository"},
		{`replicas=0`, "replicas"},
		{`source=["Local"]`, "source"},
		{`sources=[]`, "sources"},
		{`sources=["local"]`, "sources"},
		{`sources=["Local","Local"]`, "sources"},
		{`local.dnsNamespaces=["kube-dns"]`, "dnsNamespaces"},
		{`local.mode=Look`, "mode"},
		{`local.loadGate=Never`, "loadGate"},
		{`local.installRights=[{"namespace":"external-dns"}]`, "rules"},
		{`local.installRights=[{"rule":[]}]`, "rule"},
		{`lease=Forwarding`, "lease"},
		{`annotation=`, "annotation"},
		{`removal=false`, "removal"},
		{`removal.patience=600`, "patience"},
		{`discover=30`, "discover"},
		{`resync=often`, "resync"},
		{`parallel=0`, "parallel"},
		{`extraArgs=["source=Local"]`, "extraArgs"},
		{`externalDNS.chart=http://charts.example.org/a.tgz`, "chart"},
		{`externalDNS.repository=charts.example.org`, "repository"},
		{`externalDNS.path=/charts/a`, "path"},
		{`forwardings=[]`, "forwardings"},
		{`forwardings={"a":"b"}`, "forwardings"},
		{`networkPolicy.egress={}`, "egress"},
		{`podSecurityContext={"runAsRoot":true}`, "runAsRoot"},
	})
}
