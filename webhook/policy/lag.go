package policy

import (
	"cmp"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
)

// This file decides whether external-dns is behind the webhook, or ahead of it.

// whyOutdated returns why the host must be held if external-dns and the webhook have read different versions of its objects. Rules would
// otherwise attribute the former address of one object to another object. A difference between endpoints and claims is not enough evidence,
// because flags of external-dns can change names and targets.
func (r *run) whyOutdated(host string) (why string) {
	mayHaveMissedChanges := r.facts.Interrupted != ""
	if !mayHaveMissedChanges && !claim.AnyChangedRecently(r.facts.Claims) {
		return ""
	}
	for i := range r.reported {
		rc := &r.reported[i]
		labeled, hasLabel := claim.ParseRef(rc.labels[endpoint.ResourceLabelKey])
		isWatched, unreadableReason := r.facts.Claims.Watched(labeled.Kind)
		if !hasLabel || unreadableReason != "" {
			continue
		}

		former, unknown := r.unexplainedInRecord(rc, labeled, host)
		switch {
		case former != "":
			return "external-dns has not read the last change of its objects yet: it still reports " + former
		case unknown != "" && isWatched && mayHaveMissedChanges:
			return "external-dns reports " + unknown + ", and the objects may have changed: " + r.facts.Interrupted
		}
	}
	return ""
}

// unexplainedInRecord looks for something in a reported record that no current claim accounts for: first among its targets, and then the
// object in its label. The results are those of unexplained.
func (r *run) unexplainedInRecord(rc *rec, labeled claim.Ref, host string) (former, unknown string) {
	report := claim.Report{Kind: labeled.Kind, Host: host, SetID: rc.ep.SetIdentifier}
	formerTarget, unknownTarget := r.unexplained(report, rc.targets)
	if labeled.Kind == "service" && r.mayReportLostServiceAddress(host) {
		formerTarget = cmp.Or(formerTarget, unknownTarget)
	}
	// If a template of external-dns gives the object the host, the label is right although the object does not name the host.
	mayBeByTemplate := unknownTarget != "" && r.existsWithoutHost(labeled, host)
	if formerTarget != "" || mayBeByTemplate {
		return formerTarget, unknownTarget
	}

	formerObject, unknownObject := r.unexplained(report, []string{labeled.String()})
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
	if r.facts.Interrupted != "" { // the value can also be that of a change which the webhook has missed
		return false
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
	isHostHeld := r.holdReason != ""
	if !isHostHeld {
		return req.selection == justExcluded
	}
	mayHaveAddress := req.claim.Names(r.name) && !isWithoutAddress(req.claim, r.name)
	return mayHaveAddress || slices.ContainsFunc(r.reported, req.isInLabelOf)
}

// isReportedAfterItsEnd reports whether the object of a record has given up the name, and external-dns has not read that yet.
func (r *run) isReportedAfterItsEnd(record *retention.Record) bool {
	return r.holdReason != "" && !r.gaveUpAt(record.Object.Kind, record).IsZero()
}

// selectionOfReported returns the selection of an object that the filters exclude, and that external-dns reports nevertheless.
func (r *run) selectionOfReported(c *claim.Claim) selection {
	if claim.Deselected(r.facts.Claims, c.Ref) {
		return justExcluded
	}
	return selected
}

// mayBeUnread reports whether an object got its address so recently that external-dns may not have seen the address yet.
func (r *run) mayBeUnread(c *claim.Claim) bool {
	gotAddressAt := claim.IncompleteUntil(r.facts.Claims, c.Ref)
	if gotAddressAt.IsZero() { // not recently
		return false
	}
	if r.reviewed == nil { // only the record under review shows how far external-dns has read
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
func (r *run) gaveUpAt(kind string, record *retention.Record) time.Time {
	return claim.CausedUntil(r.facts.Claims, claim.Report{Kind: kind, Host: record.Name, SetID: record.SetID, Value: record.Object.String()})
}
