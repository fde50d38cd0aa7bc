package share

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// batchAfterConflict is the number of names in one batch after a conflict: other clusters are writing the zone at the same time.
const batchAfterConflict = 100

// Apply makes the changes that the cluster's external-dns requests. A change of a shared name changes this cluster's records in the
// TXT record, and the answer that follows from the records of all clusters.
func (z *Zone) Apply(ctx context.Context, log *slog.Logger, b backend.Backend, changes []backend.Change, policies map[string]Policy) error {
	isShared := func(c backend.Change) bool { return z.Names[c.Group()] != nil || policies[c.Group()].Share }
	if !slices.ContainsFunc(changes, isShared) {
		return b.Apply(ctx, z.name, changes)
	}

	var failed []error
	conflicts := map[string]conflict{} // the last conflict of each host
	units := z.rotated(backend.Units(changes))
	current := z
	size := len(units)
	for {
		retry, errs := current.apply(ctx, log, b, units[:size], policies)
		failed = append(failed, errs...)
		units = units[size:]
		for _, c := range retry {
			host := c.unit[0].Group()
			if last, ok := conflicts[host]; ok && slices.Equal(last.txtValues, c.txtValues) {
				failed = append(failed, errorFor(c.unit, c.err)) // no other cluster has caused this conflict: the TXT record is the same
				continue
			}
			conflicts[host] = c
			units = append(units, c.unit)
		}
		if len(units) == 0 {
			return errors.Join(failed...)
		}

		listed, err := z.listAgain(ctx, b)
		if err != nil {
			failed = append(failed, errorFor(slices.Concat(units...), backend.Errors(err)[0]))
			return errors.Join(failed...)
		}
		size = min(batchAfterConflict, len(units))
		hosts := make(map[string]bool, size) // only this batch is parsed: other hosts will have changed again when their batch is written
		for _, unit := range units[:size] {
			hosts[unit[0].Group()] = true
		}
		current = parseZone(z.name, listed, z.registry, z, z.subzones, hosts).WithPresence(z.presence)
	}
}

// listAgain lists the zone after a conflict. A cache may have the new TXT record of a name, but still its old answer.
func (z *Zone) listAgain(ctx context.Context, b backend.Backend) ([]backend.RRset, error) {
	if cache, hasCache := b.(backend.Refresher); hasCache {
		if err := cache.Refresh(ctx, z.name, nil); err != nil {
			return nil, err
		}
	}
	return b.List(ctx, z.name)
}

// conflict is a unit (all changes of one host) that failed because the host's records have changed since they were read.
type conflict struct {
	unit      []backend.Change
	txtValues []string // the values of the TXT record with the clusters' records, as read before the attempt
	err       *backend.Error
}

// apply makes the changes of some names, and returns the units that must be retried because of a conflict.
func (z *Zone) apply(
	ctx context.Context, log *slog.Logger, b backend.Backend, units [][]backend.Change, policies map[string]Policy,
) (retry []conflict, failed []error) {
	var writes []backend.Change
	shared := map[backend.Key][]backend.Change{} // the requested changes, by the keys of the records that are written for them
	for _, unit := range units {
		written, err := z.changesFor(unit, policies)
		if err != nil {
			kind := backend.Conflict
			if errors.Is(err, errUndecided) {
				kind = backend.Temporary
			}
			failed = append(failed, errorFor(unit, &backend.Error{Kind: kind, Op: "share: update", Zone: z.name, Err: err}))
		}
		writes = append(writes, written...)
		isRewritten := len(written) > 0 && &written[0] != &unit[0] // for a host that is not shared, changesFor returns unit itself
		if isRewritten {
			for _, w := range written {
				shared[w.Key()] = unit
			}
		}
	}
	if len(writes) == 0 {
		return nil, failed
	}

	handled := map[string]bool{}
	for _, e := range z.Send(ctx, log, b, writes) {
		var unsharedKeys []backend.Key
		for _, key := range append([]backend.Key{e.Key}, e.Rest...) {
			unit := shared[key]
			if unit == nil {
				unsharedKeys = append(unsharedKeys, key)
				continue
			}
			host := unit[0].Group()
			switch {
			case handled[host]:
				continue
			case e.Kind == backend.Conflict:
				retry = append(retry, conflict{unit, z.txtValues(host), e})
			default:
				failed = append(failed, errorFor(unit, e))
			}
			handled[host] = true
		}
		if len(unsharedKeys) > 0 {
			others := *e
			others.Key, others.Rest = unsharedKeys[0], unsharedKeys[1:]
			failed = append(failed, &others)
		}
	}
	return retry, failed
}

