package charts_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/restmapper"

	"github.com/spokedns/spokedns/e2e/stack"
)

// server is an API server with our CRDs. Its namespaces admit only restricted pods.
type server struct {
	*testing.T
	api    *stack.APIServer
	client *kubernetes.Clientset
	mapper *restmapper.DeferredDiscoveryRESTMapper
}

func startServer(t *testing.T) server {
	t.Helper()
	api, err := stack.ForTest(t).APIServer(t.Context(), stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	definitions, err := filepath.Glob(filepath.Join(stack.Root(), "charts", "*", "crds", "*.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if err := api.ApplyCRDs(t.Context(), definitions...); err != nil {
		t.Fatal(err)
	}

	s := server{T: t, api: api}
	if s.client, err = kubernetes.NewForConfig(api.Config); err != nil {
		t.Fatal(err)
	}
	finder, err := discovery.NewDiscoveryClientForConfig(api.Config)
	if err != nil {
		t.Fatal(err)
	}
	s.mapper = restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(finder))
	return s
}

// on returns the same server for a subtest.
func (s server) on(t *testing.T) server {
	s.T = t
	return s
}

// ensureNamespace creates a namespace that admits restricted pods only.
func (s server) ensureNamespace(name string) {
	s.Helper()
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{
		"pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/enforce-version": "latest",
	}}}
	_, err := s.client.CoreV1().Namespaces().Create(s.Context(), ns, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		s.Fatal(err)
	}
}

// ensureAccount creates a ServiceAccount, without which the server admits no pod that uses it.
func (s server) ensureAccount(namespace, name string) {
	s.Helper()
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name}}
	_, err := s.client.CoreV1().ServiceAccounts(namespace).Create(s.Context(), account, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		s.Fatal(err)
	}
}

// resource returns the client for objects of u's kind.
func (s server) resource(u *unstructured.Unstructured) dynamic.ResourceInterface {
	s.Helper()
	gvk := u.GroupVersionKind()
	mapping, err := s.mapper.RESTMapping(gvk.GroupKind(), gvk.Version)
	if err != nil {
		s.Fatal(err)
	}
	if mapping.Scope.Name() == meta.RESTScopeNameRoot {
		return s.api.Dynamic.Resource(mapping.Resource)
	}
	at := u.GetNamespace()
	if at == "" {
		at = namespace // as helm does
	}
	return s.api.Dynamic.Resource(mapping.Resource).Namespace(at)
}

// applyThirdPartyCRDs applies the CRDs of the Prometheus operator, cert-manager and External Secrets.
func (s server) applyThirdPartyCRDs() {
	s.Helper()
	inModule := func(path string, elements ...string) string {
		return filepath.Join(append([]string{moduleDir(s.T, "tools/crds", path)}, elements...)...)
	}
	operator := inModule("github.com/prometheus-operator/prometheus-operator", "example", "prometheus-operator-crd")
	if err := s.api.ApplyCRDs(s.Context(),
		filepath.Join(operator, "monitoring.coreos.com_servicemonitors.yaml"),
		filepath.Join(operator, "monitoring.coreos.com_prometheusrules.yaml"),
		inModule("github.com/cert-manager/cert-manager", "deploy", "crds", "cert-manager.io_certificates.yaml"),
		inModule("github.com/external-secrets/external-secrets", "config", "crds", "bases", "external-secrets.io_externalsecrets.yaml"),
	); err != nil {
		s.Fatal(err)
	}
}

// acceptsObjects submits every object of a release as a dry run: with server-side apply, and with strict creation, which rejects unknown
// fields.
func (s server) acceptsObjects(r release) {
	s.Helper()
	for _, u := range r.objects {
		if u.GetNamespace() != "" {
			s.ensureNamespace(u.GetNamespace())
		}
		if account, _, _ := unstructured.NestedString(u.Object, "spec", "serviceAccountName"); account != "" {
			s.ensureAccount(u.GetNamespace(), account)
		}
		resource := s.resource(u)
		dry := []string{metav1.DryRunAll}
		if _, err := resource.Apply(s.Context(), u.GetName(), u, metav1.ApplyOptions{FieldManager: "helm", DryRun: dry}); err != nil {
			s.Errorf("apply %s %s: %v", u.GetKind(), u.GetName(), err)
		}
		_, err := resource.Create(s.Context(), u, metav1.CreateOptions{DryRun: dry, FieldValidation: metav1.FieldValidationStrict})
		if err != nil && !apierrors.IsAlreadyExists(err) {
			s.Errorf("create %s %s: %v", u.GetKind(), u.GetName(), err)
		}
	}
}

