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
	if r.facts.Interrupted == "" && !claim.AnyChangedRecently(r.facts.Claims) {
		return ""
	}
	for i := range r.reported {
		rc := &r.reported[i]
		ref, known := claim.ParseRef(rc.labels[endpoint.ResourceLabelKey])
		watched, unreadable := r.facts.Claims.Watched(ref.Kind)
		if !known || unreadable != "" {
			continue
		}

		report := claim.Report{Kind: ref.Kind, Host: host, SetID: rc.ep.SetIdentifier}
		former, unknown := r.unexplained(report, rc.targets)
		if ref.Kind == "service" && claim.LostUnknownAddresses(r.facts.Claims, host) && slices.ContainsFunc(r.requests, r.reportsTargetOf) {
			former = cmp.Or(former, unknown) // no flag has replaced the targets, so the unknown value is probably a lost address
		}
		mayBeByTemplate := unknown != "" && r.existsWithoutHost(ref, host)
		if former == "" && !mayBeByTemplate {
			formerObject, unknownObject := r.unexplained(report, []string{ref.String()})
			former = formerObject
			unknown = cmp.Or(unknown, unknownObject)
		}
		switch {
		case former != "":
			return "external-dns has not read the last change of its objects yet: it still reports " + former
		case unknown != "" && watched && r.facts.Interrupted != "":
			return "external-dns reports " + unknown + ", and the objects may have changed: " + r.facts.Interrupted
		}
	}
	return ""
}

// existsWithoutHost reports whether an object exists, and does not name a host itself.
func (r *run) existsWithoutHost(ref claim.Ref, host string) bool {
	c := r.facts.Claims.ByRef(ref)
	return c != nil && !c.Names(host)
}

// unexplained returns two examples of reported values that no current claim accounts for. former is a value that a claim had until
// recently, and unknown is a value that no claim had recently. Each is "" if there is no such value.
func (r *run) unexplained(report claim.Report, values []string) (former, unknown string) {
	explains := func(req request) bool {
		if req.claim.Causes(report) {
			return true
		}
		if r.facts.Interrupted != "" { // the value can also be that of a change which the webhook has missed
			return false
		}
		mayHaveIt := req.claim.Kind == report.Kind && req.claim.Names(report.Host) && req.mayHaveAnyAddress(report.Host)
		if !mayHaveIt {
			return false
		}
		// A node can have the address that the same Service had as a load balancer. The former address of another Service stays suspect.
		return claim.LostTargets(r.facts.Claims, req.claim.Ref) || !claim.Formerly(r.facts.Claims, report)
	}

	for _, value := range values {
		report.Value = value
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

// mayHaveAnyAddress reports whether the request is a Service whose addresses are those of pods or nodes.
func (req *request) mayHaveAnyAddress(host string) bool {
	return req.claim.Kind == "service" && req.targets == nil && !req.claim.Awaits(host)
}

// isOutdated reports whether external-dns may report another version of an object than the webhook has read.
func (r *run) isOutdated(req *request) bool {
	if r.holdReason == "" {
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

// mayBeUnread reports whether an object got its address so recently that external-dns may not have seen the address yet. external-dns has
// seen it if it has requested the reviewed record since, or if it has noticed a later change of an object of the same kind: that the
// record's object has given up the name, or that another object has got its first address.
func (r *run) mayBeUnread(c *claim.Claim) bool {
	completed := claim.IncompleteUntil(r.facts.Claims, c.Ref)
	if completed.IsZero() {
		return false
	}
	if r.reviewed == nil {
		return true
	}
	noticedChanges := []time.Time{r.reviewed.RequestedAt, r.gaveUpAt(c.Kind, r.reviewed), r.reviewed.Progress.Of(c.Ref)}
	isAfterCompletion := func(at time.Time) bool { return at.After(completed) }
	return !slices.ContainsFunc(noticedChanges, isAfterCompletion)
}

// gaveUpAt returns when the object of a record stopped requesting it, if that was in the last minutes, and the object has this kind.
func (r *run) gaveUpAt(kind string, record *retention.Record) time.Time {
	return claim.CausedUntil(r.facts.Claims, claim.Report{Kind: kind, Host: record.Name, SetID: record.SetID, Value: record.Object.String()})
}
