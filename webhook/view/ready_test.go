package view_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/view"
)

// site is a cluster that shares a name as long as its pods are ready.
type site struct {
	*instance
	address      string
	tracker      health.Tracker
	begun        time.Time // when its webhook started
	apiReachable bool
}

const resolverTTL = time.Minute

const podsReady, podsUnready = true, false

// sites starts clusters that share www.example.org, with the addresses 203.0.113.1, 203.0.113.2 and so on.
func sites(t *testing.T, names ...string) []*site {
	all := sharingClusters(t, names...)
	var sites []*site
	for i := range all {
		s := &site{instance: &all[i], address: fmt.Sprintf("203.0.113.%d", i+1), begun: time.Now(), apiReachable: true}
		s.start(t)
		s.setObjects([]object{s.ingress("www", "www.example.org", s.address)})
		sites = append(sites, s)
	}
	return sites
}

func (s *site) hasReadyPods() bool {
	var startedLongAgo time.Time
	return s.tracker.State(time.Now(), startedLongAgo, resolverTTL) != health.Down
}

// start restarts the webhook without its earlier state.
func (s *site) start(t *testing.T) {
	ready := s.hasReadyPods()
	s.tracker = health.Tracker{}
	s.begun = time.Now()
	s.tracker.Record(ready, time.Now())
	rules := one()
	rules.views[0].Rules = []policy.Rule{{Action: policy.Keep, Share: &policy.Share{Mode: policy.ShareAll}, Ready: true, TTL: resolverTTL}}
	rules.change = func(c *view.Config) {
		c.DeleteAfter = 30 * time.Second
		c.Ready = func(_ *claim.Claim, _ string, ttl time.Duration) health.State {
			if !s.apiReachable {
				return health.Unknown
			}
			return s.tracker.State(time.Now(), s.begun, ttl)
		}
	}
	s.configure(t, rules)
}

// updateSharedNames runs the webhook's periodic work, without external-dns.
func (s *site) updateSharedNames(t *testing.T) {
	t.Helper()
	if err := s.webhook.UpdateSharedNames(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestAClusterWithoutReadyPodsLeavesTheAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sites(t, "blue", "green")
		blue, green := all[0], all[1]
		for range 12 { // two minutes, because health is unknown for the first resolverTTL
			blue.runCycle(t)
			green.runCycle(t)
			time.Sleep(10 * time.Second)
		}

		expectAnswer := func(when, addresses string) {
			t.Helper()
			if got := blue.answers(t, "www.example.org"); got != addresses {
				t.Errorf("%s: the answer is %q, want %q", when, got, addresses)
			}
			for _, s := range all {
				if changes := s.synchronize(t); changes != nil {
					t.Errorf("%s: the external-dns of %s still plans\n%s", when, s.namespace, describe(changes))
				}
			}
		}

		expectAnswer("all pods are ready", "203.0.113.1 203.0.113.2")
		green.tracker.Record(podsUnready, time.Now())
		green.updateSharedNames(t)
		expectAnswer("green has no ready pods", "203.0.113.1")
		if names := green.rig.Explain("www.example.org"); !strings.Contains(names[0].Why, "no ready endpoints: ingress/green/www") {
			t.Errorf("the webhook reports %q", names[0].Why)
		}

		green.tracker.Record(podsReady, time.Now())
		green.updateSharedNames(t)
		expectAnswer("green's pods have just recovered", "203.0.113.1")
		time.Sleep(resolverTTL)
		green.updateSharedNames(t)
		expectAnswer("green's pods have been ready for one TTL", "203.0.113.1 203.0.113.2")

		green.tracker.Record(podsUnready, time.Now())
		green.updateSharedNames(t)
		blue.tracker.Record(podsUnready, time.Now())
		blue.updateSharedNames(t)
		expectAnswer("no cluster has ready pods, so the last answer is kept", "203.0.113.1")

		green.tracker.Record(podsReady, time.Now())
		green.updateSharedNames(t)
		expectAnswer("only green has ready pods, so it rejoins at once", "203.0.113.2")
		green.apiReachable = false
		green.updateSharedNames(t)
		expectAnswer("green's API server is unreachable", "203.0.113.2")
	})
}

// A deleted object keeps its address for a moment. That address must not return to the answer if the pods were deleted first.
func TestAClusterThatIsUninstalledDoesNotComeBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sites(t, "blue", "green")
		blue, green := all[0], all[1]
		for range 12 { // two minutes, because health is unknown for the first resolverTTL
			blue.runCycle(t)
			green.runCycle(t)
			time.Sleep(10 * time.Second)
		}

		green.tracker.Record(podsUnready, time.Now())
		green.updateSharedNames(t)
		green.setObjects(nil)
		for range 10 { // 50 seconds, which is longer than DeleteAfter
			green.runCycle(t)
			if got := blue.answers(t, "www.example.org"); got != "203.0.113.1" {
				t.Fatalf("the answer is %q, want 203.0.113.1", got)
			}
			time.Sleep(5 * time.Second)
		}
		if own, err := green.webhook.Records(t.Context()); err != nil || len(own) > 0 {
			t.Errorf("the cluster's records remain: %v, %v", own, err)
		}
	})
}

