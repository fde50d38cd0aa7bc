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
		var m state
		bytes := rapid.OneOf(rapid.Just([]byte(nil)), rapid.SliceOf(rapid.Byte()))
		now := time.Unix(rapid.Int64Range(1, 4e9).Draw(t, "now"), 0).UTC()
		w := Wish{Forwards: forwardTo("192.0.2.1:53", "z.example"), Attempt: rapid.String().Draw(t, "attempt")}
		edit := editOf(bytes.Draw(t, "before"), bytes.Draw(t, "after"))
		tested := rapid.Bool().Draw(t, "tested")
		m.begin(now, w, []dialect.Edit{edit}, tested, map[string]float64{"1/0": 3})
		if rapid.Bool().Draw(t, "settled") {
			m.verified(now)
		}
		if rapid.Bool().Draw(t, "fell") {
			m.rolledBack(now, "why")
		}
		m.addRevert(now, "eks")
		data, err := m.encode()
		if err != nil {
			t.Fatal(err)
		}
		got, err := decodeState(data)
		if err != nil {
			t.Fatal(err)
		}
		sameAddress := cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })
		if d := cmp.Diff(&m, got, sameAddress, cmp.AllowUnexported(state{})); d != "" {
			t.Fatal(d)
		}
	})
}

func TestStateTracksTextsAndRollbacks(t *testing.T) {
	now := time.Unix(1000, 0)
	var m state
	a := Wish{Forwards: forwardTo("192.0.2.1:53", "a.example")}
	b := Wish{Forwards: forwardTo("192.0.2.1:53", "b.example")}
	m.begin(now, a, []dialect.Edit{editOf([]byte("x"), []byte("x+a"))}, true, nil)

	// After a conflict with another writer, the edit is planned again.
	m.begin(now, a, []dialect.Edit{editOf([]byte("y"), []byte("y+a"))}, true, nil)
	m.verified(now)
	m.begin(now, b, []dialect.Edit{editOf([]byte("y+a"), []byte("y+b"))}, true, nil)
	want := entry{
		Object:   "ConfigMap kube-system/coredns",
		Key:      "Corefile",
		How:      dialect.Update,
		Original: []byte("x"),
		Before:   []byte("y+a"),
		After:    []byte("y+b"),
	}
	if d := cmp.Diff([]entry{want}, m.Entries); d != "" {
		t.Error(d)
	}
	if !sameForwards(m.Good, a.Forwards) || !sameForwards(m.Wish, b.Forwards) {
		t.Errorf("good %v, wish %v", m.Good, m.Wish)
	}

	m.rolledBack(now, "it broke")
	if !sameForwards(m.Wish, a.Forwards) || m.Phase != settled || !m.Rejected.appliesTo(b) || m.Rejected.appliesTo(a) {
		t.Errorf("after a rollback: %+v", m)
	}

	again := b
	again.Attempt = "2"
	if m.Rejected.appliesTo(again) {
		t.Error("another attempt is not to be refused")
	}
}

func TestOnlyRevertsWithinTheWindowCount(t *testing.T) {
	var m state
	start := time.Unix(1000, 0)
	for i, c := range []struct {
		after   time.Duration
		tooMany bool
	}{
		{after: 0},
		{after: 9 * time.Minute},
		{after: 11 * time.Minute},
		{after: 12 * time.Minute, tooMany: true},
	} {
		if got := m.addRevert(start.Add(c.after), "eks"); got != c.tooMany {
			t.Errorf("revert %d: got %t, want %t", i, got, c.tooMany)
		}
	}
	if d := cmp.Diff([]string{"eks"}, m.revertedBy()); d != "" {
		t.Error(d)
	}
}

func TestSameForwards(t *testing.T) {
	a := forwardTo("192.0.2.1:53", "b.example", "A.example.")
	for name, c := range map[string]struct {
		b    []corefile.Forward
		same bool
	}{
		"spelled otherwise": {forwardTo("192.0.2.1:0", "a.example", "b.example"), true},
		"other upstream":    {forwardTo("192.0.2.2:53", "a.example", "b.example"), false},
		"other zone":        {forwardTo("192.0.2.1:53", "a.example"), false},
		"none":              {nil, false},
		"logged":            {[]corefile.Forward{{Zones: a[0].Zones, Upstreams: a[0].Upstreams, Log: true}}, false},
	} {
		if got := sameForwards(a, c.b); got != c.same {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
