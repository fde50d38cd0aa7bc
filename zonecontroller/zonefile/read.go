package zonefile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/zonetext"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	file "github.com/spokedns/spokedns/webhook/backend/zonefile"
)

// maxDepth limits recursive includes.
const maxDepth = 16

// Source is a zone file.
type Source struct {
	Name string // name of the file in errors
	Text string
	Zone string // name of the zone; the default is the name of the SOA record
	// Include returns the text of a file that is included by $INCLUDE.
	Include func(name string) ([]byte, error)
}

// Content is the content of a zone file.
type Content struct {
	Zone string
	Sets []backend.RRset // as a server would return them
	Keys []*dns.DNSKEY   // if the zone is signed
	Left []Left          // records that DNS servers would not load

	Warnings []string // about input that is probably a mistake, or that BIND reads differently or rejects
}

// Read parses a zone file (RFC 1035 §5) like BIND, including $TTL, $GENERATE and units of time. Errors have the file
// and line.
func Read(s Source) (Content, error) {
	r := reader{Source: s, sets: map[setKey]group{}}
	if s.Zone != "" {
		r.zone = dns.CanonicalName(s.Zone)
	}
	err := r.read(&position{file: s.Name, origin: r.zone}, s.Text, 0)
	if other := otherFormat(s.Name, s.Text, len(r.records), err); other != nil {
		err = fmt.Errorf("%w, or import the zone from its server with --server", other)
	}
	if err != nil {
		return Content{}, err
	}
	if r.zone == "" {
		return Content{}, fmt.Errorf("%s: there is no SOA record: must be a zone file", s.Name)
	}
	return r.content()
}

// otherFormat returns an error that says what a file is, if it is not a zone in text form. records and err are the result of reading it.
// Such a file does not always cause an error, because lines with an unknown type are skipped.
func otherFormat(name, text string, records int, err error) error {
	switch {
	case err != nil:
		return cmp.Or(zonetext.CheckFormat(name, text), zonetext.CheckYAML(name, text))
	case records == 0:
		return zonetext.CheckFormat(name, text)
	}
	return nil
}

// reader has the state of Read.
type reader struct {
	Source
	zone string    // with a trailing dot; empty if it is still unknown
	size file.Size // counts records and bytes, and fails if the zone is too large

	defaultTTL, lastTTL *uint32 // TTL of $TTL, and of the previous record
	records             []record
	sets                map[setKey]group // the last group of each RRset
	currentGroup        int              // number of the group that the next record of the file joins
	groupCount          int
	left                []Left // the skipped records
	warnings            []string
	targets             []relativeTarget // names in values that may lack a final dot
}

func (r *reader) countRecords(n uint64) error { return r.size.Add(n, 0) }

func (r *reader) countBytes(n int) error { return r.size.Add(0, uint64(n)) }

type record struct {
	dns.RR
	file string
	line int
}

func (r record) isSOA() bool { return r.Header().Rrtype == dns.TypeSOA }

type setKey struct {
	name string
	typ  uint16
}

// group is a run of consecutive records of one RRset. A group has the TTL of its first record, and an RRset has the TTL of its last group.
// Here, www gets the TTL 30:
//
//	www  10 A 192.0.2.1
//	mail 20 A 192.0.2.2
//	www  30 A 192.0.2.3
//	www  40 A 192.0.2.4
type group struct {
	number int
	ttl    uint32
}

// position is the current position in a file, with the names that apply there.
type position struct {
	file          string
	line          int    // line of the current entry
	origin, owner string // with a trailing dot; empty if unknown
}

// fileError is an error in a zone file.
type fileError struct {
	file string
	line int
	err  error
}

// Error returns for example "example.org.db:12: …".
func (e *fileError) Error() string { return fmt.Sprintf("%s:%d: %v", e.file, e.line, e.err) }

// read reads one file, and adds the position to an error. depth is the number of files that include it.
func (r *reader) read(p *position, text string, depth int) error {
	err := r.readEntries(p, text, depth)
	if err == nil {
		return nil
	}
	if errors.As(err, new(*fileError)) {
		return err // the error is in an included file
	}
	return &fileError{p.file, max(p.line, 1), err}
}