// While a whole cluster is down, only the other cluster is in the answer, even while its pods restart.
func TestAFailedClusterStaysExcludedWhileOtherPodsRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sites(t, "blue", "green")
		blue, green := all[0], all[1]
		for i := range 120 { // 20 minutes, in which blue's heartbeat expires
			if i < 12 { // blue fails after two minutes
				blue.runCycle(t)
			}
			green.runCycle(t)
			time.Sleep(10 * time.Second)
		}
		for _, ready := range []bool{podsReady, podsUnready, podsReady} {
			green.tracker.Record(ready, time.Now())
			green.updateSharedNames(t)
			green.runCycle(t)
			if got := green.answers(t, "www.example.org"); got != "203.0.113.2" {
				t.Errorf("ready %t: the answer is %q, want 203.0.113.2", ready, got)
			}
		}
	})
}

// earlyRejoiner compares two successive answers. It returns a site that has rejoined while it was still recovering, and a healthy site that
// made this unnecessary. Both are nil if there is no such pair.
func earlyRejoiner(all []*site, before, now []string) (early, healthy *site) {
	for _, s := range all {
		state := s.tracker.State(time.Now(), s.begun, resolverTTL)
		if !slices.Contains(now, s.address) {
			continue
		}
		wasInAnswer := slices.Contains(before, s.address)
		if state == health.Recovering && !wasInAnswer {
			early = s
		}
		if state == health.Up && wasInAnswer {
			healthy = s
		}
	}
	if early == nil || healthy == nil {
		return nil, nil
	}
	return early, healthy
}

// With any failures of three clusters, their pods and their API servers, the name has an answer. A cluster that was excluded for unready
// pods does not rejoin a healthy one before the TTL has passed. In the end, the answer has the clusters with ready pods.
func TestLawsOfReadyNames(t *testing.T) {
	const (
		podsRecover = iota
		podsFail
		toggleAPIServer
		restartWebhook
		doNothing
	)
	type drawnStep struct{ cluster, action, seconds int }

	rapid.Check(t, func(rt *rapid.T) {
		steps := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) drawnStep {
			return drawnStep{
				cluster: rapid.IntRange(0, 2).Draw(t, "cluster"),
				action:  rapid.IntRange(0, doNothing).Draw(t, "what"),
				seconds: rapid.SampledFrom([]int{0, 1, 5, 30, 90}).Draw(t, "seconds"),
			}
		}), 1, 25).Draw(rt, "steps")
		synctest.Test(t, func(t *testing.T) {
			all := sites(t, "blue", "green", "red")
			for range 10 { // until the first resolverTTL has passed
				for _, s := range all {
					s.runCycle(t)
				}
				time.Sleep(10 * time.Second)
			}

			before := strings.Fields(all[0].answers(t, "www.example.org"))
			checkAnswer := func() {
				now := strings.Fields(all[0].answers(t, "www.example.org"))
				if len(now) == 0 {
					t.Fatalf("the name has no answer after %v", steps)
				}
				if early, healthy := earlyRejoiner(all, before, now); early != nil {
					t.Fatalf("%s is back too early, beside %s: %v", early.namespace, healthy.namespace, steps)
				}
				before = now
			}

			for _, step := range steps {
				s := all[step.cluster]
				switch step.action {
				case podsRecover, podsFail:
					s.tracker.Record(step.action == podsRecover, time.Now())
				case toggleAPIServer:
					s.apiReachable = !s.apiReachable
				case restartWebhook:
					s.start(t)
				}
				time.Sleep(time.Duration(step.seconds) * time.Second)
				for _, s := range all {
					s.updateSharedNames(t)
					checkAnswer()
				}
				s.runCycle(t)
				checkAnswer()
			}

			// After half an hour without further failures, the answer has exactly the clusters with ready pods, if there are any.
			var want []string
			for _, s := range all {
				s.apiReachable = true
				if s.hasReadyPods() {
					want = append(want, s.address)
				}
			}

			for range 60 {
				time.Sleep(30 * time.Second)
				for _, s := range all {
					s.runCycle(t)
				}
			}
			if got := all[0].answers(t, "www.example.org"); len(want) > 0 && got != strings.Join(want, " ") {
				t.Errorf("the final answer is %q, want %v after %v", got, want, steps)
			}
		})
	})
}
