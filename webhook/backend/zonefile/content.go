package zonefile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/program/textfile"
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
	file    []byte
	records []record // in the file's order
	trailer string   // the text after the last record
	serial  uint32
}

// record is a record and its text in the file.
type record struct {
	dns.RR
	key    backend.Key // zero if the name cannot be queried
	before string      // the lines after the previous record: comments and directives
	text   string      // empty if $GENERATE created the record
}

// writtenName returns the name at the start of the record's text, or "" if the text has none.
func (r record) writtenName() string {
	if end := strings.IndexAny(r.text, " \t"); end >= 0 {
		return r.text[:end]
	}
	return ""
}

// parse parses a zone file. It does not include other files.
func (z *zone) parse(file []byte) (*content, error) {
	text := string(textfile.Decode(file))
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	var size Size
	if err := size.Add(0, uint64(len(text))); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", errContent, z.path, err)
	}

	c := &content{file: file}
	rest := strings.NewReader(text) // the parser reads single bytes up to the end of each record, so its position is known
	parser := dns.NewZoneParser(rest, dns.Fqdn(z.name), z.path)
	parser.SetDefaultTTL(0)
	offset := 0
	names := nameChecker{zone: z}
	var mistake error
	var soaNames []string // names with SOA records

	for rr, ok := parser.Next(); ok; rr, ok = parser.Next() {
		r := record{RR: rr}
		end := len(text) - rest.Len()
		r.before, r.text = splitText(text[offset:end])
		offset = end
		if mistake == nil {
			mistake = names.check(r)
		}
		r.key = z.keyOf(rr.Header())
		if soa, ok := rr.(*dns.SOA); ok {
			soaNames = append(soaNames, r.key.Name)
			c.serial = soa.Serial
			if soa.Hdr.Ttl == 0 { // without $TTL, the SOA's minimum field is the default TTL
				soa.Hdr.Ttl = soa.Minttl
				parser.SetDefaultTTL(soa.Minttl)
			}
		}
		if r.key.Type == "RRSIG" {
			return nil, fmt.Errorf("%w: %s is signed, and a change would break that; let the server sign", errContent, z.path)
		}
		if r.text == "" { // created by $GENERATE
			if err := size.Add(1, uint64(dns.Len(rr))); err != nil {
				return nil, fmt.Errorf("%w: %s: %w", errContent, z.path, err)
			}
		}
		c.records = append(c.records, r)
	}

	if err := parser.Err(); err != nil {
		return nil, z.explain(err, text)
	}
	if !slices.Equal(soaNames, []string{z.name}) {
		if mistake != nil {
			return nil, mistake
		}
		return nil, fmt.Errorf("%w: %s has %d SOA records, and not just that of %s; %s", errContent, z.path, len(soaNames), z.name, minimalZone)
	}
	c.trailer = text[offset:]
	c.Content = z.sets(c.records)
	return c, nil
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
	sets := make(map[backend.Key]*entry, len(records))
	var keys []backend.Key
	for _, r := range records {
		if r.key == (backend.Key{}) {
			continue
		}
		ttl := time.Duration(r.Header().Ttl) * time.Second
		if sets[r.key] == nil {
			sets[r.key] = &entry{Key: r.key, Set: &backend.RRset{Key: r.key, TTL: ttl}}
			keys = append(keys, r.key)
		}
		value := strings.TrimPrefix(r.String(), r.Header().String())
		if r.key.Type == "TXT" {
			value = backend.Text(value)
		}
		e := sets[r.key]
		e.Set.TTL = min(e.Set.TTL, ttl)
		e.Set.Values = append(e.Set.Values, value)
		if r.text == "" {
			e.Foreign = errors.New("$GENERATE creates it; not changed")
		}
	}

	c := batchwrite.NewContent[raw](len(keys))
	for _, key := range keys {
		e := *sets[key]
		set, err := backend.Canonical(*e.Set)
		if err == nil {
			err = z.limits.Check(z.name, set)
		}
		e.Foreign = cmp.Or(e.Foreign, err)
		e.Set = &set
		if e.Foreign != nil {
			e.Set = nil
		}
		c.Add(e)
	}
	return c
}

// find returns the RRset with the key, or nil if there is none that this backend can change.
func (c *content) find(key backend.Key) *backend.RRset {
	if i := slices.IndexFunc(c.Names[key.Name], func(e entry) bool { return e.Key == key }); i >= 0 {
		return c.Names[key.Name][i].Set
	}
	return nil
}
