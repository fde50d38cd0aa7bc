package wanip_test

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

const name = wanip.DefaultName

// writer returns a Writer whose holder is "a" for epoch 0, "b" for epoch 1, and so on. By default, it manages both families.
func writer(a *apiServer, epoch int64, families ...wanip.Family) *wanip.Writer {
	if len(families) == 0 {
		families = wanip.Families()
	}
	holder := string(rune('a' + epoch))
	return wanip.NewWriter(wanip.WriterConfig{
		ConfigMaps: a, Leader: wanip.Leader{Holder: holder, Node: "node-" + holder, Epoch: epoch},
		Families: families, Logger: slog.New(slog.DiscardHandler),
	})
}

// claimed returns a Writer after a successful Claim.
func claimed(t *testing.T, a *apiServer, epoch int64, families ...wanip.Family) *wanip.Writer {
	t.Helper()
	w := writer(a, epoch, families...)
	if _, err := w.Claim(t.Context()); err != nil {
		t.Fatal(err)
	}
	return w
}

// quorum returns a report in which enough providers agree on the address.
func quorum(a netip.Addr) wanip.Report {
	return wanip.Report{Family: wanip.FamilyOf(a), At: time.Now(), Status: wanip.Verified, Addr: a, Quorum: true}
}

// canary returns a report in which a single source confirms the address.
func canary(a netip.Addr) wanip.Report {
	r := quorum(a)
	r.Quorum = false
	return r
}

func write(t *testing.T, w *wanip.Writer, reports ...wanip.Report) []wanip.Change {
	t.Helper()
	changes, err := w.Write(t.Context(), reports...)
	if err != nil {
		t.Fatal(err)
	}
	return changes
}

// storedState returns the stored State, which must be valid.
func storedState(t *testing.T, a *apiServer) wanip.State {
	t.Helper()
	s, err := wanip.Decode(a.stored(name))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestFirstLeaderCreatesAndWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		w := writer(a, 0, wanip.IPv4)
		if _, err := w.Write(t.Context(), quorum(v4)); err == nil || len(a.calls) != 0 {
			t.Errorf("before a claim: %v, %v", err, a.calls)
		}

		before, err := w.Claim(t.Context())
		if err != nil || before.Sequence != 0 {
			t.Fatalf("Claim = %+v, %v", before, err)
		}
		s := storedState(t, a)
		isFirstClaim := s.Holder == "a" && s.Sequence == 1
		awaitsOnlyIPv4 := s.IPv4.Status == wanip.Holding && !s.IPv6.Managed()
		if !isFirstClaim || !awaitsOnlyIPv4 {
			t.Errorf("after the claim the ConfigMap has %+v", s)
		}

		changes := write(t, w, quorum(v4))
		if len(changes) != 1 || changes[0].Addr != v4 || changes[0].Sequence != 2 {
			t.Errorf("the changes are %+v", changes)
		}
		if ipv4, ipv6 := storedState(t, a).At(time.Now()); ipv4.Addr != v4 || ipv6.Kind != wanip.Absent {
			t.Errorf("IPv4 is %v, IPv6 %v", ipv4, ipv6)
		}
		if again := write(t, w, quorum(v4)); len(again) != 0 || len(a.writes) != 2 {
			t.Errorf("the same again: %v and %d writes", again, len(a.writes))
		}
	})
}

func TestOnlyHeartbeatsAreWrittenWhileNothingChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		w := claimed(t, a, 0)
		write(t, w, quorum(v4), quorum(v6))
		a.writes = nil
		for range 120 { // an hour of canaries
			time.Sleep(30 * time.Second)
			write(t, w, canary(v4), canary(v6))
			s := storedState(t, a)
			if age := time.Since(s.IPv4.DetectedAt); age >= wanip.Heartbeat {
				t.Fatalf("the stored time of detection is %v old", age)
			}
		}
		const heartbeatsPerHour = 24 // wanip.Heartbeat is 150 seconds
		if len(a.writes) != heartbeatsPerHour {
			t.Errorf("%d writes in an hour, want 24", len(a.writes))
		}
		const allWrites = 2 + heartbeatsPerHour // the claim and the addresses, then the heartbeats
		if s := storedState(t, a); s.Sequence != allWrites || len(s.History) != 2 || time.Since(s.IPv4.VerifiedAt) != time.Hour {
			t.Errorf("after an hour the ConfigMap has %+v", s)
		}
	})
}

