package view_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// pages returns the names on all pages of a query.
func (r *rig) pages(t interface{ Fatalf(string, ...any) }, q status.Query) (names []status.Name) {
	for {
		page := r.Names(q)
		if page.Before != len(names) {
			t.Fatalf("%+v: %d names were on the pages before, but the listing reports %d", q, len(names), page.Before)
		}
		if want := countHosts(names, ""); page.Hosts.Before != want {
			t.Fatalf("%+v: %d hosts were on the pages before, but the listing reports %d", q, want, page.Hosts.Before)
		}
		names = append(names, page.Names...)
		if page.Next == "" {
			if page.Found != len(names) {
				t.Fatalf("%+v: %d names on all pages, but the listing reports %d", q, len(names), page.Found)
			}
			return names
		}
		if page.Next <= q.After {
			t.Fatalf("the cursor does not advance: %q is followed by %q", q.After, page.Next)
		}
		q.After = page.Next
	}
}

// countHosts returns the number of hosts that have a state in any view. "" is any state.
func countHosts(names []status.Name, state status.State) int {
	hosts := map[string]bool{}
	for _, n := range names {
		if state == "" || n.State == state {
			hosts[n.Host] = true
		}
	}
	return len(hosts)
}

// checkHosts checks that a page counts each host once. found are the names on all pages of the query.
func checkHosts(rt *rapid.T, page status.Listing, q status.Query, all, found []status.Name) {
	if want := countHosts(found, ""); page.Hosts.Found != want {
		rt.Fatalf("%+v finds %d hosts, want %d", q, page.Hosts.Found, want)
	}
	for _, state := range status.States() {
		isSelected := q.State == "" || q.State == state
		if page.Hosts.All[state] != countHosts(all, state) || isSelected && page.Hosts.States[state] != countHosts(found, state) {
			rt.Fatalf("%+v: wrong number for %s in %+v", q, state, page.Hosts)
		}
	}
}

// listedNameMatches reports whether a name passes all filters of a query.
func listedNameMatches(n status.Name, q status.Query, x *claim.Index) bool {
	inNamespace := func(r claim.Ref) bool { return r.Namespace == q.Namespace && slices.Contains(x.Get(r).Hosts, n.Host) }
	matchesView := q.View == "" || n.View == q.View
	matchesZone := q.Zone == "" || n.Zone == q.Zone
	matchesState := q.State == "" || n.State == q.State
	if !strings.Contains(n.Host, q.Text) || !matchesView || !matchesZone || !matchesState {
		return false
	}
	return q.Namespace == "" || slices.ContainsFunc(n.Claims, inNamespace)
}

// isListedTooLate reports whether a name belongs before the previous one. The order is by host, with the view public first.
func isListedTooLate(n, previous status.Name) bool {
	if n.Host == previous.Host {
		return n.View == "public"
	}
	return n.Host < previous.Host
}

type hostInView struct{ view, host string }

func checkListedOnceInOrder(rt *rapid.T, all []status.Name, want map[hostInView]bool) {
	seen := map[hostInView]bool{}
	for i, n := range all {
		key := hostInView{n.View, n.Host}
		if !want[key] || seen[key] {
			rt.Fatalf("%v is unexpected, or listed twice", key)
		}
		seen[key] = true
		if i > 0 && isListedTooLate(n, all[i-1]) {
			rt.Fatalf("%v is listed after %s", key, all[i-1].Host)
		}
	}
	if len(all) != len(want) {
		rt.Fatalf("%d names, want %d", len(all), len(want))
	}
}

// checkRowsHaveAllNames checks that the rows show each name in its view.
func checkRowsHaveAllNames(rt *rapid.T, r *rig, all []status.Name) {
	rows := slices.Collect(r.Rows())
	for _, n := range all {
		if !slices.ContainsFunc(rows, func(row status.Row) bool { return row.Host == n.Host && row.In(n.View) != nil }) {
			rt.Fatalf("no row has %s in view %s", n.Host, n.View)
		}
	}
}

