package deletion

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

// candidate is an existing record that external-dns owns but does not request. It is all RRsets of a Key, whose Type is a
// typeGroup.
type candidate struct {
	Key
	viewZone    zones.ViewZone
	rrsets      []*backend.RRset
	notOwned    error     // why external-dns must not delete the record, although the owner ID is its own; nil: it may
	requestedAt time.Time // when the last Adjust began that requested the record

	pendingDeletion
}

// requestHints is what external-dns's requests show about a record that is missing from them.
type requestHints struct {
	excluded   bool   // the rules exclude the record from the view, or it cannot exist beside a requested record
	notAllowed string // a message that names the addresses that the view does not allow, if they are why the record is excluded
	filter     filter
}

// Cause is why external-dns does not request an existing record.
type Cause int

// The causes.
const (
	ExcludedByRule   Cause = iota // the view must not have the record any more
	NoObjectLeft                  // no object requests the record
	KindMissing                   // like NoObjectLeft, and the CRD of the object is missing. The delay restarts when the CRD is back
	ObjectIncomplete              // an object requests it, but has no usable address, or no Gateway accepts the route
	FilteredOut                   // a complete object requests it, but external-dns does not report that object
	ObjectUnreadable              // the webhook cannot read the objects that may request it
	OtherPublisher                // another program has created it with the same owner ID, or has replaced it; see origin
	ZoneJustAdded                 // its zone joined the view less than zones.Settled ago
)

// findCause returns why external-dns does not request the record, as a Cause and as a message, and the object that still requests the
// record, if any. facts are the watched objects, or nil if the webhook does not watch objects.
func (d *candidate) findCause(
	facts claim.Facts, rules *policy.Policy, objects policy.Parts,
) (why Cause, message string, requestedBy claim.Ref) {
	switch {
	case d.excluded && d.notAllowed != "":
		return ExcludedByRule, d.notAllowed, requestedBy
	case d.excluded:
		return ExcludedByRule, "it is not to be published in this view any more", requestedBy
	case d.notOwned != nil:
		return OtherPublisher, d.notOwned.Error(), requestedBy
	case facts == nil:
		return NoObjectLeft, "external-dns no longer requests it", requestedBy
	}
	publishedFor, known := claim.ParseRef(d.object)
	watched, whyNot := facts.Watched(publishedFor.Kind)
	switch unwatched := known && !watched; {
	case unwatched && whyNot == claim.NotWanted && (d.filter == missingSource || d.filter == emptyLabelFilter):
		return FilteredOut, fmt.Sprintf("cannot check whether %s still requests it, because kubernetes.kinds does not include its kind, "+
			"and external-dns reports no object of that kind: add the kind there, or its --source to external-dns", publishedFor), publishedFor
	case unwatched && whyNot != "" && whyNot != claim.NotWanted:
		return ObjectUnreadable, fmt.Sprintf("cannot check whether %s still requests it: %s", publishedFor, whyNot), requestedBy
	case unwatched && slices.Contains(claim.Kinds(), publishedFor.Kind),
		unwatched && slices.Contains(claim.OptionalKinds(), publishedFor.Kind) && rules.IncludesWithoutAddress():
		why = KindMissing
	default:
		why = NoObjectLeft
	}
	claims := facts.ByHost(d.Name)
	object := facts.ByRef(publishedFor)
	// The host names of a Route can come from a listener, and the host names of other objects from a template of external-dns.
	mayHaveMoreHosts := object != nil && (object.Pending || slices.Contains(object.Unserved, ""))
	if mayHaveMoreHosts {
		claims = append(slices.Clip(claims), object)
	}
	for _, c := range claims {
		own := !known || c.Ref == publishedFor
		exclusion := objects.Excludes(d.View, c, d.Name)
		switch {
		case exclusion == policy.ExcludedByRule && known && own && d.hasTargetOf(c):
			return ExcludedByRule, "it is not to be published in this view any more", claim.Ref{}
		case exclusion == policy.ExcludedByRule, exclusion == policy.ExcludedByFilter && !own:
		case exclusion == policy.ExcludedByFilter && !known && d.owner != "" && !d.hasTargetOf(c): // such as the record of a pod
		case exclusion == policy.ExcludedByNames && known && c.Namespace != publishedFor.Namespace:
		case d.isCompleteIn(c) && d.hasOtherSetIDsIn(c):
		case d.isCompleteIn(c) && exclusion == policy.AwaitsGateway:
			why, requestedBy = ObjectIncomplete, c.Ref
			message = fmt.Sprintf("%s requests the name, but its Gateway for this view has no address, or does not accept it. "+
				"Check the status of both", c.Ref)
		case d.isCompleteIn(c) && exclusion == policy.NotExcluded && d.mayBeUnread(facts, c, publishedFor):
			why, requestedBy = ObjectIncomplete, c.Ref
			message = fmt.Sprintf("%s requests the name and has just got its address, but external-dns does not report it yet", c.Ref)
		case d.isCompleteIn(c):
			if !own {
				continue // only the external-dns that reads this other object can request the name for it
			}
			return FilteredOut, fmt.Sprintf("%s requests the name, but external-dns does not report the object. Probable cause: %s",
				c.Ref, d.filter), c.Ref
		case d.Type != "" || c.OnlyBeside(d.Name):
		case exclusion == policy.ExcludedByFilter && c.Names(d.Name):
			if why != ObjectIncomplete {
				why, requestedBy = FilteredOut, c.Ref
				message = fmt.Sprintf("%s requests the name and has no address, but %s excludes it", c.Ref, rules.FilteredBy(c, d.Name))
			}
		case c.Names(d.Name):
			why, requestedBy = ObjectIncomplete, c.Ref
			message = fmt.Sprintf("%s requests the name but has no usable address. %s", c.Ref, adviceWithoutAddress(c))
		case c.Ref == publishedFor && c.Pending:
			why, requestedBy = ObjectIncomplete, c.Ref
			message = fmt.Sprintf("%s may request the name, and has no address now", c.Ref)
		case c.Wants(d.Name) || c.Ref == publishedFor && mayHaveMoreHosts:
			why, requestedBy = ObjectIncomplete, c.Ref
			message = fmt.Sprintf("%s requests the name, but no Gateway accepts the route. Check the route's Accepted condition", c.Ref)
		}
	}
	return why, cmp.Or(message, "neither external-dns nor a known object requests it"), requestedBy
}

