package dialect_test

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// supported returns the names of all fixtures whose DNS can forward zones.
func supported(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob("testdata/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	unsupported := []string{"unknown", "unknown-hostpath", "gke-autopilot", "capi-kcp-upgrading", "reconciled", "broken", "no-service"}
	var names []string
	for _, f := range files {
		if name := strings.TrimSuffix(filepath.Base(f), ".yaml"); !slices.Contains(unsupported, name) {
			names = append(names, name)
		}
	}
	if len(names) < 14 {
		t.Fatalf("%d distributions: want 14 at least", len(names))
	}
	return names
}

// contents returns the objects that a plan can change, without metadata of the API server.
func contents(t *testing.T, c client.Client) map[string]string {
	t.Helper()
	all := map[string]string{}
	add := func(u unstructured.Unstructured) {
		u.SetResourceVersion("")
		u.SetManagedFields(nil)
		u.SetUID("")
		u.SetCreationTimestamp(u.GetCreationTimestamp()) // removes the field if it is null
		u.SetGeneration(0)
		text, err := u.MarshalJSON()
		if err != nil {
			t.Fatal(err)
		}
		all[u.GetKind()+" "+u.GetNamespace()+"/"+u.GetName()] = string(text)
	}
	for _, kind := range []schema.GroupVersionKind{
		{Version: "v1", Kind: "ConfigMap"},
		{Group: "operator.openshift.io", Version: "v1", Kind: "DNS"},
		{Group: "helm.cattle.io", Version: "v1", Kind: "HelmChartConfig"},
	} {
		var list unstructured.UnstructuredList
		kind.Kind += "List"
		list.SetGroupVersionKind(kind)
		if err := c.List(context.Background(), &list); err != nil {
			continue // the cluster does not have this resource type
		}
		for _, u := range list.Items {
			add(u)
		}
	}
	return all
}

// TestPlanIsIdempotentAndReversible checks for every distribution that a second plan has no edits, and that a plan without forwarding
// rules restores all objects.
func TestPlanIsIdempotentAndReversible(t *testing.T) {
	logged := forward("openmcp.cluster")
	logged.Log = true
	forwards := map[string][]corefile.Forward{
		"logged": {logged},
		"one":    openmcp(),
		"three": {forward("openmcp.cluster", "Svc.Example."),
			{Zones: []string{"a.openmcp.cluster"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("[fd00::53]:53")}}},
		"other": {{Zones: []string{"openmcp.cluster"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("10.7.7.7:0")}}},
	}

	for _, name := range supported(t) {
		t.Run(name, func(t *testing.T) {
			c := cluster(t, name)
			regenerateCorefile(t, c)
			before := contents(t, c)
			// Each step replaces the forwarding rules of the previous one.
			for _, step := range []string{"one", "three", "logged", "other", "one"} {
				change := mustPlan(t, mustDetect(t, c), forwards[step])
				if len(change.Edits) == 0 {
					t.Fatalf("%s: no edits", step)
				}
				checkEdits(t, change)
				wantsLog := step == "logged"
				if handlesQueryLog(change) != wantsLog {
					t.Errorf("%s: warnings %q, and\n%s", step, change.Warnings, show(change))
				}
				if !change.Writable() && name == "eks-addon" {
					continue // the add-on is configured outside the cluster
				}

				write(t, c, change)
				regenerateCorefile(t, c)
				d := mustDetect(t, c)
				if again := mustPlan(t, d, forwards[step]); hasWritableEdit(again) {
					t.Fatalf("%s: a second plan has edits:\n%s", step, show(again))
				}
				mayStayPending := name == "gardener-nodelocal-old" // the edit for its node-local cache is only reported
				if pending := d.Pending(forwards[step]); len(pending) > 0 && !mayStayPending {
					t.Errorf("%s: still pending: %v", step, pending)
				}
			}

			write(t, c, mustPlan(t, mustDetect(t, c), nil))
			regenerateCorefile(t, c)
			if diff := cmp.Diff(before, contents(t, c)); diff != "" {
				t.Errorf("the objects were not restored: -before +after\n%s", diff)
			}
			if again := mustPlan(t, mustDetect(t, c), nil); len(again.Edits) > 0 {
				t.Errorf("a second plan without forwarding rules has edits:\n%s", show(again))
			}
		})
	}
}

func TestForwarded(t *testing.T) {
	for _, name := range supported(t) {
		c := cluster(t, name)
		d := mustDetect(t, c)
		if got := d.Forwarded(); len(got) > 0 {
			t.Errorf("%s: %q before any change", name, got)
		}
		change := mustPlan(t, d, []corefile.Forward{forward("b.example", "a.example")})
		write(t, c, change)
		regenerateCorefile(t, c)
		if got := mustDetect(t, c).Forwarded(); hasWritableEdit(change) && !slices.Equal(got, []string{"a.example", "b.example"}) {
			t.Errorf("%s: %q, want the zones that were written", name, got)
		}
	}
}

// handlesQueryLog reports whether the change enables query logs, or warns that the distribution has no setting for them.
func handlesQueryLog(c dialect.Change) bool {
	return strings.Contains(fmt.Sprint(c.Warnings), "not logged") || addsQueryLog(c)
}

// addsQueryLog reports whether an edit adds more query logs.
func addsQueryLog(c dialect.Change) bool {
	plugins := regexp.MustCompile(`(?m)^ *(- name: )?log$`) // in a Corefile, or in the values of a chart
	return slices.ContainsFunc(c.Edits, func(e dialect.Edit) bool {
		return len(plugins.FindAll(e.After, -1)) > len(plugins.FindAll(e.Before, -1))
	})
}

func hasWritableEdit(c dialect.Change) bool {
	return slices.ContainsFunc(c.Edits, func(e dialect.Edit) bool { return e.How != dialect.Report })
}

func show(c dialect.Change) string {
	var text strings.Builder
	for _, e := range c.Edits {
		fmt.Fprintf(&text, "%s %s %s\n%s\n->\n%s\n", e.How, e.Ref, e.Key, e.Before, e.After)
	}
	return text.String()
}

func checkEdits(t *testing.T, c dialect.Change) {
	t.Helper()
	for _, e := range c.Edits {
		switch {
		case e.Ref.Name == "" || e.Ref.Kind == "" || e.Key == "":
			t.Errorf("edit without name or key: %+v", e)
		case string(e.Before) == string(e.After):
			t.Errorf("%s: an edit without a visible change", e.Ref)
		case e.How == dialect.Update && (e.ResourceVersion == "" || e.Object.GetResourceVersion() != e.ResourceVersion):
			t.Errorf("%s: an update without the planned resource version", e.Ref)
		case e.How == dialect.Apply && e.Object.GetResourceVersion() != "":
			t.Errorf("%s: an apply of our own keys with a resource version", e.Ref)
		case e.How == dialect.Report && e.Object != nil:
			t.Errorf("%s: a report with an object to send", e.Ref)
		}
	}
}

// TestEditsAreReadable compares the edits with golden files.
func TestEditsAreReadable(t *testing.T) {
	for _, name := range []string{
		"kubeadm", "aks", "openshift", "rke2", "rke2-adjusted", "gke-coredns", "gke-standard", "gke-standard-nodelocal", "eks-addon",
		"kubeadm-nodelocal",
	} {
		change := mustPlan(t, mustDetect(t, cluster(t, name)), openmcp())
		var text strings.Builder
		for _, e := range change.Edits {
			fmt.Fprintf(&text, "== %s %s %s\n%s", e.How, e.Ref, e.Key, e.After)
		}
		for _, w := range change.Warnings {
			fmt.Fprintf(&text, "== warning: %s\n", w)
		}
		golden(t, name+".plan", text.String())
	}
}

func golden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if os.Getenv("UPDATE") != "" {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s (update it with UPDATE=1): -want +got\n%s", name, diff)
	}
}

