package events_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/server/events"
	"github.com/spokedns/spokedns/webhook/status/report"
)

// cluster has objects with reports, and stores Events as an API server does.
type cluster struct {
	t       *testing.T
	index   *claim.Index
	reports map[claim.Ref][]report.Report
	records map[string]string // by host
	objects *events.Objects
	open    *events.Open // as in the Lease
	log     strings.Builder

	isUndecided bool
	lacksLease  bool
	refuse      func(claim.Ref) error
	requests    int
	ids         map[string]bool
	created     []string
}

func inCluster(t *testing.T, test func(*cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, index: claim.NewIndex(), reports: map[claim.Ref][]report.Report{}, ids: map[string]bool{}}
		c.records = map[string]string{}
		c.restart()
		c.run(time.Minute)
		test(c)
	})
}

func (c *cluster) restart() {
	sender := events.NewSender(slog.New(slog.NewTextHandler(&c.log, nil)), func(_ context.Context, ref claim.Ref, e events.Event) error {
		c.requests++
		if c.refuse != nil && c.refuse(ref) != nil {
			return c.refuse(ref)
		}
		if id := ref.String() + e.ID; e.ID != "" && c.ids[id] {
			return &listwatch.Refusal{Code: http.StatusConflict}
		}
		c.ids[ref.String()+e.ID] = true
		c.created = append(c.created, fmt.Sprint(ref.Name, " ", e.Type, " ", e.Reason, " ", e.Message))
		return nil
	})
	c.objects = events.NewObjects(sender, c.open)
}

// put creates or changes an Ingress, which is given as namespace/name.
func (c *cluster) put(object string) *claim.Claim {
	ref, _ := claim.ParseRef("ingress/" + object)
	created := time.Now()
	if old := c.index.Snapshot().ByRef(ref); old != nil {
		created = old.Created
	}
	put := &claim.Claim{Ref: ref, Created: created}
	c.index.Put(put)
	return put
}

// set replaces the report of an Ingress, and creates that if it is missing.
func (c *cluster) set(object string, reason report.Reason, level report.Level, why string) {
	ref, _ := claim.ParseRef("ingress/" + object)
	if c.index.Snapshot().ByRef(ref) == nil {
		c.put(object)
	}
	subject := report.Subject{View: "public", Reason: reason, Level: level}
	if reason == report.Pending {
		subject.Patience = report.Long
	}
	c.reports[ref] = []report.Report{{Subject: subject, Hosts: []string{ref.Name + ".example.org"}, Why: why}}
	if reason == report.Published {
		c.records[ref.Name+".example.org"] = why
	}
}

func (c *cluster) survey(time.Time) report.Survey {
	objects := c.index.Snapshot()
	return report.Survey{
		Objects: objects, IsDecided: !c.isUndecided, Message: func(r *report.Report) string { return r.Why },
		Records: func(_, host string) string { return c.records[host] },
		Reports: func(yield func([]report.Report) bool) {
			for ref, reports := range c.reports {
				reports[0].Object = objects.ByRef(ref)
				yield(slices.Clone(reports))
				if reports[0].Level == report.Changed {
					reports[0].Level = report.Unchanged
				}
			}
		},
	}
}

func (c *cluster) run(duration time.Duration) {
	for end := time.Now().Add(duration); time.Now().Before(end); {
		progress := c.objects.Update(c.t.Context(), c.survey)
		if !c.lacksLease {
			c.open = &progress.Open
		}
		time.Sleep(progress.Pause)
	}
}

// expect lets a time pass, and checks the Events that are created meanwhile.
func (c *cluster) expect(duration time.Duration, want ...string) {
	c.t.Helper()
	c.created = nil
	c.run(duration)
	if !slices.Equal(c.created, want) {
		c.t.Fatalf("got the Events %q, want %q", c.created, want)
	}
}

