package policy

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// classify returns the state of an object for the host. All later steps use this state, and do not derive their own.
// The first match counts: an object that is excluded, requests no address or is outdated must not count as reported.
func (h *host) classify(req *request) retention.State {
	c, host := req.claim, h.name
	switch {
	case req.isLabelOnly(): // the webhook has not read the object
		return h.classifyByLabel(req)
	case req.selection == notSelected:
		return retention.FilteredOut
	case c.OnlyBeside(host): // it requests records such as MX or TXT, but no address
		return retention.OnlyOtherRecords
	case h.isOutdated(req):
		return retention.Outdated
	case h.reportsAddressOf(req):
		return retention.Reported
	case isUnserved(c, host):
		return classifyUnserved(c)
	case req.targets != nil:
		return h.classifyUnreportedAddress(req)
	case c.Pending:
		return retention.AwaitsAddress
	case c.LacksAddress(host), claim.Source(c.Kind) == "traefik-proxy": // the routers of Traefik never get an address
		return retention.WithoutAddress
	}
	return retention.AddressUnknown
}

// classifyUnserved returns the state of a route for which no Gateway serves the host.
func classifyUnserved(c *claim.Claim) retention.State {
	isGatewayUnreadable := c.Unknown != "" && !c.Unconfirmed // an unconfirmed Gateway probably does not exist
	if isGatewayUnreadable {
		return retention.Unreadable
	}
	return retention.AwaitsGateway
}

// classifyUnreportedAddress returns the state of an object that has an address, which external-dns does not report.
// The object only counts as omitted if no temporary cause explains this.
func (h *host) classifyUnreportedAddress(req *request) retention.State {
	switch {
	case req.awaitsGateway(): // the awaited Gateway may be the only one that external-dns reads
		return retention.AwaitsGateway
	case h.mayBeUnread(req.claim):
		return retention.NotReportedYet
	}
	return retention.Omitted
}

// classifyByLabel returns the state of an object that is only known from the label of an endpoint, or from an ownership record.
func (h *host) classifyByLabel(req *request) retention.State {
	isAnonymous := req.claim.Kind == "" // there is no object to look for in the labels
	switch {
	case isAnonymous || slices.ContainsFunc(h.reported, req.isInLabelOf):
		return h.classifyReportedLabel(req)
	case req.missingReason == claim.NotWanted: // kubernetes.kinds excludes its kind, so this is no failure to read it
		return retention.Omitted
	case req.missing == objectMissing:
		return retention.Unreadable
	}
	return retention.KindMissing
}

// classifyReportedLabel returns the state of an object that external-dns reports, and that the webhook has not read.
func (h *host) classifyReportedLabel(req *request) retention.State {
	// external-dns only merges endpoints of one kind, so an address with the label of another kind is not the object's.
	mayBeItsAddress := func(rc rec) bool { return rc.isAddressOrCNAME() && req.claim.MergedWith(rc.kindInLabel()) }
	sharesHost := len(h.requests) > 1
	switch {
	case sharesHost && !slices.ContainsFunc(h.reported, mayBeItsAddress):
		return retention.OnlyOtherRecords
	case h.holdReason != "":
		return retention.Outdated
	}
	return retention.Reported
}

// classifyForType returns the state of an object for a record such as TXT, which does not depend on its address.
func (h *host) classifyForType(req *request, typ string) retention.State {
	isOfType := func(rc rec) bool { return rc.typ == typ }
	isUnreadAndUnreported := req.isLabelOnly() && req.isAbsent()
	switch {
	case isUnreadAndUnreported, req.state == retention.FilteredOut: // these states are about the whole object, not only its address
		return req.state
	case req.isLabelOnly(), slices.ContainsFunc(h.reported, isOfType):
		return retention.Reported
	case whyInvalid(req.claim, h.name, typ) != "":
		return retention.Invalid
	}
	return retention.Omitted
}

// whyInvalid returns why external-dns omits the values that an object has for a record such as SRV, or "" if they are valid.
func whyInvalid(c *claim.Claim, host, typ string) string {
	for _, value := range otherValues(c, host, typ) {
		if why := recordvalue.WhyInvalid(typ, value); why != "" {
			return why
		}
	}
	return ""
}

// reportsAddressOf reports whether one of the addresses that external-dns reports may be the object's.
func (h *host) reportsAddressOf(req *request) bool {
	// unclaimed are reported addresses that no known object has, and that may be those of this object.
	if len(req.unclaimed) > 0 {
		return true
	}
	if req.claim.Names(h.name) {
		return slices.ContainsFunc(h.reported, func(rc rec) bool { return rc.isAddressOrCNAME() && req.appearsIn(rc) })
	}
	// The object does not name the host. Having the same address does not show that it requests the host, so only the label counts.
	return slices.ContainsFunc(h.reported, func(rc rec) bool { return rc.isAddressOrCNAME() && req.isInLabelOf(rc) })
}

// isUnserved reports whether a route may request the host, but no Gateway serves it. The route can have the host from a listener.
func isUnserved(c *claim.Claim, host string) bool {
	if len(c.Unserved) == 0 || c.Names(host) {
		return false
	}
	const hostsOfListeners = "" // the entry of a route without host names of its own
	return c.Wants(host) || slices.Contains(c.Unserved, hostsOfListeners)
}

// isAbsent reports whether it is certain that none of the addresses that external-dns reports is the object's.
func (req *request) isAbsent() bool {
	switch req.state {
	case retention.Reported, retention.Outdated, retention.AddressUnknown, retention.OnlyOtherRecords:
		return false
	}
	return true
}

// hasOnlyOtherRecords reports whether the object requests no address for the host.
func (req *request) hasOnlyOtherRecords() bool { return req.state == retention.OnlyOtherRecords }

// isBesideAddress reports whether the object only adds records to a host whose address another object requests.
func (h *host) isBesideAddress(req *request) bool {
	requestsAddress := func(other request) bool { return !other.refused && !other.hasOnlyOtherRecords() }
	return req.hasOnlyOtherRecords() && !req.refused && slices.ContainsFunc(h.requests, requestsAddress)
}
