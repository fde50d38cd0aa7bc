package zonesource

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// DomainFilter selects names and zones, like the flags of external-dns. The zero value selects all.
type DomainFilter struct {
	Include      []string `yaml:"include" help:"domains, as in --domain-filter; with a leading dot, only the names below; default: all"`
	Exclude      []string `yaml:"exclude" help:"domains to leave out, as in --exclude-domains"`
	RegexInclude string   `yaml:"regexInclude" help:"a regular expression instead of include, as in --regex-domain-filter"`
	RegexExclude string   `yaml:"regexExclude" help:"a regular expression instead of exclude, as in --regex-domain-exclusion"`
	ParentZones  bool     `yaml:"parentZones" help:"also find the zones above the domains, as with --aws-zone-match-parent"`
}

// Validate reports all invalid settings, as *setting.Error values.
func (f DomainFilter) Validate() error {
	var errs setting.Errors
	checkList := func(field string, domains []string) {
		for i, domain := range domains {
			if _, ok := canonicalDomain(domain); !ok {
				errs.Add(fmt.Sprintf("%s[%d]", field, i), domain, "must be a domain, such as example.org, or .example.org for the names below it")
			}
		}
	}
	checkExpression := func(field, expression string) {
		if _, err := regexp.Compile(expression); err != nil {
			errs.Add(field, expression, "must be a regular expression: "+err.Error())
		} else if expression != "" && len(f.Include)+len(f.Exclude) > 0 {
			errs.Add(field, expression, "must not be combined with include or exclude")
		}
	}
	checkList("include", f.Include)
	checkList("exclude", f.Exclude)
	checkExpression("regexInclude", f.RegexInclude)
	checkExpression("regexExclude", f.RegexExclude)
	return errors.Join(errs...)
}

func canonicalDomain(domain string) (_ string, ok bool) {
	ascii, err := idn.ASCII(strings.TrimPrefix(domain, "."))
	if err != nil {
		return "", false
	}
	name, err := backend.Name(ascii)
	return name, err == nil && !strings.HasPrefix(name, "*")
}

// Domains returns the canonical names in Include, without leading dots.
func (f DomainFilter) Domains() (all []string) {
	for _, domain := range f.Include {
		if name, ok := canonicalDomain(domain); ok {
			all = append(all, name)
		}
	}
	return all
}

// Names returns the filter for host names. f must be valid.
func (f DomainFilter) Names() *endpoint.DomainFilter {
	if f.RegexInclude != "" || f.RegexExclude != "" {
		return endpoint.NewRegexDomainFilter(regexp.MustCompile(f.RegexInclude), regexp.MustCompile(f.RegexExclude))
	}
	return endpoint.NewDomainFilterWithExclusions(f.Include, f.Exclude)
}

// Zones returns the filter for the zones of a service. f must be valid.
func (f DomainFilter) Zones() func(zone string) bool {
	names := f.Names()
	return func(zone string) bool {
		if names.Match(zone) {
			return true
		}
		return f.ParentZones && names.MatchParent(zone)
	}
}

// String describes the selected names.
func (f DomainFilter) String() string {
	text := "all names"
	if len(f.Include) > 0 {
		text = "the names in " + strings.Join(f.Include, ", ")
	}
	if f.RegexInclude != "" {
		text = "the names that match " + f.RegexInclude
	}
	if len(f.Exclude) > 0 {
		text += ", except those in " + strings.Join(f.Exclude, ", ")
	}
	if f.RegexExclude != "" {
		text += ", except those that match " + f.RegexExclude
	}
	return text
}
