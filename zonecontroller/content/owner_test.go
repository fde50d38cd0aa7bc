package content_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// TestOwnershipRecordsAreRecognized checks how names of ownership records are interpreted, which depend on external-dns's flags.
// Each case has the types of www.example.org that external-dns owns.
func TestOwnershipRecordsAreRecognized(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		txtName   string
		text      string
		existingA string // the name of an existing A record, to which the TXT record then belongs instead
		owned     []string
	}{
		"without flags":                    {"a-www.example.org", heritage, "", []string{"A"}},
		"in quotes":                        {"a-www.example.org", `"` + heritage + `"`, "", []string{"A"}},
		"of another type":                  {"cname-www.example.org", heritage, "", []string{"CNAME"}},
		"IPv6 only":                        {"aaaa-www.example.org", heritage, "", []string{"AAAA"}},
		"before v0.12":                     {"www.example.org", heritage, "", []string{"A", "AAAA", "CNAME", "MX"}},
		"a prefix with a dot":              {"edns.a-www.example.org", heritage, "", []string{"A"}},
		"a prefix with a dash":             {"edns-a-www.example.org", heritage, "", []string{"A"}},
		"a prefix with the type":           {"edns-a.www.example.org", heritage, "", []string{"A"}},
		"the type alone before a dot":      {"a.www.example.org", heritage, "", []string{"A"}},
		"a suffix":                         {"a-www-edns.example.org", heritage, "", []string{"A"}},
		"a name that ends like a suffix":   {"a-www-edns.example.org", heritage, "www-edns.example.org", nil},
		"a name that begins like a prefix": {"a-edns.a-www.example.org", heritage, "edns.a-www.example.org", nil},
		"another name":                     {"a-www2.example.org", heritage, "", nil},
		"a name below":                     {"a-x.www.example.org", heritage, "", nil},
		"another text":                     {"a-www.example.org", "v=spf1 -all", "", nil},
		"heritage of something else":       {"a-www.example.org", "heritage=external-dnsmasq", "", nil},
		"without an owner":                 {"a-www.example.org", "heritage=external-dns,external-dns/resource=x", "", []string{"A"}},
		"no type before the dash":          {"b-www.example.org", heritage, "", nil},
		"a type and nothing behind it":     {"a-", heritage, "", nil},
	} {
		t.Run(name, func(t *testing.T) {
			live := []backend.RRset{set(c.txtName, "TXT", 300, c.text)}
			if c.existingA != "" {
				live = append(live, set(c.existingA, "A", 300, "192.0.2.1"))
			}
			owner := content.ExternalDNS(live)
			for _, typ := range []string{"A", "AAAA", "CNAME", "MX"} {
				owned := owner(backend.Key{Name: "www.example.org", Type: typ}) != nil
				if want := slices.Contains(c.owned, typ); owned != want {
					t.Errorf("%s: owned %v", typ, owned)
				}
			}
			isOwnershipRecord := c.text != "v=spf1 -all" && c.text != "heritage=external-dnsmasq"
			owned := owner(backend.Key{Name: c.txtName, Type: "TXT"}) != nil
			if owned != isOwnershipRecord {
				t.Errorf("the TXT record itself: owned %v", owned)
			}
		})
	}
}

func TestWildcardWithAReplacementBelongsToExternalDNS(t *testing.T) {
	t.Parallel()
	wildcard := set("*.example.org", "A", 300, "192.0.2.1")
	for name, c := range map[string]struct {
		label, otherHost     string
		isOurs, wantConflict bool
	}{
		"the chart's replacement":             {label: "any", otherHost: "www", wantConflict: true},
		"adopted by mistake":                  {label: "any", otherHost: "www", isOurs: true, wantConflict: true},
		"another replacement":                 {label: "all", otherHost: "www", wantConflict: true},
		"a leftover beside our wildcard":      {label: "old", otherHost: "www", isOurs: true},
		"the host any beside our wildcard":    {label: "any", otherHost: "any", isOurs: true},
		"a host beside an unmanaged wildcard": {label: "www", otherHost: "www"},
	} {
		live := append(ownSets(), wildcard, set(c.otherHost+".example.org", "A", 300, "192.0.2.1"),
			set("_owner-a."+c.label+".example.org", "TXT", 300, heritage))
		ours := func(k backend.Key) bool { return c.isOurs && k == wildcard.Key }
		_, conflicts := content.Changes(append(ownSets(), wildcard), ours, live)
		if _, got := errors.AsType[*content.Owned](conflicts[wildcard.Key]); got != c.wantConflict {
			t.Errorf("%s: got the conflicts %v", name, conflicts)
		}
	}
}

// a-www2 could describe www with the suffix 2, but it is more likely a leftover of the host www2.
func TestALeftoverDoesNotOwnTheBeginningOfItsHost(t *testing.T) {
	t.Parallel()
	www := set("www.example.org", "A", 300, "192.0.2.1")
	leftover := set("a-www2.example.org", "TXT", 300, "heritage=external-dns,external-dns/owner=blue")
	if owned := content.ExternalDNS([]backend.RRset{www, leftover})(www.Key); owned != nil {
		t.Errorf("got %+v, want no owner", owned)
	}
}

// a-old.www could describe www with the prefix "%{record_type}-old.", but it is more likely a leftover of the host old.www.
func TestALeftoverDoesNotOwnTheParentOfItsHost(t *testing.T) {
	t.Parallel()
	www := set("www.example.org", "A", 300, "192.0.2.1")
	if owned := content.ExternalDNS([]backend.RRset{www, set("a-old.www.example.org", "TXT", 300, heritage)})(www.Key); owned != nil {
		t.Errorf("got %+v, want no owner", owned)
	}
}
