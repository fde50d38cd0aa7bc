package finding

import (
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

const (
	inChart              = "in the chart: webhook.externalDNS."
	onlyWithListenerSets = "only with --gateway-listener-sets (" + inChart + "gateway.listenerSets)"
)

// exclusion returns why external-dns is not meant to publish a host of an object.
func (e *Examiner) exclusion(c *claim.Claim, host string, attachment claim.Attachment, evidence Evidence) (Kind, string) {
	if !c.Names(host) { // no Gateway serves the host, so the filters for Gateways apply to those that the route refers to
		named := *c
		named.HostGateways = map[string][]claim.Gateway{host: attachment.Named}
		c = &named
	}
	var reasons []string
	for _, field := range e.rules.ExcludingFilters(c, host) {
		reasons = append(reasons, describeFilter(field, c))
	}
	if reasons != nil {
		return Filter, strings.Join(reasons, ", and ")
	}
	if attachment.Mesh {
		return Mesh, "it names no Gateway"
	}
	if e.flags == nil || host == NoHost {
		return None, ""
	}
	flag := e.flags.ExcludedBy(c, host)
	if flag == "" && evidence == Unreported {
		flag = e.flags.IgnoredBy(c, host)
	}
	if flag == "" {
		return None, ""
	}
	return Flag, ExcludedBy(flag)
}

// ExcludedBy returns the reason of a finding of the kind Flag.
func ExcludedBy(flag string) string {
	return "external-dns's " + flag + " excludes it (" + inChart + "extraArgs)"
}

// describeFilter says that a field of externalDNSFilters excludes an object, and names the flag and the chart's value for that field.
func describeFilter(field string, c *claim.Claim) string {
	flag, chartValue := "", field
	switch field {
	case "sources":
		return "external-dns reads it only with --source=" + claim.Source(c.Kind) + " (externalDNSFilters.sources; " + inChart + "sources)"
	case "listenerSets":
		return "external-dns reads its ListenerSet " + onlyWithListenerSets
	case "namespaces":
		flag, chartValue = "--namespace", "namespace"
	case "labelFilter":
		flag = "--label-filter"
	case "annotationFilter":
		flag = "--annotation-filter"
	case "ingressClasses":
		flag = "--ingress-class"
	case "serviceTypes":
		flag = "--service-type-filter"
	case "gatewayName":
		flag, chartValue = "--gateway-name", "gateway"
	case "gatewayNamespace":
		flag, chartValue = "--gateway-namespace", "gateway"
	case "gatewayLabelFilter":
		flag, chartValue = "--gateway-label-filter", "gateway"
	}
	return "external-dns's " + flag + " excludes it (externalDNSFilters." + field + "; " + inChart + chartValue + ")"
}
