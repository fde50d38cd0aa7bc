package zonesource_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

func TestDomainFilterSelectsZones(t *testing.T) {
	type filter = zonesource.DomainFilter
	for _, c := range []struct {
		filter filter
		want   string
	}{
		{filter{}, "example.org dev.example.org example.net"},
		{filter{Include: []string{"Example.ORG."}}, "example.org dev.example.org"},
		{filter{Include: []string{".example.org"}}, "dev.example.org"},
		{filter{Exclude: []string{"dev.example.org"}}, "example.org example.net"},
		{filter{Include: []string{"shop.example.org"}}, ""},
		{filter{Include: []string{"shop.example.org"}, ParentZones: true}, "example.org"},
		{filter{RegexInclude: `org$`, RegexExclude: `^dev`}, "example.org"},
	} {
		isFilteredOut := func(zone string) bool { return !c.filter.Zones()(zone) }
		got := slices.DeleteFunc([]string{"example.org", "dev.example.org", "example.net"}, isFilteredOut)
		if err := c.filter.Validate(); err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%v selects %q (%v), want %q", c.filter, got, err, c.want)
		}
	}
}

func TestInvalidDomainFilters(t *testing.T) {
	for field, f := range map[string]zonesource.DomainFilter{
		"include[1]":   {Include: []string{"example.org", "*.example.org"}},
		"exclude[0]":   {Exclude: []string{""}},
		"regexInclude": {RegexInclude: "*.org"},
		"regexExclude": {Include: []string{"example.org"}, RegexExclude: "dev"},
	} {
		if err := f.Validate(); err == nil || !strings.Contains(err.Error(), field) {
			t.Errorf("%v: got %v, want an error about %s", f, err, field)
		}
	}
}
