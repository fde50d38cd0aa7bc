package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// This file tests the names that the webhook creates without waiting for external-dns.

// onSettledStage runs a test on a cluster that has published the objects of a history, and www.
func onSettledStage(t *testing.T, h *history, test func(*stage)) {
	t.Helper()
	t.Setenv("POD_NAMESPACE", "dns")
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Hour) })
		s := newStage(t, h.withObjects(append(h.Objects, wwwAt("198.51.100.1"))...), "first", newNetwork(h.Installation))
		s.wait(time.Minute + 100*time.Millisecond) // between two synchronizations
		test(s)
	})
}

// atOnce takes a step, and lets no time pass.
func (s *stage) atOnce(next step) {
	s.world = s.world.after(next, len(s.world.objects))
	s.setWorld(s.world)
}

func (s *stage) expectAddresses(when, host string, want ...string) {
	s.t.Helper()
	if got := s.network.servers[0].records().at(host).values(); !slices.Equal(got, want) {
		s.t.Errorf("%s: %s has %q, want %q", when, host, got, want)
	}
}

func (s *stage) isShortcutOff() bool {
	return slices.ContainsFunc(s.webhook.Problems(), func(p problem.Problem) bool { return p.Kind == problem.NameOmitted })
}

func newShop() step { return step{Put: new(ingress("o2", shop, "198.51.100.2"))} }

func TestANewNameIsPublishedAtOnceAndThenConfirmed(t *testing.T) {
	onSettledStage(t, withRules(toHub()), func(s *stage) {
		s.atOnce(newShop())
		s.expectAddresses("at once", shop, "203.0.113.10")
		if got := s.webhook.explain(s.world.config, 0, shop); got.State != status.Published {
			s.t.Errorf("explain has %+v", got)
		}
		if rows := s.webhook.Judge().RowsOf(shop); len(rows) != 1 || rows[0].State != status.Published {
			s.t.Errorf("list has %+v", rows)
		}
		if hosts := s.webhook.Judge().Hosts(); !slices.Equal(hosts, []string{shop, www}) {
			s.t.Errorf("the page and the DNSNames get %q", hosts)
		}

		created := s.network.servers[0].backup()
		s.wait(time.Minute)
		if confirmed := s.network.servers[0].backup(); fmt.Sprint(created) != fmt.Sprint(confirmed) || len(s.webhook.Problems()) > 0 {
			s.t.Errorf("external-dns has changed\n%v\nto\n%v\nProblems: %+v", created, confirmed, s.webhook.Problems())
		}
	})
}

func TestANameThatIsPublishedWithoutAnAddressIsCompletedAtOnce(t *testing.T) {
	h := withoutRules().withView("outside", toHubEvenWithoutAddress())
	onSettledStage(t, h, func(s *stage) {
		s.atOnce(step{Put: new(ingress("o2", shop))})
		s.expectAddresses("without an address", shop)
		s.atOnce(newShop())
		for range 30 {
			s.expectAddresses("with an address", shop, "198.51.100.2")
			if got := s.network.servers[1].records().at(shop).values(); !slices.Equal(got, []string{"203.0.113.10"}) {
				s.t.Errorf("the other view has %q", got)
			}
			s.wait(time.Second)
		}
	})
}

func TestANewNameFailsOverBeforeItsFirstSynchronization(t *testing.T) {
	site := tree.Target{WANIP: &tree.WANIP{Namespace: "infra", Name: "site", Families: []string{"ipv4"}}}
	onSettledStage(t, rewritingTo(site), func(s *stage) {
		s.atOnce(newShop())
		s.pauseExternalDNS()
		movingSite("93.184.217.9")(s)
		s.expectAddresses("after the move", shop, "93.184.217.9")
	})
}

