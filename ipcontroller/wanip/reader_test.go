package wanip_test

import (
	"context"
	"log/slog"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// site is a Reader with a fake API server, in a synctest bubble.
type site struct {
	*apiServer
	*wanip.Reader
	transport *inProcess
	changes   atomic.Int32
	published wanip.State // the State that store writes
}

// withDefaultReader runs a test with a running Reader that has the default configuration. There is no ConfigMap yet.
func withDefaultReader(t *testing.T, test func(*testing.T, *site)) {
	t.Helper()
	withReader(t, nil, nil, test)
}

// withReader runs a test with a running Reader. configure and before are optional, and are called before the Reader starts.
func withReader(t *testing.T, configure func(*wanip.ReaderConfig), before func(*site), test func(*testing.T, *site)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		s := &site{apiServer: a, transport: &inProcess{handler: a}}
		c := wanip.ReaderConfig{
			Client:    &rest.Config{Host: "http://server", Transport: s.transport},
			Namespace: "dns", Logger: slog.New(slog.DiscardHandler), Changed: func() { s.changes.Add(1) },
		}
		if configure != nil {
			configure(&c)
		}
		r, err := wanip.NewReader(c)
		if err != nil {
			t.Fatal(err)
		}
		s.Reader = r
		if before != nil {
			before(s)
		}

		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- r.Run(ctx) }()
		synctest.Wait()
		test(t, s)

		cancel()
		if err := <-done; err != nil {
			t.Errorf("Run = %v", err)
		}
		a.disconnect() // ends watches that are still open
	})
}

// publish stores an IPv4 address that was detected now. IPv6 is not managed.
func (s *site) publish(a netip.Addr) {
	s.published.Sequence++
	s.published.WrittenAt = time.Now().UTC()
	s.published.IPv4 = wanip.Finding{
		Status: wanip.Verified, Addr: a, DetectedAt: s.published.WrittenAt, VerifiedAt: s.published.WrittenAt, ChangedAt: s.published.WrittenAt,
	}
	s.store()
}

func (s *site) store() {
	cm, err := wanip.Encode(s.published)
	if err != nil {
		panic(err)
	}
	s.put(name, cm)
}

// expect compares the Reading of IPv4 with the expected one. why is a part of the reason.
func (s *site) expect(t *testing.T, when string, kind wanip.Kind, origin wanip.Origin, why string) {
	t.Helper()
	synctest.Wait()
	got := s.Snapshot(time.Now()).IPv4
	unexpectedReason := why == "" && got.Why != ""
	wrongReason := !strings.Contains(got.Why, why) || unexpectedReason
	wrongAddress := kind == wanip.Known && got.Addr != v4
	if got.Kind != kind || got.Origin != origin || wrongReason || wrongAddress {
		t.Errorf("%s: %+v, want %v from %q: %q", when, got, kind, origin, why)
	}
}

// expectFromConfigMap checks that the Reader has the address v4 from the current ConfigMap, without any warning.
func (s *site) expectFromConfigMap(t *testing.T, when string) {
	t.Helper()
	const noWarning = ""
	s.expect(t, when, wanip.Known, wanip.FromConfigMap, noWarning)
}

// expectUnknown checks that the Reader has no IPv4 address. why is a part of the reason.
func (s *site) expectUnknown(t *testing.T, when, why string) {
	t.Helper()
	const noOrigin = ""
	s.expect(t, when, wanip.Unknown, noOrigin, why)
}

// heartbeats updates the ConfigMap like an ipcontroller, for a period.
func (s *site) heartbeats(d time.Duration) {
	for ; d > 0; d -= wanip.Heartbeat {
		s.publish(v4)
		time.Sleep(wanip.Heartbeat)
	}
}