// CauseOf returns why external-dns does not request a host that has no pending deletion: the cause, a message for users, and the object
// that requests the host, if there is one. emptying is true if external-dns requests nothing, because its zones are being emptied.
func CauseOf(view, host string, facts claim.Facts, rules *policy.Policy, emptying bool) (Cause, string, claim.Ref) {
	d := &candidate{Key: Key{View: view, Name: host}}
	if emptying {
		d.filter = emptyLabelFilter
	}
	return d.findCause(facts, rules, rules.InParts(policy.Facts{}))
}

// mayBeUnread reports whether an object got its address so recently that external-dns may not have seen the address yet. external-dns has
// seen it if it has requested the record since, or if it has noticed a later change of an object of the same kind: that publishedFor has
// given up the name.
func (d *candidate) mayBeUnread(facts claim.Facts, c *claim.Claim, publishedFor claim.Ref) bool {
	completed := claim.IncompleteUntil(facts, c.Ref)
	givenUp := claim.CausedUntil(facts, claim.Report{Kind: c.Kind, Host: d.Name, SetID: d.SetID, Value: publishedFor.String()})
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
func (d *candidate) hasTargetOf(c *claim.Claim) bool {
	return slices.ContainsFunc(d.rrsets, func(r *backend.RRset) bool {
		return slices.ContainsFunc(r.Values, func(value string) bool { return slices.Contains(c.TargetsOf(d.Name), value) })
	})
}

// isCompleteIn reports whether an object requests the record and has its values.
func (d *candidate) isCompleteIn(c *claim.Claim) bool {
	if d.Type == "" {
		return c.Names(d.Name) && len(c.TargetsOf(d.Name)) > 0
	}
	return slices.ContainsFunc(c.Others[d.Name], func(record string) bool { return strings.HasPrefix(record, d.Type+" ") })
}

// hasOtherSetIDsIn reports whether an object only requests the name with set identifiers that the record does not have.
func (d *candidate) hasOtherSetIDsIn(c *claim.Claim) bool {
	return d.SetID != "" && !slices.ContainsFunc(c.SetIDsOf(d.Name), func(id string) bool {
		return id == "" || id == d.SetID || id == policy.SetID(d.View, d.SetID) // "": its annotation may have an unknown prefix
	})
}
