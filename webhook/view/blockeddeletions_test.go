package view_test

import (
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// 100 of 120 objects are deleted by mistake, and the deletion limit keeps their names. While they are restored, the webhook restarts, its
// view is renamed, or the DNS server is down. The remaining deletions stay blocked, although they are below the limit.
func TestBlockedDeletionsStayBlocked(t *testing.T) {
	restart := func(t *testing.T, l *externalDNS, s setup) {
		state, err := json.Marshal(l.webhook.Provider().BlockedDeletions())
		if err != nil {
			t.Fatal(err)
		}
		var before []view.BlockedDeletions
		if err := json.Unmarshal(state, &before); err != nil {
			t.Fatal(err)
		}
		l.webhook = view.Switch{}
		l.configure(t, s)
		l.webhook.Provider().RestoreBlockedDeletions(before)
	}
	renamed := func(l *externalDNS, s setup) setup {
		s.views[0].Name = "world"
		l.zones["world"] = l.zones["public"]
		return s
	}

	for name, change := range map[string]func(*testing.T, *externalDNS, setup){
		"restarted": restart,
		"restarted twice": func(t *testing.T, l *externalDNS, s setup) {
			restart(t, l, s)
			l.synchronize(t)
			restart(t, l, s)
		},
		"restarted twice in a row": func(t *testing.T, l *externalDNS, s setup) {
			restart(t, l, s)
			restart(t, l, s)
		},
		"renamed":                  func(t *testing.T, l *externalDNS, s setup) { l.configure(t, renamed(l, s)) },
		"restarted, owner unknown": restart,
		"renamed, owner unknown":   func(t *testing.T, l *externalDNS, s setup) { l.configure(t, renamed(l, s)) },
		"restarted and renamed":    func(t *testing.T, l *externalDNS, s setup) { restart(t, l, renamed(l, s)) },
		"reloaded":                 func(t *testing.T, l *externalDNS, s setup) { l.configure(t, s) },
		"without its DNS server":   func(t *testing.T, l *externalDNS, _ setup) { l.simulateOutage(t) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var s setup
				l, _ := withDefaultDelays(t, func(c *setup) { s = *c })
				if strings.Contains(name, "owner") { // the webhook is configured with a different owner ID than external-dns
					l.own = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "default"})
					l.configure(t, s)
				}
				kept, deleted := ingressesIn("a", 20), ingressesIn("b", 100)
				l.setObjects(append(kept, deleted...))
				l.settle(t)
				l.setObjects(kept)
				for range 40 {
					l.synchronize(t)
					time.Sleep(time.Second)
				}
				l.setObjects(append(kept, deleted[:60]...))
				l.synchronize(t)
				change(t, l, s)
				for range 10 {
					l.synchronize(t)
					time.Sleep(20 * time.Second)
				}
				if got := strings.Count(l.published(t), "\n") + 1; got != 120 {
					t.Errorf("%d names are left, want 120", got)
				}

				l.setObjects(append(kept, deleted...))
				l.synchronize(t)
				if left := l.webhook.Provider().BlockedDeletions(); len(left) > 0 {
					t.Errorf("all are restored, and %v is blocked", left)
				}

				l.setObjects(append(kept, deleted[1:]...))
				if got := l.publishedFor(t, "h0.b.example.org"); got > 2*time.Minute {
					t.Errorf("a name that is deleted later stays for %v", got)
				}
			})
		})
	}
}

// A webhook blocks deletions in its first minute, and the objects are restored. A later deletion in that namespace is not blocked.
func TestRestoredObjectsBlockNoLaterDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, _ := withDefaultDelays(t, nil)
		all := ingressesIn("a", 120)
		l.setObjects(all)
		l.settle(t)
		l.setObjects(all[:20])
		l.synchronize(t)
		if len(l.webhook.Provider().BlockedDeletions()) == 0 {
			t.Fatal("100 of 120 deletions are not blocked")
		}
		l.setObjects(all)
		l.synchronize(t)
		l.setObjects(all[1:])
		if got := l.publishedFor(t, "h0.a.example.org"); got > 2*time.Minute {
			t.Errorf("the name is kept for %v", got)
		}
	})
}

// simulateOutage makes the DNS server unavailable for some synchronizations.
func (l *externalDNS) simulateOutage(t *testing.T) {
	server := &flaky{Backend: l.zones["public"]}
	l.zones["public"] = server
	s := one()
	s.change = func(c *view.Config) { c.DeleteAfter, c.KeepAddresses = deleteAfter, keepAddresses }
	l.configure(t, s)
	l.synchronize(t)
	server.set(errDown, errDown)
	for range 3 {
		_, _ = l.trySynchronize(t)
		time.Sleep(time.Second)
	}
	server.set(nil, nil)
}