// rotated returns the units in an order that begins at another name in each cluster, so that clusters which start together rarely conflict.
func (z *Zone) rotated(units [][]backend.Change) [][]backend.Change {
	h := fnv.New32a()
	_, _ = h.Write([]byte(z.registry.Owner()))
	const spread = 2654435769 // 2³² divided by the golden ratio: owner IDs that differ in one digit get distant starts
	const hashRange = 1 << 32
	hash := uint64(h.Sum32() * spread)
	at := int(hash * uint64(len(units)) / hashRange)
	return slices.Concat(units[at:], units[:at])
}

func (z *Zone) txtValues(host string) []string {
	if n := z.lookup(host); n != nil {
		return n.txt.Values
	}
	return nil
}

// errorFor returns an error about the changes that external-dns requested, instead of the changes that were written for them.
func errorFor(unit []backend.Change, e *backend.Error) *backend.Error {
	reported := backend.Unreached(e.Op, e.Zone, unit, e.Err)
	reported.Kind = e.Kind
	if e.Key != (backend.Key{}) && e.Key != reported.Key {
		reported.Err = fmt.Errorf("%s: %w", e.Key, e.Err)
	}
	return reported
}

// changesFor returns the changes to write for the requested changes of a host. If the host is not shared, they are the same slice.
func (z *Zone) changesFor(unit []backend.Change, policies map[string]Policy) ([]backend.Change, error) {
	host := unit[0].Group()
	policy, isDecided := policies[host]
	n := z.Names[host]
	var unshared []backend.RRset
	if n == nil {
		if !policy.Share {
			return unit, nil
		}
		unshared = z.unshared(host)
		if !addsRecord(unit, unshared) {
			return ifUnchanged(unshared, unit), nil // HeartbeatMonitor.Due shares existing records
		}
	}
	if err := z.CanPublish(host, policy); err != nil {
		return nil, err
	}
	if n == nil {
		n = z.newName(host)
	}

	own := n.recordsOf(z.registry.Owner())
	records, err := withChanges(slices.Concat(own.Records, unshared), unit)
	if err != nil {
		return nil, err
	}
	if _, canCoexist := merge(host, nil, records); !canCoexist { // the changes were planned with an older listing
		return nil, backend.ErrAlone
	}
	own.Records = sortedByKey(records)

	if len(unshared) > 0 { // records that are published already are not treated like those of a cluster that joins
		n.Clusters = n.replacing(ClusterRecords{Cluster: own.Cluster, Priority: policy.Priority, Records: unshared})
	}
	switch {
	case policy.Share:
		own = n.withExclusion(own, nil, policy)
	case isDecided && n.hasReplacement(own, z.goneClusters()):
		own.Excluded = true // stopSharing would do that seconds later. Until then, a new CNAME could displace the other clusters
	}

	clusters := n.replacing(own)
	if len(own.Records) == 0 {
		if clusters, err = z.remaining(clusters); err != nil {
			return nil, err
		}
		clusters = n.keepingOut(clusters, func(cluster string) bool { return z.presence != nil && z.presence[cluster] != Running })
	}
	written, err := z.replaceClusters(n, clusters)
	if len(written) == 0 {
		return nil, err
	}
	return ifUnchanged(unshared, written), nil
}

// withChanges makes the changes of a unit in records, which it overwrites. It returns an error if a precondition is not met.
func withChanges(records []backend.RRset, unit []backend.Change) ([]backend.RRset, error) {
	for _, c := range unit {
		i := find(records, c.Key())
		var existing *backend.RRset
		if i >= 0 {
			existing = &records[i]
		}
		write, err := backend.Decide(existing, c)
		switch {
		case err != nil:
			return nil, err
		case !write:
			continue
		case c.New == nil:
			records = slices.Delete(records, i, i+1)
		case i >= 0:
			records[i] = *c.New
		default:
			records = append(records, *c.New)
		}
	}
	return records, nil
}

// newName returns a name that this cluster begins to share: with the records of other clusters from the TXT record, and this cluster's
// existing records as the answer. Records of this cluster in the TXT record are outdated, because they are not published at the name.
func (z *Zone) newName(host string) *Name {
	n := &Name{Host: host, Answer: z.unshared(host)}
	if unanswered := z.unanswered[host]; unanswered != nil {
		n.Clusters = unanswered.without(z.registry.Owner())
		n.txt = unanswered.txt
	}
	return n
}

