package view

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/deletelimit"
	"github.com/spokedns/spokedns/webhook/internal/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// zoneKey is a zone of a view. Unlike zones.ViewZone, it is the same in every Provider.
type zoneKey struct{ view, zone string }

// pendingDeletions stores why and since when existing records of external-dns are not requested any more, until they are deleted or
// requested again.
type pendingDeletions struct {
	pending       map[recordKey]pendingDeletion
	nextDue       time.Time // when the delay of a record ends next
	sawDeletion   bool      // external-dns has requested a deletion, which it never does with --policy=upsert-only
	limitMessages map[zoneKey]string
	blocked       map[blockedKey]BlockedDeletions
	readSince     map[zoneKey]time.Time // since when each zone has been read without interruption
}

// pendingDeletion is why a record is not requested any more, and when external-dns may delete it.
type pendingDeletion struct {
	cause
	requestHints
	owner         string    // the owner ID in the ownership record
	object        string    // for which the record was published, from the ownership record; "": unknown
	types         []string  // of the RRsets; others of the same typeGroup can belong to another program
	since         time.Time // when the cause was first found
	deleteAt      time.Time // when the delay ends; zero: the record is kept until the cause changes
	reason        string    // the cause, for users
	requestedBy   claim.Ref // the object that still requests the record, if there is one
	blockedShare  float64   // the rails.maxDeleteShare that blocks the deletion; 0: it is not blocked
	restoredShare float64   // the blockedShare before the webhook's restart
	logged        bool      // that the record is kept
}

// isKept reports whether external-dns must not delete the record now.
func (r *pendingDeletion) isKept(now time.Time) bool {
	return r.blockedShare > 0 || r.deleteAt.IsZero() || now.Before(r.deleteAt)
}

// DeletionBlocked is the end of Name.Why if the deletion limit keeps the records.
const DeletionBlocked = ". The record is kept, because too many records would be deleted at once. " +
	"If the deletion is intended, raise rails.maxDeleteShare"

// explanation returns for users why the record still exists, and when it is deleted.
func (r *pendingDeletion) explanation(now time.Time) string {
	switch {
	case r.blockedShare > 0:
		return r.reason + DeletionBlocked
	case r.deleteAt.IsZero():
		return r.reason
	case now.Sub(r.deleteAt) > otherInstanceGrace:
		return fmt.Sprintf("%s. The record can be deleted since %s, but external-dns has not done so. "+
			"Check its --policy: upsert-only and create-only never delete", r.reason, zones.Stamp(r.deleteAt))
	}
	return fmt.Sprintf("%s. If that does not change, it is deleted at %s", r.reason, zones.Stamp(r.deleteAt))
}

// state returns the State of a name with such a record.
func (r *pendingDeletion) state() State {
	switch {
	case r.blockedShare > 0:
		return Failed
	case r.cause == objectIncomplete || r.cause == objectUnreadable:
		return Held
	case r.cause == otherPublisher:
		return LeftAlone
	}
	return Leaving
}

// limitApplies reports whether the deletion counts towards the deletion limit, and can be blocked by it.
func (r *pendingDeletion) limitApplies() bool {
	return r.cause != otherPublisher && r.cause != zoneJustAdded && r.cause != objectUnreadable
}

// blockedByLimit reports whether only the deletion limit keeps the record.
func (r *pendingDeletion) blockedByLimit(now time.Time) bool {
	return r.blockedShare > 0 && (!now.Before(r.deleteAt) || now.Sub(r.since) >= otherInstanceGrace)
}

// byHost returns one pending deletion for each name, by decisionLog.hostHash: that of its address or CNAME, if there is one.
func (o *owned) byHost(l *decisionLog) map[uint64]pendingDeletion {
	o.mu.Lock()
	defer o.mu.Unlock()
	hosts := make(map[uint64]pendingDeletion, len(o.pending))
	for key, r := range o.pending {
		host := l.hostHash(key.view, key.name)
		if _, found := hosts[host]; !found || key.typ == "" {
			hosts[host] = r
		}
	}
	return hosts
}

