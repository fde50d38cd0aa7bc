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

// A shared name has three kinds of records: "the TXT record" _shared.HOST lists what each cluster contributes, the answer is computed
// from that list, and ownership records keep every external-dns from changing the answer.

// batchAfterConflict is the number of names in one batch after a conflict: other clusters are writing the zone at the same time.
const batchAfterConflict = 100

// Apply makes the changes that the cluster's external-dns requests. A change of a shared name changes this cluster's records in the
// TXT record, and the answer that follows from the records of all clusters.
//
// A unit is all changes of one host. Units that conflict with the writes of other clusters are retried in batches, with a new listing.
func (z *Zone) Apply(ctx context.Context, log *slog.Logger, b backend.Backend, changes []backend.Change, policies map[string]Policy) error {
	isShared := func(c backend.Change) bool { return z.Names[c.Group()] != nil || policies[c.Group()].Share }
	if !slices.ContainsFunc(changes, isShared) {
		return b.Apply(ctx, z.name, changes)
	}

	var failed []error
	lastConflicts := map[string]conflict{} // by host
	queue := z.rotated(backend.Units(changes))
	batch := queue
	current, err := z.withCurrentHeartbeats(ctx, b, batch)
	if err != nil {
		return errorFor(changes, backend.Errors(err)[0])
	}
	for {
		conflicts, errs := current.applyBatch(ctx, log, b, batch, policies)
		retry, permanent := noteConflicts(lastConflicts, conflicts)
		failed = slices.Concat(failed, errs, permanent)
		queue = append(queue[len(batch):], retry...)
		if len(queue) == 0 {
			return errors.Join(failed...)
		}

		listed, err := backend.ListAgain(ctx, b, z.name) // a cache may have the new TXT record of a name, but still its old answer
		if err != nil {
			failed = append(failed, errorFor(slices.Concat(queue...), backend.Errors(err)[0]))
			return errors.Join(failed...)
		}
		batch = queue[:min(batchAfterConflict, len(queue))]
		current = z.parseForBatch(listed, batch)
	}
}

// withCurrentHeartbeats returns the zone with the heartbeats that it has now, if a deletion would also remove the records of a cluster that
// seems gone. That cluster may be back, and the preconditions of the deletion do not include its heartbeat.
func (z *Zone) withCurrentHeartbeats(ctx context.Context, b backend.Backend, units [][]backend.Change) (*Zone, error) {
	isGone := func(c ClusterRecords) bool { return z.presence[c.Cluster] == Gone }
	deletes := func(c backend.Change) bool { return c.New == nil }
	mayRemoveGone := func(unit []backend.Change) bool {
		return slices.ContainsFunc(unit, deletes) && slices.ContainsFunc(z.Names[hostOfUnit(unit)].clusters(), isGone)
	}
	if !slices.ContainsFunc(units, mayRemoveGone) {
		return z, nil
	}
	listed, err := backend.ListAgain(ctx, b, z.name, z.heartbeatsKey())
	if err != nil {
		return nil, err
	}
	return z.parseForBatch(listed, units), nil
}

// noteConflicts stores conflicts in last, and returns the units to retry. A unit fails instead if its TXT record and its answer are the
// same as at its last conflict, because then no other cluster has caused the conflict.
func noteConflicts(last map[string]conflict, conflicts []conflict) (retry [][]backend.Change, failed []error) {
	for _, c := range conflicts {
		host := hostOfUnit(c.unit)
		if before, ok := last[host]; ok && slices.Equal(before.values, c.values) {
			failed = append(failed, errorFor(c.unit, c.err))
			continue
		}
		last[host] = c
		retry = append(retry, c.unit)
	}
	return retry, failed
}

// parseForBatch parses a new listing only for the hosts of a batch. Other hosts will have changed again when their batch is written.
func (z *Zone) parseForBatch(listed []backend.RRset, batch [][]backend.Change) *Zone {
	hosts := make(map[string]bool, len(batch))
	for _, unit := range batch {
		hosts[hostOfUnit(unit)] = true
	}
	current := parseZone(z.name, listed, z.registry, z, z.subzones, hosts).withPresenceOf(z)
	current.beforeRetry = z
	return current
}

func hostOfUnit(unit []backend.Change) string { return unit[0].Group() }

