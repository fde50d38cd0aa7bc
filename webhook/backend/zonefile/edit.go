package zonefile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
)

var (
	ttlDirective = regexp.MustCompile(`(?im)^\$TTL\s`)
	// ttlOfRecord matches a record with a TTL of its own: "www 60 A …" or "www IN 60 A …".
	ttlOfRecord = regexp.MustCompile(`(?i)^\S*\s+(IN\s+)?\d`)
	// soaSerial captures the third field after the type: the 7 in "@ SOA ns1 hostmaster ( 7 …".
	soaSerial = regexp.MustCompile(`(?i)[\s(]SOA(?:` + gapPattern + fieldPattern + `){2}` + gapPattern + `(\d+)`)
)

const (
	fieldPattern = `[^\s();]+`
	gapPattern   = `(?:[\s()]|;.*\n)+` // between two fields: spaces, line breaks, parentheses and comments
)

// errUnfit reports that the changed text does not have the intended meaning.
var errUnfit = errors.New("it cannot be added to the zone file without changing other records")

// applyEdits returns the content with the edits and a new serial. It parses the new text and checks that only the intended records have
// changed.
func (z *zone) applyEdits(c *content, edits []edit, serial uint32) (*content, error) {
	next, err := z.parse([]byte(c.render(edits, serial)))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errUnfit, err)
	}

	changed := map[backend.Key]bool{{Name: z.name, Type: "SOA"}: true}
	for _, e := range edits {
		changed[e.Key()] = true
		if !next.hasResultOf(e) {
			return nil, errUnfit
		}
	}

	unedited := func(c *content) []record {
		return slices.DeleteFunc(slices.Clone(c.records), func(r record) bool { return changed[r.key] })
	}
	same := func(a, b record) bool { return a.Header().Ttl == b.Header().Ttl && dns.IsDuplicate(a.RR, b.RR) }
	if next.serial != serial || !slices.EqualFunc(unedited(c), unedited(next), same) {
		return nil, errUnfit
	}
	return next, nil
}

// hasResultOf reports whether the content has the result of an edit.
func (c *content) hasResultOf(e edit) bool {
	got := c.find(e.Key())
	if e.After == nil {
		return got == nil
	}
	return got != nil && got.Same(e.After.Set) && got.TTL == e.After.Set.TTL
}

// render returns the text with the edits. A changed RRset is written in place of its first old record, and a new RRset at the end.
func (c *content) render(edits []edit, serial uint32) string {
	// unwritten has the new lines of each edited RRset. They are "" for a deletion, and once they have been written.
	unwritten := make(map[backend.Key]string, len(edits))
	for _, e := range edits {
		unwritten[e.Key()] = recordLines(e.After)
	}
	var b strings.Builder
	hasDefaultTTL := false // a $TTL was seen
	followsChange := false // the preceding record was changed or deleted
	for _, r := range c.records {
		b.WriteString(r.before)
		hasDefaultTTL = hasDefaultTTL || ttlDirective.MatchString(r.before)
		text := r.text
		if newLines, isEdited := unwritten[r.key]; isEdited {
			text = newLines
			unwritten[r.key] = ""
			followsChange = true
		} else if followsChange && !r.isGenerated() {
			text = r.explicitText(hasDefaultTTL) // it may have inherited its name or TTL from the record that is gone
			followsChange = false
		}
		if r.key.Type == "SOA" {
			text = withSerial(text, serial)
		}
		b.WriteString(text)
	}

	b.WriteString(c.trailer)
	for _, e := range edits {
		b.WriteString(unwritten[e.Key()]) // only new RRsets are left
	}
	return b.String()
}

// withSerial replaces the serial in the text of an SOA record.
func withSerial(text string, serial uint32) string {
	match := soaSerial.FindStringSubmatchIndex(text)
	if match == nil {
		return text
	}
	start, end := match[2], match[3] // of the first group
	return fmt.Sprint(text[:start], serial, text[end:])
}

// explicitText returns the text of a record with its own name and TTL, so that it does not depend on the previous record.
func (r record) explicitText(hasDefaultTTL bool) string {
	head := r.Header().Name
	if !hasDefaultTTL && !ttlOfRecord.MatchString(r.text) {
		head = fmt.Sprint(head, " ", r.Header().Ttl)
	}
	return head + strings.TrimPrefix(r.text, r.writtenName())
}

// recordLines returns an RRset's records with complete names and TTLs, so that their meaning does not depend on their position.
func recordLines(e *entry) string {
	var b strings.Builder
	if e != nil {
		for _, v := range e.Set.Values {
			fmt.Fprintf(&b, "%s. %d IN %s %s\n", e.Name, e.Set.TTL/time.Second, e.Type, recordData(e.Type, v))
		}
	}
	return b.String()
}

// recordData converts a value of backend.Canonical to the form in a zone file.
func recordData(typ, v string) string {
	switch {
	case typ == "TXT":
		return backend.Strings(v)
	case typ == "A" || typ == "AAAA":
		return v
	case strings.HasSuffix(v, " ."): // the host name is the root, as in the MX value "0 ."
		return v
	}
	return v + "." // the value ends with a host name
}

// serialAfter returns the next serial (RFC 1982 §3.1). If the serial is a past date (YYYYMMDDnn), the next serial begins with today's date.
func serialAfter(serial uint32, now time.Time) uint32 {
	today := uint32(now.Year()*1_000_000 + int(now.Month())*10_000 + now.Day()*100)
	const earliestDate = 1990_00_00_00 // lower serials are counters or Unix times
	if serial >= earliestDate && serial < today {
		return today
	}
	return serial + 1
}