// Readers of the same schema that do not know the warnings compute the checksum without them.
func TestWarningsAreWrittenAtOnceOutsideTheChecksum(t *testing.T) {
	a := newAPIServer()
	w := claimed(t, a, 0)
	for _, want := range []string{"a URL fails", ""} {
		w.SetWarnings(strings.Fields(want)...)
		write(t, w)
		if got := storedState(t, a).Warnings; got != strings.ReplaceAll(want, " ", "\n") {
			t.Errorf("got %q, want the lines of %q", got, want)
		}
	}

	state := w.State()
	state.Warnings = "a URL fails"
	cm, err := wanip.Encode(state)
	if err != nil {
		t.Fatal(err)
	}
	delete(cm.Annotations, "wan.spokedns.io/warnings")
	if _, err := wanip.Decode(cm); err != nil {
		t.Error(err)
	}
}

func TestNoReportRemovesAnAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		w := claimed(t, a, 0, wanip.IPv4)
		write(t, w, quorum(v4))
		for _, status := range []wanip.Status{wanip.Holding, wanip.Ambiguous, wanip.Holding} {
			time.Sleep(time.Minute)
			write(t, w, wanip.Report{Family: wanip.IPv4, At: time.Now(), Status: status})
			if s := storedState(t, a); s.IPv4.Addr != v4 || s.IPv4.Status != status || time.Since(s.IPv4.DetectedAt) < time.Minute {
				t.Errorf("%s: %+v", status, s.IPv4)
			}
		}

		// Invalid reports are rejected. Each key is a part of the error.
		for want, r := range map[string]wanip.Report{
			"has no address":      {Family: wanip.IPv4, Status: wanip.Verified, Quorum: true},
			"and has no quorum":   canary(netip.MustParseAddr("9.9.9.9")),
			"is private":          quorum(netip.MustParseAddr("10.0.0.1")),
			"is no IPv4 address":  {Family: wanip.IPv4, At: time.Now(), Status: wanip.Verified, Addr: v6, Quorum: true},
			"has the address":     {Family: wanip.IPv4, At: time.Now(), Status: wanip.Holding, Addr: v4},
			`ipv4_status: "Good"`: {Family: wanip.IPv4, At: time.Now(), Status: "Good", Addr: v4},
			"ipv4_status is":      {Family: wanip.IPv4, At: time.Now()},
			"is not managed":      quorum(v6),
			"is missing":          {Family: wanip.IPv4, Status: wanip.Static, Addr: v4}, // without At; the error names any of the missing times
		} {
			_, err := w.Write(t.Context(), r)
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("a report that %q: %v", want, err)
			}
		}
		if s := storedState(t, a); s.IPv4.Addr != v4 || s.IPv4.Status != wanip.Holding || len(s.History) != 1 {
			t.Errorf("after refused reports the ConfigMap has %+v", s)
		}
	})
}

func TestNewLeaderInheritsTheStateAndFencesTheOld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		old := claimed(t, a, 3) // holder d on node-d
		write(t, old, quorum(v4), quorum(v6))
		old.SetBehindCGNAT(true)
		write(t, old)
		a.edit(name, func(cm *corev1.ConfigMap) {
			cm.Labels = map[string]string{"x": "y"}
			cm.Data["note"] = "foreign"
		})

		w := writer(a, 4) // holder e on node-e
		before, err := w.Claim(t.Context())
		if err != nil || before.IPv4.Addr != v4 || before.Node != "node-d" {
			t.Fatalf("Claim = %+v, %v", before, err)
		}
		s := storedState(t, a)
		hasNewLeader := s.Epoch == 4 && s.Node == "node-e"
		keepsState := s.IPv4.Addr == v4 && s.IPv6.Addr == v6 && s.BehindCGNAT && len(s.History) == 2
		if !hasNewLeader || !keepsState {
			t.Errorf("after the claim the ConfigMap has %+v", s)
		}
		if cm := a.stored(name); cm.Data["note"] != "foreign" || cm.Labels["x"] != "y" {
			t.Errorf("the keys or labels of other programs were removed: %+v", cm)
		}

		// The new leader detects no address, so the last one is kept.
		write(t, w, wanip.Report{Family: wanip.IPv4, At: time.Now(), Status: wanip.Holding})
		if s := storedState(t, a); s.IPv4.Addr != v4 || s.IPv4.Status != wanip.Holding {
			t.Errorf("without a quorum, IPv4 is %+v", s.IPv4)
		}

		// The old leader can reach the API server again.
		checkOldLeaderIsFenced(t, a, old)
	})
}

