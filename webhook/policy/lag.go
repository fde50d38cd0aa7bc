package policy

import (
	"cmp"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
)

// This file decides whether external-dns is behind the webhook, or ahead of it. Both watch the same objects, each on its own. The
// webhook's version of an object is its claim. external-dns's version only shows in the records that it reports: in their targets, and in
// their resource label, which names an object.
//
// A reported value that no current claim accounts for is one of two things:
//   - former: a claim had it until a few minutes ago, so external-dns is behind.
//   - unknown: no claim had it recently. Either external-dns is ahead, or the value comes from elsewhere, such as one of its flags.

// whyOutdated returns why the host must be held if external-dns and the webhook have read different versions of its objects. Rules would
// otherwise attribute the former address of one object to another object. A difference between endpoints and claims is not enough evidence,
// because flags of external-dns can change names and targets.
func (r *run) whyOutdated(host string) (why string) {
	mayHaveMissedChanges := r.facts.Interrupted != ""
	if !mayHaveMissedChanges && !claim.AnyChangedRecently(r.facts.Claims) {
		return ""
	}
	for i := range r.reported {
		record := &r.reported[i]
		objectInLabel, hasLabel := claim.ParseRef(record.labels[endpoint.ResourceLabelKey])
		isWatched, unreadableReason := r.facts.Claims.Watched(objectInLabel.Kind)
		if !hasLabel || unreadableReason != "" {
			continue
		}

		former, unknown := r.unexplainedInRecord(record, objectInLabel, host)
		switch {
		case former != "":
			return "external-dns has not read the last change of its objects yet: it still reports " + former
		case unknown != "" && isWatched && mayHaveMissedChanges:
			return "external-dns reports " + unknown + ", and the objects may have changed: " + r.facts.Interrupted
		}
	}
	return ""
}

// unexplainedInRecord returns a former and an unknown value of a reported record, each "" if there is none. It checks the record's targets
// first, and then the object in its label.
func (r *run) unexplainedInRecord(record *rec, objectInLabel claim.Ref, host string) (former, unknown string) {
	report := claim.Report{Kind: objectInLabel.Kind, Host: host, SetID: record.ep.SetIdentifier}
	formerTarget, unknownTarget := r.unexplained(report, record.targets)
	if objectInLabel.Kind == "service" && r.mayReportLostServiceAddress(host) {
		formerTarget = cmp.Or(formerTarget, unknownTarget)
	}

	// With --fqdn-template, external-dns reports a host for an object that does not name it. The label then proves nothing.
	mayBeByTemplate := unknownTarget != "" && r.existsWithoutHost(objectInLabel, host)
	if formerTarget != "" || mayBeByTemplate {
		return formerTarget, unknownTarget
	}

	formerObject, unknownObject := r.unexplained(report, []string{objectInLabel.String()})
	return formerObject, cmp.Or(unknownTarget, unknownObject)
}

// mayReportLostServiceAddress reports whether an unknown target is probably a former one: a Service with the addresses of nodes or pods,
// which the webhook never knows, has just given up the host.
func (r *run) mayReportLostServiceAddress(host string) bool {
	if !claim.LostUnknownAddresses(r.facts.Claims, host) {
		return false
	}
	// If external-dns reports the own target of an object, none of its flags has replaced the targets by unknown ones.
	return slices.ContainsFunc(r.requests, r.reportsTargetOf)
}

// existsWithoutHost reports whether an object exists, and does not name a host itself.
func (r *run) existsWithoutHost(ref claim.Ref, host string) bool {
	c := r.facts.Claims.ByRef(ref)
	return c != nil && !c.Names(host)
}

// unexplained returns two examples of reported values that no current claim accounts for. former is a value that a claim had until
// recently, and unknown is a value that no claim had recently. Each is "" if there is no such value.
func (r *run) unexplained(report claim.Report, values []string) (former, unknown string) {
	for _, value := range values {
		report.Value = value
		explains := func(req request) bool { return r.accountsFor(&req, report) }
		switch {
		case slices.ContainsFunc(r.requests, explains):
			continue
		case claim.Formerly(r.facts.Claims, report):
			former = report.Value
		default:
			unknown = report.Value
		}
	}
	return former, unknown
}

