package view_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/policy/tree/treetest"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/immediate"
)

// wan has the changing IPv4 and IPv6 addresses of a site.
type wan struct {
	v4, v6 []string // the last address is current, or "" if unknown; an empty list means unmanaged
	last   *tree.Tree
}

// targets implements view.Config.Targets for the target "site".
func (w *wan) targets() *tree.Tree {
	r := tree.Reading{Former: slices.Concat(w.v4, w.v6)}
	for i, addrs := range [][]string{w.v4, w.v6} {
		if len(addrs) > 0 && addrs[len(addrs)-1] == "" {
			r.Families[i].IsUnknown, r.Why = true, "stale"
		} else if len(addrs) > 0 {
			r.Families[i].Addresses = addrs[len(addrs)-1:]
		}
	}
	w.last = treetest.Reading(tree.Targets{"site": {WANIP: &tree.WANIP{Name: "wan"}}}, r, w.last)
	return w.last
}

// atSite returns a setup that publishes the site's address for all names except those below internal.example.org.
func atSite(w *wan) setup {
	s := one()
	s.views[0].Rules = []policy.Rule{
		{Match: policy.Match{Hosts: []string{"*.internal.example.org"}}, Action: policy.Keep},
		{Action: policy.Rewrite, Target: "site"},
	}
	s.targets = tree.Targets{"site": {WANIP: &tree.WANIP{Name: "wan"}}}
	s.change = func(c *view.Config) {
		c.Targets, c.Failover = w.targets, true
		c.Registry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "hub"})
	}
	return s
}

// synchronizeAs runs one synchronization of external-dns, which gives each new record an ownership record with this owner ID.
func (r *rig) synchronizeAs(t testing.TB, id string, sources ...*endpoint.Endpoint) {
	t.Helper()
	if c := r.plan(t, sources...); len(c.Create)+len(c.UpdateNew) > 0 {
		for _, e := range c.Create {
			c.Create = append(c.Create, owner(id, e.RecordType, e.DNSName))
		}
		r.apply(t, c)
	}
}

// plan returns the changes that external-dns would plan for these sources.
func (r *rig) plan(t testing.TB, sources ...*endpoint.Endpoint) (c plan.Changes) {
	t.Helper()
	have := map[string]*endpoint.Endpoint{}
	for _, e := range r.records(t) {
		have[e.DNSName+" "+e.RecordType] = e
	}
	for _, e := range r.adjust(t, sources...) {
		old := have[e.DNSName+" "+e.RecordType]
		switch {
		case old == nil:
			c.Create = append(c.Create, e)
		case !old.Targets.Same(e.Targets):
			c.UpdateOld = append(c.UpdateOld, old)
			c.UpdateNew = append(c.UpdateNew, e)
		}
	}
	return c
}

