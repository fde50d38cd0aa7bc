package ipcontroller_test

import (
	"slices"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// Without faults, detection takes one canary interval (at most 33 s, plus jitter) and two rounds that are 4 s apart.
func TestChangeIsPublishedWithDefaultSettings(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{})
	h.start(stack.IPControllerConfig{Name: "a"})
	h.awaitPublished(first)
	h.site.Set(second)
	changed := time.Now()
	h.awaitPublished(second)
	t.Logf("written %.1f s after the change", time.Since(changed).Seconds())
	h.checkOnlyPublished(wanip.IPv4, first, second)
}

// A change that the router reports needs no vote.
func TestChangeFromTheRouterIsPublished(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{Router: true})
	h.start(stack.IPControllerConfig{Name: "a"})
	h.awaitPublished(first)
	var took []time.Duration
	for i := range 5 {
		// The pauses differ, so that the changes are not in step with the replica's timers.
		const firstPause, increase = 1100 * time.Millisecond, 170 * time.Millisecond
		time.Sleep(firstPause + time.Duration(i)*increase)
		next := second
		if i%2 == 1 {
			next = first
		}
		h.site.Set(next)
		changed := time.Now()
		h.awaitPublished(next)
		took = append(took, time.Since(changed))
	}
	slices.Sort(took)
	t.Logf("written after %v", took)
	h.checkOnlyPublished(wanip.IPv4, first, second)
}

// The test simulates an hour without changes in one minute. It must set the canary interval explicitly, because the default is derived from
// each provider's query budget per real hour.
func TestHourlyQueriesStayWithinBudget(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{})
	h.start(stack.IPControllerConfig{Name: "a", Args: []string{
		"--canary=550ms", // stands for 33 s
		"--audit=15s", "--confirm=100ms", "--per-operator=100000",
	}})
	h.awaitPublished(first)
	before := h.site.Asked()
	time.Sleep(time.Minute)

	all := 0
	for k, n := range h.site.Asked() {
		n -= before[k]
		all += n
		t.Logf("%s: %d queries", h.site.Operator(k), n)
		if n > 28 {
			t.Errorf("%d queries to %s, want at most 28 in an hour", n, h.site.Operator(k))
		}
	}
	t.Logf("%d queries in all", all)
	if all > 140 || all < 70 {
		t.Errorf("%d queries, want 70 to 140 in an hour", all)
	}
}