func (r *reader) readEntries(p *position, text string, depth int) error {
	if err := r.countBytes(len(text)); err != nil {
		return err
	}
	s := scanner{rest: text, line: 1}
	for {
		e, err := s.next()
		if isAtEnd := err == nil && len(e.words) == 0; isAtEnd {
			return nil
		}
		p.line = e.line
		if err != nil {
			return err
		}
		if err := r.readEntry(p, e, depth); err != nil {
			return err
		}
	}
}

// readEntry reads a record or a directive.
func (r *reader) readEntry(p *position, e entry, depth int) error {
	directive, args := e.words[0].text, e.words[1:]
	if e.indented || !strings.HasPrefix(directive, "$") {
		return r.readRecord(p, e)
	}
	directive = strings.ToUpper(directive)
	switch {
	case directive == "$TTL" && len(args) == 1:
		ttl, ok := parseTTL(args[0].text)
		if !ok {
			return fmt.Errorf("$TTL %s: must be a time in seconds or with units, for example 1h30m", clipped(args[0].text))
		}
		r.defaultTTL = &ttl
		return nil
	case directive == "$ORIGIN" && len(args) == 1:
		return r.setOrigin(p, args[0])
	case directive == "$INCLUDE" && (len(args) == 1 || len(args) == 2):
		return r.include(p, args, depth)
	case directive == "$GENERATE":
		return r.generate(p, args)
	}
	return fmt.Errorf(
		"%s with %d words: must be $TTL with a time, $ORIGIN with a name, $INCLUDE with a file and optionally a name, "+
			"$GENERATE, or a backslash before the dollar sign of a name",
		clipped(e.words[0].text), len(args))
}

// setOrigin sets the current origin. Before the first record, "$ORIGIN example.org" in the zone example.org is read as if it had a
// trailing dot. As a relative name, it would be example.org.example.org, and BIND would not load the zone.
func (r *reader) setOrigin(p *position, name word) (err error) {
	if len(r.records) == 0 && r.zone != "" && zonetext.LacksDot(name.text, r.zone) {
		full := dns.CanonicalName(name.text)
		r.warn(p, "$ORIGIN %s has no trailing dot: it is read as %s", clipped(name.text), full)
		name.text = full
	}
	p.origin, err = r.absolute(name, p)
	return err
}

func (r *reader) warn(p *position, format string, values ...any) {
	r.warnings = append(r.warnings, fmt.Sprintf("%s:%d: %s", p.file, p.line, fmt.Sprintf(format, values...)))
}

// include reads an included file. Afterwards, the current origin and name are the same as before.
func (r *reader) include(p *position, args []word, depth int) error {
	inner := &position{file: args[0].text, origin: p.origin, owner: p.owner}
	if len(args) > 1 {
		if err := r.setOrigin(inner, args[1]); err != nil {
			return err
		}
	}
	if depth == maxDepth {
		return fmt.Errorf("$INCLUDE %s: %d files include each other: must not be recursive", clipped(args[0].text), maxDepth)
	}
	text, err := r.Include(inner.file)
	if err != nil {
		return fmt.Errorf("$INCLUDE %s: %w: specify the directory from named.conf's options with --directory", clipped(args[0].text), err)
	}
	r.beginGroup()
	before := len(r.records)
	err = r.read(inner, string(text), depth+1)
	r.beginGroup()
	return cmp.Or(otherFormat(inner.file, string(text), len(r.records)-before, err), err)
}

func (r *reader) beginGroup() { r.currentGroup = r.newGroup() }

// newGroup returns an unused group number.
func (r *reader) newGroup() int {
	r.groupCount++
	return r.groupCount
}

