// Package insync reports whether external-dns has seen all current objects.
package insync

import (
	"iter"
	"net/netip"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
)

// maxInformerLag is how much later than this webhook external-dns can see a change. After that time, a missing object counts as filtered
// out.
const maxInformerLag = 3 * time.Second

// Endpoint is a record that external-dns has found.
type Endpoint struct {
	Host    string
	Object  string // the object that requests the record, such as "ingress/shop/front"
	Targets []string
}

// Complete reports whether the endpoints of external-dns contain everything that the claims (the watched objects) request. changes are the
// last changes of claims. behind are the host names whose last change external-dns has not seen yet.
func Complete(endpoints iter.Seq[*Endpoint], claims claim.Facts, changes []claim.Change, now time.Time) (complete bool, behind []string) {
	behind = outdated(endpoints, claims, changes, now)
	return len(behind) == 0 && allKnown(endpoints, claims), behind
}

// allKnown reports whether the claims would show every change of the endpoints' objects. They do not for a NodePort Service, for example.
func allKnown(endpoints iter.Seq[*Endpoint], claims claim.Facts) bool {
	for e := range endpoints {
		ref, ok := claim.ParseRef(e.Object)
		if !ok {
			return false
		}
		if c := claims.ByRef(ref); c == nil || c.Unknown != "" || hasUnknownTargets(c, e.Host) {
			return false
		}
	}
	return true
}

// hasUnknownTargets reports whether external-dns takes the targets of a host from somewhere else than the object.
func hasUnknownTargets(c *claim.Claim, host string) bool {
	return len(c.TargetsOf(host)) == 0 && !c.Pending && !c.OnlyBeside(host)
}

// Predictable reports whether the endpoints of external-dns can only change together with the claims. The endpoints of a headless or
// NodePort Service depend on pods and nodes. And external-dns can resolve the host name of a Service's load balancer.
func Predictable(claims claim.Facts) bool {
	isName := func(target string) bool {
		_, err := netip.ParseAddr(target)
		return err != nil
	}
	for c := range claim.All(claims) {
		for _, host := range c.Hosts {
			if hasUnknownTargets(c, host) {
				return false
			}
			if c.Kind == "service" && slices.ContainsFunc(c.TargetsOf(host), isName) {
				return false
			}
		}
	}
	return claims != nil
}

// outdated returns the host names that have just changed, and for which external-dns has other targets than the claims.
func outdated(endpoints iter.Seq[*Endpoint], claims claim.Facts, changes []claim.Change, now time.Time) (hosts []string) {
	found := map[string][]string{} // the targets from external-dns, by the host names that have just changed
	for _, c := range changes {
		if now.Sub(c.At) >= maxInformerLag {
			continue
		}
		for _, host := range c.Hosts {
			found[host] = nil
		}
		if changed := claims.ByRef(c.Ref); changed != nil {
			for _, host := range changed.Hosts {
				found[host] = nil
			}
		}
	}
	if len(found) == 0 {
		return nil
	}

	for e := range endpoints {
		if targets, ok := found[e.Host]; ok {
			found[e.Host] = append(targets, e.Targets...)
		}
	}

	for host, targets := range found {
		var requested []string
		for _, c := range claims.ByHost(host) {
			if c.Names(host) {
				requested = append(requested, c.TargetsOf(host)...)
			}
		}
		hasOthers := func(a, b []string) bool {
			return slices.ContainsFunc(a, func(target string) bool { return !slices.Contains(b, target) })
		}
		if hasOthers(requested, targets) || hasOthers(targets, requested) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}
