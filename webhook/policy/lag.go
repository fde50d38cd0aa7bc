package policy

import (
	"cmp"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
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
func (h *host) whyOutdated() (why string) {
	mayHaveMissedChanges := h.run.facts.Interrupted != ""
	if !mayHaveMissedChanges && !claim.ChangedRecently(h.run.facts.Claims, h.name) {
		return ""
	}
	for i := range h.reported {
		record := &h.reported[i]
		objectInLabel, hasLabel := claim.ParseRef(record.labels[endpoint.ResourceLabelKey])
		isWatched, unreadableReason := h.run.facts.Claims.Watched(objectInLabel.Kind)
		if !hasLabel || unreadableReason != "" {
			continue
		}

		former, unknown := h.unexplainedInRecord(record, objectInLabel)
		switch {
		case former != "":
			return "external-dns has not read the last change of its objects yet: it still reports " + former
		case unknown != "" && isWatched && mayHaveMissedChanges:
			return "external-dns reports " + unknown + ", and the objects may have changed: " + h.run.facts.Interrupted
		}
	}
	return ""
}

// unexplainedInRecord returns a former and an unknown value of a reported record, each "" if there is none. It checks the record's targets
// first, and then the object in its label.
func (h *host) unexplainedInRecord(record *rec, objectInLabel claim.Ref) (former, unknown string) {
	report := claim.Report{Kind: objectInLabel.Kind, Host: h.name, SetID: record.ep.SetIdentifier}
	formerTarget, unknownTarget := h.unexplained(report, record.targets)
	if objectInLabel.Kind == "service" && h.mayReportLostServiceAddress() {
		formerTarget = cmp.Or(formerTarget, unknownTarget)
	}

	// With --fqdn-template, external-dns reports a host for an object that does not name it. The label then proves nothing.
	mayBeByTemplate := unknownTarget != "" && h.run.existsWithoutHost(objectInLabel, h.name)
	if formerTarget != "" || mayBeByTemplate {
		return formerTarget, unknownTarget
	}

	formerObject, unknownObject := h.unexplained(report, []string{objectInLabel.String()})
	return formerObject, cmp.Or(unknownTarget, unknownObject)
}

// mayReportLostServiceAddress reports whether an unknown target is probably a former one: a Service with the addresses of nodes or pods,
// which the webhook never knows, has just given up the host.
func (h *host) mayReportLostServiceAddress() bool {
	if !claim.LostUnknownAddresses(h.run.facts.Claims, h.name) {
		return false
	}
	// If external-dns reports the own target of an object, none of its flags has replaced the targets by unknown ones.
	return slices.ContainsFunc(h.requests, h.reportsTargetOf)
}

// existsWithoutHost reports whether an object exists, and does not name a host itself.
func (r *run) existsWithoutHost(ref claim.Ref, host string) bool {
	c := r.facts.Claims.ByRef(ref)
	return c != nil && !c.Names(host)
}

// unexplained returns two examples of reported values that no current claim accounts for. former is a value that a claim had until
// recently, and unknown is a value that no claim had recently. Each is "" if there is no such value.
func (h *host) unexplained(report claim.Report, values []string) (former, unknown string) {
	for _, value := range values {
		report.Value = value
		explains := func(req request) bool { return h.accountsFor(&req, report) }
		switch {
		case slices.ContainsFunc(h.requests, explains):
			continue
		case claim.Formerly(h.run.facts.Claims, report):
			former = report.Value
		default:
			unknown = report.Value
		}
	}
	return former, unknown
}

// accountsFor reports whether the current version of a request's object can be why external-dns reports a value.
func (h *host) accountsFor(req *request, report claim.Report) bool {
	if req.claim.Causes(report) {
		return true
	}

	// The claim does not have the value. But a headless or NodePort Service has the addresses of pods or nodes, which are in no claim. So it
	// accounts for any value that has no other possible origin.
	if h.run.facts.Interrupted != "" {
		return false // the value can come from a change that the webhook has missed
	}
	mayBeOfItsPodsOrNodes := req.claim.Kind == report.Kind && req.claim.Names(report.Host) && req.mayHaveAnyAddress(report.Host)
	if !mayBeOfItsPodsOrNodes {
		return false
	}
	if claim.LostTargets(h.run.facts.Claims, req.claim.Ref) {
		return true // a node can have the address that the same Service had as a load balancer
	}
	return !claim.Formerly(h.run.facts.Claims, report)
}

// mayHaveAnyAddress reports whether the request is a Service whose addresses are those of pods or nodes.
func (req *request) mayHaveAnyAddress(host string) bool {
	return req.claim.Kind == "service" && req.targets == nil && !req.claim.Awaits(host)
}

// isOutdated reports whether external-dns may report another version of an object than the webhook has read.
func (h *host) isOutdated(req *request) bool {
	if h.holdReason == "" {
		return req.selection == justExcluded // external-dns still reports the version that the filters selected
	}
	// Any object that can contribute to the records of a held host may be the one whose versions differ.
	mayHaveAddress := req.claim.Names(h.name) && !isWithoutAddress(req.claim, h.name)
	return mayHaveAddress || slices.ContainsFunc(h.reported, req.isInLabelOf)
}

// isAheadWith reports whether external-dns has read the address in a record before the webhook: no object of its kind has one yet.
func (h *host) isAheadWith(record rec) bool {
	objectInLabel, hasLabel := claim.ParseRef(record.labels[endpoint.ResourceLabelKey])
	mayHaveAddress := func(req request) bool {
		return req.claim.MergedWith(objectInLabel.Kind) && !req.hasNoAddressYet(h.name)
	}
	return hasLabel && record.isAddressOrCNAME() && !slices.ContainsFunc(h.requests, mayHaveAddress)
}

// hasNoAddressYet reports whether the webhook's version of an object waits for a load balancer or a Gateway.
func (req *request) hasNoAddressYet(host string) bool {
	return !req.isUnreadable() && (req.claim.Awaits(host) || isUnserved(req.claim, host))
}

// isReportedAfterItsEnd reports whether the object of a record has given up the name, and external-dns has not read that yet.
func (rv *review) isReportedAfterItsEnd() bool {
	return rv.host.holdReason != "" && !rv.host.run.gaveUpAt(rv.record.Object.Kind, rv.record).IsZero()
}

// selectionOfReported returns the selection of an object that the filters exclude, and that external-dns reports nevertheless.
func (r *run) selectionOfReported(c *claim.Claim) selection {
	if claim.Deselected(r.facts.Claims, c.Ref) {
		return justExcluded // the filters selected it until recently, so external-dns is behind
	}
	return selected // external-dns evidently has other filters than the webhook assumes
}

// mayBeUnread reports whether an object got its address so recently that external-dns may not have seen the address yet.
func (h *host) mayBeUnread(c *claim.Claim) bool {
	gotAddressAt := claim.IncompleteUntil(h.run.facts.Claims, c.Ref)
	return !gotAddressAt.IsZero() && !h.noticed(c).After(gotAddressAt) // it has seen the address if it has noticed anything later
}

// noticedAt returns the time of the latest event that shows how far external-dns has read the objects of a claim's kind.
type noticedAt func(*claim.Claim) time.Time

// nothingNoticed is the noticedAt of a caller that knows no such event.
func nothingNoticed(*claim.Claim) time.Time { return time.Time{} }

// noticedBy returns the noticedAt that follows from an existing record.
func (r *run) noticedBy(record *retention.Record) noticedAt {
	return func(c *claim.Claim) time.Time {
		return slices.MaxFunc([]time.Time{
			record.RequestedAt,         // external-dns has requested the record
			r.gaveUpAt(c.Kind, record), // the record's object, of the same kind, has given up the name
			record.Progress.Of(c.Ref),  // another object of the same kind has got its first address
		}, time.Time.Compare)
	}
}

// gaveUpAt returns when the object of a record stopped requesting it, if that was in the last minutes, and the object has this kind.
// Otherwise it returns the zero time.
func (r *run) gaveUpAt(kind string, record *retention.Record) time.Time {
	return claim.CausedUntil(r.facts.Claims, claim.Report{Kind: kind, Host: record.Name, SetID: record.SetID, Value: record.Object.String()})
}