// ifUnchanged adds a precondition to the changes of a host: the records in existing must be unchanged. changes must not be empty.
func ifUnchanged(existing []backend.RRset, changes []backend.Change) []backend.Change {
	changes = slices.Clip(changes)
	for i := range existing {
		if r := &existing[i]; !slices.ContainsFunc(changes, func(c backend.Change) bool { return c.Key() == r.Key }) {
			changes = append(changes, backend.Change{Old: r, New: r, Unit: changes[0].Group()})
		}
	}
	return changes
}

// addsRecord reports whether the changes create a record of a host, and change no others than the existing ones of this cluster. They must
// then share the name themselves: HeartbeatMonitor.Due may do so at the same time, and has no precondition for a record that it never saw.
func addsRecord(unit []backend.Change, existing []backend.RRset) bool {
	creates := func(c backend.Change) bool { return c.Old == nil && c.Key().Name == c.Group() }
	changesOther := func(c backend.Change) bool { return c.Old != nil && find(existing, c.Key()) < 0 }
	return slices.ContainsFunc(unit, creates) && !slices.ContainsFunc(unit, changesOther)
}

// without returns the records of all other clusters.
func (n *Name) without(cluster string) []ClusterRecords {
	return slices.DeleteFunc(slices.Clone(n.Clusters), func(p ClusterRecords) bool { return p.Cluster == cluster })
}

// replacing returns the records of all clusters, with the entry of own.Cluster replaced by own, or removed if own has no records.
func (n *Name) replacing(own ClusterRecords) []ClusterRecords {
	clusters := n.without(own.Cluster)
	if len(own.Records) == 0 {
		return clusters
	}
	i, _ := slices.BinarySearchFunc(clusters, own, byCluster)
	return slices.Insert(clusters, i, own)
}

// replaceClusters returns the changes that replace n.Clusters by clusters, in the TXT record and in the answer. All changes have the
// precondition that the TXT record is unchanged.
func (z *Zone) replaceClusters(n *Name, clusters []ClusterRecords) ([]backend.Change, error) {
	txt, err := encodeClusters(n.Host, clusters, n.Clusters...)
	if err != nil {
		return nil, err
	}
	return z.answerChanges(n.Host, n.txt, txt, n.Answer, computeAnswer(n.Host, clusters)), nil
}

// answerChanges returns the changes from one answer to another. A record of the old answer is also replaced if another program has changed
// it, but only if its ownership record names Owner or this cluster. All other existing records are kept.
func (z *Zone) answerChanges(host string, oldTXT, newTXT *backend.RRset, oldAnswer, newAnswer []backend.RRset) []backend.Change {
	var changes []backend.Change
	if oldTXT != nil || newTXT != nil {
		// A changed TXT record is written first, and rejected if another cluster has changed it in the meantime.
		changes = append(changes, backend.Change{Old: oldTXT, New: newTXT, Unit: host, Guard: newTXT == nil || newTXT.Same(oldTXT)})
	}
	for i := range newAnswer {
		r := &newAnswer[i]
		existing := z.existing(r.Key)
		if isUpToDate(existing, r) {
			continue
		}
		if existing != nil && !z.mayReplace(host, existing, oldAnswer) {
			existing = nil // the change becomes a creation, which cannot overwrite the record
		}
		changes = append(changes, backend.Change{Old: existing, New: r, Unit: host})
	}
	for _, r := range oldAnswer {
		if existing := z.existing(r.Key); existing != nil && find(newAnswer, r.Key) < 0 && z.mayReplace(host, existing, oldAnswer) {
			changes = append(changes, backend.Change{Old: existing, Unit: host})
		}
	}
	return changes
}

// isUpToDate reports whether a record exists with the desired values, and with the desired TTL if there is one.
func isUpToDate(existing, desired *backend.RRset) bool {
	if existing == nil || !existing.Same(desired) {
		return false
	}
	return desired.TTL == 0 || existing.TTL == desired.TTL
}

// mayReplace reports whether an existing record of a host, or one of its ownership records, is in the old answer and belongs to all
// clusters or to this one, according to its ownership record.
func (z *Zone) mayReplace(host string, existing *backend.RRset, oldAnswer []backend.RRset) bool {
	if find(oldAnswer, existing.Key) < 0 {
		return false
	}
	return slices.ContainsFunc(oldAnswer, func(txt backend.RRset) bool {
		if txt.Name == host || txt.SetID != existing.SetID {
			return false
		}
		describesRecord := existing.Name == txt.Name
		if existing.Name == host {
			describesAlias := existing.Attrs != nil && z.registry.Notes(txt.Name, host, "CNAME")
			describesRecord = z.registry.Notes(txt.Name, host, existing.Type) || describesAlias
		}
		owner := z.ownerIn(txt.Key)
		isOurs := owner == Owner || owner == z.registry.Owner()
		return describesRecord && isOurs
	})
}