// accountsFor reports whether the current version of a request's object can be why external-dns reports a value.
func (r *run) accountsFor(req *request, report claim.Report) bool {
	if req.claim.Causes(report) {
		return true
	}

	// The claim does not have the value. But a headless or NodePort Service has the addresses of pods or nodes, which are in no claim. So it
	// accounts for any value that has no other possible origin.
	if mayHaveMissedChanges := r.facts.Interrupted != ""; mayHaveMissedChanges {
		return false // the value can come from such a change
	}
	mayBeOfItsPodsOrNodes := req.claim.Kind == report.Kind && req.claim.Names(report.Host) && req.mayHaveAnyAddress(report.Host)
	if !mayBeOfItsPodsOrNodes {
		return false
	}
	if claim.LostTargets(r.facts.Claims, req.claim.Ref) {
		return true // a node can have the address that the same Service had as a load balancer
	}
	isFormerValueOfAnother := claim.Formerly(r.facts.Claims, report)
	return !isFormerValueOfAnother
}

// mayHaveAnyAddress reports whether the request is a Service whose addresses are those of pods or nodes.
func (req *request) mayHaveAnyAddress(host string) bool {
	return req.claim.Kind == "service" && req.targets == nil && !req.claim.Awaits(host)
}

// isOutdated reports whether external-dns may report another version of an object than the webhook has read.
func (r *run) isOutdated(req *request) bool {
	isHostHeld := r.holdReason != "" // for example, because of whyOutdated
	if !isHostHeld {
		return req.selection == justExcluded // external-dns still reports the version that the filters selected
	}
	// Any object that can contribute to the records of a held host may be the one whose versions differ.
	mayHaveAddress := req.claim.Names(r.name) && !isWithoutAddress(req.claim, r.name)
	return mayHaveAddress || slices.ContainsFunc(r.reported, req.isInLabelOf)
}

// isReportedAfterItsEnd reports whether the object of a record has given up the name, and external-dns has not read that yet.
func (r *run) isReportedAfterItsEnd(record *retention.Record) bool {
	isHostHeld := r.holdReason != ""
	return isHostHeld && !r.gaveUpAt(record.Object.Kind, record).IsZero()
}

// selectionOfReported returns the selection of an object that the filters exclude, and that external-dns reports nevertheless.
func (r *run) selectionOfReported(c *claim.Claim) selection {
	if claim.Deselected(r.facts.Claims, c.Ref) {
		return justExcluded // the filters selected it until recently, so external-dns is behind
	}
	return selected // external-dns evidently has other filters than the webhook assumes
}

// mayBeUnread reports whether an object got its address so recently that external-dns may not have seen the address yet.
func (r *run) mayBeUnread(c *claim.Claim) bool {
	gotAddressAt := claim.IncompleteUntil(r.facts.Claims, c.Ref)
	if gotAddressAt.IsZero() { // not recently
		return false
	}
	// Only the existing record that is passed to Review shows how far external-dns has read. Adjust has no such record.
	if r.reviewed == nil {
		return true
	}
	// external-dns has seen the address if it has noticed anything later.
	noticed := []time.Time{
		r.reviewed.RequestedAt,         // it has requested the record
		r.gaveUpAt(c.Kind, r.reviewed), // the record's object, of the same kind, has given up the name
		r.reviewed.Progress.Of(c.Ref),  // another object of the same kind has got its first address
	}
	isLater := func(at time.Time) bool { return at.After(gotAddressAt) }
	return !slices.ContainsFunc(noticed, isLater)
}

// gaveUpAt returns when the object of a record stopped requesting it, if that was in the last minutes, and the object has this kind.
// Otherwise it returns the zero time.
func (r *run) gaveUpAt(kind string, record *retention.Record) time.Time {
	return claim.CausedUntil(r.facts.Claims, claim.Report{Kind: kind, Host: record.Name, SetID: record.SetID, Value: record.Object.String()})
}
