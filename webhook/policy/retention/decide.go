// Package retention decides whether an existing record stays if the rules do not publish it. It is pure.
//
// Package policy describes the objects that request the record, Decide turns that description into a Cause, and package deletion adds the
// delay of that Cause and the limit on deletions. docs/design/records.md has the reasons.
package retention

import (
	"cmp"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Cause is why a record is kept or deleted. If several objects keep it, the later cause in this list applies. Decide checks
// for an exclusion and a replacement before that.
type Cause int8

// The causes, each with the time for which it keeps a record. With rails.deleteAfter: 0s, NotSelected keeps nothing, and neither does Held
// if there is also no limit on deletions, as before a cluster is removed.
const (
	ExcludedByRule       Cause = iota // not at all: the view must not have the record
	Replaced                          // until the record is written that takes its place
	NoObjectLeft                      // rails.deleteAfter: no object requests the record
	DefinitionMissing                 // rails.deleteAfter: its object is gone with its CRD. The delay begins again if the CRD returns
	NotSelected                       // five minutes: its object is complete, but external-dns does not select it
	ObjectIncomplete                  // rails.keepAddresses: an object waits for an address, a Gateway or a class, or for external-dns
	Held                              // while it lasts: information that the rules need is unavailable, or an object is paused
	ReplacementRefused                // while it lasts: the view cannot store the record that would take its place
	ReplacementUnwritten              // while it lasts: external-dns does not write the record that would take its place
	OtherPublisher                    // while it lasts: a user or another cluster with our owner ID may be its Author
	OtherCluster                      // until a user confirms the deletion, or the heartbeat of another cluster with our owner ID ends
)

// Decide returns why a record is kept or deleted. objects are all that request it, or may do so. The "own" object among them is the
// one for which the record was published.
func Decide(record *Record, objects []Object) Finding {
	found := decideAlone(record, objects)
	if record.OtherCluster != "" {
		return found.besideOtherCluster(record.OtherCluster)
	}
	return found
}

// decideAlone is Decide for a cluster that finds no other heartbeat with its owner ID.
func decideAlone(record *Record, objects []Object) Finding {
	kept := longestKept(record, objects)
	exclusion, isExcluded := exclusionOf(record, objects)
	isReplaced := record.Replacement == ReplacementRequested || record.Replacement == ReplacementOmitted

	switch {
	case !record.Author.allowsRemoval(isExcluded, isReplaced, slices.ContainsFunc(objects, Object.isOwnAndSelected)):
		return Finding{Cause: OtherPublisher, Ground: Kept, Reason: record.Foreign}
	case record.IsRevoked: // the client is another webhook in front of this one, and has made its own decision
		return Finding{Cause: ExcludedByRule, Ground: Revoked, Reason: "the client that requested the record deletes it"}
	case record.IsUnreported && mayBeRequested(record, objects):
		return Finding{Cause: Held, Reason: "external-dns has not reported its objects yet"}
	case isExcluded:
		if slices.ContainsFunc(objects, Object.isOwnAndFiltered) {
			exclusion.AlsoApplies = Filtered
		}
		return exclusion
	case record.IsStateless && record.Replacement != ReplacementRequested:
		return Finding{Cause: NoObjectLeft, Ground: Gone, Reason: cmp.Or(record.Refusal, kept.Reason)}
	case record.Replacement == ReplacementOmitted:
		return Finding{Cause: ReplacementUnwritten, Ground: Kept, Reason: "not deleted, because its replacement is not written. " +
			"Check external-dns's --managed-record-types, and whether the name has records of another owner"}
	case isReplaced:
		return Finding{Cause: Replaced, Ground: Superseded, Reason: "the name now needs another type of record, or another set identifier"}
	case record.Replacement == ReplacementNotStorable && isOrphan(record, objects): // its address may soon be somebody else's
		kept = Finding{Cause: ObjectIncomplete, Ground: Incomplete, Reason: record.Refusal + ", and " + record.Object.String() + " is gone"}
	case record.Replacement == ReplacementNotStorable:
		kept = Finding{Cause: ReplacementRefused, Ground: Kept, Reason: record.Refusal + "; the existing record is kept"}
	case kept.Cause == NotSelected && record.Interrupted != "": // the object may have lost its address unnoticed
		kept.Cause, kept.Ground = Held, Undecided
		kept.Reason = Uncheckable(kept.Object, record.Interrupted)
	case kept.Ground == Gone && !record.AwaitedUntil.IsZero():
		kept.AwaitedUntil = record.AwaitedUntil
		kept.Reason += ", but this installation is new, so its object may still be restored"
	}
	kept.Withdrawn = withdrawnFrom(record, objects)
	return kept
}

// isOrphan reports whether the object of an address has given up the name, and no other object keeps that address.
func isOrphan(record *Record, objects []Object) bool {
	keepsIt := func(o Object) bool { return o.Own || o.causeToKeep() != NoObjectLeft }
	return record.Type == "" && record.Object != (claim.Ref{}) && !slices.ContainsFunc(objects, keepsIt)
}

// mayBeRequested reports whether external-dns may still request a record, as far as the watched objects show.
func mayBeRequested(record *Record, objects []Object) bool {
	isIncluded := func(o Object) bool { return o.Result != Excluded }
	return record.Object == (claim.Ref{}) || record.Interrupted != "" || slices.ContainsFunc(objects, isIncluded)
}

// causeToKeep returns why one object keeps a record, or NoObjectLeft if it does not.
// o.Result is what the rules have decided about the object. If that is Unknown, o.Cause is why they could not decide.
func (o Object) causeToKeep() Cause {
	if o.Result == Excluded {
		return NoObjectLeft
	}
	if o.IsPaused {
		return Held
	}
	switch o.State {
	case Unreadable:
		return Held
	case AwaitsAddress, AwaitsGateway, AddressUnknown, NotReportedYet:
		return ObjectIncomplete
	case WithoutAddress:
		if o.HasPlaceholder && o.Result == Unknown { // a rule with evenWithoutAddress may publish it, so it counts like a reported object
			return o.Cause
		}
		return o.ifOwn(ObjectIncomplete)
	case Invalid:
		return o.ifOwn(Held)
	case Omitted, FilteredOut:
		return o.ifOwn(NotSelected)
	case KindMissing:
		return DefinitionMissing
	}

	// The object is Reported or Outdated. Its Cause is Held if the view could publish it in several ways, or external-dns is behind. It is
	// ObjectIncomplete if the view can only publish it once a missing Gateway, class or address is back.
	if o.Result == Unknown {
		return o.Cause
	}
	return NoObjectLeft // external-dns reports the object, so it is published with other records
}

// ifOwn returns a cause only for the record's own object. Another object in this state will not be published, so nothing waits for it.
func (o Object) ifOwn(cause Cause) Cause {
	if o.Own {
		return cause
	}
	return NoObjectLeft
}

// longestKept returns the cause of the object that keeps the record for the longest time.
func longestKept(record *Record, objects []Object) Finding {
	longest := Finding{Cause: NoObjectLeft, Ground: Gone, Reason: record.Unrequested}
	if i := slices.IndexFunc(objects, func(o Object) bool { return o.Result == Excluded && !o.Own }); i >= 0 && objects[i].Reason != "" {
		longest.HasMoved = true
		longest.Reason = "only " + objects[i].Ref.String() + " requests it now, and " + objects[i].Reason
	}
	for _, o := range objects {
		if cause := o.causeToKeep(); cause > longest.Cause {
			longest = Finding{Cause: cause, Ground: o.ground(cause), Reason: o.Reason, Object: o.Ref, IsUndropped: o.IsUndropped}
		}
	}
	return longest
}

// exclusionOf returns why the view must not have a record, if there is evidence for that.
func exclusionOf(record *Record, objects []Object) (_ Finding, found bool) {
	hasOnlyForbiddenValues := len(record.Forbidden) > 0 && len(record.Forbidden) == len(record.Values)
	if hasOnlyForbiddenValues {
		return Finding{Cause: ExcludedByRule, Ground: Forbidden, Reason: record.forbiddenReason()}, true
	}
	hasOnlyExcludedValues := len(record.Values) > 0 && len(excludedValues(record, objects)) == len(record.Values)
	isKept := record.Replacement == ReplacementNotStorable || slices.ContainsFunc(objects, Object.keeps)
	if isKept && !hasOnlyExcludedValues {
		return Finding{}, false
	}

	// Now nothing keeps the record, or all its values are excluded. It must go if it was published for an excluded object.
	//
	// The ownership record does not always name that object: if Ingress a is replaced by Ingress b with the same address, it names a until
	// external-dns has updated it. If b is excluded while another object holds the name, the hold would keep b's address without a
	// deadline. So the values decide then.
	hasOwn := slices.ContainsFunc(objects, func(o Object) bool { return o.Own })
	isAttributedByValues := !hasOwn && longestKept(record, objects).Cause == Held
	for _, o := range objects {
		isItsRecord := o.Own || isAttributedByValues
		if o.Result == Excluded && isItsRecord {
			return Finding{
				Cause: ExcludedByRule, Ground: o.Ground, Reason: o.Reason, Object: o.Ref, Withdrawn: record.Forbidden, Drops: o.Drops,
			}, true
		}
	}
	return Finding{}, false
}

// withdrawnFrom returns the values that a kept record loses. It keeps at least one: the object for which it is kept may have had the same
// load balancer as an excluded object.
func withdrawnFrom(record *Record, objects []Object) []string {
	excluded := excludedValues(record, objects)
	if len(excluded) < len(record.Values) && slices.ContainsFunc(objects, Object.keeps) {
		return excluded
	}
	return record.Forbidden
}

// excludedValues returns the values of a record that the view does not allow, or that only excluded objects have.
func excludedValues(record *Record, objects []Object) (values []string) {
	for _, value := range record.Values {
		ofExcluded := func(o Object) bool { return o.Result == Excluded && slices.Contains(o.Values, value) }
		ofKeeping := func(o Object) bool { return o.keeps() && slices.Contains(o.Values, value) }
		isOnlyOfExcluded := slices.ContainsFunc(objects, ofExcluded) && !slices.ContainsFunc(objects, ofKeeping)
		if isOnlyOfExcluded || slices.Contains(record.Forbidden, value) {
			values = append(values, value)
		}
	}
	return values
}

// keeps reports whether the object has a use for the record, or for its replacement.
func (o Object) keeps() bool {
	isPublished := o.State == Reported && o.Result == Wanted
	return isPublished || o.causeToKeep() != NoObjectLeft
}

// isOwnAndFiltered reports whether the record was published for the object, and external-dns no longer selects it.
func (o Object) isOwnAndFiltered() bool {
	return o.Own && (o.State == Omitted || o.State == FilteredOut)
}

// isOwnAndSelected reports whether the record was published for the object, and nothing suggests that another external-dns has done that.
func (o Object) isOwnAndSelected() bool {
	return o.Own && !slices.Contains([]State{Omitted, FilteredOut, Invalid, NotReportedYet, Unreadable, KindMissing}, o.State)
}