func TestTheEventsFollowTheStatesOfAName(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.set("shop/www", report.Pending, report.Warning, "not synchronized")
		c.expect(time.Minute)
		c.set("shop/www", report.Published, report.Changed, "A 10.0.0.1")
		c.expect(time.Minute, "www Normal NamePublished A 10.0.0.1")
		c.set("shop/www", report.Published, report.Changed, "A 10.0.0.2")
		c.expect(2*time.Hour, "www Normal NamePublished A 10.0.0.2")

		for range 2 { // a fault that returns is reported again
			c.set("shop/www", report.Held, report.Warning, "stale for 3m")
			c.expect(10*time.Second, "www Warning NameHeld stale for 3m")
			c.set("shop/www", report.Held, report.Warning, "stale for 4m")
			c.expect(2 * time.Minute)
			c.set("shop/www", report.Held, report.Warning, "paused")
			c.expect(10*time.Second, "www Warning NameHeld paused")
			c.set("shop/www", report.Published, report.Unchanged, "A 10.0.0.2")
			c.expect(10*time.Second, "www Normal NamePublished A 10.0.0.2")
		}

		c.set("shop/www", report.Pending, report.Warning, "not synchronized")
		c.expect(2*time.Minute, "www Warning NamePending not synchronized")
		c.expect(time.Hour, "www Warning NamePending not synchronized")
	})
}

func TestAnExclusionIsOnlyReportedAfterAChange(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.set("shop/www", report.Dropped, report.Intended, "class nginx")
		c.expect(time.Minute, "www Normal NameDropped class nginx")
		c.put("shop/www")
		c.expect(2 * time.Hour)
		c.put("shop/www")
		c.set("shop/www", report.Dropped, report.Intended, "class pubilc")
		c.expect(time.Minute, "www Normal NameDropped class pubilc")
	})
}

func TestRestartsAndReloadsCreateNoEvents(t *testing.T) {
	for _, age := range []time.Duration{time.Minute, 2 * time.Minute, 2 * time.Hour} {
		inCluster(t, func(c *cluster) {
			if c.lacksLease = age == time.Minute; c.lacksLease {
				c.open = nil
			}
			set := func() {
				c.set("shop/www", report.Published, report.Unchanged, "")
				c.set("shop/admin", report.Dropped, report.Intended, "class")
				c.set("shop/typo", report.OutsideZones, report.Remark, "zone")
				c.set("shop/copy", report.Refused, report.Warning, "taken")
			}
			set()
			c.run(age)
			for _, interrupt := range []func(){c.restart, func() {}} {
				interrupt()
				c.isUndecided = true
				clear(c.reports)
				c.expect(20 * time.Second)
				c.isUndecided = false
				set()
				c.expect(5 * time.Minute)
			}
		})
	}
}

func TestAnObjectThatWasCreatedDuringARestartGetsItsEvents(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.restart()
		c.set("shop/admin", report.Dropped, report.Intended, "class")
		c.expect(time.Minute, "admin Normal NameDropped class")
	})
}

func TestManyNamesCauseFewRequestsAndDelayNoOtherTeam(t *testing.T) {
	for _, level := range []report.Level{report.Changed, report.Warning} {
		inCluster(t, func(c *cluster) {
			reason := map[report.Level]report.Reason{report.Changed: report.Published, report.Warning: report.Held}[level]
			for i := range 10_000 {
				c.set(fmt.Sprint("shop/", i), reason, level, "")
			}
			c.run(20 * time.Second)
			c.set("blog/www", report.Published, report.Changed, "A 10.0.0.1")
			c.run(4 * time.Second)
			if !slices.Contains(c.created, "www Normal NamePublished A 10.0.0.1") {
				c.t.Errorf("%s: a new name waits behind the others", reason)
			}
			c.run(36 * time.Second)
			if c.requests > 3000 {
				c.t.Errorf("%s: %d requests in a minute, want at most a burst of 600 and 40 a second", reason, c.requests)
			}
			if level == report.Warning {
				if c.run(4 * time.Minute); c.requests != 10_001 {
					c.t.Errorf("%d requests in five minutes, want one for each object", c.requests)
				}
			}
		})
	}
}

func TestAFailedEventIsRetried(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.refuse = func(claim.Ref) error { return errors.New("timeout") }
		c.set("shop/www", report.Published, report.Changed, "A 10.0.0.1")
		c.expect(time.Minute)
		c.refuse = nil
		c.expect(time.Minute, "www Normal NamePublished A 10.0.0.1")

		c.requests = 0
		c.refuse = func(claim.Ref) error { return &listwatch.Refusal{Code: http.StatusForbidden, Message: "no permission"} }
		for _, object := range []string{"a/1", "a/2", "b/1"} {
			c.set(object, report.Held, report.Warning, "")
		}
		c.expect(time.Minute)
		log := c.log.String()
		if c.requests != 2 || strings.Count(log, "timeout") != 1 || strings.Count(log, "permission") != 1 {
			c.t.Errorf("got %d requests, want one for each namespace, and each error once in:\n%s", c.requests, log)
		}
		c.refuse = nil
		c.created = nil
		if c.run(3 * time.Minute); len(c.created) != 3 {
			c.t.Errorf("got the Events %q after the permission was granted, want three", c.created)
		}
	})
}

