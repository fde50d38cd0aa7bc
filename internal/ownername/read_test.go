package ownername_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/registry/mapper"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/webhook/backend"
)

const apex = "example.org"

// read returns the matches of one owner's ownership records, by their names, in a zone whose hosts have records of one type.
func read(texts, hosts []string, typ string, configured ownername.Format) map[string][]ownername.Match {
	var zone []backend.RRset
	for _, name := range texts {
		zone = append(zone, backend.RRset{Key: backend.Key{Name: name, Type: "TXT"}, Values: []string{"owner"}})
	}
	for _, name := range hosts {
		zone = append(zone, backend.RRset{Key: backend.Key{Name: name, Type: typ}})
	}
	matches := map[string][]ownername.Match{}
	ownerOf := func(r *backend.RRset) (string, bool) { return "owner", r.Values != nil }
	for text, m := range backend.OwnershipRecords(zone, configured, ownerOf) {
		matches[text.Name] = append(matches[text.Name], m)
	}
	return matches
}

func qualified(names string) (all []string) {
	for name := range strings.FieldsSeq(names) {
		all = append(all, strings.TrimPrefix(name+"."+apex, "@."))
	}
	return all
}

func TestRead(t *testing.T) {
	var unknown ownername.Format
	plain := ownername.NewFormat(ownername.Affix{})
	chart := ownername.NewFormat(ownername.Affix{Prefix: "_owner-%{record_type}.", Wildcard: "any"})
	for name, c := range map[string]struct {
		configured   ownername.Format
		texts, hosts string
		want         string // the matches of the first text; ! marks those that allow a deletion
	}{
		"configured":                     {chart, "_owner-a.www", "www * @", "www configured!"},
		"configured wildcard":            {chart, "_owner-a.any", "* @", "* configured!"},
		"a host called any":              {chart, "_owner-a.any", "any", "any configured!"},
		"any beside a wildcard":          {chart, "_owner-a.any", "any *", "any ambiguous, * ambiguous"},
		"guessed wildcard":               {unknown, "_owner-a.any", "*", "* guessed, any missing"},
		"a leftover beside a wildcard":   {plain, "a-old a-www a-api", "* www api", "* doubtful, old missing"},
		"another prefix":                 {chart, "old-a-www", "www * @", "www guessed!"},
		"a prefix or a leftover":         {chart, "a-b-a-www", "www", "www doubtful, b-a-www missing"},
		"a prefix that is used twice":    {chart, "a-b-a-www a-b-a-api", "www api", "www guessed!"},
		"a prefix without a separator":   {chart, "ednsa-www ednsa-api", "www api * @", "www guessed, ednsa-www missing"},
		"a suffix":                       {chart, "a-www-prod a-api-prod", "www api", "www guessed, www-prod missing"},
		"a suffix or a leftover":         {chart, "a-www-prod", "www", "www doubtful, www-prod missing"},
		"leftovers with the same end":    {chart, "a-x-old a-y-old a-x a-y a-z", "x y z", "x doubtful, x-old missing"},
		"a manual host with a suffix":    {plain, "a-api-prod a-www-prod", "api-prod api www", "api-prod ambiguous, api ambiguous"},
		"a leftover with a suffix":       {chart, "a-api-prod a-www-prod", "api-prod www", "api-prod ambiguous"},
		"nothing decides on a suffix":    {chart, "a-api-prod", "api-prod api", "api-prod ambiguous"},
		"an owner without a suffix":      {chart, "a-api-prod a-www", "api-prod api www", "api-prod guessed!"},
		"a suffix without a separator":   {plain, "a-web2 a-shop2 a-db2", "web2 web shop db", "web2 ambiguous, web ambiguous"},
		"hosts that end with a number":   {plain, "a-web2 a-web a-db2 a-db", "web2 web db2 db", "web2 configured!"},
		"a leftover below a manual host": {chart, "_owner-a.eu.shop _owner-a.www", "shop www", "eu.shop missing, _owner.eu.shop missing"},
		"a type as suffix":               {chart, "www-a", "www @", "example.org ambiguous, www ambiguous"},
		"before v0.12":                   {chart, "www", "www * @", "www guessed!"},
		"before v0.12, with a prefix":    {chart, "txt.www txt.api", "www api", "www guessed, www missing"},
		"another type":                   {chart, "aaaa-www", "www", "www missing"},
	} {
		texts := qualified(c.texts)
		var got []string
		for _, m := range read(texts, qualified(c.hosts), "A", c.configured)[texts[0]] {
			certainty := []string{"missing", "doubtful", "ambiguous", "guessed", "configured"}[m.Certainty]
			if m.AllowsDeletion() {
				certainty += "!"
			}
			got = append(got, strings.TrimSuffix(m.Host, "."+apex)+" "+certainty)
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyTheSameOwnerConfirmsAPrefix(t *testing.T) {
	names, hosts := qualified("a-b-a-www a-b-a-api"), qualified("www api")
	exists := func(_ int, host, typ string) bool { return typ == "A" && slices.Contains(hosts, host) }
	for owner, want := range map[string]ownername.Certainty{"first": ownername.Guessed, "second": ownername.Doubtful} {
		texts := []ownername.Text{{Name: names[0], Owner: "first"}, {Name: names[1], Owner: owner}}
		for i, matches := range ownername.Read(texts, ownername.Format{}, exists) {
			if got := matches[0]; got.Host != hosts[i] || got.Certainty != want {
				t.Errorf("%+v: got %+v, want %s with the certainty %d", texts[i], got, hosts[i], want)
			}
		}
	}
}

// These affixes are separated from the host, so they can be guessed.
var separated = []ownername.Affix{
	{}, {Prefix: "edns."}, {Prefix: "EDNS-"}, {Prefix: "edns_"}, {Prefix: "edns"}, {Prefix: "txt-"}, {Prefix: "k8s.main."},
	{Prefix: "_owner-%{record_type}."}, {Prefix: "%{record_type}."}, {Prefix: "%{record_type}-"}, {Prefix: "edns%{record_type}."},
	{Prefix: "%{record_type}-prod-"}, {Prefix: "%{record_type}._owner."}, {Prefix: "%{record_type}-abc-."},
	{Suffix: "-prod"}, {Suffix: "_prod"}, {Suffix: "-txt"}, {Suffix: ".prod"}, {Suffix: "-of.prod"},
	{Suffix: "-%{record_type}"}, {Suffix: "-%{record_type}-prod"}, {Suffix: ".%{record_type}"}, {Suffix: "-own%{record_type}"},
}

func TestNamesOfExternalDNSAreReadBack(t *testing.T) {
	joined := []ownername.Affix{{Suffix: "prod"}, {Prefix: "%{record_type}x"}}
	for _, affix := range slices.Concat(separated, joined) {
		canBeGuessed := slices.Contains(separated, affix)
		t.Run(affix.Prefix+"host"+affix.Suffix, rapid.MakeCheck(func(t *rapid.T) {
			affix.Wildcard = rapid.SampledFrom([]string{"", "any", "Star", "all"}).Draw(t, "wildcard")
			types := ownername.Types()
			typ := rapid.SampledFrom(types[:]).Draw(t, "type")
			hosts := rapid.SampledFrom(qualified("api api-prod prod-api api.prod any ns-1 cname-a *.apps x.apps apps @"))
			owned := append(qualified("www shop"), rapid.SliceOfDistinct(hosts, rapid.ID).Draw(t, "owned")...)
			zone := slices.Concat(owned, rapid.SliceOf(hosts).Draw(t, "manual"))
			var texts []string
			for _, host := range owned {
				texts = append(texts, mapper.NewAffixNameMapper(affix.Prefix, affix.Suffix, affix.Wildcard).ToTXTName(host, typ))
			}

			format := ownername.NewFormat(affix)
			configured, guessed := read(texts, zone, typ, format), read(texts, zone, typ, ownername.Format{})
			for i, host := range owned {
				text := texts[i]
				isRight := func(m ownername.Match) bool { return m.Host == host && m.Type == typ }
				if got := format.Name(host, typ); got != text {
					t.Errorf("got the name %s, but external-dns writes %s", got, text)
				}
				if got := configured[text]; len(got) != 1 || !isRight(got[0]) || !got[0].AllowsDeletion() {
					t.Errorf("%s of %s with known flags: %+v", text, host, got)
				}
				deletesAnother := func(m ownername.Match) bool { return m.AllowsDeletion() && !isRight(m) }
				if got := guessed[text]; canBeGuessed && (!slices.ContainsFunc(got, isRight) || slices.ContainsFunc(got, deletesAnother)) {
					t.Errorf("%s of %s with unknown flags: %+v", text, host, got)
				}
			}
		}))
	}
}

func TestALargeZoneNeedsAboutOneLookupForEachRecord(t *testing.T) {
	texts := make([]ownername.Text, 100_000)
	for i := range texts {
		texts[i].Name = fmt.Sprintf("_owner-a.host-%d.%s", i, apex)
	}
	lookups := 0
	ownername.Read(texts, ownername.Format{}, func(i int, host, _ string) bool {
		lookups++
		return "_owner-a."+host == texts[i].Name
	})
	if lookups > len(texts)*11/10 {
		t.Errorf("%d lookups for %d records", lookups, len(texts))
	}
}

// With the flags of each reading, external-dns would write the name that was read.
func FuzzReadings(f *testing.F) {
	for _, name := range []string{"_owner-a.any.example.org", "a-www-txt.of.example.org", "ednsaaaa-*.example.org", "a-.-", ""} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if len(name) > 253 || name != strings.ToLower(name) || strings.Contains(name, "%") {
			return
		}
		for r := range ownername.Readings(name, ownername.Joined) {
			if got := ownername.NewFormat(r.Affix).Name(r.Host, r.Type); got != name {
				t.Errorf("%+v results in %q, want %q", r, got, name)
			}
		}
		if len(read([]string{name}, nil, "A", ownername.Format{})[name]) == 0 {
			t.Errorf("%q has no match", name)
		}
	})
}
