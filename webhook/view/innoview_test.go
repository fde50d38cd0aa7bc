package view_test

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
)

func TestUsersAreWarnedIfAnAnnotationLeavesANameInNoView(t *testing.T) {
	s := one()
	s.views[0].Rules = []policy.Rule{{Action: policy.Drop}}
	s.views = append(s.views, policy.View{Name: "internal", Zones: []string{"example.org"}})
	dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
	wiki := ingressFor("nginx", "wiki.example.org")
	wiki.claim.Annotations = map[string]string{"external-dns.kubernetes.io/webhook-view": "public"}
	dns.setObjects([]object{wiki})
	dns.synchronize(t)
	dns.synchronize(t) // unlike a normal exclusion, the warning is repeated

	const want = "leaves the name in no view (view public: drop by rule 1)"
	isWarning := func(r reported) bool {
		return r.Level == report.Warning && r.View == "internal" && strings.Contains(r.message, want)
	}
	if all := dns.rig.reported(); !slices.ContainsFunc(all, isWarning) {
		t.Errorf("got the reports %+v, want a warning with %q", all, want)
	}
	if n := dns.rig.Explain("wiki.example.org")[1]; n.State != status.Dropped || !strings.HasSuffix(n.Why, want) || n.InNoView != n.Why {
		t.Errorf("got %+v, want an excluded name with the warning %q", n, want)
	}
}
