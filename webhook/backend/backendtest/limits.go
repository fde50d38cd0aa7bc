package backendtest

import (
	"slices"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// requireConsistentLimits requires that the fields of Limits do not contradict each other.
func requireConsistentLimits(t *testing.T, l backend.Limits) {
	t.Helper()
	if !slices.IsSorted(l.Types) {
		t.Errorf("Types %v is not sorted", l.Types)
	}
	for _, typ := range []string{"A", "AAAA", "CNAME", "TXT"} {
		if !slices.Contains(l.Types, typ) {
			t.Errorf("type %s cannot be stored, but external-dns cannot work without it", typ)
		}
	}
	for typ, why := range l.Missing {
		if slices.Contains(l.Types, typ) || why == "" {
			t.Errorf("Missing[%s] is %q, want only types that are not in Types, each with a reason", typ, why)
		}
	}
	for _, typ := range l.ApexTypes {
		if !slices.Contains(l.Types, typ) {
			t.Errorf("ApexTypes has %s, which is not in Types", typ)
		}
	}
	isMaxBelowMin := l.MaxTTL != 0 && l.MaxTTL < l.MinTTL
	if l.MinTTL < 0 || isMaxBelowMin || l.DefaultTTL < l.MinTTL {
		t.Errorf("TTLs: min %s, default %s, max %s", l.MinTTL, l.DefaultTTL, l.MaxTTL)
	}
	if !slices.Contains([]backend.Atomicity{backend.AtomicRRset, backend.AtomicUnit, backend.AtomicBatch}, l.Atomic) {
		t.Errorf("Atomic is %q", l.Atomic)
	}
	const farAboveMax = 1 << 62
	for _, ttl := range []time.Duration{0, time.Nanosecond, time.Second, time.Hour, backend.MaxTTL, farAboveMax} {
		if c := l.Clamp(ttl); l.Clamp(c) != c {
			t.Errorf("Clamp(%s) is %s, but Clamp(%s) is %s", ttl, c, c, l.Clamp(c))
		}
	}
}