func (r *rig) failOver(t testing.TB) immediate.Moved {
	t.Helper()
	moved, err := r.FailOver(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return moved
}

// addresses returns all records except TXT records, without TTLs.
func (r *rig) addresses(t testing.TB) string {
	t.Helper()
	var out []string
	for _, e := range r.records(t) {
		if e.RecordType != "TXT" {
			out = append(out, e.DNSName+" "+e.RecordType+" "+strings.Join(e.Targets, ","))
		}
	}
	slices.Sort(out)
	return strings.Join(out, "\n")
}

func TestNamesMoveWithTheSite(t *testing.T) {
	w := &wan{v4: []string{"8.8.8.8"}, v6: []string{"2620:fe::1"}}
	r := start(t, atSite(w))
	sources := []*endpoint.Endpoint{a("www.example.org", "10.0.0.1"), a("db.internal.example.org", "8.8.8.8")}
	r.synchronizeAs(t, "hub", sources...)
	if moved := r.failOver(t); moved != (immediate.Moved{}) {
		t.Errorf("without a new address, %+v", moved)
	}

	w.v4 = append(w.v4, "9.9.9.9")
	if moved := r.failOver(t); moved != (immediate.Moved{Records: 1}) {
		t.Errorf("moved %+v, want the one record", moved)
	}
	check(t, "after the IPv4 address changed", r.addresses(t),
		"db.internal.example.org A 8.8.8.8", // it has the site's former address, but no rule rewrites it
		"www.example.org A 9.9.9.9",
		"www.example.org AAAA 2620:fe::1")
	if c := r.plan(t, sources...); len(c.Create)+len(c.UpdateNew)+len(c.Delete) > 0 {
		t.Errorf("the next synchronization plans changes: %+v", c)
	}
	if moved := r.failOver(t); moved != (immediate.Moved{}) {
		t.Errorf("the second time, %+v", moved)
	}
	if got := r.counter(t, "spokedns_failovers_total", "result", "success"); got != 1 {
		t.Errorf("%v failovers were counted, want 1", got)
	}
	if got := r.counter(t, "spokedns_changes_total", "op", "update", "result", "success"); got != 1 {
		t.Errorf("%v changes were counted, want 1", got)
	}
}

// A failover replaces any former address of the site, and no other address.
func TestOnlyFormerAddressesMove(t *testing.T) {
	w := &wan{v4: []string{"8.8.8.8"}}
	r := start(t, atSite(w))
	r.synchronizeAs(t, "hub", a("old.example.org", "10.0.0.1"))
	w.v4 = append(w.v4, "8.8.4.4")
	r.synchronizeAs(t, "hub", a("new.example.org", "10.0.0.1"))
	r.apply(t, plan.Changes{Create: []*endpoint.Endpoint{
		a("hand.example.org", "1.1.1.1"), owner("hub", "A", "hand.example.org"),
		a("two.example.org", "8.8.4.4", "8.8.8.8"), owner("hub", "A", "two.example.org"),
	}})
	// external-dns owns and requests all names, but "hand" has an unrelated address, and "two" has more than one.
	r.adjust(t, a("old.example.org", "10.0.0.1"), a("new.example.org", "10.0.0.1"),
		a("hand.example.org", "10.0.0.1"), a("two.example.org", "10.0.0.1"))
	w.v4 = append(w.v4, "9.9.9.9")
	if moved := r.failOver(t); moved != (immediate.Moved{Records: 2}) {
		t.Errorf("moved %+v, want two", moved)
	}
	check(t, "published records", r.addresses(t),
		"hand.example.org A 1.1.1.1", "new.example.org A 9.9.9.9", "old.example.org A 9.9.9.9", "two.example.org A 8.8.4.4,8.8.8.8")
}

func TestFailoverKeepsForeignRecords(t *testing.T) {
	w := &wan{v4: []string{"8.8.8.8"}}
	r := start(t, atSite(w))
	r.synchronizeAs(t, "hub", a("ours.example.org", "10.0.0.1"))
	theirs := a("theirs.example.org", "8.8.8.8")
	theirs.Labels = endpoint.Labels{endpoint.OwnerLabelKey: "spoke"}
	r.adjust(t, a("ours.example.org", "10.0.0.1"), a("theirs.example.org", "10.0.0.1"), a("nobodys.example.org", "10.0.0.1"))
	r.apply(t, plan.Changes{Create: []*endpoint.Endpoint{
		theirs, owner("spoke", "A", "theirs.example.org"),
		a("nobodys.example.org", "8.8.8.8"),
	}})
	w.v4 = append(w.v4, "9.9.9.9")
	if moved := r.failOver(t); moved != (immediate.Moved{Records: 1, Left: 2}) {
		t.Errorf("moved %+v, want one, and two left", moved)
	}
	check(t, "published records", r.addresses(t),
		"nobodys.example.org A 8.8.8.8", "ours.example.org A 9.9.9.9", "theirs.example.org A 8.8.8.8")
	if got := r.counter(t, "spokedns_failover_records_left"); got != 2 {
		t.Errorf("%v records are counted as left, want 2", got)
	}
	if !strings.Contains(r.log.String(), "externalDNS.txtOwnerID differs") {
		t.Error("no warning about the other owner ID")
	}

	// The report ends with its cause.
	r.apply(t, plan.Changes{Delete: []*endpoint.Endpoint{a("nobodys.example.org", "8.8.8.8")}})
	sources := eps{a("nobodys.example.org", "10.0.0.1"), a("ours.example.org", "10.0.0.1"), a("theirs.example.org", "10.0.0.1")}
	for _, left := range []int{1, 0} {
		r.adjust(t, sources[:2+left]...)
		r.failOver(t)
		isReported := strings.Contains(fmt.Sprint(r.Notes()), "former address")
		if got := r.counter(t, "spokedns_failover_records_left"); int(got) != left || isReported != (left > 0) {
			t.Errorf("%v records are counted as left, want %d; the notes are %q", got, left, r.Notes())
		}
	}
}

// Owner IDs only matter if the failover affects a name with the site's address.
func TestOwnersMatterOnlyToNamesAtTheSite(t *testing.T) {
	w := &wan{v4: []string{"8.8.8.8"}}
	r := start(t, atSite(w))
	create := func(name string) {
		t.Helper()
		eps := r.adjust(t, a(name, "10.0.0.1"))
		eps[0].Labels = endpoint.Labels{endpoint.OwnerLabelKey: "spoke"} // the webhook expects the owner hub
		r.apply(t, plan.Changes{Create: eps})
	}
	create("db.internal.example.org")
	if strings.Contains(r.log.String(), "externalDNS.txtOwnerID differs") {
		t.Error("warned about the owner of a name that is not at the site")
	}
	create("www.example.org")
	create("shop.example.org")
	if n := strings.Count(r.log.String(), "externalDNS.txtOwnerID differs"); n != 1 {
		t.Errorf("warned %d times about the owner of names at the site, want once", n)
	}
}

// The names are held during an outage, after which the site has a new address.
func TestHeldNamesMoveWhenTheSiteIsBack(t *testing.T) {
	w := &wan{v4: []string{"8.8.8.8"}, v6: []string{"2620:fe::1"}}
	r := start(t, atSite(w))
	www := a("www.example.org", "10.0.0.1")
	r.synchronizeAs(t, "hub", www)
	w.v4, w.v6 = append(w.v4, ""), append(w.v6, "")
	r.synchronizeAs(t, "hub", www)
	if moved := r.failOver(t); moved != (immediate.Moved{}) {
		t.Errorf("moved %+v while no address is known", moved)
	}
	w.v4 = append(w.v4, "9.9.9.9")
	if moved := r.failOver(t); moved != (immediate.Moved{Records: 1}) {
		t.Errorf("moved %+v, want the IPv4 record", moved)
	}
	check(t, "published records", r.addresses(t), "www.example.org A 9.9.9.9", "www.example.org AAAA 2620:fe::1")
}

func TestNoFailoverBeforeTheFirstAdjust(t *testing.T) {
	w := &wan{v4: []string{"8.8.8.8"}}
	first := start(t, atSite(w))
	first.synchronizeAs(t, "hub", a("www.example.org", "10.0.0.1"))
	w.v4 = append(w.v4, "9.9.9.9")
	s := atSite(w)
	s.wrap = func(backend.Backend) backend.Backend { return first.backends[0] }
	again := start(t, s) // after a restart
	if moved := again.failOver(t); moved != (immediate.Moved{}) {
		t.Errorf("moved %+v before anything was decided", moved)
	}
	again.synchronizeAs(t, "hub", a("www.example.org", "10.0.0.1"))
	check(t, "after a synchronization", again.addresses(t), "www.example.org A 9.9.9.9")
	w.v4 = append(w.v4, "9.9.9.10")
	if moved := again.failOver(t); moved != (immediate.Moved{Records: 1}) {
		t.Errorf("moved %+v, want the records that external-dns owns", moved)
	}
}

func TestTheLimitIsForEachTargetAndPostponedChangesAreMade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		addresses := map[string]string{"site": "8.8.8.0", "other": "9.9.9.0"}
		var last *tree.Tree
		read := func(target string) tree.Reading {
			return tree.Reading{Value: tree.ValueOf([]string{addresses[target]})}
		}
		s := withTargets(tree.Targets{"site": {WANIP: &tree.WANIP{}}, "other": {WANIP: &tree.WANIP{Name: "other"}}}, &last, read)
		s.views[0].Rules[0] = policy.Rule{Match: policy.Match{Hosts: []string{"other.example.org"}}, Action: policy.Rewrite, Target: "other"}
		r := start(t, s)
		r.synchronizeAs(t, "hub", a("www.example.org", "10.0.0.1"), a("other.example.org", "10.0.0.1"))
		for range 5 { // attempts that move nothing must not use up the limit
			r.failOver(t)
		}
		for i, want := range []immediate.Moved{{Records: 1}, {Records: 1}, {Records: 1}, {Put: true}, {Put: true}} {
			addresses["site"] = fmt.Sprint("8.8.8.", i+1)
			if moved := r.failOver(t); moved != want {
				t.Errorf("change %d: got %+v, want %+v", i+1, moved, want)
			}
		}
		addresses["other"] = "9.9.9.1"
		r.failOver(t)
		check(t, "within the minute", r.addresses(t), "other.example.org A 9.9.9.1", "www.example.org A 8.8.8.3")
		if got := r.counter(t, "spokedns_failovers_total", "result", "put_off"); got != 2 || !strings.Contains(fmt.Sprint(r.Notes()), "often") {
			t.Errorf("%v were counted as postponed, want 2; the notes are %q", got, r.Notes())
		}

		time.Sleep(time.Minute)
		r.failOver(t)
		check(t, "after a minute", r.addresses(t), "other.example.org A 9.9.9.1", "www.example.org A 8.8.8.5")
		time.Sleep(time.Minute)
		if notes := fmt.Sprint(r.Notes()); strings.Contains(notes, "often") {
			t.Errorf("the notes are still %s", notes)
		}
	})
}

