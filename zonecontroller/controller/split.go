package controller

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// A server answers from the closest zone. So a new child zone starts with the RRsets at its names in the parent zone on the
// same server. Nothing is deleted in the parent zone, so that the split can be reverted.

// copyFromParent returns the RRsets that the new zone would hide on its primaries.
func (f *foreignRecords) copyFromParent(ctx context.Context, primaries []*primary) peerCopy {
	from := peerCopy{versions: checkpoint.Records{}}
	for _, p := range primaries {
		parent := f.parentOn(p.name)
		if parent == nil || !p.lacksZone() || !content.Allows(parent.Namespace, parent.Spec.ChildNamespaces, f.zone.Namespace) {
			continue
		}
		hidden, err := f.readParent(ctx, p, parent)
		if err != nil {
			return peerCopy{err: fmt.Errorf("the zone is not created yet, because it may hide records of DNSZone %s: %w", keyOf(parent), err)}
		}
		from.live = merge(from.live, hidden.live)
		maps.Copy(from.versions, hidden.versions)
	}
	for i := range from.live {
		from.splitMarks = append(from.splitMarks, splitMark(&from.live[i]))
	}
	if len(from.versions) > 0 { // this mark only records the split, because the RRsets of the parent's DNSRecords must not be replaced
		from.splitMarks = append(from.splitMarks, splitMark(&backend.RRset{}))
	}
	return from
}

// parentOn returns the closest zone above this one on a server, or nil.
func (f *foreignRecords) parentOn(server types.NamespacedName) *v1alpha1.DNSZone {
	for i := range f.above { // the longest names are first
		z := &f.above[i]
		if z.Spec.ZoneName != f.state.name && slices.Contains(servedOn(z), server) {
			return z
		}
	}
	return nil
}

// readParent returns the RRsets that belong into this zone from the parent zone on a primary.
func (f *foreignRecords) readParent(ctx context.Context, p *primary, parent *v1alpha1.DNSZone) (peerCopy, error) {
	source := p.zoneServer // a copy that reads the parent zone from the same server
	source.zone = parent
	children := f.childrenOn(p.object)
	readHidden := func() ([]backend.RRset, error) {
		live, _, err := source.readZone(ctx)
		if classify(err) == notServed {
			return nil, nil
		}
		return setsForChild(parent.Spec.ZoneName, live, children, f.zone), err
	}

	before, err := readHidden()
	if len(before) == 0 { // there is nothing to copy, or the transfer has failed
		return peerCopy{}, err
	}
	saved, err := f.checkpoints.Open(ctx, parent)
	if err == nil {
		err = f.Ledger.Load(ctx, saved.Zone().Ledger)
	}
	if err != nil {
		return peerCopy{}, err
	}
	foreign := foreignSets(before, func(key backend.Key) bool { return f.Ledger.Has(saved.Zone().Ledger, key) })

	// The parent zone is reconciled concurrently. An RRset that has just left its ledger looks foreign, but is gone at the second read.
	after, err := readHidden()
	if err != nil {
		return peerCopy{}, err
	}
	hidden, versions := allSets(after), saved.Records()
	maps.DeleteFunc(versions, func(_ types.NamespacedName, set backend.RRset) bool { return hidden[set.Key] == nil })
	stillForeign := slices.DeleteFunc(after, func(set backend.RRset) bool { return foreign[set.Key] == nil })
	exact := source.verbatim(ctx, stillForeign) // in a form that creates exactly the same records
	exact.versions = versions
	return exact, exact.err
}

// returnToParent copies the RRsets of other programs into the parent zone, if the deletion of this zone reverts a split. It does if the
// parent zone has RRsets at this zone's names, or had some when this zone was created. Otherwise, these names are meant to disappear.
// After a failure, the server keeps the zone.
func (f *foreignRecords) returnToParent(ctx context.Context, leaving []*leavingServer) {
	for _, l := range workingServers(leaving, v1alpha1.Primary) {
		parent := f.parentOn(l.name)
		losesZone := l.successor == nil && l.controlled()
		if !losesZone || parent == nil || parent.Namespace != f.zone.Namespace || content.HasEnded(parent) {
			continue
		}
		if err := f.copyToParent(ctx, l, parent); err != nil && classify(err) != notServed {
			l.noteError(fmt.Errorf("the records of other programs cannot be copied to DNSZone %s: %w", keyOf(parent), err))
		}
	}
}

// copyToParent is returnToParent for one primary.
func (f *foreignRecords) copyToParent(ctx context.Context, l *leavingServer, parent *v1alpha1.DNSZone) error {
	target := l.zoneServer // a copy that reads the parent zone from the same server
	target.zone = parent
	inParent, _, err := target.readZone(ctx)
	if err != nil {
		return err
	}
	hidden := setsForChild(parent.Spec.ZoneName, withoutDelegations(inParent), f.childrenOn(l.object), f.zone)
	if len(hidden) == 0 && !slices.ContainsFunc(l.owners.keys(), isSplitMark) {
		return nil
	}
	live, _, err := l.readZone(ctx)
	if err != nil {
		return err
	}
	foreign, err := l.exactForeign(ctx, live)
	if err != nil {
		return err
	}

	ctx, cancel := l.withCallTimeout(ctx)
	defer cancel()
	if changes := changesForParent(inParent, foreign, l.owners.has); len(changes) > 0 {
		if err := l.conn.DNS.Apply(ctx, parent.Spec.ZoneName, changes); err != nil {
			return err
		}
	}
	l.returnedTo = parent.UID
	return nil
}

// changesForParent returns the changes that give a parent zone the RRsets of its child. They only replace RRsets that are unchanged since
// the split, because other programs may already write to the parent zone again.
func changesForParent(inParent, inChild []backend.RRset, hasMark func(backend.Key) bool) (changes []backend.Change) {
	var current, fromBeforeSplit []backend.RRset
	for _, set := range inParent {
		if hasMark(splitMark(&set)) {
			fromBeforeSplit = append(fromBeforeSplit, set)
		} else {
			current = append(current, set)
		}
	}
	before, after := allSets(inParent), allSets(merge(current, slices.Concat(inChild, fromBeforeSplit)))
	for _, key := range differences([]map[backend.Key]*backend.RRset{before, after}) {
		changes = append(changes, backend.Change{Old: before[key], New: after[key]})
	}
	return content.Units(changes)
}

// childrenOn returns this zone, and those below it on a server, because the RRsets at their names belong into them.
func (f *foreignRecords) childrenOn(server *v1alpha1.DNSServer) content.Below {
	children := childZones(f.below, selection{servers: []*v1alpha1.DNSServer{server}})
	children[f.state.name] = f.zone
	return children
}

// setsForChild returns the RRsets of a parent zone that one of its children hides, and can have itself.
func setsForChild(parent string, live []backend.RRset, children content.Below, child *v1alpha1.DNSZone) []backend.RRset {
	hiddenBy := children.Hide(parent, live)
	return slices.DeleteFunc(slices.Clone(live), func(set backend.RRset) bool {
		isInvalidAtApex := set.Name == child.Spec.ZoneName && slices.Contains([]string{"CNAME", "DS"}, set.Type)
		return hiddenBy[set.Key] != child || isInvalidAtApex
	})
}