// conflict is a unit (all changes of one host) that failed because the host's records have changed since they were read.
type conflict struct {
	unit   []backend.Change
	values []string // those of the TXT record and of the host's records, as read before the attempt
	err    *backend.Error
}

// applyBatch makes the changes of some names, and returns the units that must be retried because of a conflict.
func (z *Zone) applyBatch(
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

	retry, errs := z.attributeErrors(z.Send(ctx, log, b, writes), shared)
	return retry, append(failed, errs...)
}

// attributeErrors converts the errors about written records into one conflict or one error for each shared host. shared has the units of
// these hosts by the written keys. Errors about other keys are passed on.
func (z *Zone) attributeErrors(errs []*backend.Error, shared map[backend.Key][]backend.Change) (retry []conflict, failed []error) {
	handled := map[string]bool{} // by host
	for _, e := range errs {
		var unsharedKeys []backend.Key
		for _, key := range failedKeys(e) {
			unit := shared[key]
			if unit == nil {
				unsharedKeys = append(unsharedKeys, key)
				continue
			}
			host := hostOfUnit(unit)
			switch {
			case handled[host]:
				continue
			case e.Kind == backend.Conflict:
				retry = append(retry, conflict{unit, z.valuesOf(host), e})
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

func (z *Zone) valuesOf(host string) (values []string) {
	if n := z.lookup(host); n != nil {
		values = append(values, n.txt.Values...)
	}
	for _, r := range z.byName()[host] {
		values = append(values, r.Values...)
	}
	slices.Sort(values) // the order of a listing may vary
	return values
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
	host := hostOfUnit(unit)
	policy := policies[host]
	if n := z.Names[host]; n != nil {
		return z.sharedChangesFor(n, nil, unit, policies)
	}
	if !policy.Share {
		return unit, nil
	}

	// The rules share the host, but it is not shared yet.
	unshared := z.unshared(host)
	if !addsRecord(unit, unshared) {
		return ifUnchanged(unshared, unit), nil // HeartbeatMonitor.Due converts the existing records to shared ones later
	}
	return z.sharedChangesFor(z.newName(host), unshared, unit, policies)
}

// sharedChangesFor is changesFor for a name that is shared, or becomes shared now. In the second case, unshared are the records that this
// cluster has published there so far.
func (z *Zone) sharedChangesFor(
	n *Name, unshared []backend.RRset, unit []backend.Change, policies map[string]Policy,
) ([]backend.Change, error) {
	policy, isDecided := policies[n.Host]
	if err := z.CanPublish(n.Host, policy); err != nil {
		return nil, err
	}
	own, err := z.ownRecordsAfter(n, unshared, unit)
	if err != nil {
		return nil, err
	}

	if len(unshared) > 0 { // these records are in the answer already, so withExclusion must not treat the cluster as one that joins
		n.Clusters = n.replacing(ClusterRecords{Cluster: own.Cluster, Priority: policy.Priority, Records: unshared})
	}
	switch {
	case policy.decidesExclusion():
		var noLostClusters []string
		own = n.withExclusion(own, noLostClusters, policy) // sets Excluded and Priority from the rules and the readiness of the pods
	case isDecided && n.hasReplacement(own, z.goneClusters()) && !n.dependsOn(own.Cluster, z.goneClusters()):
		// The rules no longer share the name. stopSharing would exclude the records seconds later, but until then, a new CNAME could
		// displace the other clusters. Only stopSharing leaves a name to a standby cluster.
		own.Excluded = true
	}

	clusters := n.replacing(own)
	if leavesName := len(own.Records) == 0; leavesName {
		// The name is deleted if all other clusters are gone. Otherwise, no cluster without a heartbeat may return to the answer.
		if clusters, err = z.remaining(clusters); err != nil {
			return nil, err
		}
		isSilent := func(cluster string) bool { return !z.isRunning(cluster) }
		clusters = n.keepingOut(clusters, isSilent)
	}
	written, err := z.replaceClusters(n, clusters)
	if err != nil || len(written) == 0 {
		return nil, err
	}
	return ifUnchanged(unshared, written), nil
}

// ownRecordsAfter returns this cluster's shared and unshared records of a name, as they are after the changes of a unit.
func (z *Zone) ownRecordsAfter(n *Name, unshared []backend.RRset, unit []backend.Change) (ClusterRecords, error) {
	own := n.recordsOf(z.registry.Owner())
	records, err := withChanges(slices.Concat(own.Records, unshared), unit)
	if err != nil {
		return ClusterRecords{}, err
	}
	if _, canCoexist := merge(n.Host, nil, records); !canCoexist { // the changes were planned with an older listing
		return ClusterRecords{}, backend.ErrAlone
	}
	own.Records = sortedByKey(records)
	return own, nil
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
	changes := z.answerChanges(n.Host, n.txt, txt, n.Answer, computeAnswer(n.Host, clusters))
	if takesPart := slices.ContainsFunc(clusters, func(c ClusterRecords) bool { return c.Cluster == z.registry.Owner() }); takesPart {
		return changes, nil
	}
	// A cluster that leaves a name lets the remaining ones restore its missing records. If the service changes one RRset at a time, the last
	// of them may be deleting the name: it has deleted the answer, and deletes the TXT record next. A restored record would stay for ever.
	restores := func(c backend.Change) bool {
		return c.Key().Name == n.Host && z.existing(c.Key()) == nil && find(n.Answer, c.Key()) >= 0
	}
	return slices.DeleteFunc(changes, restores), nil
}

// answerChanges returns the changes from one answer to another. A record of the old answer is also replaced if another program has changed
// it, but only if its ownership record names Owner or this cluster. Other existing records are kept, unless isOfJoiningCluster applies.
func (z *Zone) answerChanges(host string, oldTXT, newTXT *backend.RRset, oldAnswer, newAnswer []backend.RRset) []backend.Change {
	var changes []backend.Change
	if oldTXT != nil || newTXT != nil {
		// The unit must fail if another cluster has changed the TXT record in the meantime. A changed TXT record ensures this, because it
		// is written first. Otherwise, Guard makes the backend check the record before it writes anything.
		isDeletedOrUnchanged := newTXT == nil || newTXT.Same(oldTXT)
		changes = append(changes, backend.Change{Old: oldTXT, New: newTXT, Unit: host, Guard: isDeletedOrUnchanged})
	}
	for i := range newAnswer {
		r := &newAnswer[i]
		existing := z.existing(r.Key)
		if isUpToDate(existing, r) {
			continue
		}
		if existing != nil && !z.mayReplace(host, existing, oldAnswer) && !z.isOfJoiningCluster(existing) {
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
		isOwnershipRecord := txt.Name != host
		if !isOwnershipRecord || !z.statesOwnerOf(txt.Key, host, existing) {
			return false
		}
		owner := z.ownerIn(txt.Key)
		return owner == Owner || owner == z.registry.Owner()
	})
}

// isOfJoiningCluster reports whether a record without an owner was created during this Apply, and only has values of the name's clusters.
//
// If the service changes one RRset at a time, a cluster that loses the race for a new name undoes its writes. So it deletes the ownership
// record on which the winner has relied. Only its retry can repair that: later, the record cannot be told from one of a user.
func (z *Zone) isOfJoiningCluster(existing *backend.RRset) bool {
	if z.beforeRetry == nil || z.beforeRetry.existing(existing.Key) != nil || existing.SetID != "" {
		return false
	}
	var values []string
	for _, c := range z.unanswered[existing.Name].clusters() {
		if i := find(c.Records, existing.Key); i >= 0 {
			values = append(values, c.Records[i].Values...)
		}
	}
	isForeign := func(value string) bool { return !slices.Contains(values, value) }
	return len(values) > 0 && !slices.ContainsFunc(existing.Values, isForeign) && z.ownerOf(existing.Name, existing.Type) == ""
}

// statesOwnerOf reports whether an ownership record of a host says who owns r: it is the ownership record of r, or r itself.
func (z *Zone) statesOwnerOf(ownershipRecord backend.Key, host string, r *backend.RRset) bool {
	if ownershipRecord.SetID != r.SetID {
		return false
	}
	if isOwnershipRecord := r.Name != host; isOwnershipRecord {
		return r.Name == ownershipRecord.Name
	}
	// Notes reports whether this can be the name of the ownership record for the host's record of a type, like a-www for www A.
	isForType := func(typ string) bool { return z.registry.Notes(ownershipRecord.Name, host, typ) }
	if mayBeAlias := r.Attrs != nil; mayBeAlias && isForType("CNAME") {
		return true
	}
	return isForType(r.Type)
}
