package externaldns

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Manages reports whether the domain filters select a host name.
func (e *ExternalDNS) Manages(host string) bool { return e.filter.Match(host) }

// ExcludedBy returns the flags that can keep external-dns from reporting a host of an object that it reads; "" if none is set.
func (e *ExternalDNS) ExcludedBy(c *claim.Claim, host string) string {
	nets := endpoint.NewTargetNetFilterWithExclusions(e.config.TargetNetFilter, e.config.ExcludeTargetNets)
	if e.newerFlags.targets.IsEnabled() {
		nets = e.newerFlags.targets
	}
	switch targets := c.TargetsOf(host); {
	case nets.IsEnabled() && len(targets) > 0 && !slices.ContainsFunc(targets, nets.Match):
		return "--target-net-filter or --exclude-target-net"
	case e.config.IgnoreHostnameAnnotation && strings.Contains(annotation(c, "hostname")+annotation(c, "internal-hostname"), host):
		return "--ignore-hostname-annotation"
	case c.Kind == "ingress" && e.config.IgnoreIngressRulesSpec:
		return "--ignore-ingress-rules-spec"
	case c.Kind == "ingress" && e.config.IgnoreIngressTLSSpec:
		return "--ignore-ingress-tls-spec"
	}
	return ""
}

// UnmanagedTypes returns the record types that an object requests for a host, and that --managed-record-types lacks.
func (e *ExternalDNS) UnmanagedTypes(c *claim.Claim, host string) (types []string) {
	for _, record := range c.Others[host] {
		typ, _, _ := strings.Cut(record, " ")
		if !plan.IsManagedRecord(typ, e.config.ManagedDNSRecordTypes, e.config.ExcludeDNSRecordTypes) && !slices.Contains(types, typ) {
			types = append(types, typ)
		}
	}
	return types
}

// annotation returns an annotation of external-dns. The claim (the object) only has it if external-dns reads its prefix.
func annotation(c *claim.Claim, name string) string {
	if value, has := c.Annotations[Prefix+name]; has {
		return value
	}
	return c.Annotations[AlphaPrefix+name]
}
