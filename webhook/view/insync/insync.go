// Package insync reports whether external-dns has seen all current objects.
package insync

import (
	"iter"
	"net/netip"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
)

// MaxInformerLag is how much later than this webhook external-dns can see a change. After that time, a missing object counts as filtered
// out.
const MaxInformerLag = 3 * time.Second

// Endpoint is a record that external-dns has found.
type Endpoint struct {
	Host    string
	Object  string // the object that requests the record, such as "ingress/shop/front"
	Targets []string
}

// Filter returns the setting that makes external-dns ignore a host of an object, or "".
type Filter func(c *claim.Claim, host string) string

// Complete reports whether the endpoints of external-dns contain everything that the claims (the watched objects) request. changes are the
// last changes of claims. behind are the host names whose last change external-dns has not seen yet.
func Complete(
	endpoints iter.Seq[*Endpoint], claims claim.Facts, filter Filter, changes []claim.Change, now time.Time,
) (complete bool, behind []string) {
	behind = outdated(endpoints, claims, filter, changes, now)
	return len(behind) == 0 && AllKnown(endpoints, claims) && hasTemplateNames(endpoints, claims, changes, now), behind
}

// hasTemplateNames reports whether external-dns has the current targets of each object that has just changed and names no host. A template
// of external-dns can give such an object a name.
func hasTemplateNames(endpoints iter.Seq[*Endpoint], claims claim.Facts, changes []claim.Change, now time.Time) bool {
	requested, found := map[string][]string{}, map[string][]string{} // by object
	for _, change := range changes {
		if c := claims.ByRef(change.Ref); c != nil && len(c.Hosts) == 0 && now.Sub(change.At) < MaxInformerLag {
			requested[c.Ref.String()] = c.Targets
		}
	}
	if len(requested) == 0 {
		return true
	}
	for e := range endpoints {
		if _, hasChanged := requested[e.Object]; hasChanged {
			found[e.Object] = append(found[e.Object], e.Targets...)
		}
	}
	for object, targets := range requested {
		if !containsAll(found[object], targets) || !containsAll(targets, found[object]) {
			return false
		}
	}
	return true
}

// AllKnown reports whether the claims would show every change of the endpoints' objects. They do not for a NodePort Service, for example.
func AllKnown(endpoints iter.Seq[*Endpoint], claims claim.Facts) bool {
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
	// An object also lacks targets while it waits for its address, or if it only requests other records for the host, such as TXT.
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
	areObjectsWatched := claims != nil
	return areObjectsWatched
}

// outdated returns the host names that have just changed, and for which external-dns has other targets than the claims.
func outdated(endpoints iter.Seq[*Endpoint], claims claim.Facts, filter Filter, changes []claim.Change, now time.Time) (hosts []string) {
	changed := justChangedHosts(claims, changes, now)
	if len(changed) == 0 {
		return nil
	}

	foundTargets := map[string][]string{} // from external-dns, by host name
	for e := range endpoints {
		if changed[e.Host] {
			foundTargets[e.Host] = append(foundTargets[e.Host], e.Targets...)
		}
	}
	for host := range changed {
		found, requested := foundTargets[host], requestedTargets(claims, filter, host)
		if !containsAll(found, requested) || !containsAll(requested, found) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// justChangedHosts returns the host names of the changes within MaxInformerLag, and those that the changed objects have now.
func justChangedHosts(claims claim.Facts, changes []claim.Change, now time.Time) map[string]bool {
	hosts := map[string]bool{}
	for _, change := range changes {
		if now.Sub(change.At) >= MaxInformerLag {
			continue
		}
		for _, host := range change.Hosts {
			hosts[host] = true
		}
		if current := claims.ByRef(change.Ref); current != nil {
			for _, host := range current.Hosts {
				hosts[host] = true
			}
		}
	}
	return hosts
}

func requestedTargets(claims claim.Facts, filter Filter, host string) (targets []string) {
	for _, c := range claims.ByHost(host) {
		if c.Names(host) && filter(c, host) == "" {
			targets = append(targets, c.TargetsOf(host)...)
		}
	}
	return targets
}

func containsAll(list, values []string) bool {
	for _, value := range values {
		if !slices.Contains(list, value) {
			return false
		}
	}
	return true
}
