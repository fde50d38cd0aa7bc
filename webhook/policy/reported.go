package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
)

// external-dns merges the endpoints of several objects into one record (rec), whose resource label names only one of them. Rules apply to
// single objects, so this file finds out to which object each reported address belongs. A claim is an object as the webhook has read it,
// and host.requests has one request for each claim of the host. An address is unclaimed if it is not among the targets of a claim,
// such as a node address that external-dns reports for a NodePort Service. The kind "crd" is a DNSEndpoint.

// attributeUnclaimed finds the reported addresses that no claim has, and adds them to request.unclaimed of each request that they may
// belong to.
func (h *host) attributeUnclaimed() {
	for i := range h.reported {
		record := &h.reported[i]
		if !record.isAddressOrCNAME() {
			continue
		}
		unclaimed := h.unclaimedIn(record, record.kindInLabel())
		if len(unclaimed) == 0 {
			continue
		}
		if h.hasReplacedTargets(record) {
			h.attributeReplaced(unclaimed)
		} else {
			h.attributeByLabel(record, unclaimed)
		}
	}
}

// attributeReplaced attributes addresses from --force-default-targets to every object that may have an address. The kind in the label
// does not matter: the endpoints of all kinds are then equal, and external-dns reports only one of them.
func (h *host) attributeReplaced(unclaimed []string) {
	for i := range h.requests {
		if req := &h.requests[i]; !isWithoutAddress(req.claim, h.name) {
			req.unclaimed = append(req.unclaimed, unclaimed...)
		}
	}
}

// attributeByLabel attributes the unclaimed addresses of a record to objects of the kind in its label, because external-dns only merges
// endpoints of one kind.
func (h *host) attributeByLabel(record *rec, unclaimed []string) {
	kind := record.kindInLabel()
	// A record without a label belongs to the anonymous request, which stands for an unknown object. If there is none, any object may have it.
	isUnlabeled := record.labels[endpoint.ResourceLabelKey] == ""
	isAnonymous := func(req request) bool { return req.claim.Kind == "" }
	mayBeOfAnyKind := isUnlabeled && !slices.ContainsFunc(h.requests, isAnonymous)

	// An object can account for the addresses in two ways: its own addresses are unknown, or external-dns has resolved its host name.
	someObjectHasUnknownAddresses := slices.ContainsFunc(h.requests, func(req request) bool {
		return req.claim.Kind == kind && h.hasUnknownAddresses(&req)
	})
	labeledObjectIsResolved := slices.ContainsFunc(h.requests, func(req request) bool {
		return req.isInLabelOf(*record) && req.isResolvedIn(h.reported)
	})
	areAccountedFor := someObjectHasUnknownAddresses || labeledObjectIsResolved

	for i := range h.requests {
		req := &h.requests[i]
		if !req.claim.MergedWith(kind) && !mayBeOfAnyKind {
			continue
		}
		if areAccountedFor && isWithoutAddress(req.claim, h.name) {
			continue // another object explains the addresses, and this one has none
		}
		if someObjectHasUnknownAddresses && h.reportsTargetOf(*req) {
			continue // another object explains the addresses, and this one is reported with its known targets
		}
		req.unclaimed = append(req.unclaimed, unclaimed...)
	}
}

// hasReplacedTargets reports whether a record has other addresses than its objects, as with --force-default-targets. Such a record can also
// represent objects of other kinds.
func (h *host) hasReplacedTargets(record *rec) bool {
	kind := record.kindInLabel()
	isReplaced := func(req request) bool {
		// A DNSEndpoint without targets can only have the default ones, so it does not matter which DNSEndpoint the label names.
		isItsRecord := req.isInLabelOf(*record)
		if !isItsRecord && kind == "crd" {
			isItsRecord = req.claim.Kind == kind && !h.reportsTargetOf(req)
		}
		// If a load balancer has only host names, external-dns may report their addresses. That is no replacement.
		mayBeResolved := kind == "service" && !slices.ContainsFunc(req.targets, isAddress)
		return isItsRecord && req.targets != nil && !mayBeResolved
	}
	areAllUnclaimed := len(h.unclaimedIn(record, kind)) == len(record.targets)
	return areAllUnclaimed && slices.ContainsFunc(h.requests, isReplaced)
}

