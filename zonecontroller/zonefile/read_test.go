package zonefile_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/zonefile"
)

// start is the SOA and NS records of a zone. It has three lines, so text after it begins at db:4.
const start = "@ 1h IN SOA ns1 first\\.last 2026112101 2h 15m 2w 0\n  1d IN NS ns1\n  1d IN NS ns2.example.net.\n"

// parse reads a zone file, which can include the others.
func parse(text, zone string, includes map[string]string) (zonefile.Content, error) {
	return zonefile.Read(zonefile.Source{Name: "db", Text: text, Zone: zone, Include: func(name string) ([]byte, error) {
		if text, ok := includes[name]; ok {
			return []byte(text), nil
		}
		return nil, errors.New("no such file")
	}})
}

// normalized returns the sorted RRsets with the escapes that ownRecords uses.
func normalized(sets []backend.RRset) []backend.RRset {
	sets = sorted(sets)
	for i := range sets {
		if sets[i].Type == "SOA" {
			sets[i].Values = []string{strings.ReplaceAll(sets[i].Values[0], `\.`, `\046`)}
		}
	}
	return sets
}

// TestRead checks that different notations result in the same SOA record, NS records and glue, those of ownRecords.
func TestRead(t *testing.T) {
	t.Parallel()
	const glue = "ns1 5m A 192.0.2.53\n 1m AAAA 2001:db8::53\n"
	const relativeToOrg = `$ORIGIN org.
example 1h IN SOA ns1.example first\.last.example 2026112101 2h 15m 2w 0
  1d IN NS ns1.example
  1d IN NS ns2.example.net.
ns1.example 5m A 192.0.2.53
 1m AAAA 2001:db8::53
`
	for name, c := range map[string]struct{ text, zone string }{
		"the zone is given":            {start + glue, "example.org"},
		"by $ORIGIN":                   {"$ORIGIN example.org.\n" + start + glue, ""},
		"by the SOA record":            {strings.Replace(start, "@", "Example.ORG.", 1) + glue, ""},
		"by $ORIGIN for the one above": {relativeToOrg, ""},
		"in another file":              {start + "$INCLUDE glue\n", "example.org"},
		"below another name":           {start + "$INCLUDE deep/glue ns1\n", "example.org"},
		"no last line end, no TTL":     {strings.Replace(start, "1h ", "3600 ", 1) + strings.TrimSpace(glue), "example.org"},
	} {
		got, err := parse(c.text, c.zone, map[string]string{"glue": glue, "deep/glue": strings.Replace(glue, "ns1", "@", 1)})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if diff := cmp.Diff(sorted(ownRecords()), normalized(got.Sets)); diff != "" || got.Zone != "example.org" || len(got.Left) > 0 {
			t.Errorf("%s: zone %s, left %v (-want +got):\n%s", name, got.Zone, got.Left, diff)
		}
	}
}

