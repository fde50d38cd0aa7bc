package wanip_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// detector is a fake for ReaderConfig.Fallback.
type detector struct {
	delay time.Duration
	busy  atomic.Int32

	mu      sync.Mutex
	answers map[wanip.Family]string // the detected address; if missing, there is no quorum
	asked   []string
	start   time.Time
}

func (d *detector) detect(ctx context.Context, f wanip.Family) (netip.Addr, error) {
	if d.busy.Add(1) > 1 {
		panic("concurrent calls of Fallback")
	}
	defer d.busy.Add(-1)
	d.mu.Lock()
	d.asked = append(d.asked, fmt.Sprintf("%v at %v", f, time.Since(d.start)))
	answer := d.answers[f]
	d.mu.Unlock()
	select {
	case <-time.After(d.delay):
	case <-ctx.Done():
		return netip.Addr{}, ctx.Err()
	}
	a, err := netip.ParseAddr(answer)
	if err != nil {
		return a, errors.New("no quorum")
	}
	return a, nil
}

// startRecording forgets the recorded calls. The times of the next ones count from now.
func (d *detector) startRecording() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.asked = nil
	d.start = time.Now()
}

// recordedCalls returns the calls since startRecording, such as "ipv4 at 30s".
func (d *detector) recordedCalls() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.asked)
}

func (d *detector) setAnswer(f wanip.Family, address string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.answers = map[wanip.Family]string{f: address}
}

func TestFallbackIsCalledOnlyWithoutAValidAddress(t *testing.T) {
	d := &detector{delay: 2 * time.Second, answers: map[wanip.Family]string{wanip.IPv4: v4.String()}}
	configure := func(c *wanip.ReaderConfig) { c.Fallback = d.detect }
	before := func(s *site) {
		d.startRecording()
		s.publish(v4)
	}
	withReader(t, configure, before, func(t *testing.T, s *site) {
		s.heartbeats(20 * time.Minute)
		if asked := d.recordedCalls(); len(asked) != 0 {
			t.Errorf("Fallback was called while the address was valid: %v", asked)
		}

		// The last heartbeat is one interval old. Without the ConfigMap, the Reader remembers the address until it is stale.
		s.remove(name)
		time.Sleep(wanip.StaleAfter - wanip.Heartbeat)
		s.expect(t, "deleted", wanip.Known, wanip.FromMemory, "there is no ConfigMap")
		time.Sleep(10 * time.Second)
		s.expect(t, "stale", wanip.Known, wanip.FromFallback, "there is no ConfigMap")
		d.startRecording()
		time.Sleep(20 * time.Minute)
		asked := d.recordedCalls()
		askedForOtherFamily := slices.ContainsFunc(asked, func(call string) bool { return !strings.HasPrefix(call, "ipv4 ") })
		if len(asked) != 3 || askedForOtherFamily {
			t.Errorf("calls in 20 minutes: %v, want every five minutes, for IPv4", asked)
		}
		s.expect(t, "20 minutes later", wanip.Known, wanip.FromFallback, "there is no ConfigMap")

		d.setAnswer(wanip.IPv4, "") // no quorum
		time.Sleep(20 * time.Minute)
		s.expectUnknown(t, "without a quorum", "; detecting it here failed: no quorum")
		s.publish(v4)
		s.expectFromConfigMap(t, "with a ConfigMap again")
		s.expectUntouched(t)
	})
}

// expectUntouched fails the test if the Reader has written the ConfigMap.
func (s *site) expectUntouched(t *testing.T) {
	t.Helper()
	if len(s.calls) != 0 || len(s.writes) != 0 {
		t.Errorf("the reader made the requests %v", s.calls)
	}
}

func TestResultOfFallbackIsValidated(t *testing.T) {
	for answer, why := range map[string]string{
		"192.168.1.1":      "detecting it here failed: 192.168.1.1 is private (RFC 1918)",
		"2a00::1":          "detecting it here failed: 2a00::1 is no IPv4 address",
		"::ffff:8.9.10.11": "mapped into IPv6",
	} {
		d := &detector{answers: map[wanip.Family]string{wanip.IPv4: answer}}
		withReader(t, func(c *wanip.ReaderConfig) { c.Fallback = d.detect }, nil, func(t *testing.T, s *site) {
			time.Sleep(time.Minute)
			s.expectUnknown(t, answer, why)
		})
	}
}

func TestFallbackHasATimeLimitAndWaitsForTheFirstAnswer(t *testing.T) {
	d := &detector{delay: time.Hour}
	configure := func(c *wanip.ReaderConfig) {
		c.Fallback = d.detect
		c.FallbackFamilies = wanip.Families()
	}
	before := func(s *site) {
		d.startRecording()
		s.transport.setDown(true)
	}
	withReader(t, configure, before, func(t *testing.T, s *site) {
		time.Sleep(29 * time.Second) // just within the grace period of 30 s
		if d.busy.Load() != 0 {
			t.Error("Fallback was called during the grace period for the API server")
		}
		time.Sleep(3 * time.Minute)
		s.expectUnknown(t, "down", "connection refused; detecting it here failed: context deadline exceeded")
		// The call for IPv4 times out after a minute. Only then is IPv6 detected.
		if got := fmt.Sprint(d.recordedCalls()); got != "[ipv4 at 30s ipv6 at 1m30s]" {
			t.Errorf("calls of Fallback: %s", got)
		}
	})
}
