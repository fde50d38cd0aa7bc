package zonefile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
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

// tooLarge reports that the changed text would exceed the size limit.
type tooLarge struct{ error }

// replacements has the new records of each edited RRset in one file. A deleted RRset has none.
type replacements map[backend.Key][]record

// applyEdits returns the content with the edits and a new serial, unless its text would have another meaning.
func (z *zone) applyEdits(c *content, edits []edit, serial uint32) (*content, error) {
	served, ownership := replacements{}, replacements{}
	names := map[string][]entry{}
	for _, e := range edits {
		key := e.Key()
		lines, err := z.parseFile(z.path, []byte(recordLines(e.After)))
		if err := cmp.Or(err, z.followAlias(c, e, served)); err != nil {
			return nil, fmt.Errorf("%w: %w", errUnfit, err)
		}
		if !z.isResultOf(e, lines) {
			return nil, errUnfit
		}
		served[key], ownership[key] = lines.records, nil
		if e.After != nil && z.belongsInOwnershipFile(e.After.Set) {
			served[key], ownership[key] = nil, lines.records
		}

		if _, isCopied := names[key.Name]; !isCopied {
			names[key.Name] = slices.Clone(c.Names[key.Name])
		}
		names[key.Name] = slices.DeleteFunc(names[key.Name], func(old entry) bool { return old.Key == key })
		if e.After != nil {
			names[key.Name] = append(names[key.Name], *e.After)
		}
	}

	next := &content{Content: c.With(names), serial: serial}
	next.served, next.ownership = c.served.with(served, serial), c.ownership.with(ownership, serial)
	if err := cmp.Or(next.served.checkSize(z.path), next.ownership.checkSize(z.ownershipPath())); err != nil {
		return nil, &tooLarge{err}
	}
	if err := z.checkMeaning(&next.served); err != nil {
		return nil, fmt.Errorf("%w: %w", errUnfit, err)
	}
	return next, nil
}

// checkMeaning returns an error if the text of a file does not stand for its records. It only parses the records whose meaning depends on
// their position, each with its neighbors, because a large file mostly has the explicit lines of this backend.
func (z *zone) checkMeaning(f *file) error {
	var excerpt bytes.Buffer
	var want []record
	for i, r := range f.records {
		excerpt.WriteString(r.before)
		withNeighbors := f.records[max(0, i-1):min(i+2, len(f.records))]
		if slices.ContainsFunc(withNeighbors, func(r record) bool { return !r.isExplicit }) || r.key.Type == "SOA" {
			excerpt.WriteString(r.text)
			want = append(want, r)
		}
	}
	got, err := z.parseFile(z.path, excerpt.Bytes())
	same := func(a, b record) bool { return a.Header().Ttl == b.Header().Ttl && dns.IsDuplicate(a.RR, b.RR) }
	if err == nil && !slices.EqualFunc(got.records, want, same) {
		return errors.New("another record depends on the changed lines")
	}
	return err
}

// isResultOf reports whether some lines have the result of an edit, and nothing else.
func (z *zone) isResultOf(e edit, lines file) bool {
	if e.After == nil {
		return true
	}
	isUnexpected := func(r record) bool { return r.key != e.Key() || r.before != "" }
	if lines.trailer != "" || slices.ContainsFunc(lines.records, isUnexpected) {
		return false
	}
	got := z.sets(lines.records).Sets
	return len(got) == 1 && got[0].Same(e.After.Set) && got[0].TTL == e.After.Set.TTL
}

// with returns the file with other records and another serial. A changed RRset takes the place of its first old record, and new RRsets
// are appended.
func (f *file) with(changed replacements, serial uint32) file {
	next := file{bytes: make([]byte, 0, len(f.bytes)+1<<10), records: make([]record, 0, len(f.records)+len(changed)), generated: f.generated}
	add := func(records ...record) {
		for _, r := range records {
			r.before, next.trailer = next.trailer, ""
			next.records = append(next.records, r)
			next.bytes = append(append(next.bytes, r.before...), r.text...)
		}
	}

	unwritten := maps.Clone(changed)
	hasDefaultTTL := false // a $TTL was seen
	followsChange := false // the preceding record was changed or deleted
	for _, r := range f.records {
		next.trailer += r.before
		hasDefaultTTL = hasDefaultTTL || r.before != "" && ttlDirective.MatchString(r.before)
		if newRecords, isEdited := unwritten[r.key]; isEdited {
			add(newRecords...)
			unwritten[r.key], followsChange = nil, true
			continue
		}
		if followsChange && !r.isGenerated() {
			r.text = r.explicitText(hasDefaultTTL) // it may have inherited its name or TTL from the record that is gone
			followsChange = false
		}
		add(r.withSerial(serial))
	}

	next.trailer += f.trailer
	byName := func(a, b backend.Key) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Type, b.Type))
	}
	for _, key := range slices.SortedFunc(maps.Keys(unwritten), byName) { // only new RRsets have records left
		add(unwritten[key]...)
	}
	next.bytes = append(next.bytes, next.trailer...)
	return next
}

// withSerial returns an SOA record with another serial, and any other record unchanged.
func (r record) withSerial(serial uint32) record {
	old, isSOA := r.RR.(*dns.SOA)
	if !isSOA {
		return r
	}
	soa := *old
	soa.Serial = serial
	r.RR = &soa
	if match := soaSerial.FindStringSubmatchIndex(r.text); match != nil {
		start, end := match[2], match[3] // of the first group
		r.text = fmt.Sprint(r.text[:start], serial, r.text[end:])
	}
	return r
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
