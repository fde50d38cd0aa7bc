package recall

import (
	"maps"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
)

func idOf(namespace, name string) types.NamespacedName {
	return types.NamespacedName{Namespace: namespace, Name: name}
}

func setOf(name, typ string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}}
}

func TestRecalled(t *testing.T) {
	ended, www := time.Unix(1_000_000, 0), idOf("shop", "www")
	for name, c := range map[string]struct {
		seen                     time.Duration // when the controller finds the DNSRecord deleted, relative to the zone's deletion
		isFirst, isLast, returns bool
		isChallenge, want        bool
	}{
		"at the start of the window":   {seen: -Window, want: true},
		"before the window":            {seen: -Window - time.Second},
		"the last one, before it":      {seen: -Window - time.Second, isLast: true},
		"after a start, before it":     {seen: -Window - time.Second, isFirst: true},
		"at the end of the window":     {seen: Window, want: true},
		"after the window":             {seen: Window + time.Second},
		"the last one, after it":       {seen: time.Hour, isLast: true, want: true},
		"while no controller ran":      {seen: time.Hour, isFirst: true, want: true},
		"its object is created again":  {returns: true},
		"an ACME challenge is no loss": {isChallenge: true},
	} {
		in := Input{Deleted: Versions{www: setOf("www.example.org", "A")}, IsFirst: c.isFirst, Now: ended.Add(c.seen)}
		if c.isChallenge {
			in.Deleted[www] = setOf("_acme-challenge.example.org", "TXT")
		}
		if c.seen >= 0 {
			in.Ended = ended
		}
		in.Present = map[types.NamespacedName]bool{}
		if !c.isLast {
			in.Present[idOf("shop", "other")] = true
		}
		s := State(nil).Next(in)
		if got := s.Recalled(time.Time{}); len(got) > 0 {
			t.Errorf("%s: a zone with a DNSZone recalls %v", name, got)
		}
		if c.returns {
			in.Present[www] = true
		} else {
			clear(in.Present) // the other DNSRecord moves to another zone
		}
		s = s.Next(Input{Present: in.Present, Ended: ended, Now: ended.Add(24 * time.Hour)})
		if _, got := s.Recalled(ended)[www]; got != c.want {
			t.Errorf("%s: recalled is %t in %v, want %t", name, got, s, c.want)
		}
	}
}

func TestADeletionIsRememberedForTheWindow(t *testing.T) {
	start, deleted := time.Unix(1_000_000, 0), Versions{idOf("shop", "www"): setOf("www.example.org", "A")}
	s := State(nil).Next(Input{Deleted: deleted, Now: start}).Next(Input{Deleted: deleted, Now: start.Add(time.Minute)})
	for after, want := range map[time.Duration]int{Window: 2, Window + time.Second: 1} {
		further := Versions{idOf("shop", "api"): setOf("api.example.org", "A")}
		if got := s.Next(Input{Deleted: further, Now: start.Add(after)}); len(got) != want {
			t.Errorf("after %s: %v, want %d", after, got, want)
		}
	}
}

func TestWithout(t *testing.T) {
	s := State{idOf("shop", "old"): {Set: setOf("www", "A")}}
	for _, c := range []struct {
		namespace, name, typ string
		stays                bool
	}{
		{"shop", "www", "A", false},
		{"shop", "www", "CNAME", false},
		{"shop", "www", "TXT", true},
		{"blog", "www", "AAAA", false},
		{"blog", "api", "A", true},
	} {
		before := maps.Clone(s)
		got := s.Without(Versions{idOf(c.namespace, "new"): setOf(c.name, c.typ)})
		if len(got) > 0 != c.stays || len(s) != len(before) {
			t.Errorf("%+v: got %v from %v", c, got, s)
		}
	}
}
