package charts_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// documented are the rules of a ClusterRole or Role that a page of docs shows.
func documented(t *testing.T, page, name string) []rbacv1.PolicyRule {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(stack.Root(), "docs", page))
	if err != nil {
		t.Fatal(err)
	}
	for block := range strings.SplitSeq(string(text), "```") {
		code, isYAML := strings.CutPrefix(block, "yaml\n")
		if !isYAML {
			continue
		}
		role := &rbacv1.ClusterRole{}
		if err := yaml.Unmarshal([]byte(code), role); err == nil && strings.HasSuffix(role.Kind, "Role") && role.Name == name {
			return role.Rules
		}
	}
	t.Fatalf("docs/%s shows no role %s", page, name)
	return nil
}

// flattenRules returns the rules as a sorted list of "verb resource.group name".
func flattenRules(rules []rbacv1.PolicyRule) (out []string) {
	for _, r := range rules {
		names := r.ResourceNames
		if len(names) == 0 {
			names = []string{"*"}
		}
		for _, group := range r.APIGroups {
			for _, resource := range r.Resources {
				for _, name := range names {
					for _, verb := range r.Verbs {
						out = append(out, strings.Join([]string{verb, resource + "." + group, name}, " "))
					}
				}
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// The values enable every kind that rules can match.
func TestWebhookPermissionsMatchTheDocs(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/full.yaml")
	role := get[rbacv1.ClusterRole](r, "ClusterRole", "dns:dns-everything")
	if diff := cmp.Diff(flattenRules(documented(t, "kubernetes.md", "spokedns-webhook")), flattenRules(role.Rules)); diff != "" {
		t.Errorf("documented -, chart +:\n%s", diff)
	}

	site := get[rbacv1.Role](r, "Role", "dns-everything-target-site")
	diff := cmp.Diff(flattenRules(documented(t, "kubernetes.md", "spokedns-wan-ip")), flattenRules(site.Rules))
	if diff != "" || site.Namespace != "wan" {
		t.Errorf("in %s: documented -, chart +:\n%s", site.Namespace, diff)
	}

	lab := get[rbacv1.Role](r, "Role", "dns-everything-target-lab_2")
	diff = cmp.Diff([]string{"get configmaps. lab-address", "list configmaps. lab-address", "watch configmaps. lab-address"},
		flattenRules(lab.Rules))
	if diff != "" || lab.Namespace != namespace {
		t.Errorf("in %s:\n%s", lab.Namespace, diff)
	}

	events := get[rbacv1.Role](r, "Role", "dns-everything-events")
	diff = cmp.Diff([]string{"create events. *", "get pods. *"}, flattenRules(events.Rules))
	if diff != "" || events.Namespace != namespace {
		t.Errorf("in %s:\n%s", events.Namespace, diff)
	}
}

func TestPermissionsForDNSNamesMatchTheDocs(t *testing.T) {
	const name = "dns:dns-webhook:dnsnames"
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set", "fullnameOverride=dns-webhook")
	role := get[rbacv1.ClusterRole](r, "ClusterRole", name)
	if diff := cmp.Diff(flattenRules(documented(t, "kubernetes.md", name)), flattenRules(role.Rules)); diff != "" {
		t.Errorf("documented -, chart +:\n%s", diff)
	}
	want := []string{"get dnsnames.dns.spokedns.io *", "list dnsnames.dns.spokedns.io *", "watch dnsnames.dns.spokedns.io *"}
	if diff := cmp.Diff(want, flattenRules(get[rbacv1.ClusterRole](r, "ClusterRole", name+"-view").Rules)); diff != "" {
		t.Errorf("for teams: want -, got +:\n%s", diff)
	}
}

// With the registry crd, external-dns stores ownership in DNSRecords of its own namespace.
func TestTheCRDRegistryGetsItsPermissions(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set", "externalDNS.registry=crd")
	role := get[rbacv1.Role](r, "Role", "edge-webhook-registry")
	var want []string
	for _, verb := range []string{"create", "delete", "get", "list", "update", "watch"} {
		want = append(want, verb+" dnsrecords.externaldns.k8s.io *")
	}
	want = append(want, "get dnsrecords/status.externaldns.k8s.io *", "update dnsrecords/status.externaldns.k8s.io *")
	slices.Sort(want)
	if diff := cmp.Diff(want, flattenRules(role.Rules)); diff != "" || role.Namespace != namespace {
		t.Errorf("in %s: want -, got +:\n%s", role.Namespace, diff)
	}
}

// Each source adds only the permissions that it needs.
func TestPermissionsDependOnTheSources(t *testing.T) {
	read := func(resources ...string) (out []string) {
		for _, resource := range resources {
			for _, verb := range []string{"get", "list", "watch"} {
				out = append(out, verb+" "+resource+" *")
			}
		}
		slices.Sort(out)
		return out
	}
	const gateway, istio = ".gateway.networking.k8s.io", ".networking.istio.io"
	for source, want := range map[string]struct{ webhook, externalDNS []string }{
		"ingress": {
			webhook:     read("ingresses.networking.k8s.io", "ingressclasses.networking.k8s.io"),
			externalDNS: read("ingresses.networking.k8s.io"),
		},
		"service": {
			webhook:     read("services."),
			externalDNS: read("services.", "pods.", "nodes.", "endpointslices.discovery.k8s.io"),
		},
		"node": {externalDNS: read("nodes.")},
		"crd": {
			webhook:     read("dnsendpoints.externaldns.k8s.io"),
			externalDNS: append(read("dnsendpoints.externaldns.k8s.io"), "update dnsendpoints/status.externaldns.k8s.io *"),
		},
		"gateway-httproute": {
			webhook: read(
				"namespaces.", "gateways"+gateway, "listenersets"+gateway, "httproutes"+gateway, "xlistenersets.gateway.networking.x-k8s.io",
			),
			externalDNS: read("gateways"+gateway, "httproutes"+gateway, "namespaces."),
		},
		"istio-gateway": {
			webhook:     read("services.", "ingresses.networking.k8s.io", "ingressclasses.networking.k8s.io", "gateways"+istio),
			externalDNS: read("services.", "ingresses.networking.k8s.io", "gateways"+istio),
		},
		"openshift-route": {webhook: read("routes.route.openshift.io"), externalDNS: read("routes.route.openshift.io")},
	} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set", "rbac.dnsNames=false,externalDNS.sources={"+source+"}")
		got := map[string][]string{}
		for _, role := range all[rbacv1.ClusterRole](r, "ClusterRole") {
			got[role.Name] = flattenRules(role.Rules)
		}
		wantByRole := map[string][]string{"dns:edge-webhook:external-dns": want.externalDNS}
		if want.webhook != nil {
			want.webhook = append(want.webhook, "create events. *") // on the objects that the webhook reads
		}
		wantByRole["dns:edge-webhook"] = append(want.webhook, "get namespaces. kube-system") // for heartbeats
		for _, permissions := range wantByRole {
			slices.Sort(permissions)
		}
		if diff := cmp.Diff(wantByRole, got); diff != "" {
			t.Errorf("%s: want -, got +:\n%s", source, diff)
		}
	}
}

// SECURITY.md warns that the filter of external-dns is no restriction of the service account.
func TestPermissionsApplyToAllNamespacesDespiteTheFilter(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set", "externalDNS.namespace=shop")
	for _, name := range []string{"dns:edge-webhook", "dns:edge-webhook:external-dns"} {
		role := get[rbacv1.ClusterRoleBinding](r, "ClusterRoleBinding", name).RoleRef.Name
		got := flattenRules(get[rbacv1.ClusterRole](r, "ClusterRole", role).Rules)
		if !slices.Contains(got, "list ingresses.networking.k8s.io *") {
			t.Errorf("%s cannot list the Ingresses of all namespaces: %q", name, got)
		}
	}
}

// Pods often have credentials in their variables. external-dns reads pods and nodes only for some types of Services.
func TestPermissionsDependOnTheServiceTypes(t *testing.T) {
	for set, want := range map[string]struct{ pods, nodes bool }{
		"{LoadBalancer,ExternalName}": {pods: false, nodes: false},
		"{ClusterIP}":                 {pods: true, nodes: false},
		"{NodePort}":                  {pods: true, nodes: true},
		"{LoadBalancer},externalDNS.extraArgs[0]=--service-type-filter=NodePort": {pods: true, nodes: true},
	} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set", "externalDNS.serviceTypes="+set)
		got := flattenRules(get[rbacv1.ClusterRole](r, "ClusterRole", "dns:edge-webhook:external-dns").Rules)
		listsPods := slices.Contains(got, "list pods. *")
		listsNodes := slices.Contains(got, "list nodes. *")
		if listsPods != want.pods || listsNodes != want.nodes {
			t.Errorf("%s: %q, want %+v", set, got, want)
		}
	}
}
