package view_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/stored"
	"github.com/spokedns/spokedns/webhook/view"
)

// 100 of 120 objects are deleted by mistake, and the deletion limit keeps their names. While they are restored, the webhook restarts, its
// view is renamed, or the DNS server is down. The remaining deletions stay blocked, although they are below the limit.
func TestBlockedDeletionsStayBlocked(t *testing.T) {
	// restart passes the blocked deletions to a new webhook as JSON, the form in which they are stored.
	restart := func(t *testing.T, dns *externalDNS, s setup) {
		before := stateOf(t, dns.webhook.Provider())
		dns.webhook = view.Switch{}
		dns.configure(t, s)
		continueWith(t, before, dns.webhook.Provider())
	}
	renamed := func(dns *externalDNS, s setup) setup {
		s.views[0].Name = "world"
		dns.zones["world"] = dns.zones["public"]
		return s
	}

	for name, change := range sampletest.Variants(map[string]func(*testing.T, *externalDNS, setup){
		"restarted": restart,
		"restarted twice in a row": func(t *testing.T, dns *externalDNS, s setup) {
			restart(t, dns, s)
			restart(t, dns, s)
		},
		"renamed":                  func(t *testing.T, dns *externalDNS, s setup) { dns.configure(t, renamed(dns, s)) },
		"restarted, owner unknown": restart,
		"renamed, owner unknown":   func(t *testing.T, dns *externalDNS, s setup) { dns.configure(t, renamed(dns, s)) },
		"reloaded":                 func(t *testing.T, dns *externalDNS, s setup) { dns.configure(t, s) },
		"without its DNS server":   func(t *testing.T, dns *externalDNS, _ setup) { dns.simulateOutage(t) },
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var s setup
				dns := withDefaultDelays(t, func(c *setup) { s = *c }) // keeps the setup for reloads and restarts
				if strings.Contains(name, "owner unknown") {           // the webhook is configured with a different owner ID than external-dns
					dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "default"})
					dns.configure(t, s)
				}
				kept, deleted := ingressesIn("a", 20), ingressesIn("b", 100)
				dns.setObjects(append(kept, deleted...))
				dns.settle(t)
				dns.setObjects(kept)
				for range 40 { // longer than deleteAfter
					dns.synchronize(t)
					time.Sleep(time.Second)
				}

				// After 60 objects are restored, the other 40 deletions alone would be below the limit of half the names.
				dns.setObjects(append(kept, deleted[:60]...))
				dns.synchronize(t)
				change(t, dns, s)
				for range 10 {
					dns.synchronize(t)
					time.Sleep(20 * time.Second)
				}
				if got := strings.Count(dns.published(t), "\n") + 1; got != 120 {
					t.Errorf("%d names are left, want 120", got)
				}

				dns.setObjects(append(kept, deleted...))
				dns.synchronize(t)
				if left := stateOf(t, dns.webhook.Provider())["blockedDeletions"]; len(left) > 0 {
					t.Errorf("all are restored, and %v is blocked", left)
				}

				dns.setObjects(append(kept, deleted[1:]...))
				if got := dns.publishedFor(t, "h0.b.example.org"); got > 2*time.Minute {
					t.Errorf("a name that is deleted later stays for %v", got)
				}
			})
		})
	}
}

// simulateOutage makes the DNS server unavailable for some synchronizations.
func (dns *externalDNS) simulateOutage(t *testing.T) {
	server := &flaky{Backend: dns.zones["public"]}
	dns.zones["public"] = server
	s := one()
	s.change = func(c *view.Config) { c.DeleteAfter, c.KeepAddresses = deleteAfter, keepAddresses }
	dns.configure(t, s)
	dns.synchronize(t)
	server.failAll(errDown)
	for range 3 {
		_, _ = dns.trySynchronize(t) // expected to fail
		time.Sleep(time.Second)
	}
	server.repair()
}

// Names that appear soon after an edit are exempt from the limit, because a revert must be able to delete them. They must not make the
// older names look like a small share.
func TestNamesThatARevertMayDeleteDoNotRaiseTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s setup
		dns := withDefaultDelays(t, func(c *setup) { s = *c })
		withRule := func(rule policy.Rule, objects []object) {
			s.views[0].Rules = []policy.Rule{rule}
			dns.configure(t, s)
			dns.setObjects(objects)
			for range 10 {
				dns.synchronize(t)
				time.Sleep(20 * time.Second)
			}
		}
		older := ingressesIn("a", 25)
		all := slices.Concat(older, ingressesIn("b", 25))
		withRule(policy.Rule{Action: policy.Keep}, older)
		withRule(policy.Rule{Action: policy.Keep, Match: policy.Match{Namespaces: []string{"a", "b"}}}, all)
		withRule(policy.Rule{Action: policy.Drop}, all)
		if got := strings.Count(dns.published(t), ".a.example.org"); got != len(older) {
			t.Errorf("%d of the older names are left, want all %d", got, len(older))
		}
	})
}

func stateOf(t *testing.T, p *view.Provider) stored.Document {
	t.Helper()
	state, err := stored.Save(p.StoredState())
	if err != nil {
		t.Fatal(err)
	}
	return state
}

func continueWith(t *testing.T, state stored.Document, p *view.Provider) {
	t.Helper()
	if err := state.Restore(p.StoredState(), stored.Leader); err != nil {
		t.Fatal(err)
	}
}
