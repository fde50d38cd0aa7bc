package view_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

func TestUsersAreWarnedIfAnAnnotationLeavesANameInNoView(t *testing.T) {
	s := one()
	s.views[0].Rules = []policy.Rule{{Action: policy.Drop}}
	s.views = append(s.views, policy.View{Name: "internal", Zones: []string{"example.org"}})
	var notices []view.Notice
	s.change = func(c *view.Config) { c.Tell = func(_ context.Context, sent []view.Notice) { notices = sent } }
	dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
	wiki := ingressFor("nginx", "wiki.example.org")
	wiki.claim.Annotations = map[string]string{"external-dns.kubernetes.io/webhook-view": "public"}
	dns.setObjects([]object{wiki})
	dns.synchronize(t)
	dns.synchronize(t) // unlike a normal exclusion, the warning is repeated

	const want = "leaves the name in no view (view public: drop by rule 1)"
	isWarning := func(n view.Notice) bool { return n.InNoView && n.View == "internal" && strings.HasSuffix(n.Why, want) }
	if !slices.ContainsFunc(notices, isWarning) {
		t.Errorf("got the notices %+v, want a warning with %q", notices, want)
	}
	if n := dns.rig.Explain("wiki.example.org")[1]; n.State != view.Dropped || !strings.HasSuffix(n.Why, want) || n.InNoView != n.Why {
		t.Errorf("got %+v, want an excluded name with the warning %q", n, want)
	}
}