// checkOldLeaderIsFenced checks that old, the leader of epoch 3, cannot write after the claim of epoch 4.
func checkOldLeaderIsFenced(t *testing.T, a *apiServer, old *wanip.Writer) {
	t.Helper()
	writes := len(a.writes)
	_, err := old.Write(t.Context(), quorum(netip.MustParseAddr("9.9.9.9")))
	var fenced *wanip.FencedError
	if !errors.As(err, &fenced) || fenced.Stored.Epoch != 4 || fenced.Own.Epoch != 3 {
		t.Errorf("the old leader gets %v", err)
	}

	calls := len(a.calls)
	if _, err := old.Write(t.Context()); !errors.As(err, &fenced) || len(a.calls) != calls {
		t.Errorf("its next Write returns %v, with %d more requests", err, len(a.calls)-calls)
	}
	if len(a.writes) != writes {
		t.Error("the old leader has written")
	}

	if _, err := writer(a, 3).Claim(t.Context()); !errors.As(err, &fenced) {
		t.Errorf("a late claim of the old epoch: %v", err)
	}
	if want := "deposed: e on node-e has written with epoch 4, and this is d with epoch 3"; !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q", err, want)
	}
}

func TestLaterClaimOfTheSameEpochWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		first := claimed(t, a, 1)
		second := wanip.NewWriter(wanip.WriterConfig{
			ConfigMaps: a, Leader: wanip.Leader{Holder: "other", Epoch: 1}, Families: wanip.Families(), Logger: slog.New(slog.DiscardHandler),
		})
		if _, err := second.Claim(t.Context()); err != nil {
			t.Fatal(err)
		}
		var fenced *wanip.FencedError
		if _, err := first.Write(t.Context(), quorum(v4)); !errors.As(err, &fenced) {
			t.Errorf("the first leader gets %v", err)
		}
		write(t, second, quorum(v4))
	})
}

func TestFamilyNoLongerConfiguredBecomesUnmanaged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		write(t, claimed(t, a, 0), quorum(v4), quorum(v6))
		claimed(t, a, 1, wanip.IPv4)
		if s := storedState(t, a); s.IPv6.Managed() || s.IPv4.Addr != v4 {
			t.Errorf("%+v", s)
		}
	})
}

// conflictingAttempts returns the faults for n attempts, in each of which the read succeeds and the write has a conflict.
func conflictingAttempts(n int) []fault { return slices.Repeat([]fault{none, conflict}, n) }

