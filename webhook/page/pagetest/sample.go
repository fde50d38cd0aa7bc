// Package pagetest contains sample pages for tests and the documentation, with names in all states.
package pagetest

import (
	"context"
	"iter"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Source is a page.Source with fixed data.
type Source struct {
	Now    time.Time
	Known  []status.Name // sorted by host
	Is     view.Health   // the result of Health
	Served []string      // the result of Zones
	InVain []status.Row  // the rows without a view
}

var _ page.Source = (*Source)(nil)

// Names implements page.Source. All names of a view are on one page.
func (s *Source) Names(q status.Query) status.Listing {
	names := slices.DeleteFunc(slices.Clone(s.Known), func(n status.Name) bool { return q.View != "" && n.View != q.View })
	return status.Listing{At: s.Now, Names: names, Found: len(names)}
}

// Rows implements page.Source. Each host has one row.
func (s *Source) Rows() iter.Seq[status.Row] {
	rows := slices.Clone(s.InVain)
	for i := range s.Known {
		if i == 0 || s.Known[i].Host != s.Known[i-1].Host {
			rows = append(rows, rowOf(s.Explain(s.Known[i].Host)))
		}
	}
	return slices.Values(rows)
}

func rowOf(names []status.Name) (row status.Row) {
	for i := range names {
		row.Views = append(row.Views, status.RowView{
			View: names[i].View, Zone: names[i].Zone, State: names[i].State, Records: names[i].Records, RecordsUnknown: names[i].RecordsUnknown,
			Wildcard: names[i].Wildcard,
		})
	}
	row.State = status.MostUrgent(row.Views)
	n := names[slices.IndexFunc(names, func(n status.Name) bool { return n.State == row.State })]
	row.Host, row.Why, row.Since = n.Host, n.Why, n.Since
	row.IsProblem = n.Why != "" && n.State != status.Waiting
	if len(n.Claims) > 0 {
		row.Object = n.Claims[0]
	}
	return row
}

// RowsOf implements page.Source.
func (s *Source) RowsOf(host string) []status.Row {
	return slices.DeleteFunc(slices.Collect(s.Rows()), func(row status.Row) bool { return row.Host != host })
}

// Owners implements page.Source.
func (s *Source) Owners(status.Query) []view.Owner { return nil }

// Explain implements page.Source.
func (s *Source) Explain(host string) []status.Name {
	return slices.DeleteFunc(slices.Clone(s.Known), func(n status.Name) bool { return n.Host != host })
}

// Ask implements page.Source. It does nothing, because Known contains the answers.
func (s *Source) Ask(context.Context, []status.Name) {}

// Health implements page.Source.
func (s *Source) Health() view.Health { return s.Is }

// Zones implements page.Source.
func (s *Source) Zones() []string { return s.Served }

// ZoneTable implements page.Source.
func (s *Source) ZoneTable() (t zones.Table) {
	for _, zone := range s.Served {
		t.Rows = append(t.Rows, zones.TableRow{
			View: "internal", Zone: zone, State: "unreachable since 2026-11-21 02:52:10 UTC", From: "configuration",
			Reason: "connect to 10.0.0.53:2379: connection refused",
		})
	}
	return t
}

// All returns the page of all names.
func (s *Source) All() page.All {
	all := page.NewAll(s, nil, s.Now)
	all.Version = "v1.5.0"
	return all
}

// One returns the page of a name.
func (s *Source) One(host string) page.One {
	explanation := page.Explanation{Host: host, At: s.Now, Views: s.Explain(host)}
	return page.One{Now: s.Now, Version: "v1.5.0", Cluster: s.Is.Cluster, Explanation: explanation}
}

// Host is the name with the most information.
const Host = "www.example.org"

// Site returns a Source with some problems: a server is unreachable, and there are names in all states.
func Site(now time.Time) *Source {
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	a := func(values ...string) []status.Record { return []status.Record{{Type: "A", TTL: 60, Values: values}} }
	ingress := func(namespace, name string) []claim.Ref {
		return []claim.Ref{{Kind: "ingress", Namespace: namespace, Name: name}}
	}
	internal := func(host, address string) status.Name {
		return status.Name{View: "internal", Host: host, Zone: "example.org", State: status.Published, Records: a(address)}
	}
	const firewall = "203.0.113.10"
	rewrite := "rewrite to firewall by rule 2 (everything)"
	return &Source{
		Now: now, Served: []string{"example.net", "example.org"},
		Is: view.Health{
			Cluster: "spoke-1",
			Calls: []view.Call{
				{Name: "apply", At: ago(3 * time.Second), Status: 503}, {Name: "adjust", At: ago(4 * time.Second), Status: 200},
				{Name: "records", At: ago(4 * time.Second), Status: 200}, {Name: "negotiate", At: ago(50 * time.Hour), Status: 200},
			},
			Backends: []view.BackendHealth{
				{View: "public", Kind: "rfc2136", Zones: 1},
				{
					View: "internal", Kind: "etcd", Zones: 2, Broken: "unreachable since 2026-11-21 02:52:10 UTC",
					Why: "connect to 10.0.0.53:2379: connection refused",
				},
			},
			Stopped: []string{`refused to delete 24 records in view public, zone example.org: ` +
				`that is more than 50% of the records of owner "spoke-1", for namespace shop. ` +
				`If the deletion is intended, run ` + "`spokedns confirm`"},
			Notes: []string{"view public: external-dns does not update 1 name, because it has no ownership record"},
		},
		InVain: []status.Row{{
			Host: "blog.exmaple.org", Object: ingress("blog", "web")[0], State: status.Outside, IsProblem: true,
			Why: "it is in none of the zones: example.net, example.org; did you mean blog.example.org?",
		}},
		Known: []status.Name{
			{
				View: "public", Host: "admin.example.org", Zone: "example.org", State: status.Dropped,
				Claims: ingress("ops", "admin"), Decision: "drop by rule 1",
			},
			{
				View: "internal", Host: "admin.example.org", Zone: "example.org", State: status.Published,
				Records: a("10.20.0.7"), Claims: ingress("ops", "admin"),
			},
			{
				View: "public", Host: "api.example.org", Zone: "example.org", State: status.Refused, Why: "A: \"10.0.0.300\" is no address",
				Claims: ingress("shop", "api"),
			},
			internal("api.example.org", "10.20.0.8"),
			{
				View: "public", Host: "mail.example.org", Zone: "example.org", State: status.LeftAlone,
				Why:     "the record has no ownership record, and external-dns does not request the name, so it is not changed",
				Records: a("198.51.100.25"),
			},
			{
				View: "public", Host: "new.example.org", Zone: "example.org", State: status.Waiting,
				Why: "external-dns creates the record in its next synchronization", Claims: ingress("shop", "new"),
			},
			{View: "internal", Host: "new.example.org", Zone: "example.org", State: status.Waiting},
			{
				View: "public", Host: "old.example.org", Zone: "example.org", State: status.Failed,
				Why: "refused to delete 24 records in view public, zone example.org", Records: a(firewall),
			},
			internal("old.example.org", "10.20.0.9"),
			{
				View: "public", Host: "shop.example.org", Zone: "example.org", State: status.Held,
				Why: "held: the class of gateway infra/public is not known", Records: a(firewall), Claims: ingress("shop", "cart"),
			},
			internal("shop.example.org", "10.20.0.5"),
			{
				View: "public", Host: Host, Zone: "example.org", State: status.Published, Since: ago(26 * time.Hour), Decision: rewrite, Rule: 2,
				RuleText: "name: everything\naction: rewrite\ntarget: firewall\nttl: 1m",
				Claims:   append(ingress("shop", "front"), ingress("shop", "front-v2")...),
				Records:  a(firewall), Owner: "spoke-1", Object: "ingress/shop/front",
				Answers: []status.Answer{
					{Server: "192.0.2.53:53", Records: a(firewall)},
					{Server: "192.0.2.54:53", Problem: "connect to 192.0.2.54:53: connection refused"},
				},
				History: []history.Change{
					change(ago(19*time.Minute), "update", []string{"203.0.113.9"}, []string{firewall}, rewrite),
					change(ago(26*time.Hour), "create", nil, []string{"203.0.113.9"}, rewrite),
				},
			},
			{
				View: "internal", Host: Host, Zone: "example.org", State: status.Published, Since: ago(26 * time.Hour),
				Decision: "keep, no rule matches",
				Claims:   ingress("shop", "front"),
				Records:  a("10.20.0.4", "10.21.0.4"), Owner: "spoke-1", Object: "ingress/shop/front",
				Parts: []status.Part{
					{Cluster: "blue", Answered: true, Records: a("10.21.0.4")},
					{Cluster: "spoke-1", Answered: true, Records: a("10.20.0.4")},
					{Cluster: "red", Away: true, Records: a("10.22.0.4")},
				},
			},
		},
	}
}

func change(at time.Time, op string, old, now []string, why string) history.Change {
	return history.Change{Time: at, Op: op, Type: "A", Old: old, New: now, Why: why, By: "spoke-1"}
}
