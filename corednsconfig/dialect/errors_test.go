package dialect_test

import (
	"context"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

func to(addr string) []netip.AddrPort {
	return []netip.AddrPort{netip.AddrPortFrom(netip.MustParseAddr(addr), 53)}
}

// TestInvalidForwards checks for every kind of cluster that invalid zones and upstreams are rejected.
func TestInvalidForwards(t *testing.T) {
	kinds := []string{"kubeadm", "kubeadm-nodelocal", "aks", "openshift", "gke-standard", "rke2", "rke2-adjusted", "eks-addon"}
	clusterDNSAddress := map[string]string{
		"kubeadm": "10.96.0.10", "kubeadm-nodelocal": "169.254.20.10", "aks": "10.0.0.10", "openshift": "172.30.0.10",
		"gke-standard": "34.118.224.10", "rke2": "10.43.0.10", "rke2-adjusted": "10.43.0.10", "eks-addon": "172.20.0.10",
	}
	for _, name := range kinds {
		d := mustDetect(t, cluster(t, name))
		for what, c := range map[string]struct {
			forwards []corefile.Forward
			reason   corefile.Reason
		}{
			"the cluster's domain": {
				forwards: []corefile.Forward{{Zones: []string{"cluster.local"}, Upstreams: to("10.200.0.53")}},
				reason:   corefile.ClusterDomain,
			},
			"below it": {
				forwards: []corefile.Forward{{Zones: []string{"x.svc.cluster.local"}, Upstreams: to("10.200.0.53")}},
				reason:   corefile.ClusterDomain,
			},
			"no name": {
				forwards: []corefile.Forward{{Zones: []string{"not a zone"}, Upstreams: to("10.200.0.53")}},
				reason:   corefile.Zone,
			},
			"twice": {
				forwards: []corefile.Forward{
					{Zones: []string{"a.example"}, Upstreams: to("10.200.0.53")}, {Zones: []string{"A.example."}, Upstreams: to("10.200.0.54")},
				},
				reason: corefile.Zone,
			},
			"no upstream": {
				forwards: []corefile.Forward{{Zones: []string{"a.example"}}},
				reason:   corefile.Upstream,
			},
			"unspecified address": {
				forwards: []corefile.Forward{{Zones: []string{"a.example"}, Upstreams: to("0.0.0.0")}},
				reason:   corefile.Upstream,
			},
			"the cluster's own DNS": {
				forwards: []corefile.Forward{{Zones: []string{"a.example"}, Upstreams: to(clusterDNSAddress[name])}},
				reason:   corefile.Loop,
			},
			"a pod of cluster DNS": {
				forwards: []corefile.Forward{{Zones: []string{"a.example"}, Upstreams: to(d.Cluster.Pods[0].Status.PodIP)}},
				reason:   corefile.Loop,
			},
			"all reverse zones": {
				forwards: []corefile.Forward{{Zones: []string{"in-addr.arpa"}, Upstreams: to("10.200.0.53")}},
				reason:   corefile.Zone,
			},
		} {
			change, err := d.Plan(c.forwards)
			if err == nil || len(change.Edits) > 0 {
				t.Errorf("%s: %s: planned:\n%s", name, what, show(change))
				continue
			}
			if !hasReason(err, c.reason) {
				t.Errorf("%s: %s: want reason %s, got %v", name, what, c.reason, err)
			}
		}
	}
}

func hasReason(err error, reason corefile.Reason) bool {
	for _, f := range corefile.Faults(err) {
		if f.Reason == reason {
			return true
		}
	}
	return false
}

// TestForeignZonesAreNotChanged checks that a zone is not changed if a user or another program has configured it.
func TestForeignZonesAreNotChanged(t *testing.T) {
	for name, zone := range map[string]string{
		"aks":           "contoso.example",
		"openshift":     "corp.example.com",
		"gke-standard":  "Corp.Example.com.",
		"rke2-adjusted": "corp.example",
		"kubeadm":       "corp.example",
	} {
		c := cluster(t, name)
		switch name { // the other fixtures already have their zone
		case "rke2-adjusted":
			setValues(t, c, func(values string) string {
				return strings.Replace(values, "servers:   # replaces the chart's\n", "servers:\n- zones:\n  - zone: Corp.Example.\n  plugins: []\n", 1)
			})
		case "kubeadm":
			setCorefile(t, c, func(text string) string { return text + "corp.example:53 {\n    errors\n}\n" })
		}
		change, err := mustDetect(t, c).Plan([]corefile.Forward{forward(zone)})
		if !hasReason(err, corefile.UserZone) || len(change.Edits) > 0 {
			t.Errorf("%s: want reason UserZone and no edit, got %v and\n%s", name, err, show(change))
		}
	}
}

func setCorefile(t *testing.T, c client.Client, edit func(string) string) {
	t.Helper()
	m := configMap(t, c, "kube-system", "coredns")
	m.Data["Corefile"] = edit(m.Data["Corefile"])
	if err := c.Update(context.Background(), m, client.FieldOwner("kubectl-edit")); err != nil {
		t.Fatal(err)
	}
}

func setValues(t *testing.T, c client.Client, edit func(string) string) {
	t.Helper()
	config := object(
		t, c, schema.GroupVersionKind{Group: "helm.cattle.io", Version: "v1", Kind: "HelmChartConfig"}, "kube-system", "rke2-coredns",
	)
	values, _, _ := unstructured.NestedString(config.Object, "spec", "valuesContent")
	if err := unstructured.SetNestedField(config.Object, edit(values), "spec", "valuesContent"); err != nil {
		t.Fatal(err)
	}
	if err := c.Update(context.Background(), config, client.FieldOwner("kubectl-edit")); err != nil {
		t.Fatal(err)
	}
}

// TestErrorsInExistingTextHavePositions checks that errors in existing text have its position.
func TestErrorsInExistingTextHavePositions(t *testing.T) {
	stub := func(text string) func(*testing.T, client.Client) {
		return func(t *testing.T, c client.Client) {
			m := configMap(t, c, "kube-system", "kube-dns")
			m.Data["stubDomains"] = text
			if err := c.Update(context.Background(), m); err != nil {
				t.Fatal(err)
			}
		}
	}
	values := func(text string) func(*testing.T, client.Client) {
		return func(t *testing.T, c client.Client) { setValues(t, c, func(string) string { return text }) }
	}

	for i, test := range []struct {
		fixture string
		bad     func(*testing.T, client.Client)
		want    string
	}{
		{"gke-standard", stub("{\n \"a\": [\"1.2.3.4\",\n}\n"), "ConfigMap kube-system/kube-dns key stubDomains:2: zone \"a\""},
		{"gke-standard", stub("[]"), "stubDomains:1: must be a JSON object"},
		{"gke-standard", stub("{\"a\": \"1.2.3.4\"}"), "must be a list of addresses"},
		{"gke-standard", stub("{} {}"), "more after the closing brace"},
		{"gke-standard", stub("{\n\n"), "stubDomains:3: must end with a closing brace"},
		{"rke2-adjusted", values("- a\n- b\n"), "must be a YAML mapping"},
		{"rke2-adjusted", values("a: [\n"), "must be a YAML mapping"},
		{"rke2-adjusted", values("servers: {}\n"), "must be a list with at least one server"},
		{"rke2-adjusted", values("servers: [{zones: [{zone: .}], port: 53, plugins: [{name: errors}]}]\n"), "must be a block list"},
		{"rke2-adjusted", values("a: 1\n# spokedns: end.\n"), "are not one pair"},
		{"rke2-adjusted", values("a: 1\n---\nb: 2\n"), "valuesContent"},
	} {
		c := cluster(t, test.fixture)
		test.bad(t, c)
		change, err := mustDetect(t, c).Plan(openmcp())
		if err == nil || !strings.Contains(err.Error(), test.want) || len(change.Edits) > 0 {
			t.Errorf("%d %s: want an error with %q and no edit, got %v and\n%s", i, test.fixture, test.want, err, show(change))
		}
		if len(corefile.Faults(err)) == 0 {
			t.Errorf("%d %s: %v has no fault", i, test.fixture, err)
		}
	}
}

// TestBrokenImportIsNamed checks that an error in an imported file has its name.
func TestBrokenImportIsNamed(t *testing.T) {
	c := cluster(t, "aks")
	m := configMap(t, c, "kube-system", "coredns-custom")
	m.Data["contoso.server"] = "contoso.example:53 {\n    errors\n    cache 30\n"
	if err := c.Update(context.Background(), m); err != nil {
		t.Fatal(err)
	}
	_, err := detect(t, c)
	if want := "/etc/coredns/custom/contoso.server"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("want an error naming %s, got %v", want, err)
	}
}

