package retention

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Finding is the decision about a record.
type Finding struct {
	Cause           Cause
	Ground          Ground
	AlsoApplies     Ground    // a second ground, which an exclusion takes precedence over; or Undecided
	Reason          string    // the cause, for users
	Object          claim.Ref // the object that is the cause, if there is one
	Suspicion       string    // describes the edit of the configuration that is the cause, if it looks like a mistake
	Withdrawn       []string  // the values that the record loses while it is kept
	IsExcluded      bool      // the Cause is OtherCluster, and would otherwise be ExcludedByRule
	HasMoved        bool      // the Cause is NoObjectLeft, and the view excludes the objects that request the name now
	AwaitedUntil    time.Time // until when the record waits for a restore of its object, beyond the delay of its Cause; or zero
	Drops           Drops     // of Object, if the Cause is ExcludedByRule
	IsObjectDeleted bool      // the Cause is NoObjectLeft, and the object for which the record was published has been deleted
	IsRenamed       bool      // the Cause is NoObjectLeft, and that object has other hosts now
	IsUndropped     bool      // see Object.IsUndropped
}

// Remaining returns the values that a kept record still has. It does not modify the slice.
func (f Finding) Remaining(values []string) []string {
	return slices.DeleteFunc(slices.Clone(values), func(value string) bool { return slices.Contains(f.Withdrawn, value) })
}

// AwaitsRestore reports whether the object of the record is not known to be deleted.
func (f Finding) AwaitsRestore() bool { return !f.AwaitedUntil.IsZero() }

// MustGo reports whether the record contradicts the rules, and is not merely unrequested.
func (f Finding) MustGo() bool { return f.Cause == ExcludedByRule || f.Cause == Replaced }
