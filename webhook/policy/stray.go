package policy

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
)

// external-dns can report a name for an object that does not show it: the pod www of a headless Service with the host example.org gets
// www.example.org. If it merges that address with those of the name's owner, no label shows the intruder.

// namespacedAddress is an address of an object in a namespace.
type namespacedAddress struct{ namespace, address string }

// hasStrayAddress reports whether external-dns reports all addresses of the objects that may use the host, and one more that no object in
// their namespaces has. Such an object could have the name from a template.
func (h *host) hasStrayAddress() bool {
	if !h.run.reservesNames() {
		return false
	}
	var unclaimed []string
	for i := range h.requests {
		req := &h.requests[i]
		if req.refused {
			continue
		}
		if req.isLabelOnly() || h.hasUnknownAddresses(req) || len(req.unreported) > 0 {
			return false
		}
		unclaimed = append(unclaimed, req.unclaimed...)
	}
	if len(unclaimed) == 0 || !slices.ContainsFunc(h.requests, h.reportsTargetOf) {
		return false
	}
	return slices.ContainsFunc(unclaimed, func(address string) bool {
		return !slices.ContainsFunc(h.requests, func(req request) bool { return !req.refused && h.run.hasAddress(req.claim.Namespace, address) })
	})
}

// hasAddress reports whether an object in the namespace has an address.
func (r *run) hasAddress(namespace, address string) bool {
	if r.addresses == nil {
		r.addresses = map[namespacedAddress]bool{}
		for c := range claim.All(r.facts.Claims) {
			for _, target := range c.Targets {
				r.addresses[namespacedAddress{c.Namespace, target}] = true
			}
		}
	}
	return r.addresses[namespacedAddress{namespace, address}]
}
