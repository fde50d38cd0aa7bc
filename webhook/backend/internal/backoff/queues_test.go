package backoff_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/backoff"
)

// refusingZone refuses each creation as long as failure is set.
type refusingZone struct {
	units    backoff.Units
	failure  *backend.Error
	waiting  []backend.Change
	attempts map[string]int
}

func newRefusingZone(failure backend.Error, names int) *refusingZone {
	z := &refusingZone{failure: &failure, attempts: map[string]int{}}
	for i := range names {
		z.waiting = append(z.waiting, creation(fmt.Sprint("host", i), "192.0.2.1"))
	}
	return z
}

// synchronize requests the waiting creations and more changes, a second after the last call. It returns how many were sent.
func (z *refusingZone) synchronize(t *testing.T, more ...backend.Change) (sent int) {
	t.Helper()
	time.Sleep(time.Second)
	made := map[backend.Key]bool{}
	err := z.units.Apply(t.Context(), append(more, z.waiting...), func(string) string { return "" }, func(due []backend.Change) error {
		sent = len(due)
		var errs []error
		for _, c := range due {
			z.attempts[c.Group()]++
			if made[c.Key()] = z.failure == nil || c.Old != nil; !made[c.Key()] {
				errs = append(errs, &backend.Error{Kind: z.failure.Kind, Key: c.Key(), Err: z.failure.Err})
			}
		}
		return errors.Join(errs...)
	})
	var waiting []backend.Change
	for _, c := range z.waiting {
		if !made[c.Key()] {
			waiting = append(waiting, c)
		}
	}
	if z.waiting = waiting; len(backend.Errors(err)) < len(waiting) {
		t.Fatalf("%d names wait, but only %d have an error", len(waiting), len(backend.Errors(err)))
	}
	return sent
}

func TestManyFailingUnitsTakeTurns(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		failure   backend.Error
		perMinute int
	}{
		"full":     {backend.Error{Kind: backend.Rejected, Err: backend.ErrFull}, 1},
		"denied":   {backend.Error{Kind: backend.Denied, Err: errors.New("forbidden")}, 10},
		"rejected": {backend.Error{Kind: backend.Rejected, Err: errors.New("invalid")}, 10},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				const minutes, whileDoubling = 15, 7
				z, retries := newRefusingZone(c.failure, 10*c.perMinute), 0
				z.synchronize(t)
				for range 60 * minutes {
					retries += z.synchronize(t)
				}
				if most := c.perMinute * (minutes*4/3 + whileDoubling); retries > most {
					t.Errorf("%d retries, want at most %d", retries, most)
				}
				for name, n := range z.attempts {
					if n < 2 {
						t.Errorf("%s was never attempted again", name)
					}
				}

				z.failure = nil
				for range 62 {
					z.synchronize(t)
				}
				if len(z.waiting) > 0 {
					t.Errorf("%d names still wait a minute after the cause has ended", len(z.waiting))
				}
			})
		})
	}
}

func TestAFullZoneDelaysNoOtherChangeAndADeletionEndsTheWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		z := newRefusingZone(backend.Error{Kind: backend.Rejected, Err: backend.ErrFull}, 50)
		for range 600 {
			z.synchronize(t)
		}
		for z.synchronize(t) == 0 {
			continue // until the longest delay begins
		}
		old := creation("www", "192.0.2.1").New
		if sent := z.synchronize(t, creation("new", "192.0.2.1"), backend.Change{Old: old, New: creation("www", "192.0.2.2").New}); sent != 2 {
			t.Errorf("%d units were sent, want the new name and the update", sent)
		}
		z.synchronize(t, backend.Change{Old: old})
		if sent := z.synchronize(t); sent != 50 {
			t.Errorf("%d units were sent after a deletion, want all that wait", sent)
		}
	})
}