// pods returns a pod for each workload of a release.
func pods(r release) (out []*corev1.Pod) {
	add := func(name, namespace string, template corev1.PodTemplateSpec) {
		pod := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
		pod.Name, pod.Namespace = name, namespace
		out = append(out, pod)
	}
	for _, o := range all[appsv1.Deployment](r, "Deployment") {
		add(o.Name, o.Namespace, o.Spec.Template)
	}
	for _, o := range all[appsv1.StatefulSet](r, "StatefulSet") {
		for _, claim := range o.Spec.VolumeClaimTemplates { // as its controller does
			source := corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name}}
			o.Spec.Template.Spec.Volumes = append(o.Spec.Template.Spec.Volumes, corev1.Volume{Name: claim.Name, VolumeSource: source})
		}
		add(o.Name, o.Namespace, o.Spec.Template)
	}
	for _, o := range all[batchv1.Job](r, "Job") {
		add(o.Name, o.Namespace, o.Spec.Template)
	}
	return out
}

// admitsPods checks that every pod of a release meets the restricted Pod Security Standard.
func (s server) admitsPods(r release) {
	s.Helper()
	for _, pod := range pods(r) {
		s.ensureNamespace(pod.Namespace)
		if pod.Spec.ServiceAccountName == "" {
			pod.Spec.ServiceAccountName = "default"
		}
		s.ensureAccount(pod.Namespace, pod.Spec.ServiceAccountName)
		create := func(pod *corev1.Pod) error {
			_, err := s.client.CoreV1().Pods(pod.Namespace).Create(s.Context(), pod, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
			return err
		}
		if err := create(pod); err != nil {
			s.Errorf("pod of %s: %v", pod.Name, err)
		}

		// To show that admission is active, the same pod must be rejected without its security context.
		loose := pod.DeepCopy()
		loose.Spec.Containers[0].SecurityContext = nil
		if err := create(loose); err == nil || !strings.Contains(err.Error(), "violates PodSecurity") {
			s.Errorf("a pod of %s without a security context is admitted: %v", pod.Name, err)
		}
	}
}

// These subtests only make dry runs, so they share one API server with all CRDs.
func TestAPIServerAcceptsCharts(t *testing.T) {
	s := startServer(t)
	s.applyThirdPartyCRDs()
	s.ensureNamespace(namespace)
	t.Run("every release", func(t *testing.T) { s.on(t).acceptsEveryRelease(t) })
	t.Run("unknown fields", func(t *testing.T) { s.on(t).refusesUnknownFields(t) })
	t.Run("documented values", func(t *testing.T) { s.on(t).acceptsDocumentedValues(t) })
	t.Run("kustomize overlays", func(t *testing.T) { s.on(t).acceptsKustomizeOverlays(t) })
	t.Run("kubeconform", func(t *testing.T) { s.on(t).agreesWithKubeconform(t) })
}

func (s server) acceptsEveryRelease(t *testing.T) {
	seen := map[string]bool{}
	everyCase(t, func(t *testing.T, _, dir, values string) {
		r := render(t, dir, values)
		s.on(t).acceptsObjects(r)
		s.on(t).admitsPods(r)
		for _, u := range r.objects {
			seen[u.GetKind()] = true
		}
	})
	for _, kind := range []string{"ServiceMonitor", "PrometheusRule", "Certificate", "ExternalSecret", "DNSForwarding"} {
		if !seen[kind] {
			t.Errorf("no release has a %s", kind)
		}
	}
}

// The test shows that field validation is active, also for third-party kinds.
func (s server) refusesUnknownFields(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/full.yaml")
	tried := 0
	for _, u := range r.objects {
		spec, ok := u.Object["spec"].(map[string]any)
		if !ok {
			continue
		}
		tried++
		spec["spokednsKnowsNothing"] = "x"
		_, err := s.resource(u).Create(t.Context(), u,
			metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}, FieldValidation: metav1.FieldValidationStrict})
		if err == nil || !strings.Contains(err.Error(), "spokednsKnowsNothing") {
			t.Errorf("%s %s with an unknown field: %v", u.GetKind(), u.GetName(), err)
		}
	}
	const minObjects = 6 // fewer would mean that the loop skips too much
	if tried < minObjects {
		t.Errorf("only %d objects were tried", tried)
	}
}

