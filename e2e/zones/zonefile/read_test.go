package zonefile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/zonecontroller/zonefile"
)

// compiled returns BIND's canonical form of a zone file: one record per line, with full names and TTLs. It joins the strings of TXT
// records, because their boundaries do not matter here.
func compiled(t *testing.T, text string) (records string, ok bool) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "zone.db")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	program, err := stack.System("named-compilezone", "bind9-utils")
	if err != nil {
		t.Fatal(err)
	}
	// -i, -k and -n turn off the checks of integrity, names and NS records, so that only the syntax counts.
	out, stderr, err := run(t, program, "-i", "none", "-k", "ignore", "-n", "ignore", "-s", "full", "-o", "-", zone, file)
	if err != nil {
		return stderr, false
	}
	return strings.ReplaceAll(strings.ToLower(out), `" "`, ""), true
}

// roundTrip reads a zone file with package zonefile, and writes it again.
func roundTrip(name, text string) (string, error) {
	read, err := zonefile.Read(zonefile.Source{Name: name, Text: text, Zone: zone, Include: textfile.Read})
	if err != nil {
		return "", err
	}
	var b strings.Builder
	err = zonefile.Write(&b, read.Zone, read.Sets)
	return b.String(), err
}

// After a round trip, BIND must read the same zone as from the original file.
func TestAZoneFileIsReadAsBINDDoes(t *testing.T) {
	for _, name := range []string{"found.db", "example.org.db"} {
		text, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		want, ok := compiled(t, string(text))
		if !ok {
			t.Fatalf("BIND does not read %s: %s", name, want)
		}
		ours, err := roundTrip(name, string(text))
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := compiled(t, ours); got != want {
			t.Errorf("%s (-BIND +ours):\n%s", name, cmp.Diff(want, got))
		}
	}
}

// The files are random combinations of lines whose meaning depends on the preceding lines.
func TestAnyZoneFileIsReadAsBINDDoes(t *testing.T) {
	line := rapid.Custom(func(r *rapid.T) string {
		pick := func(of ...string) string { return rapid.SampledFrom(of).Draw(r, "part") }
		if rapid.IntRange(0, 3).Draw(r, "directive") == 0 { // one of four choices
			return pick("$TTL 5m", "$TTL 1w2d", "$ORIGIN a", "$ORIGIN a.example.org.", "$ORIGIN example.org.",
				"$ORIGIN .", "; $TTL 1", "$INCLUDE testdata/found.inc", "$INCLUDE testdata/found.inc inc",
				"$GENERATE 1-3 g$ A 192.0.2.$", "$GENERATE 0-9/4 g${3,2,x} 7 TXT \"a $ b\"", `$GENERATE 8-9 \$${0,5,n} IN CNAME x$$`)
		}
		owner := pick("", "www", "@", "a.b", "*", `\097`, `x\.y`, "other.net.", "300", "IN", "www.example.org.", "example.org")
		separator := pick(" ", "\t", " ( ")
		ttlAndClass := pick("", "60 ", "IN ", "1H IN ", "IN 5m ", "0 ")
		data := pick("A 192.0.2.1", "A 192.0.2.2 ; (", "AAAA 2001:DB8::1", "MX 10 www", "MX 20 @", "TXT a b;c", `TXT "a;b" "c\"d" e\;f`,
			`TXT "("`, "SRV 1 2 3 x.y", "NS ns1", `CAA 0 issue "a"`, `TYPE1 \# 4 C0000203`, `HTTPS 1 . alpn="h2"`, "PTR a.")
		return owner + separator + ttlAndClass + data + "\n"
	})

	compared := 0
	rapid.Check(t, func(r *rapid.T) {
		text := "@ 1h SOA ns1 root 1 2h 15m 2w 5m\n NS ns1.example.net.\n"
		for _, l := range rapid.SliceOfN(line, 1, 12).Draw(r, "lines") {
			if strings.Contains(l, " ( ") {
				l += ")" // closes the separator on the next line
			}
			text += l + "\n"
		}

		want, ok := compiled(t, text)
		if !ok {
			return
		}
		compared++
		ours, err := roundTrip("db", text)
		if err != nil {
			r.Fatalf("BIND reads it: %v\n%s", err, text)
		}
		if got, _ := compiled(t, ours); got != want {
			r.Errorf("(-BIND +ours):\n%s\n%s", cmp.Diff(want, got), text)
		}
	})
	const minCompared = 20
	if compared < minCompared {
		t.Errorf("BIND reads %d of the files: want more to compare", compared)
	}
}
