package share

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Write makes the changes of removals. overtaken reports a conflict: the zone has changed since it was read.
func (z *Zone) Write(ctx context.Context, log *slog.Logger, b backend.Backend, changes []backend.Change) (overtaken bool, err error) {
	var failed []error
	for _, e := range z.Send(ctx, log, b, changes) {
		if e.Kind == backend.Conflict {
			overtaken = true
		} else {
			failed = append(failed, e)
		}
	}
	return overtaken, errors.Join(failed...)
}

// Send makes changes, and logs the shared names whose answer includes records of other clusters.
func (z *Zone) Send(ctx context.Context, log *slog.Logger, b backend.Backend, changes []backend.Change) []*backend.Error {
	errs := backend.Errors(b.Apply(ctx, z.name, changes))
	failed := map[backend.Key]bool{}
	for _, e := range errs {
		for _, key := range append([]backend.Key{e.Key}, e.Rest...) {
			failed[key] = true
		}
	}

	units := backend.Units(changes)
	logged := 0
	for i, unit := range units {
		const maxLogged = 100
		if logged == maxLogged {
			log.InfoContext(ctx, "more names were written, shared ones among them", "zone", z.name, "names", len(units)-i)
			break
		}
		if slices.ContainsFunc(unit, func(c backend.Change) bool { return failed[c.Key()] }) {
			continue
		}
		if others, answer := z.mergedFrom(unit); len(others) > 0 {
			logged++
			log.InfoContext(ctx, "a shared name was updated from the records of all clusters",
				"zone", z.name, "name", unit[0].Group(), "clusters", others, "answer", answer)
		}
	}
	return errs
}

// mergedFrom returns the other clusters on whose records a unit (all changes of one name) is based, and the name's new records.
func (z *Zone) mergedFrom(unit []backend.Change) (others []string, answer []string) {
	for _, c := range unit {
		host, ok := HostOf(c.Key().Name)
		switch {
		case c.New == nil:
			continue
		case ok && host == unit[0].Group():
			clusters, _ := decodeClusters(host, c.New, z.registry, z.lookup(host).clusters())
			for _, p := range clusters {
				if p.Cluster != z.registry.Owner() {
					others = append(others, p.Cluster)
				}
			}
		case c.New.Name == unit[0].Group():
			answer = append(answer, c.New.Type)
			answer = append(answer, c.New.Values...)
		}
	}
	return others, answer
}
