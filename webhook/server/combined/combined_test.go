package combined_test

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/combine"
	"github.com/spokedns/spokedns/webhook/server/combined"
)

// line is a member whose addresses change without a signal.
type line struct {
	mu        sync.Mutex
	addresses string
	changes   int // of the combined targets
}

func (l *line) set(addresses string) (changes int) {
	l.mu.Lock()
	l.addresses, l.changes = addresses, 0
	l.mu.Unlock()
	time.Sleep(time.Minute)
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changes
}

func TestOnlyRecordsWithFormerAddressesMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		site := &line{}
		targets := combined.New(combined.Sources{
			Changes: func() uint64 { return 0 },
			Read: func(string, policy.Target) combine.Reading {
				site.mu.Lock()
				defer site.mu.Unlock()
				return combine.Reading{Value: combine.ValueOf(strings.Fields(site.addresses))}
			},
			OnChange: func() {
				site.mu.Lock()
				defer site.mu.Unlock()
				site.changes++
			},
		})
		targets.Use(t.Context(), map[string]policy.Target{"site": {}, "hosts": {HostPart: &policy.HostPart{Prefix: "site"}}})
		for _, addresses := range []string{"203.0.113.1 2001:db8:1::1", "203.0.113.2 2001:db8:2::1", "203.0.113.3 2001:db8:3::1"} {
			if changes := site.set(addresses); changes != 1 {
				t.Errorf("%s: got %d changes", addresses, changes)
			}
		}

		moves := targets.Moves("hosts").ForOwn([]string{"10.0.0.1", "fd00::80"})
		for existing, want := range map[string]string{
			"203.0.113.1": "203.0.113.3", "203.0.113.9": "", "203.0.113.1 203.0.113.9": "",
			"2001:db8:1::80": "2001:db8:3::80", "2001:db8:2::80": "2001:db8:3::80", "2001:db8:2::25": "",
		} {
			move := moves.V4
			if strings.Contains(existing, ":") {
				move = moves.V6
			}
			if got := strings.Join(move.Choose(strings.Fields(existing), 0), " "); got != want {
				t.Errorf("%s moves to %q, want %q", existing, got, want)
			}
		}
	})
}
