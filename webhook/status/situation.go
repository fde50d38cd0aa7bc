package status

import (
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Situation is what keeps the records of a name from being as requested. Each one has one way in which it ends. It is "" if the records
// are as requested, or will be after the next synchronization.
type Situation string

// The situations.
const (
	Delayed         Situation = "delayed"          // its object may come back or get an address; it ends at Name.Until
	Suspicious      Situation = "suspicious"       // its change looks like a mistake; it ends with a revert or a confirmation
	Taken           Situation = "taken"            // it belongs to somebody else; it ends when they release it, or with a takeover
	NeedsCorrection Situation = "needs-correction" // something is missing, refused or paused; it ends when that is corrected
)

// Situations returns all situations.
func Situations() []Situation { return []Situation{Delayed, Suspicious, Taken, NeedsCorrection} }

// Text describes a situation and its end for people. until is the end of Delayed, or zero.
func (s Situation) Text(until time.Time) string {
	switch s {
	case Delayed:
		end := "for a limited time"
		if !until.IsZero() {
			end = "until " + zones.Stamp(until)
		}
		return "it waits " + end + ", because its object may come back or get an address"
	case Suspicious:
		return "the change looks like a mistake, and needs a revert or `spokedns confirm`"
	case Taken:
		return "it belongs to somebody else, until they release it or it is taken over"
	case NeedsCorrection:
		return "something is missing, refused or paused, until that is corrected"
	}
	return ""
}

// situation returns the situation of a name in a state, and for Delayed its end.
func (k *knowledge) situation(at zones.ViewZone, host string, s State) (_ Situation, until time.Time) {
	switch s {
	case Published, Dropped, Foreign:
		return "", until
	case Waiting: // for the next synchronization, unless its zone is unavailable
		if !k.isUnavailable(at) {
			return "", until
		}
		return NeedsCorrection, until
	}

	key := k.HostHash(at.View.Name, host)
	d, isDecided := k.Decision(key)
	verdict, isPending := k.Verdicts[key]
	switch {
	case k.IsSuspicious(key):
		return Suspicious, until
	case s == LeftAlone, s == Refused && (k.Taken[key] || isDecided && len(d.Defended) > 0):
		return Taken, until
	case isPending && (s == Leaving || s == Held):
		return situationOf(&verdict)
	case s == Leaving, s == Unasked && !k.isWanted(host), s == Held && d.IsUsualLag(time.Now().Unix()):
		return "", until
	}
	return NeedsCorrection, until
}

// isUnavailable reports whether a zone cannot be read, or is not in use for a reason that does not end by itself.
func (k *knowledge) isUnavailable(at zones.ViewZone) bool {
	zone := k.Zoning.Of[at]
	outage, _ := k.TroubleOf(at)
	return outage != "" || zone.Waits != "" && !zone.IsPending()
}

// situationOf returns the situation of a record that external-dns does not request, and for Delayed its end.
func situationOf(v *deletion.Verdict) (_ Situation, until time.Time) {
	switch {
	case v.Action == deletion.Block:
		return Suspicious, until
	case v.Action == deletion.Wait:
		return Delayed, v.Until
	case v.Action == deletion.Delete && !v.IsIgnored:
		return "", until
	case v.Cause == retention.OtherPublisher, v.Cause == retention.OtherCluster:
		return Taken, until
	}
	return NeedsCorrection, until
}
