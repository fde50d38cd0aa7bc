package zonefile_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend"
)

func set(name, typ string, values ...string) *backend.RRset {
	return &backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: values}
}

// Other records keep their text. If they depended on a deleted record, they keep their meaning.
func TestUnchangedRecordsKeepTheirText(t *testing.T) {
	t.Parallel()
	const soa = "@ 3600 IN SOA ns1.example.net. hostmaster.example.net. 7 7200 3600 1209600 3600\n"
	nextSOA := strings.Replace(soa, " 7 ", " 8 ", 1) // with the next serial
	for name, c := range map[string]struct {
		before  string
		changes []backend.Change
		after   string
	}{
		"without $TTL": {
			"@ SOA ns1 hostmaster ( 7 3600 900 604800 300 )\n@ NS ns1\nwww A 192.0.2.1\n",
			[]backend.Change{{New: set("new.example.org", "A", "192.0.2.2")}},
			"@ SOA ns1 hostmaster ( 8 3600 900 604800 300 )\n@ NS ns1\nwww A 192.0.2.1\nnew.example.org. 60 IN A 192.0.2.2\n",
		},
		"as people write it": {
			`; our zone
$TTL 1h
$ORIGIN ORG.
EXAMPLE	IN	SOA	NS1.Example.Net. hostmaster.example.net. ( ; SOA 1 2 3
		7	; serial
		2h 1h 2w 1h )
	NS	ns1.example.net.
$ORIGIN example.org.
@	CAA	0 issue "ca.example.net" ; who may

; the shop
WWW	A	192.0.2.1 ; old
	A	192.0.2.2
	AAAA	2001:db8::1 ; stays
mail	300	IN	A	192.0.2.3
; the end`,
			[]backend.Change{
				{Old: set("www.example.org", "A", "192.0.2.1", "192.0.2.2"), New: set("www.example.org", "A", "192.0.2.9")},
				{Old: set("mail.example.org", "A", "192.0.2.3")},
				{New: set("new.example.org", "MX", "10 mail.example.net")},
				{New: set("new.example.org", "TXT", `a "quoted"; text`)},
			},
			`; our zone
$TTL 1h
$ORIGIN ORG.
EXAMPLE	IN	SOA	NS1.Example.Net. hostmaster.example.net. ( ; SOA 1 2 3
		8	; serial
		2h 1h 2w 1h )
	NS	ns1.example.net.
$ORIGIN example.org.
@	CAA	0 issue "ca.example.net" ; who may

; the shop
www.example.org. 60 IN A 192.0.2.9
WWW.example.org.	AAAA	2001:db8::1 ; stays
; the end
new.example.org. 60 IN MX 10 mail.example.net.
new.example.org. 60 IN TXT "a \"quoted\"; text"
`,
		},
		"saved on Windows": {
			"\uFEFF" + strings.ReplaceAll(soa+"www 60 A 192.0.2.1", "\n", "\r\n"),
			[]backend.Change{{Old: set("www.example.org", "A", "192.0.2.1"), New: set("www.example.org", "A", "192.0.2.2")}},
			nextSOA + "www.example.org. 60 IN A 192.0.2.2\n",
		},
		"a TTL inherited from a deleted record": {
			soa + "a 60 A 192.0.2.1\nb IN A 192.0.2.2 ; b\nc A 192.0.2.3\n",
			[]backend.Change{{Old: set("a.example.org", "A", "192.0.2.1")}},
			nextSOA + "b.example.org. 60 IN A 192.0.2.2 ; b\nc A 192.0.2.3\n",
		},
		"relative origins": {
			"$ORIGIN .\n$ORIGIN example.org\n" + soa + "$ORIGIN sub\na 60 A 192.0.2.1\n",
			[]backend.Change{{Old: set("a.sub.example.org", "A", "192.0.2.1")}},
			"$ORIGIN .\n$ORIGIN example.org\n" + nextSOA + "$ORIGIN sub\n",
		},
		"names that are probably mistakes": {
			soa + "a.@ 60 A 192.0.2.1\nb 60 A 192.0.2.2\n$ORIGIN example.org\nc 60 TXT c\n",
			[]backend.Change{{Old: set("b.example.org", "A", "192.0.2.2")}},
			nextSOA + "a.@ 60 A 192.0.2.1\n$ORIGIN example.org\nc.example.org.example.org. 60 TXT c\n",
		},
		"nothing to do": {
			soa + "a 60 A 192.0.2.1",
			[]backend.Change{{New: set("a.example.org", "A", "192.0.2.1")}, {Old: set("b.example.org", "A", "192.0.2.1")}},
			soa + "a 60 A 192.0.2.1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directory := t.TempDir()
			path := filepath.Join(directory, "db.example.org")
			save(t, path, c.before)
			if err := open(t, directory).Apply(t.Context(), "example.org", c.changes); err != nil {
				t.Fatal(err)
			}
			got, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(c.after, string(got)); d != "" {
				t.Errorf("(-want +got)\n%s", d)
			}
		})
	}
}