// withTargets returns a setup in which the names follow the target "site", and whose sources have what read returns.
func withTargets(targets tree.Targets, last **tree.Tree, read func(target string) tree.Reading) setup {
	s := atSite(&wan{})
	s.targets = targets
	change := s.change
	s.change = func(c *view.Config) {
		change(c)
		c.Targets = func() *tree.Tree {
			*last = tree.New(targets, tree.Input{Read: read, Now: time.Now()}, *last)
			return *last
		}
	}
	return s
}

func TestANameWithItsOwnIPv6AddressSharesNoResult(t *testing.T) {
	w := &wan{v4: []string{"8.8.8.8"}, v6: []string{"2620:fe::1"}}
	s := atSite(w)
	s.views[0].Rules[0] = policy.Rule{
		Match: policy.Match{Hosts: []string{"own.example.org"}}, Action: policy.Rewrite, Target: "site", KeepIPv6: true,
	}
	r := start(t, s)
	r.synchronizeAs(t, "hub", a("a.example.org", "10.0.0.1"), a("b.example.org", "10.0.0.1"),
		endpoint.NewEndpoint("own.example.org", "AAAA", "2620:fe::1"))
	w.v6 = append(w.v6, "2620:fe::2")
	r.failOver(t)
	check(t, "published records", r.addresses(t), "a.example.org A 8.8.8.8", "a.example.org AAAA 2620:fe::2",
		"b.example.org A 8.8.8.8", "b.example.org AAAA 2620:fe::2", "own.example.org A 8.8.8.8", "own.example.org AAAA 2620:fe::1")
}

