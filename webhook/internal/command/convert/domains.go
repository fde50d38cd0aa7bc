package convert

import (
	"reflect"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/zonesource"
)

// scope is the part of a DNS service that an instance or a view manages.
type scope struct {
	zones  []string // nil: the view finds them at the service
	filter zonesource.DomainFilter
}

// readScope converts the flags that select zones and names.
func (in *instance) readScope() (s scope) {
	include, exclude := in.takeAll("domain-filter"), in.takeAll("exclude-domains")
	s.filter.RegexInclude = in.take("regex-domain-filter")
	s.filter.RegexExclude = in.take("regex-domain-exclusion")
	if !s.isByRegex() {
		s.filter.Include, s.filter.Exclude = canonicalDomains(include), canonicalDomains(exclude)
	} else if len(include)+len(exclude) > 0 {
		in.note("--domain-filter and --exclude-domains are left out, because external-dns ignores them beside a regular expression.")
	}

	family := in.cloud()
	matchesParent := family == "aws" && in.takeSwitch("aws-zone-match-parent")
	var namedZones []string
	switch family {
	case "rfc2136":
		namedZones = in.takeAll("rfc2136-zone")
	case "azure":
		namedZones = in.takeAll("zone-name-filter")
	}
	isCloud := slices.Contains([]string{"aws", "azure", "google"}, family)
	switch {
	case isCloud && in.givenZones == nil:
		s.filter.ParentZones = matchesParent || namedZones != nil
		in.note("Its view finds the zones at the service. For a fixed list instead, run convert with --zone=example.org for each zone.")
		return s
	case namedZones == nil || isCloud:
		namedZones = zonesOf(s.filter.Include, in.givenZones)
	}

	if len(namedZones) == 0 {
		in.problem("No --domain-filter names its zones. Run convert again with --zone=example.org for each zone.")
	}
	s.zones = []string{}
	for _, zone := range namedZones {
		s.zones = appendNew(s.zones, canonical(zone))
	}
	return s
}

func (s scope) isByRegex() bool { return s.filter.RegexInclude != "" || s.filter.RegexExclude != "" }

// writeTo sets the zones and the domain filter of a view.
func (s scope) writeTo(view tree) {
	filter := tree{}
	exceedsFilter := func(zone string) bool { return !isWithin(zone, s.filter.Include) }
	if s.zones == nil || slices.ContainsFunc(s.zones, exceedsFilter) {
		filter.set("include", s.filter.Include)
	}
	filter.set("exclude", s.filter.Exclude)
	filter.set("regexInclude", s.filter.RegexInclude)
	filter.set("regexExclude", s.filter.RegexExclude)
	filter.set("parentZones", s.filter.ParentZones)
	view.set("zones", s.zones)
	if s.zones == nil || len(filter) > 0 {
		view["domainFilter"] = filter
	}
}

// domains returns the domains that contain all names of the scope, or nil if any name can be in it.
func (s scope) domains() (all []string) {
	if s.zones == nil || s.filter.Include == nil {
		return slices.Concat(s.zones, s.filter.Include)
	}
	for _, domain := range slices.Concat(s.zones, s.filter.Include) {
		if isWithin(domain, s.zones) && isWithin(domain, s.filter.Include) {
			all = appendNew(all, domain)
		}
	}
	return all
}

// contains reports whether the scope has a domain. The scope can still exclude subdomains.
func (s scope) contains(domain string) bool {
	isIncluded := s.domains() == nil || isWithin(domain, s.domains())
	return isIncluded && !isWithin(domain, s.filter.Exclude)
}

// mayShareZone reports whether two scopes at one service can have the same zone.
func (s scope) mayShareZone(other scope) bool {
	// reaches reports whether a zone of b can be in a zone of a, or be the same.
	reaches := func(a, b scope) bool {
		switch {
		case a.zones != nil:
			return slices.ContainsFunc(b.zones, func(zone string) bool { return isWithin(zone, a.zones) })
		case a.domains() == nil && b.domains() == nil, a.filter.ParentZones:
			return true
		}
		return slices.ContainsFunc(b.domains(), a.contains)
	}
	return reaches(s, other) || reaches(other, s)
}

// union returns the scope with the names of both. ok is false if no domain filter selects exactly those.
func (s scope) union(other scope) (both scope, ok bool) {
	if reflect.DeepEqual(s, other) {
		return s, true
	}
	if s.isByRegex() || other.isByRegex() {
		return s, false
	}

	both.zones = appendNew(slices.Clone(s.zones), other.zones...)
	both.filter.ParentZones = s.filter.ParentZones || other.filter.ParentZones
	if s.domains() != nil && other.domains() != nil {
		both.filter.Include = appendNew(s.domains(), other.domains()...)
	}
	for _, excluded := range slices.Concat(s.filter.Exclude, other.filter.Exclude) {
		if !s.contains(excluded) && !other.contains(excluded) {
			both.filter.Exclude = appendNew(both.filter.Exclude, excluded)
		}
	}

	isLost := func(domain string) bool {
		isInEither := s.contains(domain) || other.contains(domain)
		return isInEither && !both.contains(domain)
	}
	return both, !slices.ContainsFunc(slices.Concat(s.domains(), other.domains()), isLost)
}

// isWithin reports whether all names of a domain are in one of the others. A domain with a leading dot has only the names below it.
func isWithin(domain string, others []string) bool {
	return slices.ContainsFunc(others, func(other string) bool {
		return domain == other || strings.HasSuffix(domain, "."+strings.TrimPrefix(other, "."))
	})
}

// canonicalDomains returns the values of a domain filter in lower case, and without a trailing dot.
func canonicalDomains(values []string) (domains []string) {
	for _, value := range values {
		name := canonical(value)
		if name == "" {
			continue
		}
		if strings.HasPrefix(value, ".") {
			name = "." + name
		}
		domains = appendNew(domains, name)
	}
	return domains
}

// appendNew appends the values that a list does not have yet.
func appendNew(list []string, values ...string) []string {
	for _, value := range values {
		if !slices.Contains(list, value) {
			list = append(list, value)
		}
	}
	return list
}

// zonesOf returns the known zones that overlap the domains. A domain that overlaps no known zone is assumed to be a zone itself.
func zonesOf(domains, known []string) (zones []string) {
	if domains == nil {
		return known
	}
	for _, domain := range domains {
		var related []string
		for _, zone := range known {
			if backend.InZone(canonical(domain), canonical(zone)) || backend.InZone(canonical(zone), canonical(domain)) {
				related = append(related, zone)
			}
		}
		zones = append(zones, related...)
		if len(related) == 0 {
			zones = append(zones, domain)
		}
	}
	return zones
}

// hostsOf returns the patterns for the values of a domain filter. A value with a leading dot only includes the names below it.
func hostsOf(domains []string) (patterns []string) {
	for _, domain := range domains {
		if !strings.HasPrefix(domain, ".") {
			patterns = append(patterns, canonical(domain))
		}
		patterns = append(patterns, "*."+canonical(domain))
	}
	return patterns
}

func canonical(domain string) string {
	if strings.Contains(domain, "$") { // the name of a variable keeps its case
		return strings.Trim(domain, ".")
	}
	return strings.ToLower(strings.Trim(domain, "."))
}
