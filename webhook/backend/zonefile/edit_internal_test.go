package zonefile

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestSerialAfter(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 20, 12, 0, 0, 0, time.UTC)
	for serial, want := range map[uint32]uint32{
		0:          1,
		7:          8,
		1<<32 - 1:  0,          // wraps around
		2024010105: 2026122000, // a past date
		2026122000: 2026122001, // today
		2026122099: 2026122100, // the last serial of today
		2027010100: 2027010101, // a future date
		1797768000: 1797768001, // Unix time
		20240101:   20240102,   // a date without a counter
	} {
		if got := serialAfter(serial, now); got != want {
			t.Errorf("the serial after %d is %d, want %d", serial, got, want)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		serial := rapid.Uint32().Draw(t, "serial")
		if step := serialAfter(serial, now) - serial; step == 0 || step >= 1<<31 {
			t.Errorf("the serial after %d is not greater by RFC 1982", serial)
		}
	})
}

// Manually written files accept every change.
func TestHandwrittenFilesAcceptEveryEdit(t *testing.T) {
	t.Parallel()
	b, err := New(Config{Directory: "none"})
	if err != nil {
		t.Fatal(err)
	}
	z := b.zone("test", "example.org")
	rapid.Check(t, func(t *rapid.T) {
		oneOf := func(choices ...string) string { return rapid.SampledFrom(choices).Draw(t, "part") }
		text := oneOf("", "$TTL 2h\n") + "@ 1h SOA ns host ( 1 ; SOA\n 2 3 4 5 )\n"
		for range rapid.IntRange(0, 12).Draw(t, "lines") {
			lineBefore := oneOf("", "", "; note\n", "\n", "$ORIGIN sub\n", "$TTL 5\n", "$GENERATE 1-2 g$ A 192.0.2.$\n")
			owner := oneOf("", "", "a", "B", "c.example.org.", "d.example.org.")
			space := oneOf(" ", "\t ")
			ttlAndClass := oneOf("", "", "60 ", "1h IN ", "IN ", "IN 7 ", "9 IN ", "8 IN ")
			typeAndData := oneOf("A 192.0.2.1", "A (192.0.2.2\n)", "TXT a \"b ; c\"", "CAA 0 issue x", "MX 1 @")
			lineEnd := oneOf("\n", " ; why\n")
			text += lineBefore + owner + space + ttlAndClass + typeAndData + lineEnd
		}
		c, err := z.parse([]byte(text), nil)
		if err != nil {
			t.Fatalf("%v:\n%s", err, text)
		}

		var edits []edit
		for _, set := range c.Sets {
			e := edit{Before: &entry{Key: set.Key, Set: &set}}
			switch oneOf("keep", "delete", "change") {
			case "keep":
				continue
			case "change":
				wanted := set
				wanted.TTL += time.Second
				e.After = &entry{Key: set.Key, Set: &wanted}
			}
			edits = append(edits, e)
		}
		next, err := z.applyEdits(c, edits, c.serial+1)
		if err == nil {
			err = z.compareWithText(next)
		}
		if err != nil {
			t.Fatalf("%v:\n%s", err, text)
		}
	})
}

// In any file, replacing an RRset changes no other record, or is rejected.
func FuzzEdited(f *testing.F) {
	const soa = "@ 60 SOA a. b. 1 2 3 4 5\n"
	for _, text := range []string{
		soa + "a A 192.0.2.1\n\tA 192.0.2.2\n TXT x\nb 5 IN A 192.0.2.3",
		"@ 0 SOA a b 0", "example.org. 5 IN SOA a. b. 0",
		"$TTL 1h\n" + soa + "$ORIGIN x\n@ (\n MX 1 @ )\n$GENERATE 1-3 a$ A 10.0.0.$\n",
		"a 1 A 192.0.2.1\n" + soa, soa + `a\ b TXT "(;" ; )` + "\n CNAME .\n", soa + "a\tA(192.0.2.1)\n(b)A 192.0.2.1\n",
	} {
		f.Add([]byte(text))
	}
	b, err := New(Config{Directory: "none"})
	if err != nil {
		f.Fatal(err)
	}
	z := b.zone("test", "example.org")
	largeRange := regexp.MustCompile(`(?i)GENERATE\s+\d*-\d{3}`) // large ranges only take long
	f.Fuzz(func(t *testing.T, text []byte) {
		if largeRange.Match(text) {
			return
		}
		c, err := z.parse(text, nil)
		if err != nil {
			return
		}

		// One edit creates a record, and one deletes the first other RRset.
		key := backend.Key{Name: "new.example.org", Type: "TXT"}
		edits := []edit{{After: &entry{Key: key, Set: &backend.RRset{Key: key, TTL: time.Second, Values: []string{string(text)}}}}}
		for _, set := range c.Sets {
			if set.Key != key {
				edits = append(edits, edit{Before: &entry{Key: set.Key, Set: &set}})
				break
			}
		}
		next, err := z.applyEdits(c, edits, c.serial+1)
		if err != nil {
			return
		}
		isCreated := slices.ContainsFunc(next.Sets, func(set backend.RRset) bool { return set.Key == key })
		if err := z.compareWithText(next); err != nil || !isCreated || next.serial != c.serial+1 {
			t.Errorf("%q became %q: %v", text, next.served.bytes, err)
		}
	})
}

// compareWithText returns an error if parsing the whole text of an edited content has another result.
func (z *zone) compareWithText(c *content) error {
	parsed, err := z.parse(c.served.bytes, c.ownership.bytes)
	if err != nil {
		return err
	}
	describe := func(c *content) (lines []string) {
		for _, set := range c.Sets {
			lines = append(lines, fmt.Sprint(set))
		}
		slices.Sort(lines)
		for _, r := range c.served.records {
			lines = append(lines, r.String())
		}
		return append(lines, fmt.Sprint(c.serial))
	}
	if got, want := describe(parsed), describe(c); !slices.Equal(got, want) {
		return fmt.Errorf("%s has %q, want %q", c.served.bytes, got, want)
	}
	return nil
}