func TestAnEditedTargetStillFailsOver(t *testing.T) {
	var last *tree.Tree
	down := ""
	lines := func(members ...string) setup {
		return withTargets(tree.Targets{
			"site": {First: members}, "fiber": {WANIP: &tree.WANIP{}}, "lte": {Static: []string{"9.9.9.9"}}, "sat": {Static: []string{"9.9.9.1"}},
		}, &last, func(string) tree.Reading {
			return tree.Reading{Value: tree.ValueOf([]string{"8.8.8.8"}), Down: [2]string{down}}
		})
	}
	dns := newExternalDNS(t, lines("fiber", "lte"), externaldns.Config{TXTOwnerID: "hub", ManagedDNSRecordTypes: []string{"A"}})
	dns.rig.synchronizeAs(t, "hub", a("www.example.org", "10.0.0.1"))
	dns.configure(t, lines("fiber", "lte", "sat"))
	dns.rig.failOver(t)
	down = "no connection"
	dns.rig.failOver(t)
	check(t, "published records", dns.rig.addresses(t), "www.example.org A 9.9.9.9")
}

func TestAPostponedChangeOutlastsTheMemoryOfItsTarget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var last *tree.Tree
		changes := 0
		r := start(t, withTargets(tree.Targets{"site": {WANIP: &tree.WANIP{}}}, &last, func(string) tree.Reading {
			return tree.Reading{Value: tree.ValueOf([]string{fmt.Sprint("8.8.8.", changes)})}
		}))
		r.synchronizeAs(t, "hub", a("www.example.org", "10.0.0.1"))
		for range 100 {
			changes++
			r.failOver(t)
		}
		time.Sleep(time.Minute)
		r.failOver(t)
		check(t, "published records", r.addresses(t), "www.example.org A 8.8.8.100")
	})
}

// refusing is a backend that cannot apply.
type refusing struct{ backend.Backend }

func (refusing) Apply(_ context.Context, zone string, changes []backend.Change) error {
	return &backend.Error{Kind: backend.Temporary, Op: "memory: update", Zone: zone, Key: changes[0].New.Key, Err: errors.New("busy")}
}

