package zonefile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// minimalZone describes the records that a file must have before the first change. They name the zone's servers, which this webhook does
// not know.
const minimalZone = `must be a zone file that has at least ` +
	`"@ 3600 IN SOA ns1.example.net. hostmaster.example.net. 1 7200 3600 1209600 3600" ` +
	`and "@ 3600 IN NS ns1.example.net.", with the names of your servers`

// errContent marks errors about the content of a file, except syntax errors, which are *dns.ParseError.
var errContent = errors.New("the zone file cannot be used")

// content is a parsed zone file. It is never modified.
type content struct {
	*batchwrite.Content[raw]
	served    file
	ownership file // only a local server's zone has one
	serial    uint32
}

// file is the text of a file, and its records.
type file struct {
	bytes     []byte
	records   []record // in the file's order
	trailer   string   // the text after the last record
	generated Size     // of the records that $GENERATE creates
}

// record is a record and its text in the file.
type record struct {
	dns.RR
	key    backend.Key // zero if the name cannot be queried
	before string      // the lines after the previous record: comments and directives
	text   string      // empty if $GENERATE created the record

	isExplicit bool // the text begins with the complete name, the TTL and the class, so it inherits nothing from the previous record
}

// isGenerated reports whether $GENERATE created the record.
func (r record) isGenerated() bool { return r.text == "" }

// writtenName returns the name at the start of the record's text, or "" if the text has none.
func (r record) writtenName() string {
	if end := strings.IndexAny(r.text, " \t"); end >= 0 {
		return r.text[:end]
	}
	return ""
}

// parse parses a zone file, and the file with its ownership records. It does not include other files.
func (z *zone) parse(served, ownership []byte) (_ *content, err error) {
	c := &content{}
	if c.served, err = z.parseFile(z.path, served); err != nil {
		return nil, err
	}
	if c.serial, err = z.serialOf(c.served.records); err != nil {
		return nil, cmp.Or(z.firstNameMistake(c.served.records), err) // a mistake in a name is the better explanation
	}
	c.served.records[len(c.served.records)-1].isExplicit = false // the parser accepts missing fields, but only at the end of the text
	if c.ownership, err = z.parseFile(z.ownershipPath(), ownership); err != nil {
		return nil, err
	}
	c.Content = z.sets(slices.Concat(c.served.records, c.ownership.records))
	return c, nil
}

func (z *zone) parseFile(path string, bytes []byte) (file, error) {
	text := string(textfile.Decode(bytes))
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	f := file{bytes: bytes}
	if err := f.checkSize(path); err != nil {
		return file{}, err
	}
	scanner := z.newScanner(path, text)
	for r, ok := scanner.next(); ok; r, ok = scanner.next() {
		if r.key.Type == "RRSIG" {
			return file{}, fmt.Errorf("%w: %s is signed, and a change would break that; let the server sign", errContent, path)
		}
		if r.isGenerated() { // the length of the text does not include it
			f.generated.records++
			f.generated.text += uint64(dns.Len(r.RR))
			if err := f.checkSize(path); err != nil {
				return file{}, err
			}
		}
		f.records = append(f.records, r)
	}
	if err := scanner.parser.Err(); err != nil {
		return file{}, z.explain(err, text)
	}
	f.trailer = text[scanner.offset:]
	return f, nil
}

func (f *file) checkSize(path string) error {
	size := f.generated
	if err := size.Add(0, uint64(len(f.bytes))); err != nil {
		return fmt.Errorf("%w: %s: %w", errContent, path, err)
	}
	return nil
}

// recordScanner reads the records of a zone file, each with its text.
type recordScanner struct {
	zone   *zone
	text   string
	unread *strings.Reader // the input of parser
	parser *dns.ZoneParser
	offset int // where the previous record ends in text
}

func (z *zone) newScanner(path, text string) *recordScanner {
	unread := strings.NewReader(text)
	parser := dns.NewZoneParser(unread, dns.Fqdn(z.name), path)
	parser.SetDefaultTTL(0) // until $TTL or the SOA record sets one
	return &recordScanner{zone: z, text: text, unread: unread, parser: parser}
}