func configMap(t *testing.T, c client.Client, namespace, name string) *corev1.ConfigMap {
	t.Helper()
	var m corev1.ConfigMap
	if err := c.Get(context.Background(), client.ObjectKey{Namespace: namespace, Name: name}, &m); err != nil {
		t.Fatal(err)
	}
	return &m
}

// TestConfiguredAddonNeedsNoEdit checks that nothing is reported once the add-on has our value.
func TestConfiguredAddonNeedsNoEdit(t *testing.T) {
	c := cluster(t, "eks-addon")
	change := mustPlan(t, mustDetect(t, c), openmcp())
	if len(change.Edits) != 1 || change.Writable() || !strings.Contains(string(change.Edits[0].Values), "openmcp.cluster:53 {") {
		t.Fatalf("want one report with the value:\n%s", show(change))
	}
	if err := change.Edits[0].Write(context.Background(), c); err == nil {
		t.Error("a report was written")
	}
	m := configMap(t, c, "kube-system", "coredns")
	m.Data["Corefile"] = string(change.Edits[0].After)
	if err := c.Update(context.Background(), m, client.FieldOwner("eks")); err != nil {
		t.Fatal(err)
	}
	d := mustDetect(t, c)
	if again := mustPlan(t, d, openmcp()); len(again.Edits) > 0 || len(d.Pending(openmcp())) > 0 {
		t.Errorf("kind %s, pending %v:\n%s", d.Kind, d.Pending(openmcp()), show(again))
	}
}

