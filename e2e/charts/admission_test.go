package charts_test

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// creation is an object that an account tries to create. refusal is a part of the error, or empty if the object must be admitted.
type creation struct{ object, refusal string }

func (c creation) decode(t *testing.T) *unstructured.Unstructured {
	t.Helper()
	u := &unstructured.Unstructured{}
	if err := yaml.UnmarshalStrict([]byte(c.object), &u.Object); err != nil {
		t.Fatal(err)
	}
	return u
}

// creationsInKubeSystem returns what corednsconfig creates there, and the same objects with a field that would give it more permissions.
func creationsInKubeSystem() []creation {
	const node, secrets = "access to its node", "may not use Secrets"
	pod := func(account, spec, container string) string {
		return fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: spokedns-trial-a, namespace: kube-system},
spec: {serviceAccountName: %s, containers: [{name: coredns, image: coredns, %s}], %s}}`, account, container, spec)
	}
	const secret = `{apiVersion: v1, kind: Secret, type: %s,
metadata: {name: spokedns-corednsconfig, namespace: kube-system, annotations: {kubernetes.io/service-account.name: powerful}}}`
	const configMap = `{apiVersion: v1, kind: ConfigMap, metadata: {name: %s, namespace: kube-system}}`
	return []creation{
		{pod("powerful", "", ""), "must have the ServiceAccount"},
		{pod("coredns", "", ""), ""},
		{pod("coredns", "volumes: [{name: a, configMap: {name: a}}, {name: b, emptyDir: {}}]",
			"env: [{name: A, value: a}], securityContext: {capabilities: {add: [NET_BIND_SERVICE], drop: [ALL]}}"), ""},
		{pod("coredns", "hostNetwork: true", ""), node},
		{pod("coredns", "hostPID: true", ""), node},
		{pod("coredns", "volumes: [{name: a, hostPath: {path: /a}}]", ""), node},
		{pod("coredns", "initContainers: [{name: a, image: a, securityContext: {privileged: true}}]", ""), node},
		{pod("coredns", "", "securityContext: {capabilities: {add: [SYS_ADMIN]}}"), node},
		{pod("coredns", "volumes: [{name: a, secret: {secretName: a}}]", ""), secrets},
		{pod("coredns", "volumes: [{name: a, projected: {sources: [{secret: {name: a}}]}}]", ""), secrets},
		{pod("coredns", "", "envFrom: [{secretRef: {name: a}}]"), secrets},
		{pod("coredns", "", "env: [{name: A, valueFrom: {secretKeyRef: {name: a, key: a}}}]"), secrets},
		{fmt.Sprintf(secret, "Opaque"), ""},
		{fmt.Sprintf(secret, "kubernetes.io/service-account-token"), "may not create tokens"},
		{fmt.Sprintf(secret, "bootstrap.kubernetes.io/token"), "may not create tokens"},
		{fmt.Sprintf(configMap, "spokedns-trial-a-0"), ""},
		{fmt.Sprintf(configMap, "coredns-custom"), ""},
		{fmt.Sprintf(configMap, "aws-auth"), "must have dns in its name"},
	}
}

// The permissions are those of the tutorial, and those of the chart's default values.
func TestCorednsconfigCannotGainPermissions(t *testing.T) {
	s := startServer(t)
	s.ensureNamespace(namespace)
	for _, account := range []string{"coredns", "powerful"} {
		s.ensureAccount("kube-system", account)
	}

	program, err := stack.Program(t.Context(), "corednsconfig")
	if err != nil {
		t.Fatal(err)
	}
	forwarding := submatches("(?s)## The generated DNSForwarding.*?```yaml\n(.*?)```", readFile(t, stack.Root(), "docs/landscape/joining.md"))
	printed, err := exec.CommandContext(t.Context(), program, "rights", "--namespace=dns", "--forwarding="+yamlFile(t, forwarding[0])).Output()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.api.ApplyYAML(t.Context(), string(printed)); err != nil {
		t.Fatal(err)
	}
	const deployment = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: external-dns-webhook, namespace: spokedns-external-dns},
spec: {selector: {matchLabels: {a: a}}, template: {metadata: {labels: {a: a}}, spec: {containers: [{name: a, image: a}], volumes: [%s]}}}}`
	s.expectCreations("spokedns-corednsconfig", append(creationsInKubeSystem(),
		creation{fmt.Sprintf(deployment, "{name: a, secret: {secretName: etcd-client}}"), ""},
		creation{fmt.Sprintf(deployment, "{name: a, hostPath: {path: /a}}"), "access to its node"},
	))

	r := render(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml")
	s.applyRBAC(r)
	s.expectCreations("edge-corednsconfig", creationsInKubeSystem())

	// The policies do not concern other users.
	for _, c := range creationsInKubeSystem() {
		u := c.decode(t)
		if _, err := s.resource(u).Create(t.Context(), u, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}); err != nil {
			t.Errorf("as an administrator: %v", err)
		}
	}
}

func TestTheAdmissionPolicyComesWithThePermissionToCreatePods(t *testing.T) {
	for set, want := range map[string]bool{
		"local.loadGate=Auto": true, "local.loadGate=Off": false, "local.mode=Plan": false, "sources={Kubeconfig}": false,
		"local.admissionPolicy=false": false, "local.admissionPolicy=null": true,
	} {
		text, err := manifest(t, chartDir(t, "corednsconfig"), "testdata/corednsconfig/least.yaml", "--set", set)
		if err != nil || strings.Contains(text, "ValidatingAdmissionPolicyBinding") != want {
			t.Errorf("%s: want the policy: %t (error: %v)", set, want, err)
		}
	}
}

// expectCreations makes dry runs as a ServiceAccount. It waits for each result, because new roles and policies apply with a delay.
func (s server) expectCreations(account string, creations []creation) {
	s.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", s.kubeconfig(account))
	if err != nil {
		s.Fatal(err)
	}
	client, err := dynamic.NewForConfig(config)
	if err != nil {
		s.Fatal(err)
	}
	for _, c := range creations {
		u := c.decode(s.T)
		resource := u.GroupVersionKind().GroupVersion().WithResource(strings.ToLower(u.GetKind()) + "s")
		options := metav1.ApplyOptions{FieldManager: "test", DryRun: []string{metav1.DryRunAll}}
		err := stack.Eventually(s.Context(), stack.Patience, func(ctx context.Context) (err error) {
			if objects := client.Resource(resource).Namespace(u.GetNamespace()); u.GetKind() == "Deployment" {
				_, err = objects.Apply(ctx, u.GetName(), u, options) // the permission has a name, which only an apply can use
			} else {
				_, err = objects.Create(ctx, u, metav1.CreateOptions{DryRun: options.DryRun})
			}
			if got := fmt.Sprint(err); (err == nil) != (c.refusal == "") || !strings.Contains(got, c.refusal) {
				return fmt.Errorf("%s creates %s: got %s, want %q", account, c.object, got, c.refusal)
			}
			return nil
		})
		if err != nil {
			s.Fatal(err)
		}
	}
}
