package batchwrite

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// refusing is a service that returns its errors one after the other, and then always the last one.
type refusing struct {
	*fakeService
	errs        []error
	writes      int
	failedReads int // number of reads that fail
}

func (s *refusing) Send(ctx context.Context, edits []Edit[int]) error {
	err := s.errs[min(s.writes, len(s.errs)-1)]
	s.writes++
	if err != nil {
		return err
	}
	err = s.fakeService.Send(ctx, edits)
	for _, e := range edits {
		if e.After != nil {
			e.After.Raw = s.sets[e.Key()].Raw // stores the new version in the edit, like a service with ETags
		}
	}
	return err
}

func (s *refusing) At(ctx context.Context, name string, types []string, known []Record[int]) ([]Record[int], error) {
	s.failedReads--
	if s.failedReads >= 0 {
		return nil, errHidden
	}
	return s.fakeService.At(ctx, name, types, known)
}

func (s *refusing) Refusal(err error, edits []Edit[int]) Refusal {
	switch {
	case errors.Is(err, errUnfit):
		return Refusal{Reason: Unfit, Kind: backend.Rejected, Err: err}
	case errors.Is(err, errClosed):
		return Refusal{Reason: Closed, Err: err}
	}
	return s.fakeService.Refusal(err, edits)
}

// A unit has deleted a TXT record with the value "a", and has then failed. undo must create the record again.
func TestUndoingIsRepeatedAfterTemporaryErrors(t *testing.T) {
	const attemptsIn20Seconds = 40 // one after each undoPause
	failFor20Seconds := func(err error) []error { return append(slices.Repeat([]error{err}, attemptsIn20Seconds), nil) }
	recordExists := []error{&refused{error: errTaken}}
	for _, c := range []struct {
		name        string
		errs        []error
		failedReads int
		existing    string // value of the record when the undo begins; "": it does not exist
		took        time.Duration
		message     string // in the error; "": no error
	}{
		{name: "fails for 20 seconds", errs: failFor20Seconds(errBroken), took: 20 * time.Second},
		{name: "always fails", errs: []error{errBroken}, took: undoTime, message: "out of order"},
		{name: "unreachable for 20 seconds", errs: failFor20Seconds(errClosed), took: 20 * time.Second},
		{
			name:        "already restored, but unreadable for 20 seconds",
			errs:        recordExists,
			failedReads: attemptsIn20Seconds,
			existing:    "a",
			took:        20 * time.Second,
		},
		{name: "already restored, but the answer was lost", errs: recordExists, existing: "a", took: 0},
		{name: "changed by another client", errs: recordExists, existing: "z", took: 0, message: `"z"`},
		{name: "rejected permanently", errs: []error{errUnfit}, took: 0, message: "cannot be stored"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &refusing{fakeService: newFakeService(), errs: c.errs, failedReads: c.failedReads}
				if c.existing != "" {
					s.put(host(1, "TXT", c.existing))
				}
				b := Batches[int]{Service: s, ZoneState: new(ZoneStates[int]).Of("")}
				b.ZoneState.startApply(NewContent[int](0))
				was := host(1, "TXT", "a")
				deleted := Edit[int]{Before: &Record[int]{Key: was.Key, Set: &was}}
				failed := &backend.Error{Kind: backend.Conflict, Err: errors.New("it failed")}

				began := time.Now()
				a := &apply[int]{Batches: b}
				undone := a.undo(t.Context(), [][]Edit[int]{{deleted}}, failed, nil)
				if took := time.Since(began); took > c.took || took < c.took-time.Second {
					t.Errorf("took %s, want %s", took, c.took)
				}
				if deleted.Before.Raw != 0 { // Send must have stored the new version in a copy
					t.Error("the undo modified the listing")
				}

				if c.message != "" {
					if len(undone) != 0 || !strings.Contains(failed.Error(), c.message) {
						t.Errorf("%v, want %q; undone: %v", failed, c.message, undone)
					}
					return
				}
				existing := s.sets[was.Key].Set
				hasAppendedError := failed.Err.Error() != "it failed"
				if hasAppendedError || len(undone) != 1 || !existing.Same(&was) {
					t.Errorf("%v; undone: %v, exists: %v", failed, undone, existing)
				}
			})
		})
	}
}
