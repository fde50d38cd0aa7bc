package view

import (
	"fmt"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// Filter returns the zones of all views as external-dns's domain filter. external-dns requests it only at startup, so if zones can be added
// later, the filter is empty and allows all names. Adjust and Records ignore names outside the zones. Filter never fails.
func (p *Provider) Filter() (*endpoint.DomainFilter, error) {
	p.externalDNS.restarted(p.filter, p.zones.Identity()) // the request shows that external-dns has just started, and will keep this filter
	return endpoint.NewDomainFilter(p.filter), nil
}

// DomainFilterOutdated returns a message with the zones in which external-dns publishes nothing until it is restarted, or "".
func (p *Provider) DomainFilterOutdated() string { return restartAdvice(p.zonesOutsideFilter()) }

func restartAdvice(zones []string) string {
	if len(zones) == 0 {
		return ""
	}
	return fmt.Sprintf("restart external-dns: it publishes no names in %s, because it reads the zones only when it starts",
		strings.Join(zones, ", "))
}

// zonesOutsideFilter returns the zones that were added after external-dns had started.
func (p *Provider) zonesOutsideFilter() []string {
	filterAtStart := p.externalDNS.filterAtStart()
	if len(filterAtStart) == 0 { // it allows all names
		return nil
	}
	all := p.filter
	if findsZonesAtRuntime := p.config.Found != nil; findsZonesAtRuntime {
		for _, place := range p.zones.Zoning().Places {
			all = append(slices.Clip(all), place.Zone) // Clip protects the array of p.filter
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(zone string) bool { return within(zone, filterAtStart) })
}

// within reports whether a name is one of the zones, or below one.
func within(name string, zones []string) bool {
	return slices.ContainsFunc(zones, func(zone string) bool { return backend.InZone(name, zone) })
}

// zonelessNotes returns a message for each view whose domain filter has found no zone.
func (p *Provider) zonelessNotes() (notes []string) {
	hasZone := map[*zones.View]bool{}
	for zone := range p.zones.Zoning().Of {
		hasZone[zone.View] = true
	}
	for _, v := range p.views.All {
		hasDomainFilter := v.Names != nil
		if hasDomainFilter && !hasZone[v] && p.zones.Last() != nil { // Last is nil until the zones have been listed
			notes = append(notes, "view "+v.Name+" has found no zone: correct its domainFilter, or remove the view")
		}
	}
	return notes
}
