package view_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
)

// ingressFor returns an Ingress of a class that requests a host.
func ingressFor(class, host string) object {
	name, _, _ := strings.Cut(host, ".")
	ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: name}
	return object{
		claim:     &claim.Claim{Ref: ref, Hosts: []string{host}, IngressClass: class, Targets: []string{"10.0.0.1"}},
		endpoints: eps{endpoint.NewEndpoint(host, "A", "10.0.0.1").WithLabel(endpoint.ResourceLabelKey, ref.String())},
	}
}

// hasStateAndReason reports whether a name is in a state, with a reason that contains why.
func hasStateAndReason(n status.Name, state status.State, why string) bool {
	return n.State == state && strings.Contains(n.Why, why)
}

// rejectingName is a backend that rejects changes of a name.
type rejectingName struct {
	backend.Backend
	name string
}

func (s rejectingName) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	var err error
	others := slices.DeleteFunc(slices.Clone(changes), func(c backend.Change) bool {
		if c.Group() == s.name {
			err = &backend.Error{Kind: backend.Rejected, Op: "stubborn: update", Zone: zone, Key: c.Key(), Err: errors.New("refused")}
		}
		return c.Group() == s.name
	})
	return errors.Join(err, s.Backend.Apply(ctx, zone, others))
}

func TestStatesOfNames(t *testing.T) {
	site := &wan{v4: []string{""}} // the address is unknown
	s := setup{
		views: []policy.View{{Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{
			{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: policy.Drop},
			{Match: policy.Match{IngressClasses: []string{"site"}}, Action: policy.Rewrite, Target: "site"},
			{Name: "everything", Action: policy.Rewrite, Target: "hub"},
		}}},
		targets: tree.Targets{"hub": {Static: []string{"203.0.113.10"}}, "site": {WANIP: &tree.WANIP{Name: "wan"}}},
		change:  func(c *view.Config) { c.Targets = site.targets },
	}
	dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"})
	dns.zones["public"] = rejectingName{dns.zones["public"], "stuck.example.org"}
	put := func(typ, name, value string) {
		r := backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: []string{value}}
		if err := dns.zones["public"].Apply(t.Context(), "example.org", []backend.Change{{New: &r}}); err != nil {
			t.Fatal(err)
		}
	}

	put("A", "byhand.example.org", "192.0.2.1")
	put("A", "other.example.org", "192.0.2.2")
	put("A", "gone.example.org", "203.0.113.10")
	put("TXT", "a-gone.example.org", heritage("me", "ingress/shop/gone"))
	dns.configure(t, s)
	idle := ingressFor("", "idle.example.org")
	idle.endpoints = nil
	dns.setObjects([]object{
		ingressFor("", "www.example.org"), ingressFor("internal", "admin.example.org"), ingressFor("site", "site.example.org"),
		ingressFor("", "byhand.example.org"), ingressFor("", "stuck.example.org"), idle,
	})
	if n := dns.rig.Explain("www.example.org"); len(n) != 1 || n[0].State != status.Waiting {
		t.Errorf("before the first synchronization: %+v, want the state Waiting", n)
	}

	for range 3 {
		dns.synchronize(t)
	}
	for host, want := range map[string]struct {
		state status.State
		why   string
	}{
		"www.example.org":    {status.Published, ""},
		"admin.example.org":  {status.Dropped, ""},
		"site.example.org":   {status.Held, "held"},
		"byhand.example.org": {status.LeftAlone, "no ownership record"},
		"stuck.example.org":  {status.Failed, "refused"},
		"idle.example.org":   {status.Unasked, "ingress/shop/idle requests the name, but external-dns does not report the object"},
		"other.example.org":  {status.Foreign, "no ownership record"},
	} {
		n := dns.rig.Explain(host)
		if len(n) != 1 || !hasStateAndReason(n[0], want.state, want.why) {
			t.Errorf("%s: %+v, want it to be %s, because %q", host, n, want.state, want.why)
		}
	}

	www := dns.rig.Explain("www.example.org")[0]
	switch {
	case www.Decision != "rewrite to hub by rule 3 (everything)":
		t.Errorf("the decision is %q", www.Decision)
	case www.Rule != 3:
		t.Errorf("the rule is %d", www.Rule)
	case www.Owner != "me":
		t.Errorf("the owner is %q", www.Owner)
	case www.Object != "ingress/shop/www":
		t.Errorf("the object is %q", www.Object)
	}
	switch {
	case len(www.History) != 1:
		t.Errorf("%+v, want one change", www.History)
	case www.History[0].Op != "create":
		t.Errorf("%+v, want a creation", www.History)
	case www.History[0].New[0] != "203.0.113.10":
		t.Errorf("%+v, want the address of the hub", www.History)
	}

	gone := dns.rig.Explain("gone.example.org")[0]
	switch {
	case len(gone.History) != 1:
		t.Errorf("%+v, want one change", gone)
	case gone.History[0].Op != "delete":
		t.Errorf("%+v, want a deletion", gone)
	case !strings.Contains(gone.History[0].Why, "nor a known object requests it"):
		t.Errorf("%+v, want the reason for the deletion", gone)
	}
	if outside := dns.rig.Explain("www.example.net"); outside != nil {
		t.Errorf("%+v, want no result for a name that is in no zone", outside)
	}
}

// The users of an object get a report if one of its settings is ignored, or if no zone contains its name.
func TestReportsAboutIgnoredSettings(t *testing.T) {
	s := one()
	s.change = func(c *view.Config) {
		c.IngressClasses = func() []string { return []string{"nginx"} }
	}
	dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
	dns.setObjects([]object{
		ingressFor("nginx", "www.example.org"), ingressFor("nginks", "typo.example.org"), ingressFor("nginx", "else.example.net"),
	})
	dns.synchronize(t)
	dns.synchronize(t)
	got := map[string]report.Reason{}
	for _, r := range dns.rig.reported() {
		got[r.hosts] = r.Reason
	}
	want := map[string]report.Reason{
		"www.example.org": report.Published, "typo.example.org": report.Doubtful, "else.example.net": report.OutsideZones,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}

	n := dns.rig.Explain("typo.example.org")[0]
	switch {
	case n.State != status.Published:
		t.Errorf("%+v, want a published name", n)
	case len(n.Doubts) != 1:
		t.Errorf("%+v, want one warning", n)
	case !strings.Contains(n.Doubts[0], "did you mean nginx?"):
		t.Errorf("%+v, want a suggestion", n)
	}
}
