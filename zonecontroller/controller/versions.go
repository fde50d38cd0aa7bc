package controller

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// A version is the RRset that one DNSRecord contributes to the zone. ownership.versions has the published ones, plan.parts the next ones.
// The published version of a DNSRecord stays in DNS until the object is deleted, or the primaries have its next version.

// keptRecords are the DNSRecords whose published versions are kept although they are not in the zone.
type keptRecords struct {
	held    map[types.NamespacedName]bool // they have left it by mistake, see holdRecords
	absent  map[types.NamespacedName]bool // they are missing, their deletion is blocked or recalled, or they are still in the parent zone
	deleted checkpoint.Records            // they have left it, and only stay while their host changes hands
	// areElsewhere means that some are in another zone, whose events do not cause a reconciliation of this one.
	areElsewhere bool
}

// presentAmong returns the names of the DNSRecords that are not being deleted.
func presentAmong(records []v1alpha1.DNSRecord) map[types.NamespacedName]bool {
	present := make(map[types.NamespacedName]bool, len(records))
	for i := range records {
		if records[i].DeletionTimestamp == nil {
			present[keyOf(&records[i])] = true
		}
	}
	return present
}

// findDeleted returns the published versions of objects that were deleted, deselected or forbidden. It forgets those that another zone
// answers now, and notes in r.kept why others stay.
func (r *reconciliation) findDeleted(ctx context.Context) (checkpoint.Records, error) {
	owners, present, left := r.state.owners, presentAmong(r.records), checkpoint.Records{}
	owners.noteArrivals(present, r.now)
	r.kept.absent = maps.Clone(owners.missing)
	deleted := checkpoint.Records{}
	for id, set := range owners.versions {
		if present[id] && !r.kept.held[id] && !r.allows(id.Namespace) {
			left[id] = set
		}
		if present[id] || r.kept.held[id] {
			continue
		}
		var record v1alpha1.DNSRecord
		err := r.client.Get(ctx, id, &record)
		if client.IgnoreNotFound(err) != nil {
			return nil, fmt.Errorf("read DNSRecord %s: %w", id, err)
		}
		exists := err == nil && record.DeletionTimestamp == nil
		isMoving := exists && content.ZoneOf(&record) != noZone && !content.Answered(&record) // to a zone that does not answer it yet
		hasArrivedElsewhere := isMoving && r.allows(id.Namespace)
		if hasArrivedElsewhere || (!exists && owners.isRenamedTo(r.zone.UID)) {
			delete(owners.missing, id)
		}
		switch {
		case owners.missing[id]:
			r.kept.areElsewhere = r.kept.areElsewhere || exists
		case exists && r.isHiddenInParent(&record):
			r.kept.absent[id], r.kept.areElsewhere = true, true
		case isMoving:
			r.kept.areElsewhere = true
		case exists && content.ZoneOf(&record) != noZone:
			delete(owners.versions, id)
		case exists:
			left[id] = set
		default:
			left[id], deleted[id] = set, set
		}
	}
	r.keepRecalled(left, deleted)
	return left, nil
}

// awaitedAmong returns those of the versions of deleted DNSRecords that stay for now, because another namespace requests their host.
func (r *reconciliation) awaitedAmong(left checkpoint.Records, children content.Below) checkpoint.Records {
	if len(left) == 0 || len(r.zone.Spec.RecordNamespaces) == 0 {
		return nil
	}
	history := r.historyAtPresent(children)
	history.Deleted = left
	wanted, _ := history.Records(r.zone, r.records)
	maps.DeleteFunc(wanted.Parts, func(id types.NamespacedName, _ backend.RRset) bool { return left[id].Name == "" })
	return wanted.Parts
}

// historyAtPresent returns the published versions together with what decides who has each host now.
func (r *reconciliation) historyAtPresent(children content.Below) content.History {
	history := r.state.owners.history(r.kept)
	history.Deleted, history.Tenures, history.Now, history.Children = r.kept.deleted, r.state.owners.tenures, r.now.UTC(), children
	return history
}

// inherit keeps the records of a parent zone's DNSRecords, which this zone would otherwise hide from its first moment.
func (r *reconciliation) inherit(versions checkpoint.Records) {
	for id, set := range versions {
		r.state.owners.versions[id] = set
		r.kept.absent[id], r.kept.areElsewhere = true, true
	}
}

// isHiddenInParent reports whether a DNSRecord of a parent zone requests the name that this zone has published for it.
func (r *reconciliation) isHiddenInParent(record *v1alpha1.DNSRecord) bool {
	id := keyOf(record)
	return slices.ContainsFunc(r.above, func(parent v1alpha1.DNSZone) bool {
		if parent.Spec.ZoneName == r.state.name {
			return false
		}
		requested, _ := content.History{}.Records(&parent, []v1alpha1.DNSRecord{*record})
		return requested.Parts[id].Key == r.state.owners.versions[id].Key
	})
}

// correctHistory updates the history with conflicts and published RRsets found on the servers, and reports whether to plan again.
func (r *reconciliation) correctHistory(history content.History, p *plan, serverContents [][]backend.RRset) (corrected bool) {
	hasRefused := refuseBlockedMoves(history, p)
	if len(serverContents) == 0 { // no server was read
		return hasRefused
	}
	hasRecovered := r.recoverPublishedVersions(history, p, serverContents[0])
	return hasRefused || hasRecovered
}

// refuseBlockedMoves adds the DNSRecords to history.Refused whose new name or type cannot be served. They keep their published version.
func refuseBlockedMoves(history content.History, p *plan) (corrected bool) {
	for id, last := range history.Published {
		key := p.parts[id].Key
		if key == last.Key {
			continue
		}
		if obstacle := p.obstacle(key); obstacle != nil {
			history.Refused[id] = content.Fault{Reason: obstacle.reason, Message: obstacle.message}
			corrected = true
		}
	}
	return corrected
}

// recoverPublishedVersions completes history.Published for refused DNSRecords that the checkpoint lacks. The name in the status of such a
// DNSRecord tells which RRset it has published, and live has the values.
func (r *reconciliation) recoverPublishedVersions(history content.History, p *plan, live []backend.RRset) (corrected bool) {
	for i := range r.records {
		id := keyOf(&r.records[i])
		_, known := history.Published[id]
		_, refused := p.faults[id]
		if known || !refused {
			continue
		}
		key := backend.Key{Name: r.state.lastStatus(&r.records[i]).FQDN, Type: strings.ToUpper(r.records[i].Spec.Type)}
		if !p.inLedger(key) || p.has(key) { // we have not published it, or another object specifies it now
			continue
		}
		if at := slices.IndexFunc(live, func(s backend.RRset) bool { return s.Key == key }); at >= 0 {
			history.Published[id] = live[at]
			corrected = true
		}
	}
	return corrected
}

// moves returns the old and the new RRset of each DNSRecord that changes its name or type.
func (p *plan) moves(versions map[types.NamespacedName]backend.RRset) (pairs [][2]backend.Key) {
	for id, last := range versions {
		if next, wanted := p.parts[id]; wanted && next.Key != last.Key {
			pairs = append(pairs, [2]backend.Key{last.Key, next.Key})
		}
	}
	return pairs
}
