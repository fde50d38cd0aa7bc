package status

import (
	"strings"
	"testing"
)

func TestWhichZoneAHostMisses(t *testing.T) {
	s := NewZoneSpelling([]string{"example.org", "example.com", "example.co", "site1.test"})
	for host, want := range map[string][2]string{
		"shop.exmaple.org":  {"example.org", "shop.example.org"},
		"*.a.examle.org":    {"example.org", "*.a.example.org"},
		"exmaple.org":       {"example.org", "example.org"},
		"www.example.co":    {},
		"www.example.net":   {},
		"wwwexample.org.uk": {},
		"www.site2.test":    {},
		"www.stie1.test":    {"site1.test", "www.site1.test"},
		"localhost":         {},
		"":                  {},
	} {
		_, meant, _ := strings.Cut(s.whyOutside(host), "; did you mean ")
		if got := [2]string{s.Missed(host), strings.TrimSuffix(meant, "?")}; got != want {
			t.Errorf("%s: got %q, want %q", host, got, want)
		}
	}
}
