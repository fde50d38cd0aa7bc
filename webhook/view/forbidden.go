package view

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// check returns why a change must not be made, or nil.
type check func(*entry) error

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

// removeForbidden removes the changes for which the check of their job returns an error. It also removes the related changes: of a record
// of another type that would replace the kept record, and of the ownership record. It searches all jobs for them, because the ownership
// record of a zone's apex can be in the parent zone.
func removeForbidden(jobs []*job, kind backend.Kind, out *outcome, checkOf func(*job) check) {
	type set struct {
		unitKey
		setID string
	}
	reasons := map[set]error{}
	fail := func(x *entry, err error) {
		x.postponed = errors.Is(err, errPostponed)
		if !x.postponed {
			out.fail(x, kind, err)
		}
	}

	for _, j := range jobs {
		forbids := checkOf(j)
		for _, x := range j.entries {
			if err := forbids(x); err != nil {
				fail(x, err)
				reasons[set{x.unitKey(), x.key.SetID}] = fmt.Errorf("%w: %w", errCompanion, err)
			}
		}
	}

	for _, j := range jobs {
		j.entries = slices.DeleteFunc(j.entries, func(x *entry) bool {
			err := reasons[set{x.unitKey(), x.key.SetID}]
			if err == nil || x.op() == "update" {
				return false
			}
			if !out.failed(x) {
				fail(x, err)
			}
			return true
		})
	}
}