// applyRBAC applies a release's service accounts, RBAC objects and admission policies.
func (s server) applyRBAC(r release) {
	s.Helper()
	for _, u := range r.objects {
		if !slices.Contains([]string{
			"ServiceAccount", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding",
			"ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding",
		}, u.GetKind()) {
			continue
		}
		if u.GetNamespace() != "" {
			s.ensureNamespace(u.GetNamespace())
		}
		if _, err := s.resource(u).Apply(s.Context(), u.GetName(), u, metav1.ApplyOptions{FieldManager: "helm", Force: true}); err != nil {
			s.Fatal(err)
		}
	}
}

// kubeconfig is a file with a token of the service account.
func (s server) kubeconfig(account string) string {
	s.Helper()
	path, err := s.api.AccountConfig(s.Context(), namespace, account)
	if err != nil {
		s.Fatal(err)
	}
	return path
}

// Each program runs with only the permissions of its release's service account.
func TestChartPermissionsSuffice(t *testing.T) {
	s := startServer(t)
	s.ensureNamespace(namespace)
	t.Run("webhook and external-dns", func(t *testing.T) { s.on(t).runsWebhookAndExternalDNS(t) })
	t.Run("ipcontroller", func(t *testing.T) { s.on(t).runsIPController(t) })
	t.Run("corednsconfig", func(t *testing.T) { s.on(t).runsCorednsconfig(t) })
	t.Run("zonecontroller", func(t *testing.T) { s.on(t).runsZonecontroller(t) })
}

// The test checks that the release's service account can read everything that both programs need.
func (s server) runsWebhookAndExternalDNS(t *testing.T) {
	s.applySourceCRDs()
	externalDNS, err := stack.Tool("external-dns-v0.24")
	if err != nil {
		t.Fatal(err)
	}
	webhook := stack.WebhookProgram(t)

	for _, source := range []string{
		"service", "ingress", "node", "pod", "crd", "gateway-httproute", "gateway-grpcroute", "gateway-tlsroute",
		"gateway-tcproute", "gateway-udproute", "istio-gateway", "istio-virtualservice", "traefik-proxy",
		// These cases restrict the source "service" to one type of Service.
		"service:LoadBalancer", "service:ClusterIP", "service:NodePort",
	} {
		t.Run(source, func(t *testing.T) {
			s := s.on(t)
			source, serviceType, isNarrowed := strings.Cut(source, ":")
			set := "externalDNS.sources={" + source + "}"
			if isNarrowed {
				set += ",externalDNS.serviceTypes={" + serviceType + "}"
			}
			r := render(t, chartDir(t, "webhook"), "testdata/webhook/etcd.yaml", "--set", set)
			s.applyRBAC(r)
			kubeconfig := s.kubeconfig("edge-webhook")

			pod := get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec
			args := argsForOneRunWithoutWebhook(pod.Containers[0].Args, kubeconfig)
			log, err := exec.CommandContext(t.Context(), externalDNS, args...).CombinedOutput()
			if err != nil || bytes.Contains(log, []byte("forbidden")) {
				t.Errorf("external-dns: %v\n%s", err, log)
			}

			w, err := stack.ForTest(t).Webhook(t.Context(), stack.WebhookConfig{
				Program: webhook, ConfigYAML: get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"], Kubeconfig: kubeconfig,
				Env: []string{"POD_NAMESPACE=" + namespace, "STATE_LEASE=edge-webhook"},
			})
			if err != nil {
				t.Fatal(err)
			}
			// The webhook must use all its read permissions, and need no others. It can be ready just before it logs its last watch.
			var output []byte
			if err := stack.Eventually(t.Context(), stack.Patience, func(context.Context) (err error) {
				output, err = os.ReadFile(w.Log)
				return errors.Join(err, checkReadPermissionsInUse(r, string(output)))
			}); err != nil {
				t.Error(err)
			}
			if strings.Contains(string(output), "level=WARN") {
				t.Errorf("the webhook warns:\n%s", output)
			}
		})
	}
}

