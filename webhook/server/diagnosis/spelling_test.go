package diagnosis

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// For a host outside all zones, SortIntoZones returns the zone that would contain it without a typing error.
func TestMissedZone(t *testing.T) {
	zones := []string{"exmaple.org", "example.com", "example.co"}
	for host, want := range map[string]string{
		"www.example.org": "exmaple.org",
		"example.org":     "exmaple.org",
		"www.example.co":  "",
		"www.example.net": "",
		"localhost":       "",
	} {
		_, outside := SortIntoZones(zones, strings.FieldsSeq(host))
		if got := strings.Join(slices.Collect(maps.Keys(outside)), " "); got != want {
			t.Errorf("%s: got %q, want %q", host, got, want)
		}
	}
}

func TestMisspelledZones(t *testing.T) {
	for hosts, want := range map[string]string{
		"www.example.org":                 "zone exmaple.org has no requested name, and www.example.org is in no zone: check both",
		"www.example.org www.exmaple.org": "",
		"www.unrelated.net":               "",
	} {
		if got := strings.Join(MisspelledZones([]string{"exmaple.org"}, strings.FieldsSeq(hosts)), "; "); got != want {
			t.Errorf("%s: got %q, want %q", hosts, got, want)
		}
	}
}
