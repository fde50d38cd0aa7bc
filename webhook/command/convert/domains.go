package convert

import (
	"reflect"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

// scope is the part of a DNS service that an instance or a view manages.
type scope struct {
	zones  []string // nil: the view finds them at the service
	filter zonesource.DomainFilter
}

// readScope converts the flags that select zones and names.
func (in *instance) readScope() (s scope) {
	s.filter = in.readDomainFilter()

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
	hasZoneFlag := in.givenZones != nil // convert's own --zone
	if isCloud && !hasZoneFlag {
		// With --aws-zone-match-parent or --zone-name-filter, a domain such as dev.example.org can be in a parent zone, example.org.
		s.filter.ParentZones = matchesParent || namedZones != nil
		return s
	}

	usesRFC2136Zones := family == "rfc2136" && namedZones != nil
	if !usesRFC2136Zones {
		namedZones = zonesOf(s.filter.Include, in.givenZones)
	}
	if len(namedZones) == 0 {
		in.problem("No --domain-filter names its zones. Run convert again with --zone=example.org for each zone.")
	}
	s.zones = []string{} // a fixed list, even if it stays empty
	for _, zone := range namedZones {
		s.zones = appendNew(s.zones, canonical(zone))
	}
	return s
}

func (in *instance) readDomainFilter() (filter zonesource.DomainFilter) {
	include, exclude := in.takeAll("domain-filter"), in.takeAll("exclude-domains")
	filter.RegexInclude = in.take("regex-domain-filter")
	filter.RegexExclude = in.take("regex-domain-exclusion")
	if filter.RegexInclude == "" && filter.RegexExclude == "" { // otherwise external-dns ignores the lists
		filter.Include, filter.Exclude = canonicalDomains(include), canonicalDomains(exclude)
	}
	return filter
}

func (s scope) findsZonesAtService() bool { return s.zones == nil }

func (s scope) includesAllDomains() bool { return s.domains() == nil }

func (s scope) isByRegex() bool { return s.filter.RegexInclude != "" || s.filter.RegexExclude != "" }

// writeTo sets the zones and the domain filter of a view.
func (s scope) writeTo(view tree) {
	filter := tree{}
	// A fixed list of zones only needs include if a zone has names outside the included domains.
	exceedsFilter := func(zone string) bool { return !isWithin(zone, s.filter.Include) }
	if s.findsZonesAtService() || slices.ContainsFunc(s.zones, exceedsFilter) {
		filter.set("include", s.filter.Include)
	}
	filter.set("exclude", s.filter.Exclude)
	filter.set("regexInclude", s.filter.RegexInclude)
	filter.set("regexExclude", s.filter.RegexExclude)
	filter.set("parentZones", s.filter.ParentZones)
	view.set("zones", s.zones)
	if s.findsZonesAtService() || len(filter) > 0 {
		view["domainFilter"] = filter
	}
}

// domains returns the domains that contain all names of the scope, or nil if any name can be in it.
func (s scope) domains() (all []string) {
	if s.findsZonesAtService() || s.filter.Include == nil {
		return slices.Concat(s.zones, s.filter.Include) // at most one of them is set
	}
	// Both limit the scope, so it has their intersection.
	for _, domain := range slices.Concat(s.zones, s.filter.Include) {
		if isWithin(domain, s.zones) && isWithin(domain, s.filter.Include) {
			all = appendNew(all, domain)
		}
	}
	return all
}

// contains reports whether the scope has a domain. The scope can still exclude subdomains.
func (s scope) contains(domain string) bool {
	isIncluded := s.includesAllDomains() || isWithin(domain, s.domains())
	return isIncluded && !isWithin(domain, s.filter.Exclude)
}

// mayShareZone reports whether two scopes at one service can have the same zone.
func (s scope) mayShareZone(other scope) bool {
	return s.mayContainZoneOf(other) || other.mayContainZoneOf(s)
}

// mayContainZoneOf reports whether a zone of the other scope can be a zone of s, or be below one.
func (s scope) mayContainZoneOf(other scope) bool {
	switch {
	case !s.findsZonesAtService():
		return slices.ContainsFunc(other.zones, func(zone string) bool { return isWithin(zone, s.zones) })
	case s.filter.ParentZones: // its zones can be anywhere above its domains
		return true
	case s.includesAllDomains() && other.includesAllDomains():
		return true
	}
	return slices.ContainsFunc(other.domains(), s.contains)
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
	if !s.includesAllDomains() && !other.includesAllDomains() {
		both.filter.Include = appendNew(s.domains(), other.domains()...)
	}
	// A domain stays excluded only if neither scope has it.
	for _, excluded := range slices.Concat(s.filter.Exclude, other.filter.Exclude) {
		if !s.contains(excluded) && !other.contains(excluded) {
			both.filter.Exclude = appendNew(both.filter.Exclude, excluded)
		}
	}

	// An exclusion of one scope, such as a.org, would also remove a domain that the other one includes, such as x.a.org.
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
