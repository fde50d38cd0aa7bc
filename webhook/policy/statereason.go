package policy

import (
	"fmt"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// stateReason returns for users why external-dns does not request a record for an object in a state, or "" if the state is not the reason.
func (req *requestInView) stateReason(state retention.State, record *retention.Record) string {
	c := req.claim
	switch state {
	case retention.Unreadable:
		return retention.Uncheckable(c.Ref, req.missingReason)
	case retention.KindMissing:
		return record.Unrequested
	case retention.Omitted, retention.FilteredOut:
		return req.omissionReason(record)
	case retention.Invalid:
		return fmt.Sprintf("external-dns omits %s: %s. The existing record is kept", c.Ref, whyInvalid(c, req.host.name, record.Type))
	case retention.NotReportedYet:
		return fmt.Sprintf("%s requests the name and has just got its address, but external-dns does not report it yet", c.Ref)
	case retention.AwaitsGateway:
		if c.Names(req.host.name) {
			return req.unknownReason()
		}
		reason := fmt.Sprintf("%s requests the name, but no Gateway accepts the route", c.Ref)
		if len(req.awaited) > 0 {
			return reason + ": " + req.awaitedReason()
		}
		return reason + ". Check the route's Accepted condition, and whether its Gateways exist"
	case retention.AwaitsAddress, retention.AddressUnknown, retention.WithoutAddress:
		if !c.Names(req.host.name) {
			return fmt.Sprintf("%s may request the name, and has no address now", c.Ref)
		}
		return fmt.Sprintf("%s requests the name but has no usable address. %s", c.Ref, req.host.run.policy.AdviceWithoutAddress(c))
	}
	return ""
}

func (req *requestInView) omissionReason(record *retention.Record) string {
	c := req.claim
	switch {
	case req.isLabelOnly():
		return fmt.Sprintf("cannot check whether %s still requests it, because kubernetes.kinds does not include its kind, "+
			"and external-dns reports no object of that kind: add the kind there, or its --source to external-dns", c.Ref)
	case req.targets == nil && record.Type == addressTypes:
		return fmt.Sprintf("%s requests the name and has no address, but %s excludes it", c.Ref,
			req.host.run.policy.FilteredBy(c, req.host.name))
	}
	return fmt.Sprintf("%s requests the name, but external-dns does not report the object. Probable cause: %s", c.Ref, record.Filter)
}

// AdviceWithoutAddress returns what users can do about an object without an address.
func (p *Policy) AdviceWithoutAddress(c *claim.Claim) string {
	switch {
	case c.Kind == "crd":
		return "Check its targets"
	case claim.Source(c.Kind) == "traefik-proxy":
		return "Traefik's routers never get one: add the annotation " + p.AnnotationKey("target") +
			", or rewrite it by a rule with evenWithoutAddress"
	case c.Kind == "service" && c.IsUnexposed:
		return "Its type is ClusterIP: give it the type LoadBalancer, use the annotation " + p.AnnotationKey("internal-hostname") +
			", or give external-dns --publish-internal-services"
	case c.ServiceType == "ClusterIP":
		return "It is headless, and no ready pod matches its selector"
	case c.ServiceType == "NodePort":
		return "A node must be ready, and have an address. With externalTrafficPolicy: Local, a running pod must match its selector"
	case c.Pending && (c.Kind == "ingress" || c.Kind == "service"):
		return "Check its status, which the controller of its class or load balancer must set, or rewrite it by a rule with evenWithoutAddress"
	case c.Pending:
		return "Check its status, or rewrite it by a rule with evenWithoutAddress"
	}
	return "Check its status"
}
