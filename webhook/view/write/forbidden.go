package write

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// ErrCompanion is the error of a change that only fails together with another one.
var ErrCompanion = errors.New("not changed, because another change of the same name was refused")

// RefuseUnits refuses all entries of a unit if one of them is refused: external-dns could never change a record without an ownership
// record.
func RefuseUnits(entries []*Entry) {
	var refusedUnits map[UnitKey]error
	for _, x := range entries {
		if x.Refused != nil {
			if refusedUnits == nil {
				refusedUnits = map[UnitKey]error{}
			}
			refusedUnits[x.UnitKey()] = fmt.Errorf("%w, %s: %w", ErrCompanion, x.Key, x.Refused)
		}
	}
	if refusedUnits == nil {
		return
	}
	for _, x := range entries {
		if err := refusedUnits[x.UnitKey()]; err != nil && x.Refused == nil {
			x.Refused = err
		}
	}
}

// Check returns why a change must not be made, or nil.
type Check func(*Entry) error

// InEveryJob returns an argument for RemoveForbidden that uses the same check for all jobs.
func InEveryJob(c Check) func(*Job) Check {
	return func(*Job) Check { return c }
}

// ErrPostponed is returned for a deletion that is not made yet. The response to external-dns reports success, and external-dns requests the
// deletion again in its next synchronization.
var ErrPostponed = errors.New("postponed")

// UnitKey identifies a unit: the changes of one host name in a view, including the changes of its ownership records.
type UnitKey struct {
	view *zones.View
	name string
}

// UnitKey returns the unit of the entry.
func (x *Entry) UnitKey() UnitKey { return UnitKey{x.View, x.Unit} }

// UnitsWith returns a function that returns the units with a matching entry. The units are computed at the function's first call, which
// must happen before entries are removed.
func UnitsWith(entries []*Entry, matches func(*Entry) bool) func() map[UnitKey]bool {
	return sync.OnceValue(func() map[UnitKey]bool {
		units := map[UnitKey]bool{}
		for _, x := range entries {
			if matches(x) {
				units[x.UnitKey()] = true
			}
		}
		return units
	})
}

// RemoveForbidden removes the changes for which the check of their job returns an error. It also removes the related changes. For
// example, if the A record of www must not be deleted, its ownership record is not deleted either, and no CNAME is created in its place.
// It searches all jobs for them, because the ownership record of a zone's apex can be in the parent zone.
func RemoveForbidden(jobs []*Job, kind backend.Kind, out *Outcome, checkOf func(*Job) Check) {
	blocked := map[relatedChanges]error{} // the error for the changes that are related to a forbidden one
	for _, j := range jobs {
		whyForbidden := checkOf(j)
		for _, x := range j.Entries {
			if err := whyForbidden(x); err != nil {
				out.failOrPostpone(x, kind, err)
				blocked[x.related()] = fmt.Errorf("%w: %w", ErrCompanion, err)
			}
		}
	}

	// An update neither adds nor removes a record, so it does not depend on the related changes.
	isBlocked := func(x *Entry) bool { return blocked[x.related()] != nil && x.Op() != "update" }
	for _, j := range jobs {
		for _, x := range j.Entries {
			if isBlocked(x) && !out.Failed(x) {
				out.failOrPostpone(x, kind, blocked[x.related()])
			}
		}
		j.Entries = slices.DeleteFunc(j.Entries, isBlocked)
	}
}

// relatedChanges identifies the changes of a unit that have the same set identifier.
type relatedChanges struct {
	UnitKey
	setID string
}

func (x *Entry) related() relatedChanges { return relatedChanges{x.UnitKey(), x.Key.SetID} }

// failOrPostpone marks a change as postponed if err is ErrPostponed, and as failed otherwise.
func (o *Outcome) failOrPostpone(x *Entry, kind backend.Kind, err error) {
	x.Postponed = errors.Is(err, ErrPostponed)
	if !x.Postponed {
		o.fail(x, kind, err)
	}
}
