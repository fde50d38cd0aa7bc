package server

import (
	"cmp"
	"slices"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
)

// ObjectProblem returns why an object has no address, or not the expected one, or "". Both doctor and explain give this reason.
func ObjectProblem(w *watch.Watcher, c *claim.Claim) string {
	switch {
	case c.Kind == "ingress" && c.Pending && len(c.Hosts) > 0:
		return missingClass(c, w.IngressClasses())
	case c.HidesLoadBalancer && len(c.Hosts) > 0:
		return "external-dns uses its spec.externalIPs, and ignores the address of its load balancer"
	case len(c.Unserved) > 0 && len(c.Hosts) == 0:
		attachment := w.Attachment(c.Ref, c.Unserved[0])
		requestsNoName := c.Unserved[0] == "" && attachment.Rejected == ""
		if attachment.Mesh || requestsNoName {
			return ""
		}
		return "no Gateway accepts it: " + cmp.Or(attachment.Rejected, "check its Accepted condition")
	}
	return ""
}

// missingClass describes the class of an Ingress without an address, if that class does not exist. Some controllers need no IngressClass.
func missingClass(c *claim.Claim, classes []string) string {
	switch {
	case len(classes) == 0 || slices.Contains(classes, c.IngressClass):
		return ""
	case c.IngressClass == "":
		return "it has no address and no ingressClassName, and no IngressClass is the default"
	}
	return "it has no address, and its IngressClass " + c.IngressClass + " does not exist" + spelling.Suggest(c.IngressClass, classes)
}
