package backend_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestClamp(t *testing.T) {
	t.Parallel()
	narrow := backend.Limits{MinTTL: time.Minute, DefaultTTL: 5 * time.Minute, MaxTTL: time.Hour}
	wide := backend.Limits{DefaultTTL: 5 * time.Minute}
	for _, c := range []struct {
		limits    backend.Limits
		ttl, want time.Duration
	}{
		{narrow, 0, 5 * time.Minute},
		{narrow, -time.Second, 5 * time.Minute},
		{narrow, time.Second, time.Minute},
		{narrow, 2 * time.Hour, time.Hour},
		{narrow, 90*time.Second + 900*time.Millisecond, 90 * time.Second},
		{wide, time.Millisecond, time.Second},
		{wide, time.Second, time.Second},
		{wide, backend.MaxTTL + time.Second, backend.MaxTTL},
	} {
		if got := c.limits.Clamp(c.ttl); got != c.want {
			t.Errorf("Clamp(%s) = %s, want %s", c.ttl, got, c.want)
		}
	}
}

func TestClampIsIdempotentAndStaysInRange(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		seconds := func(label string, low, high int) time.Duration {
			return time.Duration(rapid.IntRange(low, high).Draw(t, label)) * time.Second
		}
		l := backend.Limits{MinTTL: seconds("min", 0, 300), DefaultTTL: seconds("default", 300, 600)}
		if rapid.Bool().Draw(t, "bounded") {
			l.MaxTTL = seconds("max", 600, 90000)
		}
		ttl := time.Duration(rapid.Int64().Draw(t, "ttl"))
		c := l.Clamp(ttl)
		if again := l.Clamp(c); again != c {
			t.Errorf("Clamp(%s) = %s, and of that %s", ttl, c, again)
		}
		isTooLow := c <= 0 || c < l.MinTTL
		exceedsOwnMax := l.MaxTTL > 0 && c > l.MaxTTL
		isTooHigh := c > backend.MaxTTL || exceedsOwnMax
		hasFraction := c%time.Second != 0
		if isTooLow || isTooHigh || hasFraction {
			t.Errorf("Clamp(%s) = %s is out of range", ttl, c)
		}
	})
}

func TestCheck(t *testing.T) {
	t.Parallel()
	l := backend.Limits{
		Types: []string{"A", "CNAME", "NS", "TXT"}, Missing: map[string]string{"CAA": "the server cannot serve it"},
		Attrs: []string{"weight"}, MaxValues: 2, MaxText: 10,
		Refuse: func(_ string, r backend.RRset) error {
			if r.Type == "TXT" && r.Values[0] == "" {
				return errors.New("an empty TXT value cannot be stored")
			}
			return nil
		},
	}
	set := func(name, typ string, values ...string) backend.RRset {
		return backend.RRset{Key: backend.Key{Name: name, Type: typ}, Values: values}
	}
	blue := set("www.example.org", "A", "192.0.2.1")
	blue.SetID = "blue"
	weighted := set("www.example.org", "A", "192.0.2.1")
	withUnknownProperty := set("www.example.org", "A", "192.0.2.1")
	weighted.Attrs = map[string]string{"weight": "1"}
	withUnknownProperty.Attrs = map[string]string{"mood": "good"}
	permissive := l
	permissive.Wildcard = true
	permissive.SetIDs = true
	permissive.ApexTypes = []string{"CNAME"}

	for _, c := range []struct {
		name   string
		limits backend.Limits
		set    backend.RRset
		want   string // part of the reason; "" when storable
	}{
		{"address", l, set("www.example.org", "A", "192.0.2.1"), ""},
		{"at the apex", l, set("example.org", "A", "192.0.2.1"), ""},
		{"known property", l, weighted, ""},
		{"outside the zone", l, set("www.example.net", "A", "192.0.2.1"), "not in zone example.org"},
		{"suffix within a label", l, set("badexample.org", "A", "192.0.2.1"), "not in zone"},
		{"type with a reason", l, set("www.example.org", "CAA", "x"), "the server cannot serve it"},
		{"type without one", l, set("www.example.org", "MX", "1 x"), "supported types: A, CNAME, NS, TXT"},
		{"CNAME at the apex", l, set("example.org", "CNAME", "x"), "RFC 1034"},
		{"NS at the apex", l, set("example.org", "NS", "x"), "managed by the DNS service"},
		{"CNAME at the apex, in ApexTypes", permissive, set("example.org", "CNAME", "x"), ""},
		{"A at the apex, not in ApexTypes", permissive, set("example.org", "A", "192.0.2.1"), "supported types: CNAME"},
		{"wildcard", l, set("*.example.org", "A", "192.0.2.1"), "wildcard"},
		{"wildcard if supported", permissive, set("*.example.org", "A", "192.0.2.1"), ""},
		{"set identifier", l, blue, "set identifiers"},
		{"set identifier if supported", permissive, blue, ""},
		{"no values", l, set("www.example.org", "A"), "no values"},
		{"too many values", l, set("www.example.org", "A", "1", "2", "3"), "3 values, at most 2"},
		{"two CNAME values", l, set("www.example.org", "CNAME", "a", "b"), "one value, not 2"},
		{"unknown property", l, withUnknownProperty, `"mood"`},
		{"long text", l, set("www.example.org", "TXT", "ok", "01234567890"), "11 bytes, at most 10"},
		{"refused text", l, set("www.example.org", "TXT", ""), "empty TXT value"},
	} {
		err := c.limits.Check("example.org", c.set)
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%s: %v, want none", c.name, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s: %v, want one with %q", c.name, err, c.want)
		}
	}

	const defaultMaxText = 65000
	withoutMaxText := backend.Limits{Types: []string{"TXT"}}
	err := withoutMaxText.Check("example.org", set("a.example.org", "TXT", strings.Repeat("x", defaultMaxText+1)))
	if err == nil {
		t.Error("a TXT value above the default limit was accepted")
	}
}
