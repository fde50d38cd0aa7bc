package view_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

func TestRecordsOfAllTypes(t *testing.T) {
	r := start(t, one())
	put := func(name, typ string, ttl time.Duration, values ...string) {
		r.backends[0].Put("example.org", backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: ttl, Values: values})
	}
	put("www.example.org", "A", time.Minute, "192.0.2.1", "192.0.2.2")
	put("example.org", "MX", time.Hour, "10 mail.example.org")
	put("t.example.org", "TXT", time.Hour, "heritage=external-dns,external-dns/owner=me")
	put("q.example.org", "TXT", time.Hour, "", "\"quoted\"", "\xff")
	check(t, "records", lines(r.records(t)),
		`example.org MX 1h0m0s 10 mail.example.org`,
		`q.example.org TXT 1h0m0s "","\"quoted\"","\255"`,
		`t.example.org TXT 1h0m0s heritage=external-dns,external-dns/owner=me`,
		`www.example.org A 1m0s 192.0.2.1,192.0.2.2`)
	if got := r.counter(t, "spokedns_records", "view", "public"); got != 4 {
		t.Errorf("spokedns_records is %v", got)
	}
}

// Unchanged records are the same object, so that a synchronization every second needs little time.
func TestRecordsUnchangedAreTheSame(t *testing.T) {
	r := start(t, twoViews())
	labelled := func() view.Labelled {
		records, err := r.Labelled(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return records
	}
	r.apply(t, plan.Changes{Create: []*endpoint.Endpoint{in("public", a("www.example.org", "192.0.2.1"))}})
	first := labelled()
	if again := labelled(); !again.Same(first) {
		t.Error("unchanged records are reported as changed")
	}
	r.apply(t, plan.Changes{Create: []*endpoint.Endpoint{in("internal", a("www.example.org", "10.0.0.1"))}})
	if third := labelled(); third.Same(first) || third.Len() != 2 {
		t.Errorf("after a change %d records are reported as unchanged", third.Len())
	}
}

// A backend without zone cuts lists the records of a nested zone with its parent's too.
func TestNestedZonesListEachNameOnce(t *testing.T) {
	r := start(t, setup{views: []policy.View{{Name: "public", Zones: []string{"example.org", "k8s.example.org"}}}})
	child := backend.RRset{Key: backend.Key{Name: "www.k8s.example.org", Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1"}}
	r.backends[0].Put("example.org", child)
	r.backends[0].Put("k8s.example.org", child)
	check(t, "records", lines(r.records(t)), `www.k8s.example.org A 1m0s 192.0.2.1`)
	r.apply(t, plan.Changes{Create: []*endpoint.Endpoint{a("api.k8s.example.org", "192.0.2.2")}})
	rrsets, err := r.backends[0].List(t.Context(), "k8s.example.org")
	if err != nil || len(rrsets) != 2 {
		t.Errorf("the longest zone holds %v, %v; want both names", rrsets, err)
	}
}

// The DNS server of one view is down. The other view continues, and names of the first one are neither changed nor deleted.
func TestAViewThatCannotBeReadStopsNoOther(t *testing.T) {
	var all []*flaky
	s := twoViews()
	s.wrap = func(b backend.Backend) backend.Backend {
		all = append(all, &flaky{Backend: b})
		return all[len(all)-1]
	}
	r := start(t, s)
	public, internal := all[0], all[1]
	www := []*endpoint.Endpoint{a("www.example.org", "192.0.2.1")}
	r.apply(t, plan.Changes{Create: r.adjust(t, www...)})
	both := lines(r.records(t))
	internal.failAll(errDown)
	if got := lines(r.records(t)); strings.Contains(got, "internal") || !strings.Contains(got, "public") {
		t.Errorf("external-dns receives\n%s", got)
	}

	got := lines(r.adjust(t, append(www, a("new.example.org", "192.0.2.2"))...))
	if strings.Contains(got, "internal") || !strings.Contains(got, "new.example.org") {
		t.Errorf("Adjust returns\n%s", got)
	}
	if got := r.counter(t, "spokedns_errors_total", "view", "internal", "backend", "memory", "kind", "temporary"); got != 1 {
		t.Errorf("spokedns_errors_total is %v", got)
	}
	if got := r.counter(t, "spokedns_zones", "view", "internal", "state", "waiting"); got != 1 {
		t.Errorf("%v zones of the view wait", got)
	}

	names := r.Explain("www.example.org")
	if len(names) != 2 || !hasStateAndReason(names[1], status.Waiting, "connection refused") {
		t.Errorf("the names are %+v", names)
	}

	public.failAll(errDown)
	eps, err := r.Records(t.Context())
	switch {
	case err == nil:
		t.Errorf("without any zone external-dns receives %s, want an error", lines(eps))
	case eps != nil:
		t.Errorf("external-dns receives %s beside the error", lines(eps))
	case !strings.Contains(err.Error(), "view internal: flaky: list example.org: connection refused"):
		t.Errorf("the error does not name the view and the cause: %v", err)
	}

	public.repair()
	internal.repair()
	if got := lines(r.records(t)); got != both {
		t.Errorf("both are back, and external-dns receives\n%s", got)
	}
}

// While a DNS server is unavailable, an ownership record is deleted there. external-dns can still change the record.
func TestRecordStaysOwnedIfItsOwnershipRecordIsDeletedInAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := twoViews()
		s.change = func(c *view.Config) { c.DeleteAfter = time.Second }
		dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
		dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"})
		zone := dns.zones["internal"]
		server := &flaky{Backend: dns.zones["internal"]}
		dns.zones["internal"] = server
		dns.configure(t, s)
		dns.setObjects(ingressesIn("a", 5))
		dns.settle(t)
		time.Sleep(time.Hour)
		server.failAll(errDown)
		dns.synchronize(t)
		dns.synchronize(t)

		// The ownership record of h0 is deleted directly in the zone, which the webhook cannot read now.
		all, err := zone.List(t.Context(), "example.org")
		if err != nil {
			t.Fatal(err)
		}

		for i := range all {
			if text := &all[i]; text.Name == "a-h0.a.example.org" {
				if err := zone.Apply(t.Context(), "example.org", []backend.Change{{Old: text}}); err != nil {
					t.Fatal(err)
				}
			}
		}

		server.repair()
		dns.settle(t)
		time.Sleep(time.Hour)
		dns.setObjects(ingressesIn("a", 5)[1:]) // deletes the Ingress of h0
		if got := dns.publishedFor(t, "h0.a.example.org"); got > time.Minute {
			t.Errorf("the record without an ownership record is kept for %v", got)
		}
	})
}