// logKept logs once that a record is kept. The caller must hold mu.
func (o *owned) logKept(ctx context.Context, log *slog.Logger, d *deletionCandidate) {
	if r := o.pending[d.recordKey]; !r.logged {
		r.logged = true
		o.pending[d.recordKey] = r
		log.WarnContext(ctx, "record kept, although external-dns no longer requests it",
			"view", d.view, "record", d.rrsets[0].Key.String(), "reason", d.explanation(time.Now()))
	}
}

// anyDue reports whether the delay of a record has ended since the last synchronization.
func (o *owned) anyDue(now time.Time) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return !o.nextDue.IsZero() && !now.Before(o.nextDue)
}

// blockMessages returns a message for each zone in which the deletion limit blocks deletions.
func (o *owned) blockMessages() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Values(o.limitMessages))
}

// review is the call of external-dns in which deletions are reviewed.
type review int

const (
	inAdjust review = iota // the candidates are all records that external-dns owns and does not request
	inApply                // the candidates are the records that external-dns requests to delete
)

// reviewDeletions decides for each candidate whether external-dns may delete it, and stores that. The caller must hold owned.mu.
func (p *Provider) reviewDeletions(
	ctx context.Context, candidates []*deletionCandidate, call review, snapshot *zones.Snapshot, now time.Time,
) {
	all := call == inAdjust
	var facts claim.Facts
	if p.config.Claims != nil {
		facts = p.config.Claims.Snapshot()
	}
	given := p.facts(facts, snapshot)
	rules := p.config.Policy.InParts(given)
	byZone, zoning, stored := map[zones.ViewZone][]*deletionCandidate{}, p.zones.Zoning(), p.owned
	stored.sawDeletion = stored.sawDeletion || !all && len(candidates) > 0
	for _, d := range candidates {
		before, known := stored.pending[d.recordKey]
		if !all {
			d.requestHints = before.requestHints
			// If external-dns deletes what it has just requested, another record that it requests cannot exist beside this one.
			d.excluded = d.excluded || !known && stored.requests(d.recordKey)
		}
		r := pendingDeletion{since: now, requestHints: d.requestHints, object: d.object, owner: d.owner}
		for _, set := range d.rrsets {
			r.types = append(r.types, set.Type)
		}
		d.requestedAt = time.Unix(0, stored.states.get(d.recordKey).began)
		r.cause, r.reason, r.requestedBy = d.findCause(facts, p.config.Policy, rules)
		if r.cause == filteredOut && given.Interrupted != "" { // the object may have lost its address since
			r.cause, r.reason = objectUnreadable, fmt.Sprintf("cannot check whether %s still requests it: %s", r.requestedBy, given.Interrupted)
		}
		if known && before.cause == r.cause {
			r.since, r.blockedShare, r.logged = before.since, before.blockedShare, before.logged
		}
		r.restoredShare = before.restoredShare
		if !known && stored.recentlyRead(zoneKey{d.view, d.viewZone.Zone}, now) {
			r.restoredShare = stored.shareBeforeRestart(&p.views, d)
		}
		if zone := zoning.Of[d.viewZone]; now.Sub(zone.Since) < zones.Settled {
			r.cause, r.since, r.blockedShare, r.reason = zoneJustAdded, zone.Since, 0, zone.Recently(d.viewZone)
		}
		if r.blockedShare == 0 && r.limitApplies() {
			r.blockedShare = r.restoredShare
		}
		if wait, expires := p.config.retention(r.cause); expires {
			r.deleteAt = r.since.Add(wait)
		}
		d.pendingDeletion = r
		byZone[d.viewZone] = append(byZone[d.viewZone], d)
	}
	if all {
		clear(stored.pending)
		stored.nextDue = time.Time{}
	}
	messages := map[zoneKey]string{}
	for zone, some := range byZone {
		p.limitDeletions(some, snapshot, zone, now)
		if message := p.reportBlocked(ctx, zone, some, now); message != "" {
			messages[zoneKey{zone.View.Name, zone.Zone}] = message
		}
	}
	for _, d := range candidates {
		stored.pending[d.recordKey] = d.pendingDeletion
		delayed := d.isKept(now) && d.blockedShare == 0 && !d.deleteAt.IsZero()
		if delayed && (stored.nextDue.IsZero() || d.deleteAt.Before(stored.nextDue)) {
			stored.nextDue = d.deleteAt
		}
	}
	stored.updateBlocked(&p.views, candidates, snapshot, all, now)
	if all || stored.limitMessages == nil {
		stored.limitMessages = messages
		return
	}
	maps.Copy(stored.limitMessages, messages)
}