// next returns the next record, or false at the end of the text or at a syntax error.
func (s *recordScanner) next() (record, bool) {
	rr, ok := s.parser.Next()
	if !ok {
		return record{}, false
	}
	if soa, isSOA := rr.(*dns.SOA); isSOA && soa.Hdr.Ttl == 0 { // without $TTL, the SOA's minimum field is the default TTL
		soa.Hdr.Ttl = soa.Minttl
		s.parser.SetDefaultTTL(soa.Minttl)
	}

	end := len(s.text) - s.unread.Len() // the parser does not read beyond the end of a record
	before, text := splitText(s.text[s.offset:end])
	s.offset = end
	isExplicit := strings.HasPrefix(text, fmt.Sprintf("%s %d IN ", rr.Header().Name, rr.Header().Ttl))
	return record{RR: rr, key: s.zone.keyOf(rr.Header()), before: before, text: text, isExplicit: isExplicit}, true
}

// serialOf returns the serial of the zone's SOA record, which must be the only SOA record.
func (z *zone) serialOf(records []record) (uint32, error) {
	var serial uint32
	var soaNames []string
	for _, r := range records {
		if soa, ok := r.RR.(*dns.SOA); ok {
			soaNames = append(soaNames, r.key.Name)
			serial = soa.Serial
		}
	}
	if !slices.Equal(soaNames, []string{z.name}) {
		return 0, fmt.Errorf("%w: %s has %d SOA records, and not just that of %s; %s", errContent, z.path, len(soaNames), z.name, minimalZone)
	}
	return serial, nil
}

// keyOf returns the key of a record, or the zero key if the record cannot be queried in the zone.
func (z *zone) keyOf(header *dns.RR_Header) backend.Key {
	name, err := backend.Name(header.Name)
	if err != nil || !backend.InZone(name, z.name) || header.Class != dns.ClassINET {
		return backend.Key{}
	}
	return backend.Key{Name: name, Type: dns.Type(header.Rrtype).String()}
}

// splitText splits the text up to the end of a record into the lines before it and its own lines.
func splitText(text string) (before, record string) {
	record = text
	for record != "" {
		line, rest, _ := strings.Cut(record, "\n")
		bare := strings.TrimSpace(line)
		isComment := strings.HasPrefix(bare, ";")
		isDirective := strings.HasPrefix(line, "$")
		if bare != "" && !isComment && !isDirective {
			break
		}
		record = rest
	}
	return text[:len(text)-len(record)], record
}

// sets groups records into RRsets. RRsets that this backend could not write are marked as Foreign, and are never changed.
func (z *zone) sets(records []record) *batchwrite.Content[raw] {
	entries := groupByKey(records)
	c := batchwrite.NewContent[raw](len(entries))
	for _, e := range entries {
		set, err := backend.Canonical(*e.Set)
		if err == nil {
			err = z.limits.Check(z.name, set)
		}
		if whyUnwritable := cmp.Or(e.Foreign, err); whyUnwritable != nil {
			c.Add(entry{Key: e.Key, Foreign: whyUnwritable})
		} else {
			c.Add(entry{Key: e.Key, Set: &set})
		}
	}
	return c
}

// groupByKey returns one entry for each name and type, in the order of the file. Each has the lowest TTL of its records.
func groupByKey(records []record) []*entry {
	byKey := make(map[backend.Key]*entry, len(records))
	var entries []*entry
	for _, r := range records {
		if r.key == (backend.Key{}) {
			continue
		}
		ttl := time.Duration(r.Header().Ttl) * time.Second
		e := byKey[r.key]
		if e == nil {
			e = &entry{Key: r.key, Set: &backend.RRset{Key: r.key, TTL: ttl}}
			byKey[r.key] = e
			entries = append(entries, e)
		}
		e.Set.TTL = min(e.Set.TTL, ttl)
		e.Set.Values = append(e.Set.Values, r.value())
		if r.isGenerated() {
			e.Foreign = errors.New("$GENERATE creates it; not changed")
		}
	}
	return entries
}

// value returns the data of the record as the value of an RRset.
func (r record) value() string {
	data := strings.TrimPrefix(r.String(), r.Header().String())
	if r.key.Type == "TXT" {
		return backend.Text(data)
	}
	return data
}
