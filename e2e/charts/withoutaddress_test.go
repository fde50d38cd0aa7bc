package charts_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"

	"github.com/spokedns/spokedns/internal/source"
)

const (
	filterValues = "testdata/webhook/without-address.yaml"

	onlyWithAddress = "config.views[0].rules[0].evenWithoutAddress=false"
)

// watched are the parts of a configuration that select objects.
type watched struct {
	Kubernetes         struct{ Kinds, OptionalKinds []string }
	ExternalDNS        struct{ Namespace string }
	ExternalDNSFilters map[string]any
}

// checkedConfig returns the configuration of a release, which must pass --check.
func checkedConfig(r release) (w watched) {
	r.t.Helper()
	program := stack.WebhookProgram(r.t)
	config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
	checkWebhookConfig(r.t, program, config)
	if err := yaml.Unmarshal([]byte(config), &w); err != nil {
		r.t.Fatal(err)
	}
	return w
}

// The webhook gets the filters of external-dns, unless external-dns could have more than the chart knows of.
// A drain excludes all objects.
func TestWebhookGetsTheFiltersOfExternalDNS(t *testing.T) {
	dir := chartDir(t, "webhook")
	want := map[string]any{
		"sources":     []any{"ingress", "service", "gateway-httproute", "traefik-proxy", "openshift-route", "contour-httpproxy"},
		"labelFilter": "dns=public", "annotationFilter": "team in (a, b)", "ingressClasses": []any{"nginx"},
		"serviceTypes": []any{"LoadBalancer"}, "gatewayName": "public", "gatewayNamespace": "infra", "gatewayLabelFilter": "tier=edge",
		"listenerSets": true,
	}
	got := checkedConfig(render(t, dir, filterValues))
	if diff := cmp.Diff(want, got.ExternalDNSFilters); diff != "" || got.ExternalDNS.Namespace != "apps" {
		t.Errorf("in namespace %q: want -, got +:\n%s", got.ExternalDNS.Namespace, diff)
	}
	if diff := cmp.Diff(want, checkedConfig(render(t, dir, filterValues, "--set", onlyWithAddress)).ExternalDNSFilters); diff != "" {
		t.Errorf("without evenWithoutAddress: want -, got +:\n%s", diff)
	}

	want["labelFilter"] = "dns.spokedns.io/drain,!dns.spokedns.io/drain"
	if diff := cmp.Diff(want, checkedConfig(render(t, dir, filterValues, "--set", "drain=true")).ExternalDNSFilters); diff != "" {
		t.Errorf("drain: want -, got +:\n%s", diff)
	}

	for _, other := range []string{"externalDNS.extraArgs[0]=--source=pod", "companionOnly=true,serviceAccount.name=external-dns"} {
		filters := checkedConfig(render(t, dir, filterValues, "--set", onlyWithAddress, "--set", other)).ExternalDNSFilters
		if filters != nil {
			t.Errorf("%s: filters that external-dns may not have: %v", other, filters)
		}
	}
}

// Objects without an address must not get names from annotations that external-dns does not read.
func TestWebhookGetsTheOnlyAnnotationPrefixOfExternalDNS(t *testing.T) {
	dir := chartDir(t, "webhook")
	for value, want := range map[string]any{
		"externalDNS.annotationPrefix=":                            nil,
		"externalDNS.annotationPrefix=dns.example.org/":            nil,
		"externalDNS.annotationPrefix=external-dns.kubernetes.io/": []any{"external-dns.kubernetes.io/"},
		"externalDNS.image.tag=v0.21.0":                            []any{"external-dns.alpha.kubernetes.io/"},
	} {
		got := checkedConfig(render(t, dir, filterValues, "--set", value)).ExternalDNSFilters["annotationPrefixes"]
		if !cmp.Equal(got, want) {
			t.Errorf("%s: the prefixes are %v, want %v", value, got, want)
		}
	}
}

