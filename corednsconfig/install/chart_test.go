package install_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/charts"
	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

func chart(t testing.TB) *install.Chart {
	t.Helper()
	c, err := install.OpenChart(charts.Webhook, "webhook")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

const minimalValues = `{
	"image": {"repository": "registry.example.org/webhook"},
	"externalDNS": {"txtOwnerId": "<cluster.name>"},
	"config": {"views": [{
		"name": "v", "zones": ["example.org"], "backend": {"rfc2136": {"servers": ["192.0.2.53:53"]}}, "rules": [{"action": "keep"}]
	}]}
}`

// wish returns a valid Wish, after changing its values.
func wish(t testing.TB, change func(values map[string]any)) install.Wish {
	t.Helper()
	values, err := install.Values([]byte(minimalValues), place())
	if err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(values)
	}
	return install.Wish{Namespace: "external-dns", Release: "edge", Values: values}
}

// set returns a change that sets the value at a path such as "externalDNS.policy".
func set(path string, v any) func(map[string]any) {
	return func(values map[string]any) {
		keys := strings.Split(path, ".")
		for _, key := range keys[:len(keys)-1] {
			values = values[key].(map[string]any)
		}
		values[keys[len(keys)-1]] = v
	}
}

func TestRender(t *testing.T) {
	objects, err := chart(t).Render(t.Context(), wish(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	var kinds []string
	for _, u := range objects {
		kinds = append(kinds, u.GetKind()+" "+u.GetNamespace()+"/"+u.GetName())
	}
	for _, want := range []string{
		"Deployment external-dns/edge-webhook", "ClusterRole /external-dns:edge-webhook",
		"ConfigMap external-dns/edge-webhook", "RoleBinding external-dns/edge-webhook-events",
	} {
		if !slices.Contains(kinds, want) {
			t.Errorf("no %s among %q", want, kinds)
		}
	}
}

func TestRenderRejectsInvalidValues(t *testing.T) {
	c := chart(t)
	for name, x := range map[string]struct {
		change func(map[string]any)
		want   string
	}{
		"of another type":      {set("externalDNS.sources", "service"), "sources"},
		"no such value":        {set("externalDNS.polcy", "sync"), "polcy"},
		"not in the enum":      {set("externalDNS.policy", "all"), "policy"},
		"missing":              {set("config", map[string]any{}), "config: must be the webhook's configuration"},
		"without external-dns": {set("companionOnly", true), "values.companionOnly: true"},
		"no YAML":              {set("extraObjects", []any{map[string]any{"a": "{{ fail \"x\" }}"}}), "x"},
	} {
		_, err := c.Render(t.Context(), wish(t, x.change))
		var wrong *install.ValuesError
		if !errors.As(err, &wrong) || !strings.Contains(err.Error(), x.want) {
			t.Errorf("%s: %v: want %q", name, err, x.want)
		}
	}
}

func TestOpenChartRejectsMissingFiles(t *testing.T) {
	if _, err := install.OpenChart(fstest.MapFS{"x/values.yaml": {}}, "x"); err == nil {
		t.Error("a chart without Chart.yaml was accepted")
	}
	if _, err := install.OpenChart(fstest.MapFS{}, "x"); err == nil {
		t.Error("a missing directory was accepted")
	}
}

// TestDigest checks that equal specifications have the same digest, and different ones have another.
func TestDigest(t *testing.T) {
	c := chart(t)
	digest := c.Digest(wish(t, nil))
	const hexDigits = 16
	if again := chart(t).Digest(wish(t, nil)); again != digest || len(digest) != hexDigits {
		t.Errorf("%s and %s", digest, again)
	}

	for name, change := range map[string]func(*install.Wish){
		"values":    func(w *install.Wish) { set("externalDNS.policy", "sync")(w.Values) },
		"namespace": func(w *install.Wish) { w.Namespace = "x" },
		"release":   func(w *install.Wish) { w.Release = "x" },
		"secrets":   func(w *install.Wish) { w.Secrets = []v1alpha1.SecretCopy{{Source: "a", Target: "b"}} },
	} {
		w := wish(t, nil)
		change(&w)
		if c.Digest(w) == digest {
			t.Errorf("the digest is the same with another %s", name)
		}
	}

	files := fstest.MapFS{"webhook/Chart.yaml": {Data: []byte("apiVersion: v2\nname: webhook\nversion: 0.1.0\n")}}
	if small, err := install.OpenChart(files, "webhook"); err != nil || small.Digest(wish(t, nil)) == digest {
		t.Errorf("%v: the digest is the same with another chart", err)
	}
}

// TestRights checks that the permissions include everything that the release's roles grant, that write permissions are
// limited to names, and that only list, in the release's namespace, applies to all resources.
func TestRights(t *testing.T) {
	e := install.New(install.Options{Chart: chart(t)})
	w := wish(t, func(v map[string]any) {
		set("externalDNS.sources", []any{"service", "gateway-httproute"})(v)
		set("config.targets", map[string]any{"site": map[string]any{"wanIP": map[string]any{"namespace": "wan"}}})(v)
	})
	all, err := e.Rights(t.Context(), w)
	if err != nil {
		t.Fatal(err)
	}
	granted := map[permission]bool{}
	for _, r := range all {
		for _, rule := range r.Rules {
			for _, p := range permissionsOf(r.Namespace, rule) {
				granted[p] = true
				checkPermissionIsLimited(t, w, rule, p)
			}
		}
	}
	expectGranted := func(want permission) {
		t.Helper()
		if !granted[want] {
			t.Errorf("missing permission: %+v", want)
		}
	}

	// To create the release's ClusterRole, the engine needs the permissions that it grants.
	objects, err := chart(t).Render(t.Context(), w)
	if err != nil {
		t.Fatal(err)
	}
	for _, u := range objects {
		if u.GetKind() != "ClusterRole" {
			continue
		}
		expectGranted(permission{group: "gateway.networking.k8s.io", resource: "httproutes", verb: "watch"})
		expectGranted(permission{resource: "services", verb: "list"})
		expectGranted(permission{group: "networking.k8s.io", resource: "ingresses", verb: "list"})
	}

	// The target wanIP needs a Role in its own namespace.
	expectGranted(permission{namespace: "wan", group: "rbac.authorization.k8s.io", resource: "roles", verb: "patch"})
	expectGranted(permission{namespace: "wan", resource: "configmaps", verb: "get"})
	// Every release needs these.
	expectGranted(permission{namespace: "external-dns", resource: "pods/proxy", verb: "get"})
	expectGranted(permission{resource: "namespaces", verb: "create"})

	beforeNamespaceExists := install.Whole(w, all)
	for _, r := range beforeNamespaceExists {
		if r.Namespace == w.Namespace {
			t.Errorf("permission in a namespace that does not exist yet: %v", r)
		}
	}
	if joined := install.Join(all, all); len(joined) != len(all) {
		t.Errorf("%d permissions after joining them with themselves, want %d", len(joined), len(all))
	}
}

// permission is one verb for one resource. Without a namespace, it applies to the whole cluster.
type permission struct{ namespace, group, resource, verb string }

func permissionsOf(namespace string, rule rbacv1.PolicyRule) []permission {
	var all []permission
	for _, verb := range rule.Verbs {
		for _, resource := range rule.Resources {
			all = append(all, permission{namespace, rule.APIGroups[0], resource, verb})
		}
	}
	return all
}

// checkPermissionIsLimited checks that a permission of the rule writes only named objects, and has no unexpected wildcard.
func checkPermissionIsLimited(t *testing.T, w install.Wish, rule rbacv1.PolicyRule, p permission) {
	t.Helper()
	writeVerbs := []string{"create", "update", "patch", "delete", "deletecollection", "bind", "escalate", "impersonate", "*"}
	writesAnyName := slices.Contains(writeVerbs, p.verb) && len(rule.ResourceNames) == 0
	if writesAnyName && !mayOmitNames(p, w.Namespace) {
		t.Errorf("%q: %s %s without a name", p.namespace, p.verb, p.resource)
	}
	isWildcard := p.resource == "*" || slices.Contains(rule.APIGroups, "*")
	listsOwnNamespace := p.namespace == w.Namespace && p.verb == "list"
	if isWildcard && !listsOwnNamespace {
		t.Errorf("%q: %s %s", p.namespace, p.verb, p.resource)
	}
}

// mayOmitNames reports whether a write permission cannot be limited to names. Helm stores releases in numbered Secrets, and an API
// server cannot restrict a plain create to a name.
func mayOmitNames(p permission, releaseNamespace string) bool {
	switch p.resource {
	case "secrets":
		return p.namespace == releaseNamespace
	case "leases":
		return p.verb == "create" && p.namespace == releaseNamespace
	case "events":
		return p.verb == "create"
	}
	return false
}

func TestChoose(t *testing.T) {
	match := func(key, value string) *v1alpha1.ClusterSelector {
		return &v1alpha1.ClusterSelector{LabelSelector: metav1.LabelSelector{MatchLabels: map[string]string{key: value}}}
	}
	purpose := func(operator metav1.LabelSelectorOperator, purposes ...string) *v1alpha1.ClusterSelector {
		s := &v1alpha1.ClusterSelector{}
		for _, p := range purposes {
			s.MatchExpressions = append(
				s.MatchExpressions,
				metav1.LabelSelectorRequirement{Key: v1alpha1.PurposeLabelPrefix + p, Operator: operator},
			)
		}
		return s
	}

	installs := []v1alpha1.Install{
		{ClusterSelector: match("region", "eu")},
		{ClusterSelector: &v1alpha1.ClusterSelector{Sources: []v1alpha1.Source{v1alpha1.OpenMCP}}},
		{ClusterSelector: purpose(metav1.LabelSelectorOpDoesNotExist, "mcp", "platform")},
		{ClusterSelector: purpose(metav1.LabelSelectorOpExists, "mcp")},
	}
	for name, c := range map[string]struct {
		source v1alpha1.Source
		labels map[string]string
		want   int // index in installs; -1: none
	}{
		"the first":     {v1alpha1.OpenMCP, map[string]string{"region": "eu"}, 0},
		"by source":     {v1alpha1.OpenMCP, nil, 1},
		"by no purpose": {v1alpha1.Kubeconfig, nil, 2},
		"by a purpose":  {v1alpha1.Kubeconfig, map[string]string{v1alpha1.PurposeLabelPrefix + "mcp": "true"}, 3},
		"none":          {v1alpha1.Kubeconfig, map[string]string{v1alpha1.PurposeLabelPrefix + "platform": "true"}, -1},
	} {
		if got, err := install.Choose(installs, c.source, c.labels); got != c.want || err != nil {
			t.Errorf("%s: %d, %v; want %d", name, got, err, c.want)
		}
	}
	if got, err := install.Choose([]v1alpha1.Install{{}}, v1alpha1.Local, nil); got != 0 || err != nil {
		t.Errorf("without a selector: %d, %v", got, err)
	}

	bad := []v1alpha1.Install{{ClusterSelector: match("region", "us")}, {ClusterSelector: purpose("Near", "x")}}
	got, err := install.Choose(bad, v1alpha1.Local, nil)
	if got != -1 || err == nil || !strings.Contains(err.Error(), "installs[1].clusterSelector") {
		t.Errorf("%d, %v", got, err)
	}
}
