package view

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// check returns why a change must not be made, or nil. An entry is one change, and a job has the entries of one zone.
type check func(*entry) error

// inEveryJob returns an argument for removeForbidden that uses the same check for all jobs.
func inEveryJob(c check) func(*job) check {
	return func(*job) check { return c }
}

// errPostponed is returned for a deletion that is not made yet. The response to external-dns reports success, and external-dns requests the
// deletion again in its next synchronization.
var errPostponed = errors.New("postponed")

// unitKey identifies a unit: the changes of one host name in a view, including the changes of its ownership records.
type unitKey struct {
	view *zones.View
	name string
}

func (x *entry) unitKey() unitKey { return unitKey{x.view, x.unit} }

// unitsWith returns a function that returns the units with a matching entry. The units are computed at the function's first call, which
// must happen before entries are removed.
func unitsWith(entries []*entry, matches func(*entry) bool) func() map[unitKey]bool {
	return sync.OnceValue(func() map[unitKey]bool {
		units := map[unitKey]bool{}
		for _, x := range entries {
			if matches(x) {
				units[x.unitKey()] = true
			}
		}
		return units
	})
}

// removeForbidden removes the changes for which the check of their job returns an error. It also removes the related changes. For
// example, if the A record of www must not be deleted, its ownership record is not deleted either, and no CNAME is created in its place.
// It searches all jobs for them, because the ownership record of a zone's apex can be in the parent zone.
func removeForbidden(jobs []*job, kind backend.Kind, out *outcome, checkOf func(*job) check) {
	blocked := map[relatedChanges]error{} // the error for the changes that are related to a forbidden one
	for _, j := range jobs {
		whyForbidden := checkOf(j)
		for _, x := range j.entries {
			if err := whyForbidden(x); err != nil {
				out.failOrPostpone(x, kind, err)
				blocked[x.related()] = fmt.Errorf("%w: %w", errCompanion, err)
			}
		}
	}

	// An update neither adds nor removes a record, so it does not depend on the related changes.
	isBlocked := func(x *entry) bool { return blocked[x.related()] != nil && x.op() != "update" }
	for _, j := range jobs {
		for _, x := range j.entries {
			if isBlocked(x) && !out.failed(x) {
				out.failOrPostpone(x, kind, blocked[x.related()])
			}
		}
		j.entries = slices.DeleteFunc(j.entries, isBlocked)
	}
}

// relatedChanges identifies the changes of a unit that have the same set identifier.
type relatedChanges struct {
	unitKey
	setID string
}

func (x *entry) related() relatedChanges { return relatedChanges{x.unitKey(), x.key.SetID} }

// failOrPostpone marks a change as postponed if err is errPostponed, and as failed otherwise.
func (o *outcome) failOrPostpone(x *entry, kind backend.Kind, err error) {
	x.postponed = errors.Is(err, errPostponed)
	if !x.postponed {
		o.fail(x, kind, err)
	}
}