// With --registry=dynamodb, external-dns deletes a record's owner from its table if the webhook does not list the record. So the
// whole listing must fail while one zone cannot be read.
func TestUnreadableZoneIsNotOmittedWithDynamoDBRegistry(t *testing.T) {
	var all []*flaky
	s := twoViews()
	s.wrap = func(b backend.Backend) backend.Backend {
		all = append(all, &flaky{Backend: b})
		return all[len(all)-1]
	}
	s.change = func(c *view.Config) {
		c.Registry = ownership.New(ownership.Config{Registry: "dynamodb", TXTOwnerID: "me"})
	}
	r := start(t, s)
	internal := all[1]
	r.records(t)
	internal.failAll(errDown)
	for range 2 {
		if eps, err := r.Records(t.Context()); err == nil {
			t.Errorf("external-dns receives %s", lines(eps))
		}
	}
	internal.repair()
	r.records(t)
}

// external-dns may exit while it waits for a response.
func TestCanceledRequestMarksNoZoneUnreadable(t *testing.T) {
	var last *flaky
	s := one()
	s.wrap = func(b backend.Backend) backend.Backend {
		last = &flaky{Backend: b}
		return last
	}
	r := start(t, s)
	for _, canceled := range []bool{true, false} {
		ctx, cancel := context.WithCancel(t.Context())
		if canceled {
			cancel()
		}
		last.failList(errors.New("no answer"))
		if _, err := r.Records(ctx); err == nil {
			t.Error("Records succeeds")
		}
		reported := strings.Contains(strings.Join(r.Notes(), "\n"), "a zone cannot be read")
		if want := !canceled; reported != want {
			t.Errorf("canceled: %t, and the notes are %q", canceled, r.Notes())
		}
		cancel()
	}
}

func TestFilterNamesAllZones(t *testing.T) {
	r := start(t, setup{views: []policy.View{
		{Name: "a", Zones: []string{"example.org", "example.net"}}, {Name: "b", Zones: []string{"example.org"}}}})
	f, err := r.Filter(true)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"www.example.org": true, "example.net": true, "example.com": false, "notexample.org": false} {
		if f.Match(name) != want {
			t.Errorf("%s: match is %v", name, !want)
		}
	}
	body, err := f.MarshalJSON()
	if err != nil || string(body) != `{"include":["example.net","example.org"]}` {
		t.Errorf("got %s, %v", body, err)
	}
}

// twoViews returns a setup with a public and an internal view of one zone, whose rules keep everything.
func twoViews() setup {
	return setup{views: []policy.View{
		{Name: "public", Zones: []string{"example.org"}}, {Name: "internal", Zones: []string{"example.org"}}}}
}

// in puts an endpoint into a view.
func in(view string, e *endpoint.Endpoint) *endpoint.Endpoint { return e.WithSetIdentifier(view) }

// The alert for waiting zones must end if a reload removes the view, or if the server has returned during the reload.
func TestZonesAreCountedAgainAfterAReload(t *testing.T) {
	for name, next := range map[string]setup{"the same views": twoViews(), "one view less": one()} {
		t.Run(name, func(t *testing.T) {
			var internal *flaky
			var metrics *view.Metrics
			s := twoViews()
			s.wrap = func(b backend.Backend) backend.Backend {
				internal = &flaky{Backend: b}
				return internal
			}
			s.change = func(c *view.Config) { metrics = c.Metrics }
			before := start(t, s)
			var webhook view.Switch
			webhook.Replace(before.Provider)
			internal.failAll(errDown)
			before.records(t)
			if got := before.counter(t, "spokedns_zones", "state", "waiting"); got != 1 {
				t.Fatalf("%v zones wait during the outage, want 1", got)
			}

			next.change = func(c *view.Config) { c.Metrics = metrics }
			after := start(t, next)
			webhook.Replace(after.Provider)
			after.records(t)
			waiting := before.counter(t, "spokedns_zones", "state", "waiting")
			published := before.counter(t, "spokedns_zones", "state", "published")
			if waiting != 0 || int(published) != len(next.views) {
				t.Errorf("%v zones wait and %v are published, want 0 and %d", waiting, published, len(next.views))
			}
		})
	}
}