func TestReaderFollowsTheConfigMap(t *testing.T) {
	withDefaultReader(t, func(t *testing.T, s *site) {
		s.expectUnknown(t, "without a ConfigMap", "there is no ConfigMap dns/spokedns-wan-ip")
		s.publish(v4)
		s.expectFromConfigMap(t, "with a ConfigMap")
		snap := s.Snapshot(time.Now())
		hasOnlyIPv4 := snap.Of(wanip.IPv4) == snap.IPv4 && snap.Of(wanip.IPv6).Kind == wanip.Absent
		hasFirstWrite := snap.Problem == "" && snap.State.Sequence == 1
		if !hasOnlyIPv4 || !hasFirstWrite {
			t.Errorf("the snapshot is %+v", snap)
		}
		if got := s.changes.Load(); got != 1 {
			t.Errorf("%d changes, want 1", got)
		}

		s.heartbeats(20 * time.Minute)
		s.expectFromConfigMap(t, "20 minutes later")
		if got := s.changes.Load(); got != 1 {
			t.Errorf("%d changes with heartbeats only, want 1", got)
		}

		s.publish(netip.MustParseAddr("9.9.9.9"))
		synctest.Wait()
		if got := s.Snapshot(time.Now()).IPv4.Addr.String(); got != "9.9.9.9" || s.changes.Load() != 2 {
			t.Errorf("after a change: %v with %d changes", got, s.changes.Load())
		}
		if lists := countRequests(s.apiServer, "list"); lists != 1 {
			t.Errorf("%d lists, want the watch to resume without another list", lists)
		}
	})
}

func countRequests(a *apiServer, verb string) (n int) {
	a.withLock(func() {
		for _, r := range a.requests {
			if r == verb {
				n++
			}
		}
	})
	return n
}

func TestLastGoodAddressIsKeptUntilItIsStale(t *testing.T) {
	for label, row := range map[string]struct {
		disrupt func(*site)
		why     string
	}{
		"deleted": {
			disrupt: func(s *site) { s.remove(name) },
			why:     "there is no ConfigMap dns/spokedns-wan-ip",
		},
		"edited": {
			disrupt: func(s *site) {
				s.edit(name, func(cm *corev1.ConfigMap) { cm.Data["ipv4"], cm.Data["current_ip"] = "9.9.9.9", "9.9.9.9" })
			},
			why: "edited by hand",
		},
		"emptied": {
			disrupt: func(s *site) {
				s.edit(name, func(cm *corev1.ConfigMap) { cm.Data, cm.Annotations = nil, nil })
			},
			why: "schema is missing",
		},
		"private": {
			disrupt: func(s *site) {
				s.edit(name, func(cm *corev1.ConfigMap) {
					cm.Data["ipv4"], cm.Data["current_ip"] = "10.0.0.1", "10.0.0.1"
					rehash(cm)
				})
			},
			why: "10.0.0.1 is private (RFC 1918)",
		},
		"restored from a backup": {
			disrupt: func(s *site) {
				s.published.IPv4.DetectedAt = time.Now().UTC().Add(-24 * time.Hour)
				s.store()
			},
			why: "is stale: last confirmed 24h",
		},
		"without an address": {
			disrupt: func(s *site) {
				s.published.IPv4 = wanip.Finding{Status: wanip.Holding}
				s.store()
			},
			why: "no IPv4 address has been agreed on yet (Holding)",
		},
	} {
		t.Run(label, func(t *testing.T) {
			withDefaultReader(t, func(t *testing.T, s *site) {
				s.publish(v4)
				time.Sleep(time.Minute)

				row.disrupt(s)
				s.expect(t, "disrupted", wanip.Known, wanip.FromMemory, row.why)
				time.Sleep(wanip.StaleAfter - time.Minute)
				s.expect(t, "nearly stale", wanip.Known, wanip.FromMemory, row.why)
				time.Sleep(time.Second)
				s.expectUnknown(t, "stale", row.why)
				time.Sleep(10 * time.Second)
				if got := s.changes.Load(); got != 2 {
					t.Errorf("%d changes, want 2: to known, and back to unknown", got)
				}

				s.publish(v4)
				s.expectFromConfigMap(t, "repaired")
			})
		})
	}
}

func TestUnmanagedStaysAbsentForAWhile(t *testing.T) {
	withDefaultReader(t, func(t *testing.T, s *site) {
		ipv6 := func() wanip.Reading {
			synctest.Wait()
			return s.Snapshot(time.Now()).IPv6
		}
		s.publish(v4)
		if got := ipv6(); got.Kind != wanip.Absent || got.Origin != wanip.FromConfigMap {
			t.Errorf("while IPv6 is unmanaged, it is %v", got)
		}
		time.Sleep(time.Hour) // without a leader, addresses become stale, but an unmanaged family stays absent
		if got := ipv6(); got.Kind != wanip.Absent {
			t.Errorf("an hour later it is %v", got)
		}
		s.remove(name)
		if got := ipv6(); got.Kind != wanip.Absent || got.Origin != wanip.FromMemory {
			t.Errorf("after the ConfigMap was deleted, IPv6 is %v", got)
		}
		time.Sleep(wanip.StaleAfter + time.Second)
		if got := ipv6(); got.Kind != wanip.Unknown {
			t.Errorf("long after that it is %v", got)
		}
	})
}

