package rollout

import (
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

func forwardTo(upstream string, zones ...string) []corefile.Forward {
	return []corefile.Forward{{Zones: zones, Upstreams: []netip.AddrPort{netip.MustParseAddrPort(upstream)}}}
}

func editOf(before, after []byte) dialect.Edit {
	return dialect.Edit{
		Ref: dialect.Ref{GroupVersionKind: schema.GroupVersionKind{Version: "v1", Kind: "ConfigMap"}, Namespace: "kube-system", Name: "coredns"},
		Key: "Corefile", Before: before, After: after, How: dialect.Update,
	}
}

func TestStateRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s state
		bytes := rapid.OneOf(rapid.Just([]byte(nil)), rapid.SliceOf(rapid.Byte()))
		const maxUnixTime = 4e9 // in 2096
		now := time.Unix(rapid.Int64Range(1, maxUnixTime).Draw(t, "now"), 0).UTC()
		w := Wish{Forwards: forwardTo("192.0.2.1:53", "z.example"), Attempt: rapid.String().Draw(t, "attempt")}
		edit := editOf(bytes.Draw(t, "before"), bytes.Draw(t, "after"))
		tested := rapid.Bool().Draw(t, "tested")
		process := sample{Pod: "1"}.process()
		rejectedReloads := map[string]float64{process: 3}
		s.begin(now, w, []dialect.Edit{edit}, tested, rejectedReloads)
		if rapid.Bool().Draw(t, "settled") {
			s.markVerified(now)
		}
		if rapid.Bool().Draw(t, "rolled back") {
			s.markRolledBack(now, "why")
		}
		s.addRevert(now, "eks")
		data, err := s.encode()
		if err != nil {
			t.Fatal(err)
		}
		got, err := decodeState(data)
		if err != nil {
			t.Fatal(err)
		}
		sameAddress := cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })
		if d := cmp.Diff(&s, got, sameAddress, cmp.AllowUnexported(state{})); d != "" {
			t.Fatal(d)
		}
	})
}

// The state remembers the text before the very first write, and the texts before and after the last write. A rollback returns to the last
// verified rules, and rejects the failed ones until the user requests another attempt.
func TestStateTracksTextsAndRollbacks(t *testing.T) {
	now := time.Unix(1000, 0)
	var s state
	a := Wish{Forwards: forwardTo("192.0.2.1:53", "a.example")}
	b := Wish{Forwards: forwardTo("192.0.2.1:53", "b.example")}
	write := func(w Wish, before, after string) {
		const tested = true
		var noRejectedReloads map[string]float64
		s.begin(now, w, []dialect.Edit{editOf([]byte(before), []byte(after))}, tested, noRejectedReloads)
	}
	write(a, "x", "x+a") // "x+a" stands for the Corefile x with the rules of a

	// After a conflict with another writer, the edit is planned again.
	write(a, "y", "y+a")
	s.markVerified(now)
	write(b, "y+a", "y+b")
	want := entry{
		Object:   "ConfigMap kube-system/coredns",
		Key:      "Corefile",
		How:      dialect.Update,
		Original: []byte("x"),
		Before:   []byte("y+a"),
		After:    []byte("y+b"),
	}
	if d := cmp.Diff([]entry{want}, s.Entries); d != "" {
		t.Error(d)
	}
	if !sameForwards(s.Good, a.Forwards) || !sameForwards(s.Wish, b.Forwards) {
		t.Errorf("good %v, wish %v", s.Good, s.Wish)
	}

	s.markRolledBack(now, "it broke")
	if !sameForwards(s.Wish, a.Forwards) || s.Phase != settled {
		t.Errorf("the last good rules are not restored: %+v", s)
	}
	if !s.Rejected.appliesTo(b) || s.Rejected.appliesTo(a) {
		t.Errorf("after a rollback: %+v", s)
	}

	again := b
	again.Attempt = "2"
	if s.Rejected.appliesTo(again) {
		t.Error("another attempt is not to be refused")
	}
}

// Three reverts (maxReverts) within ten minutes (revertWindow) are too many.
func TestOnlyRevertsWithinTheWindowCount(t *testing.T) {
	var s state
	start := time.Unix(1000, 0)
	for i, c := range []struct {
		after   time.Duration
		tooMany bool
	}{
		{after: 0},
		{after: 9 * time.Minute},
		{after: 11 * time.Minute}, // the first revert has left the window
		{after: 12 * time.Minute, tooMany: true},
	} {
		if got := s.addRevert(start.Add(c.after), "eks"); got != c.tooMany {
			t.Errorf("revert %d: got %t, want %t", i, got, c.tooMany)
		}
	}
	if d := cmp.Diff([]string{"eks"}, s.revertedBy()); d != "" {
		t.Error(d)
	}
}

func TestSameForwards(t *testing.T) {
	a := forwardTo("192.0.2.1:53", "b.example", "A.example.")
	for name, c := range map[string]struct {
		b    []corefile.Forward
		same bool
	}{
		"spelled otherwise": {b: forwardTo("192.0.2.1:0", "a.example", "b.example"), same: true},
		"other upstream":    {b: forwardTo("192.0.2.2:53", "a.example", "b.example"), same: false},
		"other zone":        {b: forwardTo("192.0.2.1:53", "a.example"), same: false},
		"none":              {b: nil, same: false},
		"logged":            {b: []corefile.Forward{{Zones: a[0].Zones, Upstreams: a[0].Upstreams, Log: true}}, same: false},
	} {
		if got := sameForwards(a, c.b); got != c.same {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