func TestWhatRefusesEventsDoesNotStopTheOthers(t *testing.T) {
	for _, strict := range []string{"strict/www", "shop/strict"} {
		inCluster(t, func(c *cluster) {
			c.refuse = func(ref claim.Ref) error {
				if strings.Contains(ref.String(), "strict") {
					return &listwatch.Refusal{Code: http.StatusUnprocessableEntity}
				}
				return nil
			}
			c.set("shop/old", report.Held, report.Warning, "paused")
			time.Sleep(time.Second)
			c.set(strict, report.Held, report.Warning, "refused")
			c.expect(time.Minute, "old Warning NameHeld paused")
			if c.requests > 8 {
				c.t.Errorf("%s: got %d requests in a minute", strict, c.requests)
			}
		})
	}
}

func TestAnEventFollowsTheDigitsOfItsFacts(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for _, host := range []string{"pr-101.exmaple.org", "pr-102.exmaple.org"} {
			c.set("shop/www", report.OutsideZones, report.Remark, host)
			c.expect(2*time.Minute, "www Normal NameOutsideZones "+host)
		}
	})
}

func TestNodesGetNoEvents(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.set("n1", report.Held, report.Warning, "")
		c.expect(time.Minute)
	})
}

func TestTheLastEventIsTrueAfterARestart(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for range 2 {
			c.restart()
			c.set("shop/www", report.Held, report.Warning, "paused")
			c.expect(time.Minute, "www Warning NameHeld paused")
			c.restart()
			c.set("shop/www", report.Published, report.Unchanged, "A 10.0.0.1")
			c.expect(time.Minute, "www Normal NamePublished A 10.0.0.1")
		}
	})
}

func TestAnAddressThatAnotherClusterHasChangedIsReported(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.set("shop/www", report.Published, report.Changed, "A 10.0.0.1")
		c.expect(time.Minute, "www Normal NamePublished A 10.0.0.1")
		c.set("shop/www", report.Published, report.Unchanged, "A 10.0.0.2")
		c.expect(time.Minute, "www Normal NamePublished A 10.0.0.2")
	})
}

func TestEachWarningOfALongOutageEnds(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for _, s := range []report.Subject{{Reason: report.Held, Level: report.Warning}, {Reason: report.Published}} {
			for i := range 1200 {
				c.set(fmt.Sprint("shop/", i), s.Reason, s.Level, "")
			}
			c.created = nil
			if c.run(12 * time.Minute); len(c.created) != 1200 {
				c.t.Fatalf("got %d Events %s, want one for each object", len(c.created), s.Reason)
			}
		}
	})
}

func TestAnObjectThatIsCreatedAgainGetsItsOwnEvent(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for range 2 {
			c.set("shop/www", report.Pending, report.Warning, "not synchronized")
			c.expect(4 * time.Second)
			c.set("shop/www", report.Published, report.Unchanged, "A 10.0.0.1")
			c.expect(time.Minute, "www Normal NamePublished A 10.0.0.1")
			c.index.Delete(claim.Ref{Kind: "ingress", Namespace: "shop", Name: "www"})
		}
	})
}

func TestAWarningEndsEvenIfAShortWaitFollowsIt(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.set("shop/www", report.Doubtful, report.Warning, "ttl")
		c.expect(10*time.Minute, "www Warning NameDoubtful ttl")
		c.set("shop/www", report.Pending, report.Warning, "not synchronized")
		c.expect(4 * time.Second)
		c.set("shop/www", report.Published, report.Unchanged, "A 10.0.0.1")
		c.expect(time.Minute, "www Normal NamePublished A 10.0.0.1")
	})
}

func TestEventsBeyondTheRateLimitNeedFewSurveys(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for i := range 4000 {
			c.set(fmt.Sprint("shop/web-", i), report.Held, report.Warning, "")
		}
		surveys := 1
		for progress := c.objects.Update(c.t.Context(), c.survey); !progress.DueAt.IsZero(); {
			time.Sleep(progress.Pause)
			if progress.IsDue(time.Now()) {
				progress = c.objects.Update(c.t.Context(), c.survey)
				surveys++
			}
		}
		if len(c.created) != 4000 || surveys > 12 {
			c.t.Errorf("%d surveys created %d Events, want 4000 from at most 12", surveys, len(c.created))
		}
	})
}
