package immediate

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
)

// This file is all that the package assumes about external-dns.

// endpointsOf returns the endpoints that external-dns creates for the addresses of an object.
func endpointsOf(c *claim.Claim, host string) (all []*endpoint.Endpoint) {
	for _, typ := range []string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME} {
		ofType := slices.DeleteFunc(slices.Clone(c.TargetsOf(host)), func(t string) bool { return endpoint.SuitableType(t) != typ })
		if len(ofType) > 0 && c.Names(host) {
			all = append(all, endpoint.NewEndpoint(host, typ, ofType...).WithLabel(endpoint.ResourceLabelKey, c.Ref.String()))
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