// With any filter and page size, every name is on exactly one page.
func TestEveryNameIsOnExactlyOnePage(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		draw := func(what string, from ...string) string { return rapid.SampledFrom(from).Draw(rt, what) }
		x := claim.NewIndex()
		r := start(t, setup{
			views: []policy.View{
				{
					Name:  "public",
					Zones: []string{"example.org"},
					Rules: []policy.Rule{{Match: policy.Match{Namespaces: []string{"b"}}, Action: policy.Drop}},
				},
				{Name: "internal", Zones: []string{"example.org", "sub.example.org"}},
			},
			change: func(c *view.Config) { c.Claims = complete{x} },
		})
		x.Watch("ingress", kindIsRead, "")
		want := map[hostInView]bool{}

		// Ingresses, some of which external-dns does not report. Their hosts are listed in both views, unless they are in no zone.
		var requested eps
		for i := range rapid.IntRange(0, 40).Draw(rt, "objects") {
			label := draw("host", "w", "www", "*.apps", "x.apps", "a.sub", "b.sub", "h"+fmt.Sprint(i))
			host := label + draw("zone", ".example.org", ".example.org", ".example.net")
			ref := claim.Ref{Kind: "ingress", Namespace: draw("namespace", "a", "b"), Name: fmt.Sprint(i)}
			x.Put(&claim.Claim{Ref: ref, Hosts: []string{host}, Targets: []string{"10.0.0.1"}})
			if rapid.Bool().Draw(rt, "asked") {
				requested = append(requested, a(host, "10.0.0.1").WithLabel(endpoint.ResourceLabelKey, ref.String()))
			}
			if !strings.HasSuffix(host, ".net") {
				want[hostInView{"public", host}] = true
				want[hostInView{"internal", host}] = true
			}
		}

		r.records(t)
		changes := plan.Changes{Create: r.adjust(t, requested...)}
		// Records without an object, only in the view internal. A name with both A and AAAA must still be listed once.
		for i := range rapid.IntRange(0, 20).Draw(rt, "records of others") {
			e := record(draw("type", "A", "AAAA"), fmt.Sprintf("s%d.example.org", i%10), "192.0.2.1")
			if e.RecordType == "AAAA" {
				e.Targets = endpoint.Targets{"2001:db8::1"}
			}
			e.SetIdentifier = "internal"
			if !slices.ContainsFunc(changes.Create, func(o *endpoint.Endpoint) bool { return o.Key() == e.Key() }) {
				changes.Create = append(changes.Create, e)
				want[hostInView{"internal", e.DNSName}] = true
			}
		}

		r.apply(t, changes)
		r.records(t)

		all := r.pages(rt, status.Query{Limit: rapid.IntRange(1, 12).Draw(rt, "limit")})
		checkListedOnceInOrder(rt, all, want)
		checkRowsHaveAllNames(rt, r, all)

		q := status.Query{
			Text:      draw("text", "", "s", ".sub"),
			View:      draw("view", "", "public", "internal"),
			Zone:      draw("in zone", "", "example.org", "sub.example.org"),
			State:     status.State(draw("state", "", "published", "dropped", "unasked", "foreign")),
			Namespace: draw("of namespace", "", "a", "b"),
			Limit:     3,
		}
		found := r.pages(rt, q)
		checkHosts(rt, r.Names(q), q, all, found)
		chosen := slices.DeleteFunc(all, func(n status.Name) bool { return !listedNameMatches(n, q, x) })
		same := func(a, b status.Name) bool { return a.View == b.View && a.Host == b.Host }
		if !slices.EqualFunc(found, chosen, same) {
			rt.Fatalf("%+v finds %d names, want %d", q, len(found), len(chosen))
		}
	})
}

// Requested names that are not published are listed even if the webhook watches no objects.
func TestNamesAreListedWithoutKubernetes(t *testing.T) {
	s := one()
	s.views[0].Rules = []policy.Rule{{Match: policy.Match{Hosts: []string{"admin.*"}}, Action: policy.Drop}}
	r := start(t, s)
	r.records(t)
	r.apply(t, plan.Changes{Create: r.adjust(t, a("www.example.org", "192.0.2.1"), a("admin.example.org", "192.0.2.1"),
		a("bad.example.org", "nonsense"), a("www.example.net", "192.0.2.1"))})
	r.records(t)
	var got []string
	for _, n := range r.Names(status.Query{}).Names {
		got = append(got, n.Host+" "+string(n.State))
	}
	if want := []string{"admin.example.org dropped", "bad.example.org held", "www.example.org published"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestHealthReportsAnUnreachableBackend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var down *flaky
		s := one()
		s.wrap = func(b backend.Backend) backend.Backend {
			down = &flaky{Backend: b}
			return down
		}
		r := start(t, s)
		switch h := r.Health(); {
		case len(h.Calls) != 0:
			t.Errorf("%+v, want no recorded requests", h)
		case h.Backends[0].Broken != "":
			t.Errorf("%+v, want a working backend", h)
		case h.Backends[0].Zones != 1:
			t.Errorf("%+v, want one zone", h)
		}
		down.failList(errDown)
		_, _ = r.Records(t.Context()) // fails, which Health must report
		// Broken begins with "unreadable" or "unreachable".
		if h := r.Health(); !strings.HasPrefix(h.Backends[0].Broken, "un") || !strings.Contains(h.Backends[0].Why, "connection refused") {
			t.Errorf("%+v, want an unreachable backend", h)
		}
	})
}

// BenchmarkNames measures one page of 100,000 published names, and the refresh that all pages share.
func BenchmarkNames(b *testing.B) {
	in, x := manyIngresses(100_000)
	s := hub()
	s.change = func(c *view.Config) { c.Claims = &fullIndex{facts: x} }
	r := start(b, s)
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(in), func(i, j int) { in[i], in[j] = in[j], in[i] })
	create := slices.Clone(in)
	for _, e := range in {
		create = append(create, owner("me", "A", e.DNSName))
	}
	r.apply(b, plan.Changes{Create: create})
	r.records(b)
	r.adjust(b, in...)
	for name, q := range map[string]status.Query{
		"":              {},
		" by state":     {State: status.Published},
		" by text":      {Text: "0999"},
		" by namespace": {Namespace: "shop", After: "host-050000.example.org"},
	} {
		b.Run("page"+name, func(b *testing.B) {
			for b.Loop() {
				r.Names(q)
			}
		})
	}

	b.Run("a page of rows", func(b *testing.B) {
		for b.Loop() {
			status.PageOf(r.Rows(), status.Query{})
		}
	})
	b.Run("all pages", func(b *testing.B) {
		for b.Loop() {
			r.Hosts()
		}
	})
}