func TestAFailedFailoverIsReported(t *testing.T) {
	w := &wan{v4: []string{"8.8.8.8"}}
	first := start(t, atSite(w))
	first.synchronizeAs(t, "hub", a("www.example.org", "10.0.0.1"))
	s := atSite(w)
	s.wrap = func(backend.Backend) backend.Backend { return refusing{first.backends[0]} }
	r := start(t, s)
	r.adjust(t, a("www.example.org", "10.0.0.1"))
	w.v4 = append(w.v4, "9.9.9.9")
	moved, err := r.FailOver(t.Context())
	if err == nil || !strings.Contains(err.Error(), "failover: 0 of 1 changes made") || moved.Records != 1 {
		t.Errorf("got %+v, %v", moved, err)
	}
	if got := r.counter(t, "spokedns_failovers_total", "result", "error"); got != 1 {
		t.Errorf("%v failures were counted, want 1", got)
	}
}

func TestADryRunMovesNothing(t *testing.T) {
	w := &wan{v4: []string{"8.8.8.8"}}
	first := start(t, atSite(w))
	first.synchronizeAs(t, "hub", a("www.example.org", "10.0.0.1"))
	s := atSite(w)
	s.wrap = func(backend.Backend) backend.Backend { return first.backends[0] }
	change := s.change
	s.change = func(c *view.Config) {
		change(c)
		c.DryRun = true
	}
	r := start(t, s)
	r.adjust(t, a("www.example.org", "10.0.0.1"))
	w.v4 = append(w.v4, "9.9.9.9")
	if moved := r.failOver(t); moved != (immediate.Moved{}) {
		t.Errorf("a dry run moved %+v", moved)
	}
	check(t, "published records", r.addresses(t), "www.example.org A 8.8.8.8")
	if got := r.counter(t, "spokedns_failovers_total"); got != 0 {
		t.Errorf("%v failovers were counted", got)
	}
	if got := r.counter(t, "spokedns_changes_total", "result", "dry_run"); got != 1 || !strings.Contains(r.log.String(), "would change") {
		t.Errorf("%v changes were counted and logged as not made, want 1", got)
	}
}

// In any zone, a failover changes only records that have a former address, that the rules rewrite to the site, and that external-dns owns.
// The next synchronization does not change them again.
func TestFailoverTouchesNothingElse(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w := &wan{v4: []string{"8.8.8.8", "8.8.4.4"}}
		r := start(t, atSite(w))
		var in []*endpoint.Endpoint
		var changes plan.Changes
		want := map[string]string{} // the address of each name after the failover
		for i := range rapid.IntRange(1, 12).Draw(rt, "names") {
			name := fmt.Sprintf("n%d.example.org", i)
			if rapid.Bool().Draw(rt, "internal") {
				name = fmt.Sprintf("n%d.internal.example.org", i)
			}
			addr := rapid.SampledFrom([]string{"8.8.8.8", "8.8.4.4", "9.9.9.9", "1.1.1.1"}).Draw(rt, "address")
			id := rapid.SampledFrom([]string{"hub", "spoke", ""}).Draw(rt, "owner")
			asked := rapid.Bool().Draw(rt, "requested")
			changes.Create = append(changes.Create, a(name, addr))
			if id != "" {
				changes.Create = append(changes.Create, owner(id, "A", name))
			}
			if asked {
				in = append(in, a(name, "10.0.0.1"))
			}
			want[name] = addr
			isAtSite := asked && !strings.Contains(name, "internal")
			hasFormerAddress := strings.HasPrefix(addr, "8.8.")
			if isAtSite && hasFormerAddress && id == "hub" {
				want[name] = "9.9.9.9"
			}
		}

		r.apply(t, changes)
		r.adjust(t, in...)
		w.v4 = append(w.v4, "9.9.9.9")
		r.failOver(t)
		for _, e := range r.records(t) {
			if e.RecordType == "A" && e.Targets[0] != want[e.DNSName] {
				rt.Errorf("%s has %s, want %s", e.DNSName, e.Targets, want[e.DNSName])
			}
		}
	})
}

// hanging is a backend that never responds while its connection is down.
type hanging struct {
	backend.Backend
	down *atomic.Bool
}

func (h hanging) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	if h.down.Load() {
		<-ctx.Done()
		return nil, context.Cause(ctx)
	}
	return h.Backend.List(ctx, zone)
}

func (h hanging) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if h.down.Load() {
		<-ctx.Done()
		return &backend.Error{Kind: backend.Temporary, Op: "memory: update", Zone: zone, Err: context.Cause(ctx)}
	}
	return h.Backend.Apply(ctx, zone, changes)
}

