package policy

import (
	"iter"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
)

// RequestedHosts yields each host name that an object or the configuration requests, in no particular order. objects may be nil.
func (p *Policy) RequestedHosts(objects claim.Facts) iter.Seq[string] {
	return requestedHosts(p.listed, objects)
}

// RequestedHosts is Policy.RequestedHosts for a configuration that is not compiled.
func (c Config) RequestedHosts(objects claim.Facts) iter.Seq[string] {
	return requestedHosts(c.listedHosts(), objects)
}

// ListedHosts returns the host names that the configuration itself requests in the view, sorted.
func (v View) ListedHosts() []string {
	return slices.Sorted(Config{Views: []View{v}}.RequestedHosts(nil))
}

func requestedHosts(listed map[string][]string, objects claim.Facts) iter.Seq[string] {
	return func(yield func(string) bool) {
		for host := range listed {
			if !yield(host) {
				return
			}
		}
		for host := range claim.Hosts(objects) {
			if listed[host] == nil && !yield(host) {
				return
			}
		}
	}
}

// IsRequested reports whether the configuration, or an object that a view does not exclude, requests a host in that view.
func (p Parts) IsRequested(view, host string) bool {
	if slices.Contains(p.run.policy.listed[host], view) {
		return true
	}
	objects := p.run.facts.Claims
	return objects != nil && slices.ContainsFunc(objects.ByHost(host), func(c *claim.Claim) bool {
		return c.Names(host) && p.Excludes(view, c, host) == NotExcluded
	})
}
