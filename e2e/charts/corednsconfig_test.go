package charts_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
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

// Kubeconfigs in other people's namespaces are readable only where a source keeps them there.
func TestSecretsAreReadableOnlyForTheirSource(t *testing.T) {
	for source, want := range map[string][]string{
		"Local":      {"dns: get secrets. *"},
		"Kubeconfig": {"dns: get secrets. *", "dns: list secrets. *"},
		"ClusterAPI": {": get secrets. *", "dns: get secrets. *"},
		"OpenMCP":    {": get secrets. *", "dns: get secrets. *"},
	} {
		r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml", "--set", "sources={"+source+"}")
		var got []string
		add := func(namespace string, rules []rbacv1.PolicyRule) {
			for _, right := range flat(rules) {
				if strings.Contains(right, " secrets.") {
					got = append(got, namespace+": "+right)
				}
			}
		}
		for _, role := range all[rbacv1.ClusterRole](r, "ClusterRole") {
			add("", role.Rules)
		}
		for _, role := range all[rbacv1.Role](r, "Role") {
			if role.Namespace != "kube-system" { // where the program keeps its own
				add(role.Namespace, role.Rules)
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: want -, got +:\n%s", source, diff)
		}
	}
}

// Where kubeconfigs have a namespace of their own, no other Secret can be read.
func TestKubeconfigsMayLiveApart(t *testing.T) {
	r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml", "--set", "secretsNamespace=clusters")
	for _, role := range all[rbacv1.Role](r, "Role") {
		for _, right := range flat(role.Rules) {
			if strings.Contains(right, " secrets. *") && strings.HasPrefix(right, "get") && role.Namespace != "clusters" {
				t.Errorf("in %s: %s", role.Namespace, right)
			}
		}
	}
	rights := flat(get[rbacv1.Role](r, "Role", "edge-corednsconfig-secrets").Rules)
	if !slices.Equal(rights, []string{"get secrets. *", "list secrets. *"}) {
		t.Errorf("%q", rights)
	}
	args := get[appsv1.Deployment](r, "Deployment", "edge-corednsconfig").Spec.Template.Spec.Containers[0].Args
	if !slices.Contains(args, "--secrets-namespace=clusters") {
		t.Errorf("it looks elsewhere: %q", args)
	}
}

// In the namespaces of cluster DNS there are the rights that a DNSForwarding of that mode and load gate needs: to read, to
// write, or to make pods, too.
func TestRightsFollowTheMode(t *testing.T) {
	for _, c := range []struct {
		mode, gate            string
		writes, makes, memory bool
	}{
		{mode: "Plan", gate: "Auto"}, {mode: "Plan", gate: "Off"},
		{mode: "Apply", gate: "Off", writes: true, memory: true},
		{mode: "Apply", gate: "Require", writes: true, makes: true}, {mode: "Apply", gate: "Auto", writes: true, makes: true},
	} {
		r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml", "--set", "local.mode="+c.mode+",local.loadGate="+c.gate)
		rights := append(flat(get[rbacv1.Role](r, "Role", "edge-corednsconfig-dns").Rules),
			flat(get[rbacv1.ClusterRole](r, "ClusterRole", "dns:edge-corednsconfig:local").Rules)...)
		writes := slices.ContainsFunc(rights, func(right string) bool {
			return !strings.HasPrefix(right, "get ") && !strings.HasPrefix(right, "list ")
		})
		makes := slices.Contains(rights, "create pods. *") || slices.Contains(rights, "create secrets. *")
		memory := slices.Contains(r.kinds(), "Secret spokedns-corednsconfig")
		if writes != c.writes || makes != c.makes || memory != c.memory {
			t.Errorf("mode %s, load gate %s: writes %t, makes pods or Secrets %t, comes with the Secret %t:\n%s",
				c.mode, c.gate, writes, makes, memory, strings.Join(rights, "\n"))
		}
	}
}

// The Secret in which corednsconfig remembers is made where it may not make it, and its content survives every change of
// the values.
func TestTheMemoryOutlivesUpgrades(t *testing.T) {
	s := startServer(t)
	secrets := s.client.CoreV1().Secrets("kube-system")
	s.namespace("kube-system")
	remember := func(secret *corev1.Secret) { secret.Data = map[string][]byte{"state.json": []byte("{}")} }
	run := func(args ...string) {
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
	own := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "spokedns-corednsconfig"}}
	remember(own)
	if _, err := secrets.Create(t.Context(), own, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	run("install", "edge", "--create-namespace")
	run("upgrade", "edge", "--set", "local.loadGate=Off") // beside the one that the program has made
	if err := secrets.Delete(t.Context(), own.Name, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := helm(t, "install", "other", chartDir(t, "corednsconfig"), "--namespace", namespace, "--kubeconfig", s.api.Kubeconfig,
		"--values", "testdata/corednsconfig/least.yaml", "--no-hooks", "--set", "local.loadGate=Off"); err != nil {
		t.Fatal(err)
	}
	made, err := secrets.Get(t.Context(), own.Name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	remember(made)
	if _, err := secrets.Update(t.Context(), made, metav1.UpdateOptions{FieldManager: "spokedns-corednsconfig"}); err != nil {
		t.Fatal(err)
	}
	run("upgrade", "other", "--set", "local.loadGate=Off,replicas=3")
	run("upgrade", "other")
}

// The real corednsconfig, with the flags of the release and as its account, leads, looks for clusters in every source,
// and says in the status of a DNSForwarding what it found; nothing is denied.
func (s server) letsCorednsconfigLive(t *testing.T) {
	r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/full.yaml", "--set", "discover=1s")
	s.install(r)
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
	part, err := stack.ForTest(t).Start(t.Context(), "corednsconfig", nil, cmd)
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(r.objects, func(u *unstructured.Unstructured) bool { return u.GetKind() == "DNSForwarding" })
	if err := s.api.Apply(t.Context(), r.objects[i]); err != nil {
		t.Fatal(err)
	}
	kind := schema.GroupVersionResource{Group: "dns.spokedns.io", Version: "v1alpha1", Resource: "dnsforwardings"}
	said := false
	for deadline := time.Now().Add(time.Minute); !said && time.Now().Before(deadline); time.Sleep(200 * time.Millisecond) {
		u, err := s.api.Dynamic.Resource(kind).Get(t.Context(), "landscape", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		clusters, _, _ := unstructured.NestedSlice(u.Object, "status", "clusters")
		said = len(clusters) > 0
	}
	log, err := os.ReadFile(part.Log)
	if err != nil {
		t.Fatal(err)
	}
	if !said {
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
		t.Error("the program says neither who leads nor its version")
	}
}

// What "corednsconfig rights" prints for a DNSForwarding is what the chart takes, and gives: to the letter.
func TestTheChartGivesTheRightsToInstall(t *testing.T) {
	program, err := stack.Program(t.Context(), "corednsconfig")
	if err != nil {
		t.Fatal(err)
	}
	printed := func(flags ...string) string {
		t.Helper()
		page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "landscape.md"))
		if err != nil {
			t.Fatal(err)
		}
		_, rest, _ := strings.Cut(string(page), "## external-dns in every cluster")
		_, rest, _ = strings.Cut(rest, "```yaml\n")
		example, _, _ := strings.Cut(rest, "```")
		out, err := exec.CommandContext(t.Context(), program,
			append([]string{"rights", "--forwarding=" + valuesFile(t, example)}, flags...)...).Output()
		if err != nil {
			t.Fatal(err)
		}
		return string(out)
	}
	r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml", "--values", valuesFile(t, printed("--chart-values")))
	theirs := release{t: t}
	for _, u := range parsed(t, printed()).objects {
		if u.GetKind() == "Role" && u.GetNamespace() == "external-dns" {
			theirs.objects = append(theirs.objects, u)
		}
	}
	want := get[rbacv1.Role](theirs, "Role", "spokedns-corednsconfig")
	got := get[rbacv1.Role](r, "Role", "edge-corednsconfig-installs")
	if diff := cmp.Diff(want.Rules, got.Rules); diff != "" || got.Namespace != want.Namespace {
		t.Errorf("in %s: printed -, chart +\n%s", got.Namespace, diff)
	}
	whole := get[rbacv1.ClusterRole](r, "ClusterRole", "dns:edge-corednsconfig:installs")
	if !slices.Contains(flat(whole.Rules), "create namespaces. external-dns") {
		t.Errorf("%q", flat(whole.Rules))
	}
}

func TestTheCorednsconfigChartRefusesWrongValues(t *testing.T) {
	refused(t, "corednsconfig", "testdata/corednsconfig/least.yaml", []wrong{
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