// TestExportsOfOtherProgramsAreRead checks files of services and tools that BIND would reject.
func TestExportsOfOtherProgramsAreRead(t *testing.T) {
	t.Parallel()
	const soa = "example.org. 3600 IN SOA ada.ns.example.net. dns.example.net. 7 3600 900 604800 300\n"
	for name, c := range map[string]struct {
		text     string
		want     string // the RRsets; only cases with warnings include the SOA record
		left     string // the skipped records, with the reason
		warnings string
	}{
		"of dnscontrol, without a server and a mailbox in the SOA record": {
			text:     "$TTL 60\n@ SOA DEFAULT_NOT_SET. DEFAULT_NOT_SET. 7 3600 900 604800 300\n@ NS ns1.example.net.\n",
			want:     "example.org NS 1m0s ns1.example.net; example.org SOA 1m0s ns1.example.net. hostmaster.example.org. 7 3600 900 604800 300",
			warnings: "db:2: the SOA record has no mailbox: hostmaster@example.org is used",
		},
		"of Azure, with SRV records at @": {
			text: soa + "_sip._tls.@ 60 SRV 100 1 443 sip.example.net.\n",
			want: "_sip._tls.example.org SRV 1m0s 100 1 443 sip.example.net; " +
				"example.org SOA 1h0m0s ada.ns.example.net. dns.example.net. 7 3600 900 604800 300",
			warnings: `db:2: "_sip._tls.@" is read as _sip._tls.example.org.`,
		},
		"with an $ORIGIN without a trailing dot": {
			text:     "$ORIGIN example.org\n" + soa + "www 60 A 10.0.0.1\n",
			want:     "example.org SOA 1h0m0s ada.ns.example.net. dns.example.net. 7 3600 900 604800 300; www.example.org A 1m0s 10.0.0.1",
			warnings: `db:1: $ORIGIN "example.org" has no trailing dot: it is read as example.org.`,
		},
		"of Windows, with the age of records": {
			text: soa + "@ [AGE:3634093] 600 A 10.0.0.1\n [AGE:3633973] 600 A 10.0.0.2\nold WINS L1 10.0.0.3\n",
			want: "example.org A 10m0s 10.0.0.1,10.0.0.2",
			left: `old.example.org WINS: db:4: "WINS" is not a record type that DNS servers hand out`,
		},
		"of dig, with the SOA record at the end": {
			text: soa + "www.example.org. 60 IN TXT \"a\\;b\"\n" + soa,
			want: "www.example.org TXT 1m0s a;b",
		},
		"of Cloudflare, without a trailing dot, with automatic TTLs": {
			text: "example.org 3600 IN SOA ada.ns.cloudflare.com. dns.example.net. 7 3600 900 604800 300\n" +
				"www.example.org. 1 IN A 10.0.0.1 ; cf_tags=cf-proxied:true\napi.example.org. 2 IN A 10.0.0.1\n",
			want: "api.example.org A 2s 10.0.0.1; www.example.org A 5m0s 10.0.0.1",
		},
		"with an alias": {
			text: soa + "@ ALIAS lb.example.net.\nwww 60 A 10.0.0.1\n",
			want: "www.example.org A 1m0s 10.0.0.1",
			left: `example.org ALIAS: db:2: "ALIAS" is not a record type that DNS servers hand out`,
		},
	} {
		got, err := parse(c.text, "example.org", nil)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if strings.Join(got.Warnings, "; ") != c.warnings {
			t.Errorf("%s: warnings %q, want %q", name, got.Warnings, c.warnings)
		}
		var sets, left []string
		for _, s := range sorted(got.Sets) {
			if s.Type != "SOA" || c.warnings != "" {
				sets = append(sets, s.Key.String()+" "+s.TTL.String()+" "+strings.Join(s.Values, ","))
			}
		}
		for _, l := range got.Left {
			left = append(left, l.Key.String()+": "+l.Why)
		}
		if got := strings.Join(sets, "; "); got != c.want || strings.Join(left, "; ") != c.left {
			t.Errorf("%s: records %q, left %q", name, got, left)
		}
	}
}

