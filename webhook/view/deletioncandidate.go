package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// deletionCandidate is an existing record that external-dns owns but does not request. It is all RRsets of a recordKey, whose typ is a
// typeGroup.
//
// findCause determines why external-dns does not request the record, and Config.retention how long it is kept for that cause. Until then,
// the webhook adds it to what external-dns requests, so that external-dns does not delete it. pendingdeletions.go stores since when the
// record is a candidate, and blocks the deletion if too many records would be deleted at once.
type deletionCandidate struct {
	recordKey
	viewZone    zones.ViewZone
	rrsets      []*backend.RRset
	notOwned    error     // why external-dns must not delete the record, although the owner ID is its own; nil: it may
	requestedAt time.Time // when the last Adjust began that requested the record

	pendingDeletion
}

// requestHints is what external-dns's requests show about a record that is missing from them.
type requestHints struct {
	excluded   bool   // the rules exclude the record from the view, or it cannot exist beside a requested record
	notAllowed string // which of its addresses the view does not allow, if it is excluded because of them, for messages
	filterFlag string // the flags of external-dns that may filter out the record's object, for messages
}

// missingSource is the filterFlag if external-dns requests nothing for any object of the kind.
const missingSource = "a missing --source, or no permission to read the object"

// emptyLabelFilter is the filterFlag if external-dns requests nothing at all, and the configuration allows to delete everything.
const emptyLabelFilter = "its --label-filter, which matches no object, so that all its records are being deleted"

// cause is why external-dns does not request an existing record.
type cause int

const (
	excludedByRule   cause = iota // requestHints.excluded
	noObjectLeft                  // no object requests it
	kindMissing                   // the same, and the CRD of its object is missing. The delay restarts when it is back
	objectIncomplete              // an object requests it, but has no usable address, or no Gateway accepts the route
	filteredOut                   // a complete object requests it, but external-dns does not report that object
	objectUnreadable              // the webhook cannot read the objects that may request it
	otherPublisher                // deletionCandidate.notOwned
	zoneJustAdded                 // its zone joined the view less than zones.Settled ago; set by reviewDeletions, not findCause
)

// findCause returns why external-dns does not request the record, the same as a message, and the object that still requests it, if there is
// one. facts are nil if the webhook does not watch objects.
func (d *deletionCandidate) findCause(
	facts claim.Facts, rules *policy.Policy, objects policy.Parts,
) (why cause, message string, requestedBy claim.Ref) {
	switch {
	case d.excluded && d.notAllowed != "":
		return excludedByRule, d.notAllowed, requestedBy
	case d.excluded:
		return excludedByRule, "it is not to be published in this view any more", requestedBy
	case d.notOwned != nil:
		return otherPublisher, d.notOwned.Error(), requestedBy
	case facts == nil:
		return noObjectLeft, "external-dns no longer requests it", requestedBy
	}
	publishedFor, known := claim.ParseRef(d.object)
	watched, whyNot := facts.Watched(publishedFor.Kind)
	switch unwatched := known && !watched; {
	case unwatched && whyNot == claim.NotWanted && (d.filterFlag == missingSource || d.filterFlag == emptyLabelFilter):
		return filteredOut, fmt.Sprintf("cannot check whether %s still requests it, because kubernetes.kinds does not include its kind, "+
			"and external-dns reports no object of that kind: add the kind there, or its --source to external-dns", publishedFor), publishedFor
	case unwatched && whyNot != "" && whyNot != claim.NotWanted:
		return objectUnreadable, fmt.Sprintf("cannot check whether %s still requests it: %s", publishedFor, whyNot), requestedBy
	case unwatched && slices.Contains(claim.Kinds(), publishedFor.Kind),
		unwatched && slices.Contains(claim.OptionalKinds(), publishedFor.Kind) && rules.IncludesWithoutAddress():
		why = kindMissing
	default:
		why = noObjectLeft
	}
	claims := facts.ByHost(d.name)
	object := facts.ByRef(publishedFor)
	// The host names of a Route can come from a listener, and those of other objects from a template of external-dns.
	mayHaveMoreHosts := object != nil && (object.Pending || slices.Contains(object.Unserved, ""))
	if mayHaveMoreHosts {
		claims = append(slices.Clip(claims), object)
	}
	for _, c := range claims {
		own := !known || c.Ref == publishedFor
		exclusion := objects.Excludes(d.view, c, d.name)
		switch {
		case exclusion == policy.ExcludedByRule && known && own && d.hasTargetOf(c):
			return excludedByRule, "it is not to be published in this view any more", claim.Ref{}
		case exclusion == policy.ExcludedByRule, exclusion == policy.ExcludedByFilter && !own:
		case exclusion == policy.ExcludedByFilter && !known && d.owner != "" && !d.hasTargetOf(c): // such as the record of a pod
		case exclusion == policy.ExcludedByNames && known && c.Namespace != publishedFor.Namespace:
		case d.isCompleteIn(c) && d.hasOtherSetIDsIn(c):
		case d.isCompleteIn(c) && exclusion == policy.AwaitsGateway:
			why, requestedBy = objectIncomplete, c.Ref
			message = fmt.Sprintf("%s requests the name, but its Gateway for this view has no address, or does not accept it. "+
				"Check the status of both", c.Ref)
		case d.isCompleteIn(c) && exclusion == policy.NotExcluded && d.mayBeUnread(facts, c, publishedFor):
			why, requestedBy = objectIncomplete, c.Ref
			message = fmt.Sprintf("%s requests the name and has just got its address, but external-dns does not report it yet", c.Ref)
		case d.isCompleteIn(c):
			if !own {
				continue // only the external-dns that reads this other object can request the name for it
			}
			return filteredOut, fmt.Sprintf("%s requests the name, but external-dns does not report the object. Probable cause: %s",
				c.Ref, cmp.Or(d.filterFlag, "one of its filters")), c.Ref
		case d.typ != "" || c.OnlyBeside(d.name):
		case exclusion == policy.ExcludedByFilter && c.Names(d.name):
			if why != objectIncomplete {
				why, requestedBy = filteredOut, c.Ref
				message = fmt.Sprintf("%s requests the name and has no address, but %s excludes it", c.Ref, rules.FilteredBy(c, d.name))
			}
		case c.Names(d.name):
			why, requestedBy = objectIncomplete, c.Ref
			message = fmt.Sprintf("%s requests the name but has no usable address. %s", c.Ref, adviceWithoutAddress(c))
		case c.Ref == publishedFor && c.Pending:
			why, requestedBy = objectIncomplete, c.Ref
			message = fmt.Sprintf("%s may request the name, and has no address now", c.Ref)
		case c.Wants(d.name) || c.Ref == publishedFor && mayHaveMoreHosts:
			why, requestedBy = objectIncomplete, c.Ref
			message = fmt.Sprintf("%s requests the name, but no Gateway accepts the route. Check the route's Accepted condition", c.Ref)
		}
	}
	return why, cmp.Or(message, "neither external-dns nor a known object requests it"), requestedBy
}