// limitDeletions blocks deletions in a zone if they are more than rails.maxDeleteShare of the records with the same owner ID: external-dns
// also requests them if it has lost its permissions or its cluster. If the objects of a single namespace are gone, only the deletions for
// that namespace are blocked. A blocked deletion stays blocked, because the others become fewer while objects are restored one by one.
func (p *Provider) limitDeletions(candidates []*deletionCandidate, snapshot *zones.Snapshot, zone zones.ViewZone, now time.Time) {
	limit := deletelimit.Limit{Share: p.config.MaxDeleteShare, Always: p.config.MinDeletes}
	type group struct {
		owner      string
		incomplete bool // objectIncomplete, which is often temporary: these records must not block the deletion of others
	}
	groups := map[group][]*deletionCandidate{}
	for _, d := range candidates {
		if max(d.blockedShare, d.restoredShare) < limit.Share {
			d.blockedShare, d.restoredShare = 0, 0 // the limit was raised to allow the deletion
		}
		otherMayRequest := d.cause == filteredOut && now.Before(d.deleteAt) && now.Sub(d.since) < otherInstanceGrace
		if !otherMayRequest && d.limitApplies() {
			key := group{d.owner, d.cause == objectIncomplete}
			groups[key] = append(groups[key], d)
		}
	}
	content := snapshot.At(zone, 0)
	if limit.Share >= 1 || content == nil {
		return
	}
	for key, grouped := range groups {
		deletions, filtered := map[string]int{}, 0
		for _, d := range grouped {
			deletions[ownership.Namespace(d.object)] += len(d.rrsets)
			if d.cause == filteredOut {
				filtered += len(d.rrsets)
			}
		}
		if deletelimit.Sum(deletions) <= limit.Always && filtered == 0 {
			continue
		}
		existing, total := snapshot.OwnedBy(content, key.owner, func(r *backend.RRset) bool {
			return p.owned.requests(keyInGroup(zone.View, r.Key))
		})
		if existing == nil {
			total += deletelimit.Sum(deletions)
		}
		blocked := limit.Blocked(deletions, existing, total)
		blockFiltered := len(blocked) > 0 || float64(filtered) > limit.Share*float64(total)
		for _, d := range grouped {
			if key.incomplete && now.Before(d.deleteAt) {
				continue
			}
			if d.cause == filteredOut && blockFiltered || slices.Contains(blocked, ownership.Namespace(d.object)) {
				d.blockedShare = limit.Share
			}
		}
	}
}

// reportBlocked logs and counts the deletions in a zone that only the deletion limit blocks, and returns a message about them.
func (p *Provider) reportBlocked(ctx context.Context, zone zones.ViewZone, candidates []*deletionCandidate, now time.Time) string {
	records, namespaces, example := 0, map[string]int{}, (*deletionCandidate)(nil)
	for _, d := range candidates {
		if d.blockedByLimit(now) {
			records += len(d.rrsets)
			namespaces[ownership.Namespace(d.object)] += len(d.rrsets)
			if example == nil || d.cause == filteredOut {
				example = d
			}
		}
	}
	if records == 0 || !p.owned.sawDeletion {
		return ""
	}
	for namespace, n := range namespaces {
		p.config.Metrics.deletesStopped.WithLabelValues(zone.View.Name, zone.Zone, namespace).Add(float64(n))
	}
	message := fmt.Sprintf("refused to delete %d records in view %s, zone %s: that is more than %.0f%% of the records of owner %q%s. "+
		"Example: %s: %s. If the deletion is intended, raise rails.maxDeleteShare until it is done",
		records, zone.View.Name, zone.Zone, example.blockedShare*100, example.owner, deletelimit.Namespaces(namespaces),
		example.name, example.reason)
	if p.owned.limitMessages[zoneKey{zone.View.Name, zone.Zone}] == "" {
		p.log.ErrorContext(ctx, "refused to delete many records at once",
			"view", zone.View.Name, "zone", zone.Zone, "deletions", records, "reason", message)
		if p.config.Warn != nil {
			p.config.Warn(ctx, "DeletionsRefused", message)
		}
	}
	return message
}