// An invalid file is neither listed nor written, and the error contains the position and the cause.
func TestInvalidFilesAreRejected(t *testing.T) {
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "secret")
	save(t, secret, "@ 60 TXT secret\n")
	for name, c := range map[string]struct{ text, want string }{
		"empty":          {"", "has 0 SOA records, and not just that of example.org; must be a zone file that has at least"},
		"a typing error": {smallest + "www 60 A 192.0.2\n", `db.example.org:3: "192.0.2" is not a valid address for an A record`},
		"a host name":    {smallest + "www 60 A lb.example.net.\n", `db.example.org:3: "lb.example.net." is a host name`},
		"no dot":         {"; ours\n$ORIGIN example.org\n" + smallest, "db.example.org:2: $ORIGIN example.org has no trailing dot"},
		"@ in a name":    {"a.@ 60 A 192.0.2.1\n", "db.example.org:1: a.@: @ only means the origin"},
		"YAML":           {"---\nwww:\n  type: A\n  value: 192.0.2.1\n", "db.example.org is YAML, not a zone file"},
		"half a record":  {smallest + "www 60 TXT (\"a\"", "db.example.org: dns: "},
		"$INCLUDE":       {smallest + "$INCLUDE " + secret + "\n", "the whole zone must be in one file, because no other is read or written"},
		"via $GENERATE":  {smallest + "$GENERATE 1-1 \\$INCLUDE " + secret + "\n", "db.example.org: dns: "},
		"two zones":      {smallest + "$ORIGIN sub.example.org.\n" + smallest, "has 2 SOA records"},
		"another zone":   {"$ORIGIN example.net.\n" + smallest, "has 1 SOA records, and not just that of example.org"},
		"too many records": {
			smallest + strings.Repeat("$GENERATE 0-65535 a-rather-long-name-$ 60 A 192.0.2.1\n", 130),
			"db.example.org: the zone has more than 262144 records",
		},
		"long generated texts": {
			smallest + "$GENERATE 0-65535 a$ 60 TXT " + strings.Repeat("x", 250) + " " + strings.Repeat("y", 250) + "\n",
			"more than 16 MiB of text, included and generated records counted",
		},
		"a long file": {smallest + strings.Repeat("; nothing\n", 2<<20), "db.example.org: longer than 16 MiB"},
		"signed":      {smallest + "@ 60 RRSIG A 8 2 60 20300101000000 20200101000000 1 example.org. AAAA\n", "is signed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directory := t.TempDir()
			path := filepath.Join(directory, "db.example.org")
			save(t, path, c.text)
			b := open(t, directory)
			_, listErr := b.List(t.Context(), "example.org")
			for _, err := range []error{
				listErr,
				b.Apply(t.Context(), "example.org", []backend.Change{{New: set("a.example.org", "A", "192.0.2.1")}}),
			} {
				isWantedRejection := err != nil && strings.Contains(err.Error(), c.want) && backend.KindOf(err) == backend.Rejected
				if !isWantedRejection || strings.Contains(err.Error(), "TXT secret") {
					t.Errorf("%v, want %s", err, c.want)
				}
			}
			if got, err := os.ReadFile(path); err != nil || string(got) != c.text {
				t.Errorf("the file is %q, %v", got, err)
			}
		})
	}
	pipe := t.TempDir()
	if err := syscall.Mkfifo(filepath.Join(pipe, "db.example.org"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := open(t, pipe).List(t.Context(), "example.org"); err == nil ||
		!strings.Contains(err.Error(), "db.example.org: is a named pipe") {
		t.Errorf("a pipe: %v", err)
	}

	_, err := open(t, t.TempDir()).List(t.Context(), "example.org")
	const wantMissing = "db.example.org: no such file or directory; must be a zone file that has at least \"@ 3600 IN SOA"
	if err == nil || !strings.Contains(err.Error(), wantMissing) {
		t.Errorf("no file: %v", err)
	}
}

// A written file can be read again.
func TestNoFileBecomesTooLong(t *testing.T) {
	t.Parallel()
	directory := t.TempDir()
	const linesJustBelowLimit = 1<<20 - 20 // 1<<20 lines of 16 bytes would be 16 MiB
	save(t, filepath.Join(directory, "db.example.org"), smallest+strings.Repeat("; sixteen chars\n", linesJustBelowLimit))
	changes := []backend.Change{{New: set("a.example.org", "TXT", strings.Repeat("x", 1000))}}
	err := open(t, directory).Apply(t.Context(), "example.org", changes)
	if err == nil || !strings.Contains(err.Error(), "more than 16 MiB") || backend.KindOf(err) != backend.Rejected {
		t.Errorf("%v, want a refusal", err)
	}
}

// Records created by $GENERATE do not prevent other changes, and cannot be changed.
func TestGeneratedRecordsAreNotChanged(t *testing.T) {
	t.Parallel()
	directory := t.TempDir()
	save(t, filepath.Join(directory, "db.example.org"), smallest+"www 60 A 192.0.2.9\n$GENERATE 1-3 host$ 60 A 192.0.2.$\n\tTXT www\n")
	b := open(t, directory)
	err := b.Apply(t.Context(), "example.org", []backend.Change{
		{Old: set("host2.example.org", "A", "192.0.2.2")}, {Old: set("www.example.org", "A", "192.0.2.9")},
		{New: set("host2.example.org", "TXT", "ours")},
	})
	if err == nil || !strings.Contains(err.Error(), "host2.example.org A: $GENERATE creates it") {
		t.Errorf("%v, want a conflict with the generated record", err)
	}
	if sets, err := b.List(t.Context(), "example.org"); err != nil || len(sets) != 1 || !sets[0].Same(set("www.example.org", "TXT", "www")) {
		t.Errorf("List returned %v, %v; want the TXT record that inherited its name from the address", sets, err)
	}
}