// TestInvalidFilesAreExplained checks that errors have the file, the line, the invalid text and what is valid.
func TestInvalidFilesAreExplained(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"": "db: there is no SOA record: must be a zone file",
		"www A lb.example.net.\n": `db:4: "lb.example.net." is a host name: an A record has an address, ` +
			`and a CNAME record a host name`,
		"www A 192.0.2.1 (\n":                     "db:4: a parenthesis is not closed",
		"www A 192.0.2.1 )\n":                     "db:4: a parenthesis is closed that was not opened",
		"\n; x\nwww TXT \"a\nb\"\n":               "db:6: a quote does not end on its line",
		"www A 192.0.2.256\n":                     `db:4: "192.0.2.256" is not a value of type A`,
		"www A\n":                                 `db:4: must have a value after "A"`,
		"www\n":                                   "db:4: must have a type and a value after the name",
		"www CH TXT x\n":                          `db:4: class "CH": must be IN`,
		"www 1h30 A 192.0.2.1\n":                  `db:4: "1h30" is not a record type`,
		"a..b A 192.0.2.1\n":                      `db:4: "a..b" is not a domain name`,
		"$TTL x\n":                                `db:4: $TTL "x": must be a time`,
		"$TTL\n":                                  `db:4: "$TTL" with 0 words: must be $TTL with a time`,
		"$LOAD x\n":                               `db:4: "$LOAD" with 1 words: must be`,
		"$INCLUDE none\n":                         `db:4: $INCLUDE "none": no such file`,
		"$INCLUDE bad\n":                          `bad:2: "x" is not a record type`,
		"$INCLUDE itself\n":                       `itself:1: $INCLUDE "itself": 16 files include each other`,
		"$INCLUDE a\n":                            "b:1: the zone has more than 16 MiB of text, included",
		"$GENERATE 1-2 a$ A\n":                    "db:4: $GENERATE: must be a range, a name, a type",
		"$GENERATE 1-2 a$ MX 10 a\n":              "db:4: $GENERATE: must be a range, a name, a type, and a value that is in quotes",
		"$GENERATE 2-1 a$ A 192.0.2.$\n":          `db:4: $GENERATE "2-1": must be a range like 1-254`,
		"$GENERATE 1-2/0 a$ A 192.0.2.$\n":        `db:4: $GENERATE "1-2/0": must be a range`,
		"$GENERATE 1-2 a${x} A 192.0.2.$\n":       "db:4: $GENERATE: must be $ or ${offset,width,base}",
		"$GENERATE 0-2147483647 a$ A 192.0.2.1\n": `db:4: $GENERATE "0-2147483647": the zone has more than 262144 records`,
		`$GENERATE 0-99999 a$ TXT "` + strings.Repeat("x", 250) + "\"\n": "db:4: $GENERATE: the zone has more than 16 MiB of text, " +
			"included and generated records counted",
		"@ SOA a b 1 2 3 4 5\n": "db:4: the zone has an SOA record already",
		"www SOA a b 1 2 3 4 5\n": "db:4: the SOA record is at www.example.org., and the zone is " +
			"example.org.",
		strings.Repeat("a TXT x\n", 3<<20): "db:1: the zone has more than 16 MiB",
	} {
		zone := "example.org"
		whole := start + text
		if text == "" { // the case without an SOA record
			zone = ""
			whole = "; nothing\n"
		}
		_, err := parse(whole, zone, map[string]string{
			"bad":    "\nwww x\n",
			"itself": "$INCLUDE itself\n",
			// Together with the second copy of b, a exceeds 16 MiB.
			"a": "; " + strings.Repeat("x", 6<<20) + "\n$INCLUDE b\n$INCLUDE b\n$INCLUDE b\n",
			"b": "; " + strings.Repeat("x", 6<<20),
		})
		if err == nil || !strings.Contains(err.Error(), want) || len(err.Error()) > 400 {
			t.Errorf("%.60q: %v\nwant %q", text, err, want)
		}
	}

	_, err := parse("@ IN SOA a. b. 1 2 3 4 5\n", "", nil)
	if err == nil ||
		!strings.Contains(err.Error(), `db:1: "@" is relative, and the file has no $ORIGIN before it: specify the zone's name with --zone`) {
		t.Errorf("no name: %v", err)
	}
}

// TestIgnoredRecords checks that records outside the zone are reported, and DNSSEC records are not.
func TestIgnoredRecords(t *testing.T) {
	t.Parallel()
	got, err := parse(
		start+"www.example.net. 60 A 192.0.2.1\n@ 60 DNSKEY 257 3 13 "+
			"mdsswUyr3DPW132mOi8V9xESWE8jTo0dxCjjnopKl+GqJxpVXckHAeF+KkxLbxILfDLUT0rAK9iUzy1L53eKGQ==\n",
		"example.org", nil,
	)
	if err != nil || len(got.Keys) != 1 || len(got.Sets) != 2 {
		t.Fatalf("%+v, %v", got, err)
	}
	want := []zonefile.Left{
		{Key: backend.Key{Name: "www.example.net", Type: "A"}, Why: "db:4: it is outside the zone example.org"},
	}
	if !slices.Equal(got.Left, want) {
		t.Errorf("left %v, want %v", got.Left, want)
	}
}

// TestWriteAndRead checks that a written zone file is read as the same RRsets.
func TestWriteAndRead(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		sets := drawZone(t)
		var text strings.Builder
		if err := zonefile.Write(&text, "example.org", sets); err != nil {
			t.Fatal(err)
		}
		got, err := parse(text.String(), "", nil)
		if err != nil {
			t.Fatalf("%v\n%s", err, text.String())
		}
		if diff := cmp.Diff(sorted(sets), normalized(got.Sets)); diff != "" || got.Zone != "example.org" {
			t.Errorf("%s (-written +read):\n%s\n%s", got.Zone, diff, text.String())
		}
	})
}

