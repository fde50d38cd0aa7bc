package view_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view"
)

// The webhook is settled if its result can only change with an object, a zone or the configuration. It is not if the result depends
// on time, a site, pods or a DNS query, or if external-dns is behind.
func TestSettled(t *testing.T) {
	service := func(inStatus, reported string) []object {
		ref := claim.Ref{Kind: "service", Namespace: "a", Name: "b"}
		return []object{{
			claim:     &claim.Claim{Ref: ref, Hosts: []string{"www.example.org"}, Targets: []string{inStatus}},
			endpoints: eps{endpoint.NewEndpoint("www.example.org", "A", reported).WithLabel(endpoint.ResourceLabelKey, ref.String())},
		}}
	}

	const settled, unsettled = true, false
	ordinary := service("10.0.0.1", "10.0.0.1")
	unreported := []object{ingressesIn("b", 1)[0].filteredOut()}
	headless := []object{{claim: &claim.Claim{Ref: claim.Ref{Kind: "service", Namespace: "a", Name: "db"}, Hosts: []string{"db.example.org"}}}}
	for name, c := range map[string]struct {
		rule    policy.Rule
		later   []object // replace the ordinary Service after the first synchronizations
		settled bool
	}{
		"its own address":                     {policy.Rule{Action: policy.Keep}, ordinary, settled},
		"a static address":                    {policy.Rule{Action: policy.Rewrite, Target: "hub"}, ordinary, settled},
		"a headless Service without pods":     {policy.Rule{Action: policy.Keep}, append(headless, ordinary...), unsettled},
		"external-dns lacks an object":        {policy.Rule{Action: policy.Keep}, append(unreported, ordinary...), unsettled},
		"external-dns has another address":    {policy.Rule{Action: policy.Keep}, service("10.0.0.2", "10.0.0.1"), unsettled},
		"dropped":                             {policy.Rule{Action: policy.Drop}, ordinary, settled},
		"the address of a site":               {policy.Rule{Action: policy.Rewrite, Target: "site"}, ordinary, unsettled},
		"waits for its deletion":              {policy.Rule{Action: policy.Keep}, nil, unsettled},
		"a load balancer's name was resolved": {policy.Rule{Action: policy.Keep}, service("lb.example.net", "10.0.0.1"), unsettled},
	} {
		s := one()
		s.views[0].Rules = []policy.Rule{c.rule}
		s.targets = tree.Targets{"hub": {Static: []string{"203.0.113.10"}}, "site": {WANIP: &tree.WANIP{Namespace: "a"}}}
		s.change = func(c *view.Config) {
			c.DeleteAfter = time.Hour
			c.Registry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"})
		}
		dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: everyType})
		for _, objects := range [][]object{ordinary, c.later} {
			dns.setObjects(objects)
			dns.settle(t)
		}
		if got := dns.rig.Settled(); got != c.settled {
			t.Errorf("%s: Settled is %t, want %t", name, got, c.settled)
		}
	}
}

// The webhook is not settled after another program has changed the zone, or after Adjust has failed.
func TestUnsettledByWhatExternalDNSHasNotSeen(t *testing.T) {
	dns := withOwnershipNames(t, ownership.Config{})
	www := host("a", "A", "www.example.org", "192.0.2.1")
	www.claim.Targets = []string{"192.0.2.1"}
	dns.setObjects([]object{www})
	dns.settle(t)
	if !dns.rig.Settled() {
		t.Fatal("not settled after several synchronizations")
	}

	other := &backend.RRset{Key: backend.Key{Name: "other.example.org", Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.2"}}
	if err := dns.zones["public"].Apply(t.Context(), "example.org", []backend.Change{{New: other}}); err != nil {
		t.Fatal(err)
	}
	dns.rig.CheckZones(t.Context())
	if dns.rig.Settled() {
		t.Error("settled although the zone has changed")
	}

	dns.settle(t)
	fails := func(yield func([]*endpoint.Endpoint, error) bool) { yield(nil, errors.New("interrupted")) }
	if err := dns.rig.AdjustParts(t.Context(), fails, nil); err == nil || dns.rig.Settled() {
		t.Errorf("settled after an Adjust with the error %v", err)
	}
}

// observedBackend calls a function after it has made changes, before its Apply returns.
type observedBackend struct {
	backend.Backend
	applied func()
}

func (b *observedBackend) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	defer b.applied()
	return b.Backend.Apply(ctx, zone, changes)
}

// A change that CheckZones reports starts a synchronization, which would slow down a running failover.
func TestAFailoverStartsNoSynchronizationBeforeItEnds(t *testing.T) {
	w := &wan{v4: []string{"203.0.113.1"}}
	observed := &observedBackend{applied: func() {}}
	s := atSite(w)
	s.wrap = func(b backend.Backend) backend.Backend {
		observed.Backend = b
		return observed
	}
	r := start(t, s)
	r.synchronizeAs(t, "hub", endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1"))

	// During a failover, only errors are reported.
	observed.applied = func() {
		if changed, _ := r.CheckZones(t.Context()); changed {
			t.Error("the failover's own change is reported before it ends")
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if changed, _ := r.CheckZones(ended); !changed {
			t.Error("a failed listing is not reported during the failover")
		}
	}
	w.v4 = append(w.v4, "203.0.113.2")
	r.failOver(t)

	// The change of a second failover is first listed after its end, and is reported.
	observed.applied = func() {}
	w.v4 = append(w.v4, "203.0.113.3")
	r.failOver(t)
	if changed, _ := r.CheckZones(t.Context()); !changed {
		t.Error("a change is not reported after the failover")
	}
}

// Quiet means that the next synchronization has nothing to do. That ends when an unreadable zone can be read again.
func TestAZoneThatIsBackEndsTheQuiet(t *testing.T) {
	const version = 0 // of the objects, which never change
	server := &flaky{}
	s := one()
	s.views = append(s.views, policy.View{Name: "internal", Zones: []string{"example.org"}})
	s.change = func(c *view.Config) {
		server.Backend = c.Views[1].Backend
		c.Views[1].Backend = server
		c.Claims = &index{}
		c.Changes = func() claim.Changes { return claim.Changes{} }
	}
	r := start(t, s)
	server.failList(errDown)
	r.records(t)
	r.adjust(t)
	r.CheckZones(t.Context())
	if !r.Quiet(version) {
		t.Error("external-dns has something to do while the zone cannot be read")
	}

	server.repair()
	r.CheckZones(t.Context())
	if r.Quiet(version) {
		t.Error("external-dns has nothing to do, although it has not seen the zone yet")
	}
}
