package tenancy_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/tenancy"
)

func isApex(name string) bool { return name == "org" || name == "_keys.org" }

func TestWhatBelongsTogether(t *testing.T) {
	for record, want := range map[string]string{
		"www.org A":                   `["www.org"], guarded by [] false, of www.org`,
		"www.org MX":                  `["www.org"], guarded by [] false, of www.org`,
		"my_app.www.org A":            `["my_app.www.org"], guarded by [] false, of my_app.www.org`,
		"*.www.org A":                 `["*.www.org"], guarded by ["www.org"] false, of www.org`,
		"_acme-challenge.www.org TXT": `["_acme-challenge.www.org"], guarded by ["*.www.org" "www.org"] true, of www.org`,
		"k._domainkey.www.org TXT":    `["k._domainkey.www.org"], guarded by ["*.www.org" "www.org"] true, of www.org`,
		"org A":                       `["org"], guarded by [] false, of org`,
		"org CAA":                     `["org"], guarded by [] false, of org`,
		"org MX":                      `["org mail"], guarded by [] false, of org`,
		"org TXT":                     `["org text"], guarded by ["org mail" "org"] false, of org`,
		"_dmarc.org TXT":              `["_dmarc.org"], guarded by ["org mail" "org"] false, of org`,
		"k._domainkey.org CNAME":      `["k._domainkey.org"], guarded by ["org mail" "org"] false, of org`,
		"_acme-challenge.org TXT":     `["_acme-challenge.org"], guarded by ["org" "*.org"] true, of org`,
		"_3f9a.org CNAME":             `["_3f9a.org"], guarded by ["org" "*.org"] true, of org`,
		"a._keys.org TXT":             `["a._keys.org"], guarded by [] false, of a._keys.org`,
		"*.org AAAA":                  `["*.org"], guarded by [] false, of *.org`,
		"*.org CNAME":                 `["*.org" "*.org challenge"], guarded by ["org"] false, of org`,
		"*.org TXT":                   `["*.org" "*.org challenge"], guarded by ["org"] false, of org`,
	} {
		name, typ, _ := strings.Cut(record, " ")
		titles := tenancy.TitlesOf(name, typ, isApex)
		guard := titles[len(titles)-1].Guard(isApex)
		got := fmt.Sprintf("%q, guarded by %q %t, of %s", texts(titles), texts(guard.Titles), guard.Prevails, tenancy.HostOf(name, typ, isApex))
		if got != want {
			t.Errorf("%s: got %s, want %s", record, got, want)
		}
	}
}

func texts(titles []tenancy.Title) (all []string) {
	for _, title := range titles {
		all = append(all, string(title))
	}
	return all
}

func FuzzTitles(f *testing.F) {
	for _, name := range []string{"org", "*.org", "_a.*._b.org", "*.*.org", "_", "*.", "a._"} {
		f.Add(name, "TXT")
	}
	f.Fuzz(func(t *testing.T, name, typ string) {
		name = strings.ReplaceAll(name, " ", "") // a canonical name has none
		for _, title := range tenancy.TitlesOf(name, typ, isApex) {
			if title.Name() != name || !slices.Contains(tenancy.TitlesAt(name, isApex), title) {
				t.Errorf("%q has the title %q", name, string(title))
			}
		}
		if host := tenancy.HostOf(name, typ, isApex); !strings.HasSuffix(name, host) {
			t.Errorf("%q belongs to %q", name, host)
		}
	})
}