func TestNewNamesThatWaitForExternalDNS(t *testing.T) {
	shopWith := func(o object) step { return step{Put: &o} }
	plain := *newShop().Put
	for name, c := range map[string]struct {
		change  func(*history)
		prepare deed
		step    step
	}{
		"external-dns is down":        {prepare: inOrder((*stage).pauseExternalDNS, waiting(20*time.Second)), step: newShop()},
		"failover is off":             {prepare: reloading(func(f *config.File) { f.Failover = false }), step: newShop()},
		"an unknown annotation":       {step: shopWith(plain.annotated("set-identifier", "blue"))},
		"a kind that is not imitated": {change: func(h *history) { h.withSources("ingress", "crd") }, step: shopWith(plain.ofKind("crd"))},
		"a flag that is not imitated": {change: func(h *history) { h.Installation.Template = true }, step: newShop()},
		"a filter that is not repeated": {
			change: func(h *history) { h.Installation.LabelFilter, h.Installation.FiltersUnknown = "dns!=off", true }, step: newShop(),
		},
		"another program has a record": {
			prepare: func(s *stage) {
				s.network.servers[0].add(foreignRecord{Host: shop, Type: "AAAA", Value: "2001:db8:f::1"})
				s.wait(time.Minute)
			},
			step: newShop(),
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := withoutRules()
			if c.change != nil {
				c.change(h)
			}
			onSettledStage(t, h, func(s *stage) {
				if c.prepare != nil {
					c.prepare(s)
				}
				s.world.faults[fault{Kind: externalDNSLags}] = true // so only the webhook could create the name
				s.atOnce(c.step)
				s.wait(2 * time.Second)
				if got := s.network.servers[0].records().at(shop).values(); slices.Contains(got, "198.51.100.2") {
					s.t.Errorf("%s has %q", shop, got)
				}
			})
		})
	}
}

func TestANameThatExternalDNSOmitsIsDeletedAndTurnsTheShortcutOff(t *testing.T) {
	const later = "later.example.org"
	onSettledStage(t, withoutRules(), func(s *stage) {
		before := fmt.Sprint(s.network.servers[0].backup())
		starting(externalDNSLags, "")(s)
		s.atOnce(newShop())
		s.expectAddresses("at once", shop, "198.51.100.2")

		s.wait(30 * time.Second)
		if after := fmt.Sprint(s.network.servers[0].backup()); after != before || !s.isShortcutOff() {
			s.t.Errorf("the zones were\n%s\nand are\n%s\nProblems: %+v", before, after, s.webhook.Problems())
		}
		s.atOnce(step{Put: new(ingress("o3", later, "198.51.100.3"))})
		s.expectAddresses("while it is off", later)

		inOrder(ending(externalDNSLags, ""), waiting(30*time.Second))(s)
		s.expectAddresses("after external-dns has caught up", shop, "198.51.100.2")
		if s.isShortcutOff() {
			s.t.Error("the problem stays, although external-dns was only late")
		}
	})
}

func TestAnOmittedNameIsAlsoDeletedAfterFailoverIsTurnedOff(t *testing.T) {
	onSettledStage(t, withoutRules(), func(s *stage) {
		starting(externalDNSLags, "")(s)
		s.atOnce(newShop())
		s.expectAddresses("at once", shop, "198.51.100.2")
		reloading(func(f *config.File) { f.Failover = false })(s)
		s.wait(30 * time.Second)
		s.expectAddresses("after the omission", shop)
	})
}

func TestALateExternalDNSAlsoExplainsTheOmissionOfAnObjectThatIsGone(t *testing.T) {
	onSettledStage(t, withoutRules(), func(s *stage) {
		starting(externalDNSLags, "")(s)
		s.atOnce(newShop())
		s.atOnce(step{Put: new(ingress("o3", "brief.example.org", "198.51.100.3"))})
		s.wait(30 * time.Second)
		s.atOnce(step{Delete: "o3"})
		if !s.isShortcutOff() {
			s.t.Error("the omissions are not reported")
		}
		inOrder(ending(externalDNSLags, ""), waiting(30*time.Second))(s)
		if s.isShortcutOff() {
			s.t.Errorf("%+v", s.webhook.Problems())
		}
	})
}

