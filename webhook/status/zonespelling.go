package status

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/status/report"
)

// ZoneSpelling finds the zones that host names miss by a typing error. Only one goroutine may use it.
type ZoneSpelling struct {
	zones []string
	meant map[string]string // by domain; many hosts have the same one
}

// NewZoneSpelling returns the ZoneSpelling for some canonical zone names.
func NewZoneSpelling(zones []string) *ZoneSpelling {
	return &ZoneSpelling{zones: zones, meant: map[string]string{}}
}

// Missed returns the zone that a host would be in without a typing error. It returns "" if there is none, or if the host is in a zone.
func (s *ZoneSpelling) Missed(host string) (zone string) {
	for domain := host; domain != ""; _, domain, _ = strings.Cut(domain, ".") {
		switch meant := s.meantBy(domain); {
		case meant == domain:
			return ""
		case zone == "":
			zone = meant
		}
	}
	return zone
}

// meantBy returns the zone that is equal to a domain, or else one that only differs by a typing error, or "".
func (s *ZoneSpelling) meantBy(domain string) string {
	meant, isKnown := s.meant[domain]
	if isKnown {
		return meant
	}
	i := slices.Index(s.zones, domain)
	if i < 0 {
		i = slices.IndexFunc(s.zones, func(zone string) bool {
			hasSimilarLength := max(len(zone)-len(domain), len(domain)-len(zone)) <= 1
			isSimilar := hasSimilarLength && strings.Count(zone, ".") == strings.Count(domain, ".") && spelling.IsTypo(domain, zone)
			// Numbered zones, such as those of site1 and site2, belong to different installations.
			return isSimilar && !slices.Equal(strings.FieldsFunc(zone, unicode.IsDigit), strings.FieldsFunc(domain, unicode.IsDigit))
		})
	}
	if i >= 0 {
		meant = s.zones[i]
	}
	s.meant[domain] = meant
	return meant
}

// Suggest returns the end of a message about a host that misses a zone, with the correct name. For other hosts, it returns "".
func (s *ZoneSpelling) Suggest(host string) string {
	zone := s.Missed(host)
	if zone == "" {
		return ""
	}
	labels := strings.Split(host, ".")
	inZone := labels[:len(labels)-strings.Count(zone, ".")-1]
	return "; did you mean " + strings.Join(append(inZone, zone), ".") + "?"
}

// whyOutside returns the reason for a host that is in no zone.
func (s *ZoneSpelling) whyOutside(host string) string {
	return "it is in none of the zones: " + cmp.Or(report.ListHosts(s.zones), "no view has one") + s.Suggest(host)
}