// The webhook would not know a filter in extraArgs, and would publish what it excludes.
func TestFiltersInExtraArgsAreRefused(t *testing.T) {
	var table []wrong
	for _, flag := range []string{
		"--source=crd", "--namespace=a", "--ingress-class=a", "--label-filter=a", "--label-filter", "--annotation-filter=a",
		"--service-type-filter=NodePort", "--gateway-name=a", "--gateway-namespace=a", "--gateway-label-filter=a", "--gateway-listener-sets",
	} {
		table = append(table, wrong{`externalDNS.extraArgs=["` + flag + `"]`, flag + `": must be set by its own value`})
	}
	expectRejected(t, "webhook", filterValues, table)
	dir := chartDir(t, "webhook")
	// These are accepted; render fails the test if they are not.
	render(t, dir, filterValues, "--set-json", `externalDNS.extraArgs=["--domain-filter=example.org"]`)
	render(t, dir, filterValues, "--set", onlyWithAddress, "--set-json", `externalDNS.extraArgs=["--label-filter=a"]`)
}

// The webhook watches the objects of OpenShift and Contour, and may read them, whatever the rules are.
func TestOpenShiftAndContourAreAlwaysRead(t *testing.T) {
	dir := chartDir(t, "webhook")
	for _, mode := range []string{"companionOnly=false", "companionOnly=true,serviceAccount.name=external-dns"} {
		for _, rule := range []string{onlyWithAddress, "config.views[0].rules[0].evenWithoutAddress=true"} {
			r := render(t, dir, filterValues, "--set", mode, "--set", rule)
			kinds := checkedConfig(r).Kubernetes.Kinds
			permissions := flattenRules(get[rbacv1.ClusterRole](r, "ClusterRole", "dns:edge-webhook").Rules)
			for kind, resource := range map[string]string{"route": "routes.route.openshift.io", "httpproxy": "httpproxies.projectcontour.io"} {
				if !slices.Contains(kinds, kind) {
					t.Errorf("%s %s: kinds %q", mode, rule, kinds)
				}
				for _, verb := range []string{"get", "list", "watch"} {
					if !slices.Contains(permissions, verb+" "+resource+" *") {
						t.Errorf("%s %s: may not %s %s", mode, rule, verb, resource)
					}
				}
			}
		}
	}
}

func TestOwnRolesMayLackTheOptionalKinds(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), filterValues, "--set", "rbac.create=false,externalDNS.sources={ingress,openshift-route}")
	got := checkedConfig(r).Kubernetes
	if !slices.Equal(got.Kinds, []string{"ingress"}) || !slices.Equal(got.OptionalKinds, []string{"route"}) {
		t.Errorf("got %+v", got)
	}
}

func TestHeartbeatHasItsPermissionWithEverySource(t *testing.T) {
	dir := chartDir(t, "webhook")
	for _, s := range source.All() {
		r := render(t, dir, filterValues, "--set", "config.heartbeat=true,externalDNS.sources={"+s.Name+"}")
		permissions := flattenRules(get[rbacv1.ClusterRole](r, "ClusterRole", "dns:edge-webhook").Rules)
		if !slices.Contains(permissions, "get namespaces. kube-system") {
			t.Errorf("%s: got %q", s.Name, permissions)
		}
	}
}

// For a target that follows an object, the webhook may read only that object.
func TestRolesOfTargetsThatFollowAnObject(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), filterValues)
	checkedConfig(r) // fails the test if the webhook refuses the targets
	for target, want := range map[string]struct{ namespace, object string }{
		"edge": {"traefik", "services. traefik"}, "public": {"infra", "gateways.gateway.networking.k8s.io public"},
	} {
		name := "edge-webhook-target-" + target
		role := get[rbacv1.Role](r, "Role", name)
		binding := get[rbacv1.RoleBinding](r, "RoleBinding", name)
		diff := cmp.Diff([]string{"get " + want.object, "list " + want.object, "watch " + want.object}, flattenRules(role.Rules))
		if diff != "" || role.Namespace != want.namespace {
			t.Errorf("%s in %s: want -, got +:\n%s", name, role.Namespace, diff)
		}
		subjects := []rbacv1.Subject{{Kind: "ServiceAccount", Name: "edge-webhook", Namespace: namespace}}
		bindsRole := binding.Namespace == want.namespace && binding.RoleRef.Name == name
		if !bindsRole || !slices.Equal(binding.Subjects, subjects) {
			t.Errorf("binding %+v", binding)
		}
	}
}
