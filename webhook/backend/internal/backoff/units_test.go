package backoff_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/backoff"
)

// service fails the changes of the name bad, and counts the attempts for each name.
type service struct {
	units    backoff.Units
	failure  backend.Error
	existing string
	attempts map[string]int
}

func newService(kind backend.Kind, cause error) *service {
	return &service{failure: backend.Error{Kind: kind, Err: cause, Key: creation("bad", "").Key()}, attempts: map[string]int{}}
}

func creation(name, address string) backend.Change {
	return backend.Change{New: &backend.RRset{Key: backend.Key{Name: name, Type: "A"}, Values: []string{address}}}
}

func (s *service) apply(t *testing.T, changes ...backend.Change) error {
	return s.units.Apply(t.Context(), changes, func(string) string { return s.existing }, func(due []backend.Change) (err error) {
		for _, c := range due {
			s.attempts[c.Group()]++
			if c.Key() == s.failure.Key {
				err = &s.failure
			}
		}
		return err
	})
}

// applyEachSecond requests a failing and a valid change for an hour.
func (s *service) applyEachSecond(t *testing.T) {
	t.Helper()
	for range 3600 {
		time.Sleep(time.Second)
		if err := s.apply(t, creation("bad", "192.0.2.1"), creation("good", "192.0.2.1")); backend.KindOf(err) != s.failure.Kind {
			t.Fatalf("the error is %v, want one of the kind %s", err, s.failure.Kind)
		}
	}
}

func TestOnlyTheFailingUnitIsDelayed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		kind        backend.Kind
		cause       error
		least, most int
	}{
		"rejected":  {backend.Rejected, errors.New("invalid"), 12, 22},
		"denied":    {backend.Denied, errors.New("forbidden"), 60, 86},
		"conflict":  {backend.Conflict, errors.New("exists"), 60, 86},
		"temporary": {backend.Temporary, errors.New("busy"), 240, 324},
		"not sent":  {backend.Temporary, apicall.ErrNoTime, 3600, 3600},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newService(c.kind, c.cause)
				s.applyEachSecond(t)
				if s.attempts["bad"] < c.least || s.attempts["bad"] > c.most || s.attempts["good"] != 3600 {
					t.Errorf("the attempts are %v, want %d to %d for bad, and 3600 for good", s.attempts, c.least, c.most)
				}
			})
		})
	}
}

func TestADelayEndsWithAnotherChangeOrOtherRecords(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ address, existing string }{
		"another address": {address: "192.0.2.2"},
		"other records":   {address: "192.0.2.1", existing: "TXT"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newService(backend.Rejected, errors.New("invalid"))
				s.applyEachSecond(t)
				before := s.attempts["bad"]
				s.existing = c.existing
				if err := s.apply(t, creation("bad", c.address)); err == nil || s.attempts["bad"] != before+1 {
					t.Errorf("the error is %v after %d more attempts, want the failure of one attempt", err, s.attempts["bad"]-before)
				}
			})
		})
	}
}