func TestAgeIsAlsoMeasuredWithTheLocalClock(t *testing.T) {
	withDefaultReader(t, func(t *testing.T, s *site) {
		s.publish(v4)
		s.published.IPv4.DetectedAt = time.Now().UTC().Add(50 * time.Second) // the writer's clock is ahead
		s.store()
		synctest.Wait()
		time.Sleep(wanip.StaleAfter / 2)
		s.remove(name) // deleting and restoring the ConfigMap does not confirm the address
		s.store()
		time.Sleep(wanip.StaleAfter / 2)
		s.published.IPv4.Status = wanip.Ambiguous // a new status does not confirm the address either
		s.store()
		s.expectFromConfigMap(t, "10 minutes later")
		time.Sleep(time.Second)
		s.expectUnknown(t, "another second later", "8.9.10.11 is stale: it has not been confirmed for 10m1s")
	})
}

func TestFutureTimeBecomesValidWithinTheSkew(t *testing.T) {
	withDefaultReader(t, func(t *testing.T, s *site) {
		s.publish(v4)
		s.published.IPv4.DetectedAt = time.Now().UTC().Add(2 * time.Minute)
		s.store()
		s.remove(name) // the next ConfigMap is read as a new one
		s.store()
		time.Sleep(time.Minute)
		s.expectFromConfigMap(t, "once the time is within the skew")
	})
}

func TestReaderRecoversFromServerFailures(t *testing.T) {
	for label, row := range map[string]struct {
		disrupt, restore func(*site)
		trouble          string // a part of the problem that the Reader reports; empty to accept any
	}{
		"down": {
			disrupt: func(s *site) {
				s.transport.setDown(true)
				s.disconnect()
			},
			restore: func(s *site) { s.transport.setDown(false) },
			trouble: "connection refused",
		},
		"forbidden": {
			disrupt: func(s *site) {
				s.withLock(func() { s.forbidden = true })
				s.disconnect()
			},
			restore: func(s *site) { s.withLock(func() { s.forbidden = false }) },
			trouble: "configmaps is forbidden: User \"webhook\" cannot list resource (needed: get, list and watch of it by its name)",
		},
		"a portal": {
			disrupt: func(s *site) {
				s.withLock(func() { s.portal, s.portalType = "<html>please log in</html>", "text/html" })
				s.disconnect()
			},
			restore: func(s *site) { s.withLock(func() { s.portal = "" }) },
			trouble: "answered with text/html",
		},
		"a portal that returns JSON": {
			disrupt: func(s *site) {
				s.withLock(func() { s.portal, s.portalType = "{}", "application/json" })
				s.disconnect()
			},
			restore: func(s *site) { s.withLock(func() { s.portal = "" }) },
			trouble: "",
		},
		"slow": {
			disrupt: func(s *site) {
				s.withLock(func() { s.slow = time.Hour })
				s.disconnect()
			},
			restore: func(s *site) { s.withLock(func() { s.slow = 0 }) },
			trouble: "context deadline exceeded",
		},
	} {
		t.Run(label, func(t *testing.T) {
			withDefaultReader(t, func(t *testing.T, s *site) {
				s.publish(v4)
				synctest.Wait()

				row.disrupt(s)
				time.Sleep(wanip.StaleAfter)
				s.expectFromConfigMap(t, "disrupted")
				problem := s.Snapshot(time.Now()).Problem
				troubleOfWatch := strings.Replace(row.trouble, "list", "watch", 1) // either request can be the last one that failed
				if !strings.Contains(problem, row.trouble) && !strings.Contains(problem, troubleOfWatch) {
					t.Errorf("the problem is %q, want %q", problem, row.trouble)
				}

				time.Sleep(time.Second)
				s.expectUnknown(t, "stale", "8.9.10.11 is stale: last confirmed 10m1s ago (Verified); "+
					"ConfigMap dns/spokedns-wan-ip cannot be followed: ")
				requests := countRequests(s.apiServer, "list") + countRequests(s.apiServer, "watch")
				if requests > 150 {
					t.Errorf("%d requests in ten minutes", requests)
				}

				s.publish(v4)
				row.restore(s)
				time.Sleep(5 * time.Minute) // a slow request first has to end
				s.expectFromConfigMap(t, "recovered")
				if got := s.Snapshot(time.Now()).Problem; got != "" {
					t.Errorf("a problem remains after the recovery: %s", got)
				}
			})
		})
	}
}

