package charts_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	rbacv1 "k8s.io/api/rbac/v1"
)

// The webhook gets the documented permission to read DNSZones only if a view has zonesFrom.
func TestPermissionsDependOnZonesFrom(t *testing.T) {
	permissions := func(args ...string) []string {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", args...)
		return flattenRules(get[rbacv1.ClusterRole](r, "ClusterRole", "dns:edge-webhook").Rules)
	}
	before := permissions()
	want := append(flattenRules(documented(t, "kubernetes.md", "spokedns-webhook-zones")), before...)
	slices.Sort(want)
	for _, from := range []string{"{}", `{"selector":{"matchLabels":{"audience":"public"}}}`} {
		if diff := cmp.Diff(want, permissions("--set-json", "config.views[0].zonesFrom="+from)); diff != "" {
			t.Errorf("zonesFrom %s: want -, got +:\n%s", from, diff)
		}
	}
	if diff := cmp.Diff(before, permissions("--set-json", "config.views[0].zonesFrom=null")); diff != "" {
		t.Errorf("without zonesFrom: want -, got +:\n%s", diff)
	}
}