// TestUnknownPlugins checks that unknown plugins are accepted, because only CoreDNS can check them.
func TestUnknownPlugins(t *testing.T) {
	c := cluster(t, "kubeadm")
	setCorefile(t, c, func(text string) string {
		return strings.Replace(text, "    loadbalance\n", "    homemade 1 2 3\n    loadbalance\n", 1)
	})
	change := mustPlan(t, mustDetect(t, c), openmcp())
	if len(change.Edits) != 1 || len(change.Doubts) > 0 {
		t.Errorf("edits %d, doubts %q: want one edit and no doubts", len(change.Edits), change.Doubts)
	}
}

// TestCustomKeyOfSeveralWriters checks our key in a ConfigMap that others have also written.
func TestCustomKeyOfSeveralWriters(t *testing.T) {
	ctx := context.Background()
	t.Run("restored from a backup", func(t *testing.T) {
		c := cluster(t, "aks")
		write(t, c, mustPlan(t, mustDetect(t, c), openmcp()))
		m := configMap(t, c, "kube-system", "coredns-custom")
		m.ManagedFields = nil
		if err := c.Delete(ctx, m.DeepCopy()); err != nil {
			t.Fatal(err)
		}
		m.ResourceVersion = ""
		if err := c.Create(ctx, m, client.FieldOwner("velero")); err != nil {
			t.Fatal(err)
		}
		if change := mustPlan(t, mustDetect(t, c), openmcp()); len(change.Edits) > 0 {
			t.Fatalf("edits, although the zones are configured:\n%s", show(change))
		}

		change := mustPlan(t, mustDetect(t, c), nil)
		if len(change.Edits) != 1 || change.Edits[0].How != dialect.Update {
			t.Fatalf("want one update, since an apply would leave the other writer's key:\n%s", show(change))
		}

		write(t, c, change)
		if m := configMap(t, c, "kube-system", "coredns-custom"); m.Data["spokedns.server"] != "" || m.Data["contoso.server"] == "" {
			t.Errorf("left: %v", m.Data)
		}
	})

	t.Run("users have added keys to our ConfigMap", func(t *testing.T) {
		c := cluster(t, "k3s")
		write(t, c, mustPlan(t, mustDetect(t, c), openmcp()))
		m := configMap(t, c, "kube-system", "coredns-custom")
		m.Data["log.override"] = "log\n"
		if err := c.Update(ctx, m, client.FieldOwner("kubectl-edit")); err != nil {
			t.Fatal(err)
		}
		write(t, c, mustPlan(t, mustDetect(t, c), nil))
		m = configMap(t, c, "kube-system", "coredns-custom")
		if len(m.Data) != 1 || m.Data["log.override"] == "" || len(m.Annotations) > 0 {
			t.Errorf("left: data %v, annotations %v: want the users' key and nothing of ours", m.Data, m.Annotations)
		}
	})

	t.Run("users have written text into our key", func(t *testing.T) {
		c := cluster(t, "aks")
		m := configMap(t, c, "kube-system", "coredns-custom")
		m.Data["spokedns.server"] = "# by hand\nmine.example:53 {\n    errors\n    forward . 10.1.0.5\n}\n"
		if err := c.Update(ctx, m, client.FieldOwner("kubectl-edit")); err != nil {
			t.Fatal(err)
		}
		before := m.Data["spokedns.server"]
		write(t, c, mustPlan(t, mustDetect(t, c), openmcp()))
		if got := configMap(t, c, "kube-system", "coredns-custom").Data["spokedns.server"]; !strings.HasPrefix(got, before) || got == before {
			t.Errorf("want our block behind the users' text, got\n%s", got)
		}
		write(t, c, mustPlan(t, mustDetect(t, c), nil))
		if got := configMap(t, c, "kube-system", "coredns-custom").Data["spokedns.server"]; got != before {
			t.Errorf("want the users' text back, got\n%s", got)
		}
	})
}