func TestReaderRetriesUntilItHasPermission(t *testing.T) {
	before := func(s *site) {
		s.forbidden = true
		s.publish(v4)
	}
	withReader(t, nil, before, func(t *testing.T, s *site) {
		s.expectUnknown(t, "forbidden", "has not been read yet; "+
			"ConfigMap dns/spokedns-wan-ip cannot be followed: configmaps is forbidden")
		s.withLock(func() { s.forbidden = false })
		time.Sleep(20 * time.Second)
		s.expectFromConfigMap(t, "allowed")
	})
}

func TestReaderListsAgainAfterCompaction(t *testing.T) {
	withDefaultReader(t, func(t *testing.T, s *site) {
		s.publish(v4)
		synctest.Wait()
		for round := range 2 {
			// The server rejects watches from the Reader's version. After the twelve changes below, a new list has a version that it accepts.
			s.withLock(func() { s.compacted = s.version + 5 })
			if round == 0 {
				s.disconnect() // the next watch is refused; in the second round, the open watch gets an error
			}
			s.remove(name)
			for range 10 {
				s.publish(netip.MustParseAddr("9.9.9.9"))
			}
			s.publish(v4)
			time.Sleep(10 * time.Second)
			s.expectFromConfigMap(t, "listed again")
			if got := s.Snapshot(time.Now()).State.Sequence; got != s.published.Sequence {
				t.Errorf("round %d: sequence %d, want %d", round, got, s.published.Sequence)
			}
		}
		if got := countRequests(s.apiServer, "list"); got < 2 {
			t.Errorf("%d lists", got)
		}
	})
}

func TestInterruptedWatchResumesWithoutAList(t *testing.T) {
	withDefaultReader(t, func(t *testing.T, s *site) {
		for i := range 20 {
			s.disconnect()
			s.publish(v4)
			time.Sleep(time.Minute)
			if got := s.Snapshot(time.Now()).State.Sequence; got != int64(i+1) {
				t.Errorf("sequence %d, want %d", got, i+1)
			}
		}
		if got := countRequests(s.apiServer, "list"); got != 1 {
			t.Errorf("%d lists, want 1", got)
		}
	})
}

func TestHangingWatchIsGivenUp(t *testing.T) {
	withDefaultReader(t, func(t *testing.T, s *site) {
		s.publish(v4)
		synctest.Wait()
		s.withLock(func() { s.stalled = true })
		time.Sleep(time.Minute)
		s.publish(netip.MustParseAddr("9.9.9.9"))
		s.withLock(func() {
			s.stalled = false
			s.faults = nil
			s.changed = make(chan struct{}) // does not wake the stalled watch
		})
		time.Sleep(3 * time.Minute)
		if got := s.Snapshot(time.Now()).IPv4.Addr.String(); got != "9.9.9.9" {
			t.Errorf("it is still %s", got)
		}
	})
}

func TestReaderOverARealConnection(t *testing.T) {
	a := newAPIServer()
	server := httptest.NewServer(a)
	defer server.Close()
	defer a.disconnect()
	changed := make(chan struct{}, 10)
	r, err := wanip.NewReader(wanip.ReaderConfig{
		Client: &rest.Config{Host: server.URL}, Namespace: "dns", Logger: slog.New(slog.DiscardHandler),
		Changed: func() { changed <- struct{}{} },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- r.Run(ctx) }()

	s := &site{apiServer: a}
	for _, address := range []string{"8.8.8.8", "9.9.9.9", "1.1.1.1"} {
		s.publish(netip.MustParseAddr(address))
		for r.Snapshot(time.Now()).IPv4.Addr.String() != address {
			<-changed
		}
		a.disconnect()
	}

	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
	if _, err := wanip.NewReader(wanip.ReaderConfig{Client: &rest.Config{Host: ":bad:"}, Namespace: "dns"}); err == nil {
		t.Error("NewReader accepts an invalid host")
	}
}
