package charts_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// joinForwarding returns the spec of the DNSForwarding in a release, and its only install.
func joinForwarding(r release) (spec, install map[string]any) {
	i := slices.IndexFunc(r.objects, func(u *unstructured.Unstructured) bool { return u.GetKind() == "DNSForwarding" })
	spec = r.objects[i].Object["spec"].(map[string]any)
	return spec, spec["externalDNS"].(map[string]any)["installs"].([]any)[0].(map[string]any)
}

func TestTheManualShowsTheCenterAndItsDNSForwarding(t *testing.T) {
	page := readFile(t, stack.Root(), "docs", "landscape.md")
	if values := submatches("(?s)```yaml[^\n]*\n(.*?)```", page)[0]; values != readFile(t, exampleFile("landscape-center")) {
		t.Errorf("the page does not begin with the example:\n%s", values)
	}

	page = readFile(t, stack.Root(), "docs", "landscape", "joining.md")
	var documented map[string]any
	if err := yaml.Unmarshal([]byte(submatches("(?s)## The generated DNSForwarding.*?```yaml\n(.*?)```", page)[0]), &documented); err != nil {
		t.Fatal(err)
	}
	r := render(t, chartDir(t, "spokedns"), exampleFile("landscape-center"))
	spec, install := joinForwarding(r)
	unstructured.RemoveNestedField(install, "values", "image", "tag") // the page has no version
	if diff := cmp.Diff(documented["spec"], any(spec)); diff != "" {
		t.Errorf("page -, chart +:\n%s", diff)
	}
}

// Many clusters have their own external-dns in the namespace of that name. Landscapes without the value have joined there.
func TestTheExamplesLeaveTheNamespaceExternalDNSAlone(t *testing.T) {
	dir := chartDir(t, "spokedns")
	for _, example := range []string{"landscape-center", "landscape-openmcp"} {
		if _, install := joinForwarding(render(t, dir, exampleFile(example))); install["namespace"] != "spokedns-external-dns" {
			t.Errorf("%s: the namespace is %v", example, install["namespace"])
		}
	}
	_, install := joinForwarding(render(t, dir, exampleFile("landscape-center"), "--set", "corednsconfig.joinNamespace=null"))
	if got, isSet := install["namespace"]; isSet {
		t.Errorf("without the value, the namespace is %v, want the default of the CRD", got)
	}
}