// TestStubDomainsWithoutConfigMap checks that a missing ConfigMap is created, and deleted again.
func TestStubDomainsWithoutConfigMap(t *testing.T) {
	c := cluster(t, "gke-standard")
	ctx := context.Background()
	if err := c.Delete(ctx, configMap(t, c, "kube-system", "kube-dns")); err != nil {
		t.Fatal(err)
	}
	before := contents(t, c)
	for i, step := range []struct {
		forwards []corefile.Forward
		how      dialect.How
	}{
		{openmcp(), dialect.Apply},
		{[]corefile.Forward{forward("openmcp.cluster", "b.example")}, dialect.Update},
		{nil, dialect.Delete},
	} {
		change := mustPlan(t, mustDetect(t, c), step.forwards)
		if len(change.Edits) != 1 || change.Edits[0].How != step.how {
			t.Fatalf("%d: want one edit by %s:\n%s", i, step.how, show(change))
		}
		write(t, c, change)
	}
	if diff := cmp.Diff(before, contents(t, c)); diff != "" {
		t.Errorf("-before +after\n%s", diff)
	}
}

// TestStubDomainsThatKubeDNSIgnores checks invalid entries, for which kube-dns ignores its whole ConfigMap: our own
// entries cause errors, and existing entries cause warnings (Doubts).
func TestStubDomainsThatKubeDNSIgnores(t *testing.T) {
	c := cluster(t, "gke-standard")
	change, err := mustDetect(t, c).Plan([]corefile.Forward{forward("openmcp.cluster", "_sites.example")})
	if !hasReason(err, corefile.Zone) ||
		!strings.Contains(err.Error(), `key stubDomains: zone "_sites.example": must be lower-case letters`) || len(change.Edits) > 0 {
		t.Errorf("a zone with an underscore: got %v and\n%s", err, show(change))
	}
	m := configMap(t, c, "kube-system", "kube-dns")
	m.Data["stubDomains"] = `{"good.example": ["10.0.0.1", "[fd00::1]:5353", "dns.example"],
 "Lab.example": ["10.0.0.1"],
 "my_lab.example": ["10.0.0.1"],
 "lab.example.": ["10.0.0.1"],
 "other.example": ["10.0.0.1:dns"]}`
	if err := c.Update(context.Background(), m); err != nil {
		t.Fatal(err)
	}
	change = mustPlan(t, mustDetect(t, c), openmcp())
	const invalidEntries = 4 // all but good.example
	if len(change.Edits) != 1 || len(change.Doubts) != invalidEntries ||
		!strings.Contains(change.Doubts[1], `stubDomains:3: zone "my_lab.example": must be lower-case letters`) {
		t.Errorf("doubts %q", change.Doubts)
	}
}
