package wanip_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

func TestAfterKeepsFieldsThatTheReportOmits(t *testing.T) {
	old := example().IPv6 // Holding since noon, with an address, a prefix and a mode
	at := noon.Add(time.Minute + 123456789*time.Nanosecond)
	rounded := noon.Add(time.Minute + 123*time.Millisecond) // times are stored in milliseconds
	report := func(change func(*wanip.Report)) wanip.Report {
		r := wanip.Report{Family: wanip.IPv6, At: at, Status: wanip.Verified, Addr: old.Addr}
		change(&r)
		return r
	}
	other := netip.MustParseAddr("2a02::1")
	otherPrefix := netip.MustParsePrefix("2a02::/48")

	for label, row := range map[string]struct {
		report wanip.Report
		want   func(*wanip.Finding) // sets the fields that must differ from old
	}{
		"a canary": { // a single source confirms the address
			report: report(func(*wanip.Report) {}),
			want: func(f *wanip.Finding) {
				f.Status = wanip.Verified
				f.DetectedAt = rounded
			},
		},
		"a quorum": {
			report: report(func(r *wanip.Report) { r.Quorum = true }),
			want: func(f *wanip.Finding) {
				f.Status = wanip.Verified
				f.DetectedAt = rounded
				f.VerifiedAt = rounded
			},
		},
		"another address": {
			report: report(func(r *wanip.Report) {
				r.Quorum = true
				r.Addr = other
			}),
			want: func(f *wanip.Finding) {
				f.Status = wanip.Verified
				f.Addr = other
				f.DetectedAt = rounded
				f.VerifiedAt = rounded
				f.ChangedAt = rounded
				f.Prefix = netip.Prefix{} // it belonged to the old address
			},
		},
		"a static address": {
			report: report(func(r *wanip.Report) {
				r.Status = wanip.Static
				r.Addr = other
				r.Prefix = otherPrefix
				r.Mode = wanip.ModeStatic
			}),
			want: func(f *wanip.Finding) {
				f.Status = wanip.Static
				f.Addr = other
				f.DetectedAt = rounded
				f.VerifiedAt = rounded
				f.ChangedAt = rounded
				f.Prefix = otherPrefix
				f.Mode = wanip.ModeStatic
			},
		},
		"no quorum": {
			report: report(func(r *wanip.Report) {
				r.Status = wanip.Ambiguous
				r.Addr = netip.Addr{}
				r.Votes = wanip.Votes{Agree: 2, Asked: 5, Sources: []wanip.Source{{Name: "a\xff", Operator: "b", Error: strings.Repeat("é", 200)}}}
			}),
			want: func(f *wanip.Finding) {
				f.Status = wanip.Ambiguous
				// Invalid UTF-8 is replaced, and the error is cut at 200 bytes.
				f.Votes = wanip.Votes{Agree: 2, Asked: 5, Sources: []wanip.Source{{Name: "a?", Operator: "b", Error: strings.Repeat("é", 100)}}}
			},
		},
	} {
		want := old
		row.want(&want)
		got, err := old.After(row.report)
		if diff := cmp.Diff(want, got, equal()); err != nil || diff != "" {
			t.Errorf("%s: %v %s", label, err, diff)
		}
	}
}

// Next returns the State that a leader writes after base. It keeps the addresses and the latest history, and does not change base.
func TestNextLosesNothing(t *testing.T) {
	const behindCGNAT = true
	base := example() // it has both addresses, and two changes in its history
	leader := wanip.Leader{Holder: "b", Epoch: 5}
	none := wanip.Finding{Status: wanip.Holding}

	// The leader has not detected an address yet.
	got := wanip.Next(base, map[wanip.Family]wanip.Finding{wanip.IPv4: none, wanip.IPv6: none}, behindCGNAT, leader, noon.Add(time.Hour))
	want := base
	want.Leader = leader
	want.Sequence = base.Sequence + 1
	want.WrittenAt = noon.Add(time.Hour)
	want.IPv4.Status = wanip.Holding
	if diff := cmp.Diff(want, got, equal()); diff != "" {
		t.Error(diff)
	}

	// The history contains only the latest changes.
	found := base.IPv4
	for i := range 40 {
		found.Addr = netip.AddrFrom4([4]byte{8, 8, 8, byte(i)})
		got = wanip.Next(got, map[wanip.Family]wanip.Finding{wanip.IPv4: found}, behindCGNAT, leader, noon)
		if last := got.History[len(got.History)-1]; last.Addr != found.Addr || last.Sequence != got.Sequence {
			t.Fatalf("after change %d the last is %+v", i, last)
		}
	}
	if len(got.History) != wanip.HistoryLength || got.History[0].Addr.String() != "8.8.8.8" { // changes 8 to 39 remain
		t.Errorf("%d changes from %v", len(got.History), got.History[0])
	}

	// Two States from the same base do not share memory.
	base.History = append(make([]wanip.Change, 0, 8), base.History...) // with spare capacity, which append would reuse
	found.Addr = netip.MustParseAddr("9.9.9.9")
	one := wanip.Next(base, map[wanip.Family]wanip.Finding{wanip.IPv4: found}, behindCGNAT, leader, noon)
	found.Addr = netip.MustParseAddr("1.1.1.1")
	two := wanip.Next(base, map[wanip.Family]wanip.Finding{wanip.IPv4: found}, behindCGNAT, leader, noon)
	if one.History[2].Addr.String() != "9.9.9.9" || two.History[2].Addr.String() != "1.1.1.1" || len(base.History) != 2 {
		t.Error("the histories share memory")
	}
}