// FuzzRead checks that any file is read, and can be written and read again.
func FuzzRead(f *testing.F) {
	f.Add("www 1h IN A 192.0.2.1 ; x\n TXT \"a\\\"b\" c\n")
	f.Add("$ORIGIN x\n$TTL 1w2d\n$GENERATE 1-3/2 a${1,2,x}$$\\$ MX \"10 ${0,3,N}\"\n( a\n TYPE65400 \\# 1 00 )")
	f.Fuzz(func(t *testing.T, text string) {
		read, err := parse(start+text, "example.org", map[string]string{"a": "a 1 A 192.0.2.1\n"})
		if err != nil || strings.Contains(text, "GENERATE") {
			return
		}
		var again strings.Builder
		if err := zonefile.Write(&again, read.Zone, read.Sets); err != nil {
			t.Fatal(err)
		}
		second, err := parse(again.String(), "", nil)
		if diff := cmp.Diff(sorted(read.Sets), sorted(second.Sets)); err != nil || diff != "" {
			t.Errorf("%q: %v (-read +again):\n%s", text, err, diff)
		}
	})
}

// TestEscapedNames checks that a name with escapes is equal to the one without, and that the last TTL applies.
func TestEscapedNames(t *testing.T) {
	t.Parallel()
	const records = `ns1 A 192.0.2.53
\097 1h A 192.0.2.2
www A 192.0.2.1
a 60 A 192.0.2.2
`
	got, err := parse(start+records, "example.org", nil)
	if err != nil {
		t.Fatal(err)
	}
	want := backend.RRset{Key: backend.Key{Name: "a.example.org", Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.2"}}
	if !slices.ContainsFunc(got.Sets, func(s backend.RRset) bool { return cmp.Equal(s, want) }) {
		t.Errorf("%v, want %v", got.Sets, want)
	}
}

func TestCloudAliasesAreSkipped(t *testing.T) {
	for _, line := range []string{"shop 60 AWS ALIAS A lb.example.net. Z123 false", "shop 60 AZURE ALIAS CNAME /subscriptions/1/profiles/a"} {
		const lookalike = " TXT AWS ALIAS\n" // no alias, so it must be kept
		const wantSets = 3                   // SOA, NS and TXT
		c, err := parse(start+line+"\n"+lookalike, "example.org", nil)
		if err != nil || len(c.Left) != 1 || c.Left[0].Key.String() != "shop.example.org ALIAS" || len(c.Sets) != wantSets {
			t.Errorf("%s: %+v, %v", line, c, err)
		}
	}
}

func TestRecordsThatMeanSomethingElseGetAWarning(t *testing.T) {
	for lines, want := range map[string]string{
		"www CNAME shop.example.com":                   `db:4: "shop.example.com" has no final dot`,
		"@ MX 10 mail.example.org":                     `"mail.example.org.example.org."`,
		"@ HTTPS 1 lb.example.net alpn=h2":             `"lb.example.net.example.org."`,
		"de MX 10 mx.example.de":                       `"mx.example.de.example.org."`,
		`\052.apps A 192.0.2.1`:                        "write *",
		`api A 192.0.2.1 ; AWS routing="FAILOVER"`:     "routing policy",
		"www CNAME shop.example.com.":                  "",
		"www CNAME shop":                               "",
		"www TXT example.com":                          "",
		"1 CNAME 1.0/25":                               "",
		"www CNAME shop.EU\n*.eu A 192.0.2.1":          "",
		"www CNAME shop.eu\neu NS ns.example.net.":     "",
		"$ORIGIN .\nwww.example.org CNAME example.com": "",
	} {
		c, err := parse(start+lines+"\n", "example.org", nil)
		got := strings.Join(c.Warnings, "\n")
		isUnwanted := want == "" && got != ""
		if err != nil || !strings.Contains(got, want) || isUnwanted {
			t.Errorf("%s: got %q, %v; want %q", lines, got, err, want)
		}
	}
}

func TestAMailboxWithoutAFinalDotGetsAWarning(t *testing.T) {
	for mailbox, want := range map[string]int{"hostmaster.example.com": 1, "hostmaster.example.com.": 0, "hostmaster": 0, `dns\.team`: 0} {
		c, err := parse("@ 60 SOA ns.example.net. "+mailbox+" 1 2 3 4 5\n", "example.org", nil)
		if err != nil || len(c.Warnings) != want {
			t.Errorf("%s: got %q, %v; want %d warnings", mailbox, c.Warnings, err, want)
		}
	}
}