// mayBeUnread reports whether an object has got its address so recently that external-dns may not have read that yet. It has read it if it
// has requested the record since, or if it has noticed a later change of the same kind: that the record's own object has given up the name.
func (d *deletionCandidate) mayBeUnread(facts claim.Facts, c *claim.Claim, publishedFor claim.Ref) bool {
	completed := claim.IncompleteUntil(facts, c.Ref)
	givenUp := claim.CausedUntil(facts, claim.Report{Kind: c.Kind, Host: d.name, SetID: d.setID, Value: publishedFor.String()})
	return !completed.IsZero() && !completed.Before(d.requestedAt) && !completed.Before(givenUp)
}

// adviceWithoutAddress returns what users can do about an object without an address.
func adviceWithoutAddress(c *claim.Claim) string {
	switch {
	case c.Kind == "crd":
		return "Check its targets"
	case claim.Source(c.Kind) == "traefik-proxy":
		return "Traefik's routers never get one: add the annotation target, or rewrite it by a rule with evenWithoutAddress"
	case c.Pending:
		return "Check its status, or rewrite it by a rule with evenWithoutAddress"
	}
	return "Check its status"
}

// hasTargetOf reports whether the record has an address of an object.
func (d *deletionCandidate) hasTargetOf(c *claim.Claim) bool {
	return slices.ContainsFunc(d.rrsets, func(r *backend.RRset) bool {
		return slices.ContainsFunc(r.Values, func(value string) bool { return slices.Contains(c.TargetsOf(d.name), value) })
	})
}

// isCompleteIn reports whether an object requests the record and has its values.
func (d *deletionCandidate) isCompleteIn(c *claim.Claim) bool {
	if d.typ == "" {
		return c.Names(d.name) && len(c.TargetsOf(d.name)) > 0
	}
	return slices.ContainsFunc(c.Others[d.name], func(record string) bool { return strings.HasPrefix(record, d.typ+" ") })
}

// hasOtherSetIDsIn reports whether an object only requests the name with other set identifiers than that of the record.
func (d *deletionCandidate) hasOtherSetIDsIn(c *claim.Claim) bool {
	return d.setID != "" && !slices.ContainsFunc(c.SetIDsOf(d.name), func(id string) bool {
		return id == "" || id == d.setID || id == policy.SetID(d.view, d.setID) // "": its annotation may have an unknown prefix
	})
}

// filteredRetention is how long a record is kept whose object external-dns does not report.
const filteredRetention = 5 * time.Minute

// retention returns how long a record is kept after external-dns has stopped requesting it. If expires is false, it is kept until the cause
// changes.
func (c *Config) retention(why cause) (wait time.Duration, expires bool) {
	switch why {
	case excludedByRule:
		return 0, true
	case noObjectLeft, kindMissing:
		return c.DeleteAfter, true
	case objectIncomplete:
		return max(c.DeleteAfter, c.KeepAddresses), true
	case filteredOut:
		if c.MaxDeleteShare < 1 && c.DeleteAfter > 0 {
			return filteredRetention, true
		}
		return min(c.DeleteAfter, filteredRetention), true
	case objectUnreadable:
		return 0, c.emptiesZones()
	case zoneJustAdded:
		return zones.Settled + c.DeleteAfter, true
	}
	return 0, false
}

// emptiesZones reports whether the configuration allows to delete all records at once, which is set before a cluster is removed.
func (c *Config) emptiesZones() bool { return c.MaxDeleteShare >= 1 && c.DeleteAfter == 0 }
