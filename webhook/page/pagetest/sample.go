// Package pagetest contains sample pages for tests and the documentation, with names in all states.
package pagetest

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// Source is a page.Source with fixed data.
type Source struct {
	Now    time.Time
	Known  []status.Name // sorted by host
	Is     view.Health   // the result of Health
	Served []string      // the result of Zones
}

var _ page.Source = (*Source)(nil)

// Names implements page.Source. All names are on one page.
func (s *Source) Names(q status.Query) status.Listing {
	l := status.Listing{At: s.Now, Names: []status.Name{}}
	var matching, others []status.Name
	found := map[string]bool{}
	for _, n := range s.Known {
		isOfOtherView := q.View != "" && n.View != q.View
		if isOfOtherView || !strings.Contains(n.Host, q.Text) {
			continue
		}
		matching = append(matching, n)
		if q.State == "" || n.State == q.State {
			l.Names = append(l.Names, n)
			found[n.Host] = true
		} else {
			others = append(others, n)
		}
	}
	l.InOtherViews = slices.DeleteFunc(others, func(n status.Name) bool { return !found[n.Host] })
	l.Found, l.Hosts.Found = len(l.Names), len(found)
	l.States, l.Hosts.States = countByState(matching)
	l.All, l.Hosts.All = countByState(s.Known)
	return l
}

// countByState counts names that are sorted by host.
func countByState(all []status.Name) (names, hosts map[status.State]int) {
	names, hosts = map[status.State]int{}, map[status.State]int{}
	lastHost := map[status.State]string{}
	for _, n := range all {
		names[n.State]++
		if lastHost[n.State] != n.Host {
			lastHost[n.State] = n.Host
			hosts[n.State]++
		}
	}
	return names, hosts
}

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

// WriteZones implements page.Source.
func (s *Source) WriteZones(w io.Writer) error {
	_, err := io.WriteString(w, strings.Join(s.Served, "\n")+"\n")
	return err
}

// All returns the page of all names.
func (s *Source) All() page.All {
	return page.All{Now: s.Now, Version: "v1.5.0", Names: page.Names{Health: s.Is, Listing: s.Names(status.Query{})}, Zones: s.Served}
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
		Known: []status.Name{
			{
				View: "public", Host: "admin.example.org", Zone: "example.org", State: status.Dropped,
				Claims: ingress("ops", "admin"), Decision: "drop by rule 1",
			},
			{
				View: "internal", Host: "admin.example.org", Zone: "example.org", State: status.Published,
				Records: a("10.20.0.7"), Claims: ingress("ops", "admin"),
			},
			{View: "public", Host: "api.example.org", Zone: "example.org", State: status.Refused, Why: "A: \"10.0.0.300\" is no address"},
			internal("api.example.org", "10.20.0.8"),
			{
				View: "public", Host: "mail.example.org", Zone: "example.org", State: status.LeftAlone,
				Why:     "the record has no ownership record, and external-dns does not request the name, so it is not changed",
				Records: a("198.51.100.25"),
			},
			{
				View: "public", Host: "new.example.org", Zone: "example.org", State: status.Waiting,
				Why: "external-dns creates the record in its next synchronization",
			},
			{View: "internal", Host: "new.example.org", Zone: "example.org", State: status.Waiting},
			{
				View: "public", Host: "old.example.org", Zone: "example.org", State: status.Failed,
				Why: "refused to delete 24 records in view public, zone example.org", Records: a(firewall),
			},
			internal("old.example.org", "10.20.0.9"),
			{
				View: "public", Host: "shop.example.org", Zone: "example.org", State: status.Held,
				Why: "held: the class of gateway infra/public is not known", Records: a(firewall),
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
				History: []status.Change{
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

func change(at time.Time, op string, old, now []string, why string) status.Change {
	return status.Change{Time: at, Op: op, Type: "A", Old: old, New: now, Why: why, By: "spoke-1"}
}