// Only openMCP keeps kubeconfigs in namespaces that are not known in advance.
func TestOnlyTheExampleForOpenMCPReadsSecretsOfAllNamespaces(t *testing.T) {
	examples, err := filepath.Glob(exampleFile("*"))
	if err != nil {
		t.Fatal(err)
	}
	dir := chartDir(t, "spokedns")
	var got []string
	for _, example := range examples {
		for _, role := range all[rbacv1.ClusterRole](render(t, dir, example), "ClusterRole") {
			if slices.ContainsFunc(role.Rules, func(r rbacv1.PolicyRule) bool { return slices.Contains(r.Resources, "secrets") }) {
				got = append(got, caseName(example))
			}
		}
	}
	if diff := cmp.Diff([]string{"landscape-openmcp"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestClustersOfOpenMCPGetTheSameAsThoseOfTheTutorial(t *testing.T) {
	tutorial, _ := joinForwarding(render(t, chartDir(t, "spokedns"), exampleFile("landscape-center")))
	r := render(t, chartDir(t, "spokedns"), exampleFile("landscape-openmcp"))
	openMCP, _ := joinForwarding(r)
	if diff := cmp.Diff(tutorial, openMCP); diff != "" {
		t.Error(diff)
	}
	args := get[appsv1.Deployment](r, "Deployment", "edge-corednsconfig").Spec.Template.Spec.Containers[0].Args
	if !slices.Contains(args, "--source=OpenMCP") {
		t.Errorf("corednsconfig has %q", args)
	}
}

func TestJoiningClustersFollowTheValuesOfTheCenter(t *testing.T) {
	spec, install := joinForwarding(render(t, chartDir(t, "spokedns"), exampleFile("landscape-center")+","+valuesFile(t, `
global: {spokednsRegistry: "registry.internal:5000/dns"}
centralDNS:
  landscape: {path: /other, zones: [18.172.in-addr.arpa, a.example]}
  etcd: {service: {host: "2001:db8::54"}}
corednsconfig:
  sources: [Local, Kubeconfig]
  imagePullSecrets: [{name: pull}]
  joinForwarding: {mode: Plan}
  joinValues: {config: {names: {exclusive: false}}}
`)))
	text, err := yaml.Marshal(install)
	if err != nil {
		t.Fatal(err)
	}
	oneLine := strings.Join(strings.Fields(string(text)), " ")
	for _, want := range []string{
		"repository: registry.internal:5000/dns/webhook", "secrets: - source: pull target: pull", "imagePullSecrets: - name: pull",
		"zones: - <cluster.name>.a.example externalDNS:", "- https://[2001:db8::54]:2379 prefix: /other", "exclusive: false",
		"clusterSelector: sources: - Kubeconfig - ClusterAPI - OpenMCP",
	} {
		if !strings.Contains(oneLine, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	if spec["mode"] != "Plan" {
		t.Errorf("the mode is %s", spec["mode"])
	}
}

func TestJoiningClustersGetTheGlobalPullSecret(t *testing.T) {
	for _, set := range []string{"global.imagePullSecrets={pull}", "corednsconfig.joinValues.global.imagePullSecrets={pull}"} {
		_, install := joinForwarding(render(t, chartDir(t, "spokedns"), exampleFile("landscape-center"), "--set", set))
		text, err := yaml.Marshal(install)
		if err != nil {
			t.Fatal(err)
		}
		oneLine := strings.Join(strings.Fields(string(text)), " ")
		isUsed := strings.Contains(oneLine, "imagePullSecrets: - name: pull") || strings.Contains(oneLine, "imagePullSecrets: - pull")
		if !isUsed || !strings.Contains(oneLine, "secrets: - source: pull target: pull") {
			t.Errorf("%s: the Secret is not copied, or not used:\n%s", set, text)
		}
	}
}

func TestACenterThatNoClusterCouldJoinIsRefused(t *testing.T) {
	expectRejected(t, "spokedns", exampleFile("landscape-center"), []wrong{
		{`install.centralDNS=false`, "install.centralDNS is false"},
		{`centralDNS.tls.createCA=false`, "corednsconfig.joinCASecret"},
		{`centralDNS.etcd.endpoints=["https://etcd:2379"]`, "tls.createCA is true"},
		{`centralDNS.etcd.service.loadBalancerIP=""`, "centralDNS.etcd.service.loadBalancerIP is empty"},
		{`centralDNS.etcd.service.type="ClusterIP"`, "centralDNS.etcd.service.type is ClusterIP"},
		{`centralDNS.landscape.zones=["18.172.in-addr.arpa"]`, "must have a base domain"},
		{`centralDNS.fullnameOverride="center"`, "must be center"},
		{`corednsconfig.forwardings={"landscape":{"mode":"Plan"}}`, "corednsconfig.joinForwarding"},
	})
}

func TestWithoutJoinCorednsconfigOnlyKeepsAnAccessThatItHasAnyway(t *testing.T) {
	for values, want := range map[string]string{
		"{secretsNamespace: clusters}":              "Join",
		"{join: false}":                             "Leave",
		"{join: false, secretsNamespace: clusters}": "",
		"{join: false, image: {tag: mine}}":         "Leave",
		"{join: false, rbac: {create: false}}":      "",
	} {
		r := render(t, chartDir(t, "spokedns"), exampleFile("landscape-center")+","+valuesFile(t, "corednsconfig: "+values))
		pod, got := get[appsv1.Deployment](r, "Deployment", "edge-corednsconfig").Spec.Template.Spec, ""
		if slices.Contains(pod.Containers[0].Args, "--central-ca=/etc/central-ca") {
			got = "Join"
			if slices.Contains(pod.Containers[0].Env, corev1.EnvVar{Name: "CENTRAL_MODE", Value: "Leave"}) {
				got = "Leave"
			}
		}
		if got != want || (len(pod.Volumes) == 0) != (want == "") {
			t.Errorf("%s: mode %q with %d volumes, want %q", values, got, len(pod.Volumes), want)
		}
	}
}
