package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Doubts returns all warnings, as setting.Error values: valid settings that are probably mistakes.
func (f *File) Doubts() []error {
	errs := setting.Errors(f.Policy().Doubts())
	for i, v := range f.Views {
		if advice := f.PrivateAddressAdvice(v); advice != "" && len(v.Rules) == 0 {
			errs.Add(fmt.Sprintf("views[%d].rules", i), "",
				"view "+v.Name+" has neither rules nor addresses, so it publishes internal names and private addresses, too. "+advice)
		}
		if excluded := v.excludedByDomainFilter(); excluded != "" {
			errs.Add(fmt.Sprintf("views[%d].domainFilter", i), "", "selects "+v.DomainFilter.String()+", and so excludes "+excluded)
		}
	}
	return f.Spelling.ApplyAll(errs)
}

// excludedByDomainFilter describes what a view lists, but cannot publish because of its domain filter, or returns "".
func (v View) excludedByDomainFilter() string {
	if v.DomainFilter == nil {
		return ""
	}
	zones, domains := v.CanonicalZones(), v.DomainFilter.Domains()
	overlaps := func(zone string) bool {
		return slices.ContainsFunc(domains, func(domain string) bool { return backend.InZone(domain, zone) || backend.InZone(zone, domain) })
	}
	if len(zones) > 0 && len(domains) > 0 && !slices.ContainsFunc(zones, overlaps) {
		return "all of " + strings.Join(zones, ", ")
	}
	hosts := v.ListedHosts()
	return strings.Join(slices.DeleteFunc(hosts, v.NameFilter().Match), ", ")
}
