package deletion

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/limit"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Action is what happens to a record that external-dns does not request.
type Action int

// The actions.
const (
	Keep   Action = iota // it is kept until the cause changes
	Wait                 // it is kept until Verdict.Until
	Block                // it is kept, because its deletion looks like a mistake
	Delete               // external-dns may delete it
)

// Verdict is the decision about a record at one time. Its Type is "" for A, AAAA and CNAME, which are decided together.
type Verdict struct {
	Key
	retention.Finding
	Action       Action
	Since, Until time.Time // when the cause was first found, and when its delay ends; Until is zero if the delay never ends
	Types        []string  // of the RRsets
	IsReplaced   bool      // the name has, or is to get, another record in its place
	IsAttempted  bool      // external-dns has requested the deletion
	IsCrowded    bool      // the name is short-lived, and waits longer, because too many have lost their objects at once
	IsIgnored    bool      // external-dns could have deleted the record, and has not tried to

	// GroundSince is a time after which the record has had no other Ground, and was not requested.
	GroundSince time.Time
	// MayBeBlocked means that further deletions can make the limit block this one, unless a user confirms it.
	MayBeBlocked bool

	at           time.Time // when the verdict was made
	mayBeIgnored bool      // external-dns has not requested any deletion yet
}

const (
	keptByLimit   = ". The record is kept, because too many records would be deleted at once (rails.maxDeleteShare). "
	confirmAdvice = "If the deletion is intended, run `spokedns confirm`"
)

// BlockedAdvice follows the reason in the explanation of a deletion that the limit blocks.
const BlockedAdvice = keptByLimit + confirmAdvice

// adviceFor returns what users can do about a blocked deletion.
func adviceFor(f retention.Finding) string {
	if f.Cause == retention.ExcludedByRule {
		return "If it is a mistake, revert the edit of the rules or of the objects. " + confirmAdvice
	}
	return confirmAdvice
}

const policyAdvice = "Check its --policy: upsert-only and create-only never delete. Set --policy=sync, or delete the record by hand"

// Explanation returns for users why the record still exists, and when it is deleted.
func (v Verdict) Explanation() string {
	switch {
	case v.Action == Block && v.Suspicion != "":
		return v.Suspicion
	case v.Action == Block:
		return v.Reason + keptByLimit + adviceFor(v.Finding)
	case v.Action == Keep:
		return v.Reason
	case v.Action == Wait && v.IsCrowded:
		return fmt.Sprintf("%s. Many new names have lost their objects at once, so it is only deleted at %s, or after `spokedns confirm`",
			v.Reason, zones.Stamp(v.Until))
	case v.Action == Wait && v.mayBeIgnored:
		return fmt.Sprintf("%s. If that does not change, it is deleted at %s, provided that external-dns has --policy=sync",
			v.Reason, zones.Stamp(v.Until))
	case v.Action == Wait:
		return fmt.Sprintf("%s. If that does not change, it is deleted at %s", v.Reason, zones.Stamp(v.Until))
	case v.IsIgnored:
		return fmt.Sprintf("%s, but external-dns does not delete its %s record. %s", v.Reason, strings.Join(v.Types, " and "), policyAdvice)
	}
	return v.Reason
}

// IsRecent reports whether another external-dns that shares the webhook may not have synchronized since the cause was found.
func (v Verdict) IsRecent() bool { return v.at.Sub(v.Since) < otherInstanceGrace }

// IsDelayed reports whether the delay has an end, and has not reached it.
func (v Verdict) IsDelayed() bool { return v.at.Before(v.Until) }

// wasJustFilteredOut reports whether another external-dns that shares the webhook may still request the record.
func (v Verdict) wasJustFilteredOut() bool {
	return v.Cause == retention.NotSelected && v.IsDelayed() && v.IsRecent()
}

// IsLeftOver reports whether the rules do not allow the record, and it only exists for lack of a confirmation, or because of
// external-dns.
func (v Verdict) IsLeftOver() bool {
	return v.IsExcluded || v.MustGo() && (v.IsIgnored || v.Action == Block)
}

// NeedsConfirmation reports whether the record is kept until a user confirms its deletion.
func (v Verdict) NeedsConfirmation() bool {
	return v.Action == Block || v.Cause == retention.OtherCluster
}

