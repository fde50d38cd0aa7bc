package share

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Write is like Send, but separates conflicts from other errors: overtaken reports that the zone has changed since it was read.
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
	z.logSharedUpdates(ctx, log, changes, errs)
	return errs
}

// failedKeys returns the keys of all changes that an error is about.
func failedKeys(e *backend.Error) []backend.Key { return append([]backend.Key{e.Key}, e.Rest...) }

// logSharedUpdates logs the names that were written without an error, and that other clusters share.
func (z *Zone) logSharedUpdates(ctx context.Context, log *slog.Logger, changes []backend.Change, errs []*backend.Error) {
	failed := map[backend.Key]bool{}
	for _, e := range errs {
		for _, key := range failedKeys(e) {
			failed[key] = true
		}
	}

	units := backend.Units(changes) // a unit is all changes of one host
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
		if others := z.otherClustersIn(unit); len(others) > 0 {
			logged++
			log.InfoContext(ctx, "a shared name was updated from the records of all clusters",
				"zone", z.name, "name", hostOfUnit(unit), "clusters", others, "answer", writtenAnswer(unit))
		}
	}
}

// otherClustersIn returns the other clusters in the _shared TXT record that a unit writes.
func (z *Zone) otherClustersIn(unit []backend.Change) (others []string) {
	for _, p := range z.clustersIn(unit) {
		if p.Cluster != z.registry.Owner() {
			others = append(others, p.Cluster)
		}
	}
	return others
}

// clustersIn returns the records of the clusters in the _shared TXT record that a unit writes, or nil if there is no valid one.
func (z *Zone) clustersIn(unit []backend.Change) []ClusterRecords {
	for _, c := range unit {
		if host, isSharedTXT := HostOf(c.Key().Name); c.New != nil && isSharedTXT && host == hostOfUnit(unit) {
			alreadyDecoded := z.lookup(host).clusters()
			clusters, _ := decodeClusters(host, c.New, z.registry, alreadyDecoded)
			return clusters
		}
	}
	return nil
}

// writtenAnswer returns the types and values that a unit writes at its host, such as [A 203.0.113.1 203.0.113.2].
func writtenAnswer(unit []backend.Change) (answer []string) {
	for _, c := range unit {
		if c.New != nil && c.New.Name == hostOfUnit(unit) {
			answer = append(answer, c.New.Type)
			answer = append(answer, c.New.Values...)
		}
	}
	return answer
}