// TestBlockWithoutItsMarkIsAdopted checks that a block is still ours after kubeadm or Cluster API have removed all
// comments.
func TestBlockWithoutItsMarkIsAdopted(t *testing.T) {
	for _, name := range []string{"kubeadm", "capi-kcp", "talos", "microshift"} {
		c := cluster(t, name)
		change := mustPlan(t, mustDetect(t, c), openmcp())
		e := change.Edits[0]
		m := configMap(t, c, e.Ref.Namespace, e.Ref.Name)
		var kept []string
		for line := range strings.Lines(string(e.After)) {
			if !strings.HasPrefix(line, "#") {
				kept = append(kept, line)
			}
		}
		m.Data[e.Key] = strings.Join(kept, "")
		if err := c.Update(context.Background(), m, client.FieldOwner("kubeadm")); err != nil {
			t.Fatal(err)
		}
		if again := mustPlan(t, mustDetect(t, c), openmcp()); len(again.Edits) > 0 {
			t.Errorf("%s: an unchanged block has edits:\n%s", name, show(again))
		}
		removal := mustPlan(t, mustDetect(t, c), nil)
		if len(removal.Edits) != 1 || strings.Contains(string(removal.Edits[0].After), "openmcp") {
			t.Errorf("%s: the block is not removed:\n%s", name, show(removal))
		}
	}
}

// TestNodeLocalVariables checks that variables are replaced in the Candidate of the node-local cache, and not in its
// ConfigMap.
func TestNodeLocalVariables(t *testing.T) {
	change := mustPlan(t, mustDetect(t, cluster(t, "kubeadm-nodelocal")), openmcp())
	text := string(change.NodeLocal.Corefile)
	if strings.Contains(text, "__PILLAR__") || !strings.Contains(text, "forward . 10.96.77.7 {") || !change.NodeLocal.Derived {
		t.Errorf("derived %t:\n%s", change.NodeLocal.Derived, text)
	}
	for _, e := range change.Edits {
		if e.Ref.Name == "node-local-dns" && !strings.Contains(string(e.After), "__PILLAR__CLUSTER__DNS__") {
			t.Error("the variables were replaced in the ConfigMap")
		}
	}
}