// isReportedAsBlocked reports whether a blocked deletion is worth an alert. It is not while the cause is recent and the delay is still
// running, because the object may return.
func (v Verdict) isReportedAsBlocked() bool {
	objectMayReturn := v.IsDelayed() && v.IsRecent()
	return v.Action == Block && !objectMayReturn
}

// pendingDeletion is why a record is not requested any more, and when external-dns may delete it.
type pendingDeletion struct {
	finding    retention.Finding
	isReplaced bool     // see Verdict.IsReplaced
	isIntended bool     // a user has confirmed the deletion, or it reverts an edit, so it is never blocked
	owner      string   // the owner ID in the ownership record
	object     string   // the object for which the record was published, from the ownership record; "" if unknown
	types      []string // the types of the RRsets; other RRsets of the same retention.TypeGroup can belong to another program

	deleteAt    time.Time // when the delay ends; zero: the record is kept until the cause changes
	newZone     string    // a message if the delay is longer, because the zone has just joined its view
	groundSince int64     // see Verdict.GroundSince; in Unix nanoseconds
	// crowdedUntil is only set for a short-lived name. If the limit blocks it, it waits until then, and needs no confirmation.
	crowdedUntil time.Time
	counted      limit.Deletion // what the limit has last seen of it
	blocking                    // zero unless a block has the record
	progress
}

// progress is what has happened to a pending deletion since its cause was found.
type progress struct {
	since     time.Time // when the cause was first found
	offeredAt time.Time // when the record was first left out of a response, so that external-dns could delete it
	attempted bool      // external-dns has requested the deletion
	announced bool      // see Reviewed.First
}

// isNewlyExcluded reports whether the record must go for another reason than before, or for a further one.
func (d *pendingDeletion) isNewlyExcluded(before *pendingDeletion) bool {
	return d.finding.MustGo() && (d.finding.Ground != before.finding.Ground || d.finding.Drops.AddsTo(before.finding.Drops))
}

// mayBeBlocked returns Verdict.MayBeBlocked.
func (d *pendingDeletion) mayBeBlocked() bool {
	return d.counted.IsLimited && d.counted.Kind != limit.Incomplete && d.counted.Kind != limit.Excluded
}

// isLimited reports whether a deletion counts towards the limit, and can be blocked by it.
func (d *pendingDeletion) isLimited() bool {
	delayEnds := !d.deleteAt.IsZero() // otherwise the record is kept anyway
	zoneHasJustJoined := d.newZone != ""
	return delayEnds && !d.isReplaced && !d.isIntended && !zoneHasJustJoined
}

// isFilteredOut reports whether the object of the record exists, but external-dns does not report it.
func (d *pendingDeletion) isFilteredOut() bool { return d.finding.Cause == retention.NotSelected }

// markIntended lifts a block, and prevents another one.
func (d *pendingDeletion) markIntended() {
	d.isIntended = true
	d.blocking = blocking{}
}

// planTime is longer than external-dns needs between the response to an Adjust and its Apply.
const planTime = 10 * time.Second

// ignoredAt returns from when external-dns evidently does not delete the record, or zero if it has tried to, or had no opportunity.
func (p *progress) ignoredAt() time.Time {
	if p.offeredAt.IsZero() || p.attempted {
		return time.Time{}
	}
	return p.offeredAt.Add(planTime)
}

func (d *pendingDeletion) verdict(key Key, now time.Time) Verdict {
	v := Verdict{Key: key, Finding: d.finding, Action: Delete, Since: d.since, Until: d.deleteAt, at: now}
	v.Types = d.types
	v.GroundSince, v.MayBeBlocked = time.Unix(0, d.groundSince), d.mayBeBlocked()
	v.IsReplaced = d.isReplaced
	v.IsAttempted = d.attempted
	v.Reason = cmp.Or(d.newZone, v.Reason)
	v.IsIgnored = !d.ignoredAt().IsZero() && !now.Before(d.ignoredAt())
	if v.IsCrowded = d.blockedShare > 0 && !d.crowdedUntil.IsZero(); v.IsCrowded {
		v.Until = later(v.Until, d.crowdedUntil)
	}
	switch {
	case v.IsIgnored: // the limit does not matter to an external-dns that never deletes
	case d.deleteAt.IsZero():
		v.Action = Keep
	case d.blockedShare > 0 && !v.IsCrowded:
		v.Action = Block
	case v.IsDelayed():
		v.Action = Wait
	}
	return v
}
