package immediate

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/annotation"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy"
)

// This file is all that the package assumes about external-dns.

// Prediction is what the version and the flags of external-dns say about the names that it publishes.
type Prediction struct {
	WhyUnknown string                             // why they can have an effect that the configuration does not describe; "" if they have none
	Manages    func(host, recordType string) bool // whether they select a record; only set without WhyUnknown
}

// isPredictable reports whether endpointsOf is exactly what external-dns reports for a host of an object that its filters select.
func isPredictable(c *claim.Claim, host string) bool {
	known := []string{"controller", "target", "ttl", "webhook-target", "webhook-ttl", "webhook-view"}
	switch {
	case c.Kind == "ingress":
		known = append(known, "hostname", "ingress-hostname-source")
	case c.Kind == "service" && c.ServiceType == "LoadBalancer":
		known = append(known, "hostname")
	case c.Kind != "httproute": // the releases of external-dns differ in the hosts that annotations give a Route
		return false
	}
	for key := range c.Annotations {
		name, isNewer := strings.CutPrefix(key, annotation.Prefix)
		name, isOlder := strings.CutPrefix(name, annotation.AlphaPrefix)
		_, hasOlder := c.Annotations[annotation.AlphaPrefix+name]
		if isNewer && hasOlder || (isNewer || isOlder) && !slices.Contains(known, name) {
			return false
		}
	}
	targets := c.TargetsOf(host)
	isAlias := func(target string) bool { return endpoint.SuitableType(target) == endpoint.RecordTypeCNAME }
	hasPlainTargets := len(targets) == 1 || len(targets) == 0 && c.Awaits(host) || len(targets) > 1 && !slices.ContainsFunc(targets, isAlias)
	return isPlainHost(host) && hasPlainTargets && c.Names(host) && c.Unknown == "" && !c.IsTerminating && !c.IsSolver
}

// isPlainHost is false for wildcards and names such as _acme-challenge, which concern other names, too. It is also false for international
// names, whose spelling in the object may be too long for external-dns.
func isPlainHost(host string) bool {
	return !strings.ContainsAny(host, "*_") && !strings.Contains(host, "xn--")
}

// endpointsOf returns the endpoints that external-dns creates for the addresses of an object.
func endpointsOf(c *claim.Claim, host string) (all []*endpoint.Endpoint) {
	ttl := policy.AnnotatedTTL(cmp.Or(c.Annotations[annotation.Prefix+"ttl"], c.Annotations[annotation.AlphaPrefix+"ttl"]))
	for _, typ := range []string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME} {
		ofType := slices.DeleteFunc(slices.Clone(c.TargetsOf(host)), func(t string) bool { return endpoint.SuitableType(t) != typ })
		if len(ofType) > 0 && c.Names(host) {
			all = append(all, endpoint.NewEndpointWithTTL(host, typ, ttl, ofType...).WithLabel(endpoint.ResourceLabelKey, c.Ref.String()))
		}
	}
	return all
}

// hasOnlyNewAddress reports whether the only object of a host has another address than before, and nothing else has changed that affects
// its records. The former versions of the object may be nil.
func hasOnlyNewAddress(host string, old, synchronized *claim.Claim, objects claim.Facts) bool {
	if old == nil || synchronized == nil {
		return false
	}
	current := objects.ByRef(old.Ref)
	if current == nil || !old.Names(host) || !current.Names(host) || slices.Equal(old.TargetsOf(host), current.TargetsOf(host)) {
		return false
	}
	isOtherRequester := func(c *claim.Claim) bool { return c != current && c.Names(host) }
	// With another class, another external-dns may publish the host.
	hasSameClass := synchronized.IngressClass == current.IngressClass && slices.Equal(synchronized.ClassesOf(host), current.ClassesOf(host))
	return hasSameClass && sameAddressKind(old.TargetsOf(host), current.TargetsOf(host)) && sameRecord(old, current, host) &&
		!hasNewTargetAnnotation(old, current) && !slices.ContainsFunc(objects.ByHost(host), isOtherRequester)
}

// sameRecord reports whether an object has the same set identifiers and properties for a host as before. They can select other views, and
// the result of endpointsOf does not have them.
func sameRecord(old, current *claim.Claim, host string) bool {
	return slices.Equal(old.SetIDsOf(host), current.SetIDsOf(host)) && maps.Equal(old.HostProperties[host], current.HostProperties[host]) &&
		slices.Equal(old.ProviderProperties[host], current.ProviderProperties[host])
}

// hasNewTargetAnnotation reports whether a target annotation was added to an object. It is not known yet whether external-dns reads
// annotations with that prefix.
func hasNewTargetAnnotation(old, current *claim.Claim) bool {
	for key := range current.Annotations {
		if _, had := old.Annotations[key]; !had && strings.HasSuffix(key, "/target") {
			return true
		}
	}
	return false
}

// sameAddressKind reports whether both lists have the same kinds of addresses: IPv4 or IPv6, public or private. external-dns may filter out
// one kind.
func sameAddressKind(from, to []string) bool {
	kinds := func(targets []string) (kinds []string) {
		for _, t := range targets {
			addr, err := netip.ParseAddr(t)
			if err != nil {
				return nil
			}
			kinds = append(kinds, fmt.Sprintf("IPv4: %t, private: %t", addr.Is4(), privateip.Is(addr)))
		}
		slices.Sort(kinds)
		return slices.Compact(kinds)
	}
	return len(kinds(from)) > 0 && slices.Equal(kinds(from), kinds(to))
}
