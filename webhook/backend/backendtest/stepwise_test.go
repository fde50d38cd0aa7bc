package backendtest_test

import (
	"context"
	"errors"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// unitMistake is what a backend does wrong with a unit.
type unitMistake int

const (
	noMistake unitMistake = iota
	ignoresGuards
	continuesAfterFailure
)

// stepwise makes a backend write one RRset at a time, as for a service without transactions.
func stepwise(mistake unitMistake) func(*faulty) {
	return func(f *faulty) {
		f.limits.Atomic = backend.AtomicRRset
		f.apply = func(ctx context.Context, zone string, changes []backend.Change) error {
			var errs []error
			for _, unit := range backend.Units(changes) {
				errs = append(errs, f.applyInSteps(ctx, zone, unit, mistake))
			}
			return errors.Join(errs...)
		}
	}
}

func (f *faulty) applyInSteps(ctx context.Context, zone string, unit []backend.Change, mistake unitMistake) error {
	hasGuard := slices.ContainsFunc(unit, func(c backend.Change) bool { return c.Guard })
	if hasGuard && mistake != ignoresGuards {
		// A guard must be checked before the first write of its unit. The memory backend does that if it gets the whole unit.
		return f.Backend.Apply(ctx, zone, unit)
	}
	var errs []error
	for _, c := range backend.Sequence(unit) {
		err := f.Backend.Apply(ctx, zone, []backend.Change{c})
		if err != nil && mistake != continuesAfterFailure {
			return err
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