func TestWriteRecoversFromServerFaults(t *testing.T) {
	next := netip.MustParseAddr("9.9.9.9")
	for label, row := range map[string]struct {
		faults []fault // one for each request; an attempt reads, then writes
		fails  bool    // whether the call with the faults fails; the next one always succeeds
		writes int     // number of writes that the server has received
	}{
		"nothing":        {faults: nil, writes: 1},
		"a conflict":     {faults: []fault{none, conflict}, writes: 1},
		"five conflicts": {faults: conflictingAttempts(5), writes: 1},
		"too many conflicts": {
			faults: conflictingAttempts(6),
			fails:  true, writes: 1,
		},
		"unreadable":                    {faults: []fault{refused}, fails: true, writes: 1},
		"refused":                       {faults: []fault{none, refused}, fails: true, writes: 1},
		"no reply":                      {faults: []fault{none, hangs}, fails: true, writes: 1},
		"a lost reply":                  {faults: []fault{none, lost}, fails: true, writes: 1},
		"a conflict, then unreadable":   {faults: []fault{none, conflict, refused}, fails: true, writes: 1},
		"a conflict, then a lost reply": {faults: []fault{none, conflict, none, lost}, fails: true, writes: 1},
	} {
		t.Run(label, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newAPIServer()
				w := claimed(t, a, 0, wanip.IPv4)
				write(t, w, quorum(v4))

				a.writes = nil
				a.faults = row.faults
				changes, err := w.Write(t.Context(), quorum(next))
				if failed := err != nil; failed != row.fails {
					t.Fatalf("Write = %v", err)
				}
				if err != nil {
					changes = write(t, w) // without a new report, Write repeats the one that has failed
				}

				if len(changes) != 1 || changes[0].Addr != next {
					t.Errorf("the changes are %+v", changes)
				}
				s := storedState(t, a)
				hasChangeOnce := s.IPv4.Addr == next && len(s.History) == 2
				hasNoExtraWrite := s.Sequence == 3 && len(a.writes) == row.writes // the claim, and two addresses
				if !hasChangeOnce || !hasNoExtraWrite {
					t.Errorf("after %d writes the ConfigMap has %+v", len(a.writes), s)
				}
				if more := write(t, w); len(more) != 0 || len(a.writes) != row.writes {
					t.Errorf("nothing is left to write, and yet %v and %d writes", more, len(a.writes))
				}
			})
		})
	}
}

func TestClaimSurvivesALostReply(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		write(t, claimed(t, a, 0), quorum(v4), quorum(v6))
		w := writer(a, 1)
		a.faults = []fault{none, lost} // the read succeeds, and the reply to the write is lost
		if _, err := w.Claim(t.Context()); err == nil {
			t.Fatal("the reply was not lost")
		}
		before, err := w.Claim(t.Context())
		if err != nil || before.Node != "node-a" || before.IPv4.Addr != v4 {
			t.Errorf("Claim = %+v, %v; want the State of the previous leader", before, err)
		}
		if s := storedState(t, a); s.Sequence != 3 || s.Epoch != 1 {
			t.Errorf("the ConfigMap has %+v", s)
		}
	})
}

func TestClaimOfAMissingConfigMapSurvivesALostReply(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		w := writer(a, 1)
		a.faults = []fault{none, lost} // the read succeeds, and the reply to the write is lost
		_, first := w.Claim(t.Context())
		before, err := w.Claim(t.Context())
		succeedsOnRetry := first != nil && err == nil
		if !succeedsOnRetry || before.Sequence != 0 || storedState(t, a).Sequence != 1 {
			t.Errorf("Claim = %v, then %+v, %v", first, before, err)
		}
	})
}

func TestClaimUpdatesAConcurrentlyCreatedConfigMap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		a.faults = conflictingAttempts(1) // another writer creates the ConfigMap first, with the UID "foreign"
		claimed(t, a, 1)
		if cm := a.stored(name); cm.UID != "foreign" || storedState(t, a).Holder != "b" {
			t.Errorf("the ConfigMap has %+v", cm)
		}
	})
}

func TestConflictsEndWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer()
		w := claimed(t, a, 0, wanip.IPv4)
		a.faults = conflictingAttempts(3)
		ctx, cancel := context.WithTimeout(t.Context(), 60*time.Millisecond) // ends during the pauses after the conflicts
		defer cancel()
		if _, err := w.Write(ctx, quorum(v4)); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Write = %v", err)
		}
	})
}

func TestClaimFailsAtOnceWithoutTheNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &missingNamespace{apiServer: newAPIServer()}
		w := wanip.NewWriter(wanip.WriterConfig{ConfigMaps: a, Leader: wanip.Leader{Holder: "a"}, Logger: slog.New(slog.DiscardHandler)})
		if _, err := w.Claim(t.Context()); !apierrors.IsNotFound(err) || a.creates != 1 {
			t.Errorf("Claim = %v after %d attempts", err, a.creates)
		}
	})
}