// applySourceCRDs applies the CRDs of the kinds that external-dns's sources read.
func (s server) applySourceCRDs() {
	s.Helper()
	// external-dns reads an experimental version of UDPRoutes, but the oldest API server rejects the Gateways of that channel.
	standard, standardErr := stack.GatewayAPICRDs("standard")
	experimental, experimentalErr := stack.GatewayAPICRDs("experimental")
	if err := cmp.Or(standardErr, experimentalErr); err != nil {
		s.Fatal(err)
	}
	crds, _ := filepath.Glob(filepath.Join(standard, "*.yaml")) // the pattern is valid
	udpRoutes := slices.IndexFunc(crds, func(file string) bool { return strings.HasSuffix(file, "_udproutes.yaml") })
	crds[udpRoutes] = filepath.Join(experimental, filepath.Base(crds[udpRoutes]))
	for _, find := range []func() (string, error){stack.DNSEndpointCRD, stack.IstioCRDs, stack.TraefikCRDs} {
		path, err := find()
		if err != nil {
			s.Fatal(err)
		}
		crds = append(crds, path)
	}
	if err := s.api.ApplyCRDs(s.Context(), crds...); err != nil {
		s.Fatal(err)
	}
}

// argsForOneRunWithoutWebhook changes the chart's arguments of external-dns, so that it synchronizes once, to a zone in its own memory.
func argsForOneRunWithoutWebhook(chartArgs []string, kubeconfig string) []string {
	args := slices.DeleteFunc(slices.Clone(chartArgs), func(a string) bool {
		return strings.HasPrefix(a, "--webhook-") || strings.HasPrefix(a, "--metrics-")
	})
	providerFlag := slices.Index(args, "--provider=webhook")
	args[providerFlag] = "--provider=inmemory"
	return append(args, "--kubeconfig="+kubeconfig, "--once", "--metrics-address=127.0.0.1:0", "--inmemory-zone=example.org")
}

// checkReadPermissionsInUse checks that the webhook's log names each resource that it may read.
func checkReadPermissionsInUse(r release, output string) error {
	for _, role := range all[rbacv1.ClusterRole](r, "ClusterRole") {
		if strings.HasSuffix(role.Name, ":external-dns") || strings.Contains(role.Name, ":dnsnames") {
			continue // TestATeamReadsItsOwnDNSNames uses the roles for DNSNames
		}
		for _, resource := range readableResources(role.Rules) {
			if strings.HasSuffix(resource, ".x-k8s.io") {
				continue // the Gateway API has moved these kinds to another group, so the server has no CRD for them
			}
			if !strings.Contains(output, "resource="+resource+" state=") {
				return fmt.Errorf("the webhook may read %s, and does not:\n%s", resource, output)
			}
		}
	}
	return nil
}

// readableResources returns the resources for which the rules allow more than creating, such as "services" or
// "ingresses.networking.k8s.io".
func readableResources(rules []rbacv1.PolicyRule) (resources []string) {
	for _, rule := range rules {
		isForIdentity := slices.Equal(rule.ResourceNames, []string{"kube-system"}) // it is read once, and not watched
		if slices.Equal(rule.Verbs, []string{"create"}) || isForIdentity {
			continue
		}
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				resources = append(resources, schema.GroupResource{Group: group, Resource: resource}.String())
			}
		}
	}
	return resources
}