// generate adds a record for each number of a range. Each is a group of its own. The current group continues
// afterwards.
func (r *reader) generate(p *position, args []word) error {
	const minWords = 4 // range, name, type and value
	if len(args) < minWords {
		return errGenerate
	}
	rangeText, nameTemplate := args[0].text, args[1].text
	numbers, err := parseRange(rangeText)
	if err != nil {
		return fmt.Errorf("$GENERATE %w", err)
	}
	h, values, err := readHead(args[2:])
	if err != nil {
		return fmt.Errorf("$GENERATE: %w", err)
	}
	if len(values) != 1 {
		return errGenerate
	}
	records := (numbers.to-numbers.from)/numbers.step + 1
	if err := r.countRecords(records); err != nil {
		return fmt.Errorf("$GENERATE %s: %w", clipped(rangeText), err)
	}

	valueTemplate := strings.ReplaceAll(values[0].text, `\"`, `"`)
	for n := numbers.from; n <= numbers.to; n += numbers.step {
		if err := r.generateRecord(p, nameTemplate, h, valueTemplate, n); err != nil {
			return fmt.Errorf("$GENERATE: %w", err)
		}
	}
	return nil
}

// generateRecord adds the record for one number of a range.
func (r *reader) generateRecord(p *position, nameTemplate string, h head, valueTemplate string, n uint64) error {
	name, nameErr := expandTemplate(nameTemplate, n)
	value, valueErr := expandTemplate(valueTemplate, n)
	sizeErr := r.countBytes(len(name) + len(value))
	if err := cmp.Or(nameErr, valueErr, sizeErr); err != nil {
		return err
	}
	owner, err := r.absolute(word{text: name}, p)
	if err != nil {
		return err
	}
	return r.add(p, owner, h, value, r.newGroup())
}

var errGenerate = errors.New(
	`$GENERATE: must be a range, a name, a type, and a value that is in quotes if it has blanks: $GENERATE 1-9 host$ MX "10 mail$"`,
)

// replaceUnset replaces the placeholders that dnscontrol writes into an SOA record whose server and mailbox are not set.
func (r *reader) replaceUnset() {
	const unset = "DEFAULT_NOT_SET."
	i := slices.IndexFunc(r.records, record.isSOA)
	if i < 0 {
		return
	}
	soa := r.records[i].RR.(*dns.SOA)
	if strings.EqualFold(soa.Mbox, unset) {
		soa.Mbox = "hostmaster." + r.zone
		r.warn(&position{file: r.records[i].file, line: r.records[i].line}, "the SOA record has no mailbox: hostmaster@%s is used",
			strings.TrimSuffix(r.zone, "."))
	}
	// The first name server of the zone replaces an unset server.
	for _, rec := range r.records {
		if ns, ok := rec.RR.(*dns.NS); ok && rec.Header().Name == r.zone && strings.EqualFold(soa.Ns, unset) {
			soa.Ns = ns.Ns
		}
	}
}

// content returns the records that belong to the zone, and lists the others as Left.
func (r *reader) content() (Content, error) {
	zone, err := backend.Name(r.zone)
	if err != nil {
		return Content{}, err
	}
	r.replaceUnset()
	r.warnOfMissingDots()
	c := Content{Zone: zone, Left: r.left, Warnings: r.warnings}
	isFromCloudflare := slices.ContainsFunc(r.records, func(r record) bool {
		soa, ok := r.RR.(*dns.SOA)
		return ok && strings.Contains(soa.Ns, ".ns.cloudflare.")
	})

	records := make([]dns.RR, 0, len(r.records))
	for _, rec := range r.records {
		h := rec.Header()
		if !dns.IsSubDomain(r.zone, h.Name) {
			key := backend.Key{Name: strings.TrimSuffix(h.Name, "."), Type: dns.Type(h.Rrtype).String()}
			c.Left = append(c.Left, Left{key, fmt.Sprintf("%s:%d: it is outside the zone %s", rec.file, rec.line, zone)})
			continue
		}
		if warning := zonetext.Joined(rec.RR); warning != "" { // joining the strings of a TXT record changes it
			c.Warnings = append(c.Warnings, fmt.Sprintf("%s:%d: %s", rec.file, rec.line, warning))
		}
		if key, ok := rec.RR.(*dns.DNSKEY); ok {
			c.Keys = append(c.Keys, key)
		}
		h.Ttl = r.sets[setKey{h.Name, h.Rrtype}].ttl
		if isFromCloudflare && h.Ttl == 1 {
			h.Ttl = 300 // Cloudflare exports an automatic TTL as 1, and responds with 300
		}
		records = append(records, rec.RR)
	}
	c.Sets, err = rfc2136.Sets(zone, records)
	return c, err
}
