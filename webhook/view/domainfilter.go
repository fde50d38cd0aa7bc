package view

import (
	"fmt"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// domainFilter is external-dns's domain filter, which it reads only when it starts.
type domainFilter struct {
	configured  []string // all zones, sorted; empty if zones are found at runtime
	zones       *zones.Lister
	externalDNS *externalDNSProcess
}

func newDomainFilter(lister *zones.Lister, externalDNS *externalDNSProcess) *domainFilter {
	f := &domainFilter{zones: lister, externalDNS: externalDNS}
	if lister.Found == nil {
		for _, v := range lister.Views.All {
			f.configured = append(f.configured, v.Zones...)
		}
		slices.Sort(f.configured)
		f.configured = slices.Compact(f.configured)
	}
	return f
}

// handOut returns the filter for external-dns. The request shows that external-dns has just started, and will keep this filter.
func (f *domainFilter) handOut(listsZones bool) *endpoint.DomainFilter {
	var included []string
	// Such a registry has records that the webhook has not listed, and external-dns would delete those outside the zones.
	if registry := f.zones.Registry; listsZones || registry.IgnoresZones() || registry.Forgets() {
		included = f.configured
	}
	f.externalDNS.restarted(included, f.zones.Identity())
	return endpoint.NewDomainFilter(included)
}

// Filter returns external-dns's domain filter, and never fails. With listsZones, it has the zones of all views, unless zones can be added
// later. Otherwise it allows all names, because external-dns would compare each record with each zone, and Adjust and Records ignore the
// names outside the zones anyway.
func (p *Provider) Filter(listsZones bool) (*endpoint.DomainFilter, error) {
	return p.filter.handOut(listsZones), nil
}

// DomainFilterOutdated returns a message with the zones in which external-dns publishes nothing until it is restarted, or "".
func (p *Provider) DomainFilterOutdated() string { return restartAdvice(p.filter.excludedZones()) }

func restartAdvice(zones []string) string {
	if len(zones) == 0 {
		return ""
	}
	return fmt.Sprintf("restart external-dns: it publishes no names in %s, because it reads the zones only when it starts",
		strings.Join(zones, ", "))
}

// excludedZones returns the zones that were added after external-dns had started.
func (f *domainFilter) excludedZones() []string {
	filterAtStart := f.externalDNS.filterAtStart()
	if len(filterAtStart) == 0 { // it allows all names
		return nil
	}
	all := f.configured
	if f.zones.Found != nil {
		for _, place := range f.zones.Zoning().Places {
			all = append(slices.Clip(all), place.Zone) // Clip protects the array of f.configured
		}
	}
	return slices.DeleteFunc(slices.Sorted(slices.Values(all)), func(zone string) bool { return within(zone, filterAtStart) })
}

// within reports whether a name is one of the sorted zones, or below one.
func within(name string, zones []string) bool {
	for rest := name; rest != ""; rest = dnsname.Parent(rest) {
		if _, isZone := slices.BinarySearch(zones, rest); isZone {
			return true
		}
	}
	return false
}

// zonelessProblems returns a problem if no view has found a zone. A single view can have none, like that for private zones in most
// accounts.
func zonelessProblems(lister *zones.Lister) []problem.Problem {
	searches := func(v *zones.View) bool { return v.Names != nil }
	if lister.Last() == nil || len(lister.Zoning().Of) > 0 || !slices.ContainsFunc(lister.Views.All, searches) { // Last is nil until a listing
		return nil
	}
	const message = "no view has found a zone, so nothing is published: " + problem.FixForMissingZone
	return []problem.Problem{{Kind: problem.NoZone, Message: message}}
}