// Due returns why the next State must be written at once, or "" if it can wait.
func TestDueReturnsTheReason(t *testing.T) {
	for want, change := range map[string]func(stored, next *wanip.State){
		"": func(_, next *wanip.State) { // none of these changes is urgent
			next.Sequence++
			next.WrittenAt = noon.Add(time.Hour)
			next.IPv4.DetectedAt = next.IPv4.DetectedAt.Add(wanip.Heartbeat - time.Nanosecond)
			next.IPv4.VerifiedAt = noon.Add(time.Hour)
			next.IPv4.Votes = wanip.Votes{}
			next.IPv6.DetectedAt = next.IPv6.DetectedAt.Add(-wanip.Skew)
		},
		"claim":  func(_, next *wanip.State) { next.Epoch++ }, // a new term of a leader
		"repair": func(stored, _ *wanip.State) { stored.IPv6 = wanip.Finding{Problem: "garbage"} },
		"address": func(_, next *wanip.State) {
			next.IPv6.Addr = netip.MustParseAddr("2a00:1450:1:2::54")
			next.IPv6.Status = wanip.Verified
		},
		"status":    func(_, next *wanip.State) { next.IPv4.Status = wanip.Ambiguous },
		"mode":      func(_, next *wanip.State) { next.IPv6.Mode = wanip.ModeEcho },
		"heartbeat": func(_, next *wanip.State) { next.IPv6.DetectedAt = next.IPv6.DetectedAt.Add(wanip.Heartbeat) },
		"cgnat":     func(_, next *wanip.State) { next.BehindCGNAT = false },
	} {
		stored, next := example(), example()
		change(&stored, &next)
		if got := wanip.Due(stored, next); got != want {
			t.Errorf("Due = %q, want %q", got, want)
		}
	}

	stored, next := example(), example()
	stored.IPv4.DetectedAt = noon.Add(time.Hour) // written with a wrong clock
	if got := wanip.Due(stored, next); got != "heartbeat" {
		t.Errorf("Due = %q after a time in the future", got)
	}

	stored, next = example(), example()
	next.IPv6.Prefix = netip.MustParsePrefix("2a00:1450:1::/48")
	if got := wanip.Due(stored, next); got != "mode" {
		t.Errorf("Due = %q with another prefix", got)
	}
}

// Without a quorum, changed votes are written at once. With a quorum, they are written with the next heartbeat.
func TestVotesAreDueWithoutAQuorum(t *testing.T) {
	const fast, slow = time.Nanosecond, 2 * time.Nanosecond
	votes := func(addr string, rtt time.Duration, why string) wanip.Votes {
		s := wanip.Source{Name: "op0", Operator: "op0", RTT: rtt, Error: why}
		if addr != "" {
			s.Addr = netip.MustParseAddr(addr)
		}
		return wanip.Votes{Agree: 1, Asked: 5, Sources: []wanip.Source{s}}
	}
	for name, c := range map[string]struct {
		status      wanip.Status
		stored, now wanip.Votes
		want        string
	}{
		"the first votes":    {wanip.Holding, wanip.Votes{}, votes("", 0, "throttled"), "votes"},
		"another answer":     {wanip.Ambiguous, votes("1.2.3.4", fast, ""), votes("8.8.8.8", fast, ""), "votes"},
		"no answer any more": {wanip.Holding, votes("1.2.3.4", fast, ""), votes("", 0, "timeout"), "votes"},
		"just slower":        {wanip.Holding, votes("1.2.3.4", fast, ""), votes("1.2.3.4", slow, ""), ""},
		"another error":      {wanip.Holding, votes("", fast, "port 1"), votes("", slow, "port 2"), ""},
		"with a quorum":      {wanip.Verified, votes("1.2.3.4", fast, ""), votes("8.8.8.8", fast, ""), ""},
	} {
		stored, next := example(), example()
		stored.IPv4.Status, next.IPv4.Status = c.status, c.status
		stored.IPv4.Votes, next.IPv4.Votes = c.stored, c.now
		if got := wanip.Due(stored, next); got != c.want {
			t.Errorf("%s: Due = %q, want %q", name, got, c.want)
		}
	}
}