// One DNS service becomes unreachable when the address changes. The names in the other services are still updated.
func TestAServiceThatHangsStopsNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &wan{v4: []string{"8.8.8.8"}}
		s := atSite(w)
		down := &atomic.Bool{}
		s.views = append(s.views, policy.View{Name: "second", Zones: []string{"example.org"}, Rules: s.views[0].Rules})
		s.wrap = func(b backend.Backend) backend.Backend {
			return hanging{b, down}
		}
		change := s.change
		s.change = func(c *view.Config) {
			change(c)
			c.Registry = ownership.New(ownership.Config{Registry: "noop"})
			c.Views[0].Backend = c.Views[0].Backend.(hanging).Backend // only the second view hangs
		}
		r := start(t, s)
		r.apply(t, plan.Changes{Create: r.adjust(t, a("www.example.org", "10.0.0.1"))})
		r.records(t)
		// This write outdates the listing that was just made.
		r.apply(t, plan.Changes{Create: []*endpoint.Endpoint{in("public", a("other.internal.example.org", "10.0.0.2"))}})
		w.v4 = append(w.v4, "9.9.9.9")
		down.Store(true)
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		if _, err := r.FailOver(ctx); err == nil || !strings.Contains(err.Error(), "1 of 2 changes made") {
			t.Errorf("got %v, want one of two records to be updated", err)
		}

		// Completed changes are not repeated.
		ctx, cancel = context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		if _, err := r.FailOver(ctx); err == nil || !strings.Contains(err.Error(), "0 of 1 changes made") {
			t.Errorf("got %v, want only the failed change to be retried", err)
		}

		down.Store(false)
		check(t, "published records", r.addresses(t),
			"other.internal.example.org A 10.0.0.2", "www.example.org A 8.8.8.8", "www.example.org A 9.9.9.9")
		if moved := r.failOver(t); moved != (immediate.Moved{Records: 1}) {
			t.Errorf("moved %+v once the service is back, want the remaining record", moved)
		}
	})
}

// During a WAN outage, only the internal view's DNS server is reachable, so external-dns continues. Afterwards the site has a new address,
// and the webhook updates the names at once: with --policy=create-only, external-dns never would.
func TestNamesMoveInAZoneThatCouldNotBeRead(t *testing.T) {
	w := &wan{v4: []string{"203.0.113.1"}}
	var all []*flaky
	s := atSite(w)
	s.views = append(s.views, policy.View{Name: "internal", Zones: []string{"example.org"}})
	s.wrap = func(b backend.Backend) backend.Backend {
		all = append(all, &flaky{Backend: b})
		return all[len(all)-1]
	}
	r := start(t, s)
	www := func() *endpoint.Endpoint { return a("www.example.org", "10.0.0.1") }
	created := r.adjust(t, www())
	for _, e := range slices.Clone(created) {
		text := owner("hub", e.RecordType, e.DNSName)
		text.SetIdentifier = e.SetIdentifier
		created = append(created, text)
	}

	r.apply(t, plan.Changes{Create: created})
	publicServer := all[0]
	publicServer.failAll(errDown)
	r.records(t)
	r.adjust(t, www())
	w.v4 = append(w.v4, "203.0.113.2")
	if moved, err := r.FailOver(t.Context()); err == nil {
		t.Errorf("got %+v while the server is down, want an error that causes a retry", moved)
	}

	publicServer.repair()
	if moved := r.failOver(t); moved.Records != 1 {
		t.Errorf("%+v, want the record of the public view", moved)
	}
	if got := lines(r.records(t)); !strings.Contains(got, "203.0.113.2") || strings.Contains(got, "203.0.113.1 ") {
		t.Errorf("the published records are\n%s", got)
	}
}

// After a reload, a failover uses the decisions of the last synchronization, unless the view has moved to another server.
func TestFailoverContinuesAfterAReload(t *testing.T) {
	const sameServer = ""
	for server, want := range map[string]int{sameServer: 1, "another server": 0} {
		w := &wan{v4: []string{"203.0.113.1"}}
		s := atSite(w)
		dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "hub", ManagedDNSRecordTypes: []string{"A"}})
		dns.rig.synchronizeAs(t, "hub", endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1"))
		s.views[0].TTL = time.Hour // an unrelated edit
		s.change = func(c *view.Config) {
			atSite(w).change(c)
			c.Places = map[string]string{"public": server}
		}
		dns.configure(t, s)
		w.v4 = append(w.v4, "203.0.113.2")
		if moved := dns.rig.failOver(t); moved.Records != want {
			t.Errorf("server %q: %+v, want %d records", server, moved, want)
		}
	}
}
