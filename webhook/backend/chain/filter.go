package chain

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/idna"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/webhook/backend"
)

// filter is the domain filter of the other webhook, as external-dns interprets it: no restriction, suffixes of names, or regular
// expressions.
type filter struct {
	include, exclude           []string // canonical; ".example.org" only includes names below
	regexInclude, regexExclude *regexp.Regexp
}

// wireFilter is the response to GET /. Some providers send "filters" instead of "include", following an old API description.
type wireFilter struct {
	Include      []string `json:"include"`
	Exclude      []string `json:"exclude"`
	Filters      []string `json:"filters"`
	RegexInclude string   `json:"regexInclude"`
	RegexExclude string   `json:"regexExclude"`
}

func (w wireFilter) read() (*filter, error) {
	f := &filter{}
	var includeErr, excludeErr error
	if w.RegexInclude == "" && w.RegexExclude == "" {
		f.include, includeErr = suffixes(slices.Concat(w.Include, w.Filters))
		f.exclude, excludeErr = suffixes(w.Exclude)
		return f, errors.Join(includeErr, excludeErr)
	}
	if len(w.Include)+len(w.Exclude)+len(w.Filters) > 0 {
		return nil, errors.New("its domain filter has both names and regular expressions")
	}
	if w.RegexInclude != "" {
		f.regexInclude, includeErr = regexp.Compile(w.RegexInclude)
	}
	if w.RegexExclude != "" {
		f.regexExclude, excludeErr = regexp.Compile(w.RegexExclude)
	}
	if err := cmp.Or(includeErr, excludeErr); err != nil {
		return nil, fmt.Errorf("its domain filter is no regular expression: %w", err)
	}
	return f, nil
}

// suffixes returns the canonical names of a filter, sorted.
func suffixes(names []string) ([]string, error) {
	var out []string
	for _, n := range names {
		n = strings.TrimSpace(n)
		if n == "" || n == "." {
			continue
		}
		bare, below := strings.CutPrefix(n, ".")
		name, err := canonicalName(bare)
		if err != nil {
			return nil, fmt.Errorf("its domain filter: %w", err)
		}
		if below {
			name = "." + name
		}
		out = append(out, name)
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}

// matches reports whether the other webhook accepts changes of this name.
func (f *filter) matches(name string) bool {
	if f.regexInclude != nil || f.regexExclude != nil {
		if unicode, err := idna.New().ToUnicode(name); err == nil {
			name = unicode // external-dns matches the Unicode form
		}
		if f.regexExclude != nil && f.regexExclude.MatchString(name) {
			return false
		}
		return f.regexInclude == nil || f.regexInclude.MatchString(name)
	}
	within := func(suffix string) bool { return isWithin(name, suffix) }
	included := len(f.include) == 0 || slices.ContainsFunc(f.include, within)
	return included && !slices.ContainsFunc(f.exclude, within)
}

func isWithin(name, suffix string) bool {
	if strings.HasPrefix(suffix, ".") {
		return strings.HasSuffix(name, suffix)
	}
	return backend.InZone(name, suffix)
}

// checkZone returns an error if the filter excludes the whole zone. With regular expressions this is unknown, so it returns nil, and
// each name is checked later.
func (f *filter) checkZone(zone string) error {
	within := func(suffix string) bool { return backend.InZone(zone, strings.TrimPrefix(suffix, ".")) }
	switch {
	case len(f.include) > 0 && !slices.ContainsFunc(f.include, within):
		return fmt.Errorf("the provider does not serve the zone, only %s", strings.Join(f.include, ", "))
	case slices.ContainsFunc(f.exclude, func(suffix string) bool { return isWithin(zone, suffix) }):
		return fmt.Errorf("the provider does not serve the zone: it excludes %s", strings.Join(f.exclude, ", "))
	}
	return nil
}

// zones returns the zones in the filter.
func (f *filter) zones() ([]string, error) {
	switch {
	case f.regexInclude != nil || f.regexExclude != nil:
		return nil, errors.New("its domain filter is a regular expression, which names no zones; set zones")
	case len(f.include) == 0:
		return nil, errors.New("it has no domain filter, so it does not say which zones it serves; set zones")
	}
	zones := mapValues(f.include, func(name string) string { return strings.TrimPrefix(name, ".") })
	slices.Sort(zones)
	return slices.Compact(zones), nil
}

// canonicalName is backend.Name for names that may be in Unicode (RFC 5891).
func canonicalName(s string) (string, error) {
	ascii, err := idn.ASCII(s)
	if err != nil {
		return "", err
	}
	return backend.Name(ascii)
}
