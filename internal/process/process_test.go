package process

import (
	"testing"
	"time"

	"github.com/go-logr/logr"

	"github.com/spokedns/spokedns/internal/program"
)

// client-go drops fractions of a second when it writes a Lease, which could then expire before the leader's deadline.
func TestLeaseDurationIsRoundedUp(t *testing.T) {
	for configured, want := range map[time.Duration]time.Duration{
		15 * time.Second:        15 * time.Second,
		2900 * time.Millisecond: 3 * time.Second,
		1001 * time.Millisecond: 2 * time.Second,
	} {
		c := Controller{Election: program.Election{LeaseDuration: configured}}
		options, err := c.managerOptions(logr.Discard())
		if err != nil {
			t.Fatal(err)
		}
		if got := *options.LeaseDuration; got != want {
			t.Errorf("%s: got %s, want %s", configured, got, want)
		}
	}
}