// reportsTargetOf reports whether external-dns reports one of the object's own targets.
func (h *host) reportsTargetOf(req request) bool {
	return slices.ContainsFunc(req.targets, func(target string) bool { return hasTarget(h.recs, target) })
}

// hasUnknownAddresses reports whether external-dns takes the addresses of an object from pods, nodes or its flags.
func (h *host) hasUnknownAddresses(req *request) bool {
	// A DNSEndpoint without targets gets --default-targets, unless it only requests records such as TXT or MX.
	getsDefaultTargets := req.claim.Kind == "crd" && req.targets == nil && !req.claim.OnlyBeside(h.name)
	return getsDefaultTargets || req.mayHaveAnyAddress(h.name)
}

// isWithoutAddress reports whether it is certain that an object has no address for a host.
func isWithoutAddress(c *claim.Claim, host string) bool {
	isServedWithoutAddress := c.LacksAddress(host) || claim.Source(c.Kind) == "traefik-proxy" // Traefik's routers have no status
	if !c.Names(host) || len(c.TargetsOf(host)) > 0 {
		return false
	}
	return c.Pending || isServedWithoutAddress
}

// hasAnonymousAddress reports whether an address has no label, and no claim has it. external-dns's --source=pod sets no labels.
func (h *host) hasAnonymousAddress() bool {
	return slices.ContainsFunc(h.reported, func(record rec) bool {
		return record.isAddressOrCNAME() && record.labels[endpoint.ResourceLabelKey] == "" && len(h.unclaimedIn(&record, anyKind)) > 0
	})
}

// anyKind selects the claims of all kinds.
const anyKind = ""

// unclaimedIn returns the targets of a record that no claim of the kind has; "" is any kind. external-dns can resolve the host names of
// load balancers, or take addresses from pods, nodes and its flags.
func (h *host) unclaimedIn(record *rec, kind string) (targets []string) {
	for _, t := range record.targets {
		hasThisTarget := func(req request) bool {
			isOfKind := kind == anyKind || req.claim.MergedWith(kind)
			return isOfKind && slices.Contains(req.targets, t)
		}
		if !slices.ContainsFunc(h.requests, hasThisTarget) {
			targets = append(targets, t)
		}
	}
	return targets
}

// removeFiltered removes the requests of objects that the filters of external-dns exclude. An object stays if external-dns evidently
// reports it, because the configuration may differ from the flags.
func (h *host) removeFiltered() {
	filtered := func(req request) bool { return req.selection == notSelected }
	if !slices.ContainsFunc(h.requests, filtered) {
		return
	}
	// All filtered requests are removed first, so that isEvidentIn compares each of them only with the selected ones.
	all := slices.Clone(h.requests)
	h.requests = slices.DeleteFunc(h.requests, filtered)
	var evident []request
	for _, req := range all {
		provesRequest := func(record rec) bool { return h.isEvidentIn(&req, &record) }
		if filtered(req) && slices.ContainsFunc(h.reported, provesRequest) {
			req.selection = h.run.selectionOfReported(req.claim)
			evident = append(evident, req)
		}
	}
	h.requests = append(h.requests, evident...)
}

// isEvidentIn reports whether a record proves that external-dns reports the request's object: the record's label names the object, or the
// record has a value of the object that no request in host.requests accounts for.
func (h *host) isEvidentIn(req *request, record *rec) bool {
	if req.isInLabelOf(*record) {
		return true
	}
	return slices.ContainsFunc(record.targets, func(value string) bool {
		report := claim.Report{Kind: record.kindInLabel(), Host: h.name, SetID: record.ep.SetIdentifier, Value: value}
		causesReport := func(other request) bool { return other.claim.Causes(report) }
		return req.claim.Causes(report) && !slices.ContainsFunc(h.requests, causesReport)
	})
}