func TestAnOmissionOnlyDeletesWhatTheShortcutHasAdded(t *testing.T) {
	h := withoutRules().withView("outside", toHubEvenWithoutAddress()).withObjects(ingress("o2", shop))
	onSettledStage(t, h, func(s *stage) {
		starting(externalDNSLags, "")(s)
		s.atOnce(newShop())
		s.expectAddresses("at once", shop, "198.51.100.2")
		s.wait(20 * time.Second)
		s.expectAddresses("after the omission", shop)
		if got := s.network.servers[1].records().at(shop).values(); !slices.Equal(got, []string{"203.0.113.10"}) {
			s.t.Errorf("the other view has %q", got)
		}
	})
}

func TestAnOrdinaryRaceKeepsTheNameAndTheShortcut(t *testing.T) {
	for name, race := range map[string]deed{
		"external-dns is two seconds late": inOrder(waiting(2*time.Second), ending(externalDNSLags, "")),
		"external-dns restarts": inOrder(
			(*stage).pauseExternalDNS, ending(externalDNSLags, ""), waiting(time.Minute), (*stage).startExternalDNS),
	} {
		t.Run(name, func(t *testing.T) {
			onSettledStage(t, withoutRules(), func(s *stage) {
				starting(externalDNSLags, "")(s)
				s.atOnce(newShop())
				race(s)
				for range 60 {
					s.expectAddresses("after the race", shop, "198.51.100.2")
					s.wait(time.Second)
				}
				if s.isShortcutOff() {
					s.t.Errorf("%+v", s.webhook.Problems())
				}
			})
		})
	}
}

// The simulated clusters postpone synchronizations as large ones do.
func TestOnlyASynchronizationThatWouldConfirmIsPostponed(t *testing.T) {
	h := withRules(dropInternal(), policy.Rule{Action: policy.Keep}).where(func(h *history) { h.Installation.MaxWait = 12 * time.Second })
	onSettledStage(t, h, func(s *stage) {
		hasReported := func() bool { return len(s.client.reported) > 1 }
		lastCall := func() time.Time { return s.webhook.PageSource().Health().Calls[0].At }
		for before := lastCall(); lastCall().Equal(before); {
			s.wait(100 * time.Millisecond)
		}
		s.wait(s.Installation.interval()) // now external-dns waits for the records

		s.atOnce(newShop())
		if s.wait(3 * time.Second); hasReported() {
			s.t.Error("external-dns has synchronized for a name that is published")
		}
		s.atOnce(step{Put: new(wwwAt("198.51.100.1").ofClass("nginx-internal"))})
		if s.wait(100 * time.Millisecond); !hasReported() {
			s.t.Error("no synchronization has begun for a name that has become internal")
		}
		s.expectAddresses("at the end", shop, "198.51.100.2")
	})
}

// shortcutLog notes whether the webhook has created a name itself.
type shortcutLog struct {
	slog.Handler
	hasCreated atomic.Bool
}

func (*shortcutLog) Enabled(context.Context, slog.Level) bool { return true }

func (l *shortcutLog) Handle(_ context.Context, r slog.Record) error {
	l.hasCreated.CompareAndSwap(false, r.Message == "created new names ahead of external-dns")
	return nil
}

// countingNewNames returns simulate, which also counts the histories, and those in which the webhook has created a name itself.
func countingNewNames(all, reached *int) func(*testing.T, *history, *slog.Logger) []violation {
	return func(t *testing.T, h *history, log *slog.Logger) []violation {
		t.Helper()
		if log.Handler() != slog.DiscardHandler {
			return simulate(t, h, log)
		}
		counting := &shortcutLog{Handler: slog.DiscardHandler}
		found := simulate(t, h, slog.New(counting))
		if *all++; counting.hasCreated.Load() {
			*reached++
		}
		return found
	}
}
