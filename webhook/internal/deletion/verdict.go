package deletion

import (
	"fmt"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/zones"
)

// Action is what happens to a record that external-dns does not request.
type Action int

// The actions.
const (
	Keep   Action = iota // it is kept until the cause changes
	Wait                 // it is kept until Verdict.Until
	Block                // it is kept, because too many records would be deleted at once
	Delete               // external-dns may delete it
)

// Verdict is the decision about a record at one time. Its Type is "" for A, AAAA and CNAME, which are decided together.
type Verdict struct {
	Key
	Action       Action
	Cause        Cause
	Since, Until time.Time // when the cause was first found, and when its delay ends; Until is zero if the delay never ends
	Reason       string    // the cause, for users
	RequestedBy  claim.Ref // the object that still requests the record, if there is one

	at time.Time
}

// BlockedAdvice follows the reason in the explanation of Block.
const BlockedAdvice = ". The record is kept, because too many records would be deleted at once. " +
	"If the deletion is intended, raise rails.maxDeleteShare"

// Explanation returns for users why the record still exists, and when it is deleted.
func (v Verdict) Explanation() string {
	switch {
	case v.Action == Block:
		return v.Reason + BlockedAdvice
	case v.Action == Keep:
		return v.Reason
	case v.at.Sub(v.Until) > otherInstanceGrace:
		return fmt.Sprintf("%s. The record can be deleted since %s, but external-dns has not done so. "+
			"Check its --policy: upsert-only and create-only never delete", v.Reason, zones.Stamp(v.Until))
	}
	return fmt.Sprintf("%s. If that does not change, it is deleted at %s", v.Reason, zones.Stamp(v.Until))
}

// IsRecent reports whether another external-dns that shares the webhook may not have synchronized since the cause was found.
func (v Verdict) IsRecent() bool { return v.at.Sub(v.Since) < otherInstanceGrace }

// IsDelayed reports whether the delay has an end, and has not reached it.
func (v Verdict) IsDelayed() bool { return v.at.Before(v.Until) }

// isReportedAsBlocked reports whether a blocked deletion is worth an alert. It is not while the cause is recent and the delay is still
// running, because the object may return.
func (v Verdict) isReportedAsBlocked() bool {
	return v.Action == Block && (!v.IsDelayed() || !v.IsRecent())
}

// pendingDeletion is why a record is not requested any more, and when external-dns may delete it.
type pendingDeletion struct {
	cause Cause
	requestHints
	owner         string    // the owner ID in the ownership record
	object        string    // the object for which the record was published, from the ownership record; "" if unknown
	types         []string  // the types of the RRsets; other RRsets of the same typeGroup can belong to another program
	since         time.Time // when the cause was first found
	deleteAt      time.Time // when the delay ends; zero: the record is kept until the cause changes
	reason        string    // the cause, for users
	requestedBy   claim.Ref // the object that still requests the record, if there is one
	blockedShare  float64   // the rails.maxDeleteShare that blocks the deletion; 0 if the deletion is not blocked
	restoredShare float64   // the blockedShare before the webhook's restart
	announced     bool      // see Kept.First
}

func (d *pendingDeletion) verdict(key Key, now time.Time) Verdict {
	v := Verdict{key, Delete, d.cause, d.since, d.deleteAt, d.reason, d.requestedBy, now}
	switch {
	case d.blockedShare > 0:
		v.Action = Block
	case d.deleteAt.IsZero():
		v.Action = Keep
	case v.IsDelayed():
		v.Action = Wait
	}
	return v
}
