package zonefile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/zonetext"
	"github.com/spokedns/spokedns/webhook/backend"
)

// readRecord reads an entry that is no directive. An indented entry has the owner name of the previous one.
func (r *reader) readRecord(p *position, e entry) error {
	words := e.words
	if !e.indented {
		owner, err := r.absolute(words[0], p)
		if err != nil {
			return err
		}
		if owner != p.owner {
			r.beginGroup()
		}
		p.owner = owner
		words = words[1:]
	}
	if p.owner == "" {
		return errors.New("must have a name at the beginning of the line, because there is none before it")
	}

	h, values, err := readHead(words)
	if err != nil && isCloudAlias(words) {
		why := "only the cloud's DNS service can answer an alias: replace it with the addresses of its target, or below the apex with a CNAME"
		r.noteSkipped(p, "ALIAS", why)
		return nil
	}
	if unknown, ok := errors.AsType[*unknownType](err); ok && unknown.isProprietary {
		r.noteSkipped(p, unknown.text, clipped(unknown.text)+" is not a record type that DNS servers hand out")
		return nil
	}
	if err := cmp.Or(err, r.countRecords(1)); err != nil {
		return err
	}

	for _, target := range targetsIn(h.typ, values) {
		r.noteTarget(p, target.text)
	}
	r.warnOfRoute53(p, e)
	return r.add(p, p.owner, h, joinValues(h.typ, values), r.currentGroup)
}

// noteSkipped reports that the current record is not imported.
func (r *reader) noteSkipped(p *position, typ, why string) {
	key := backend.Key{Name: strings.TrimSuffix(p.owner, "."), Type: typ}
	r.left = append(r.left, Left{key, fmt.Sprintf("%s:%d: %s", p.file, p.line, why)})
}

// joinValues returns the words of a value as text. The quoted value of an SVCB parameter follows its key without a blank.
func joinValues(typ uint16, values []word) string {
	hasParameters := typ == dns.TypeSVCB || typ == dns.TypeHTTPS
	var text strings.Builder
	for i, v := range values {
		followsKey := i > 0 && strings.HasSuffix(values[i-1].text, "=")
		isParameterValue := hasParameters && v.quoted && followsKey
		if i > 0 && !isParameterValue {
			text.WriteByte(' ')
		}
		text.WriteString(v.String())
	}
	return text.String()
}

// absolute returns an absolute name with a trailing dot.
func (r *reader) absolute(name word, p *position) (string, error) {
	text := name.text
	switch origin := cmp.Or(p.origin, r.zone); {
	case !dns.IsFqdn(text) && origin == "":
		return "", fmt.Errorf("%s is relative, and the file has no $ORIGIN before it: specify the zone's name with --zone", clipped(text))
	case text == "@" && !name.quoted:
		text = origin
	case zonetext.EndsWithAt(text) && !name.quoted: // "www.@" in exports of Azure and GoDaddy
		text = strings.TrimSuffix(text, "@") + strings.TrimPrefix(origin, ".")
		r.warn(p, "%s is read as %s", clipped(name.text), text)
	case !dns.IsFqdn(text):
		text += "." + strings.TrimPrefix(origin, ".")
	}
	if _, ok := dns.IsDomainName(text); !ok {
		return "", fmt.Errorf("%s is not a domain name", clipped(name.text))
	}
	var wire [255]byte
	end, err := dns.PackDomainName(text, wire[:], 0, nil, false)
	if err != nil {
		return "", fmt.Errorf("%s is not a domain name", clipped(name.text))
	}
	text, _, err = dns.UnpackDomainName(wire[:end], 0) // replaces escapes such as \097 for a
	return dns.CanonicalName(text), err
}

// head has the TTL and type of a record.
type head struct {
	ttl *uint32 // nil if it has none
	typ uint16
}

// unknownType is the error for an unknown record type.
type unknownType struct {
	text          string
	isProprietary bool // no known type follows, so the word must be a type itself, for example ALIAS or WINS
}

func (e *unknownType) Error() string { return clipped(e.text) + " is not a record type" }

// readHead reads TTL and class, in any order, and the type. Files from Windows have the record's age before them, which
// is ignored.
func readHead(words []word) (h head, values []word, err error) {
	hasClass := false
	for i, w := range words {
		text := strings.ToUpper(w.text)
		if strings.HasPrefix(text, "[AGE:") {
			continue
		}
		if ttl, ok := parseTTL(text); ok && h.ttl == nil {
			h.ttl = &ttl
			continue
		}
		class, isClass := dns.StringToClass[strings.Replace(text, "CLASS1", "IN", 1)] // CLASS1 is the generic form of IN (RFC 3597 §5)
		if isClass && !hasClass {
			hasClass = true
			if class != dns.ClassINET {
				return h, nil, fmt.Errorf("class %s: must be IN", clipped(w.text))
			}
			continue
		}

		rest := words[i+1:]
		typ, known := typeOf(text)
		if !known {
			isProprietary := len(rest) > 0 && !slices.ContainsFunc(rest, word.isType)
			return h, nil, &unknownType{w.text, isProprietary}
		}
		h.typ = typ
		if len(rest) == 0 {
			return h, nil, fmt.Errorf("must have a value after %s", clipped(w.text))
		}
		return h, rest, nil
	}
	return h, nil, errors.New("must have a type and a value after the name")
}

func (w word) isType() bool {
	_, known := typeOf(strings.ToUpper(w.text))
	return known
}

func typeOf(text string) (typ uint16, known bool) {
	typ, known = dns.StringToType[text]
	if number, ok := strings.CutPrefix(text, "TYPE"); ok && !known {
		n, err := strconv.ParseUint(number, 10, 16)
		typ, known = uint16(n), err == nil
	}
	return typ, known
}

// add adds a record. A record without a TTL gets the value of $TTL, or else the TTL of the previous record. If both are missing, an SOA
// record uses its MINIMUM field.
func (r *reader) add(p *position, owner string, h head, value string, groupNumber int) error {
	if h.typ == dns.TypeSOA {
		if err := r.setOrCheckZone(owner); err != nil {
			return err
		}
		owner = r.zone
	}

	rr, err := parseValue(h.typ, value, cmp.Or(p.origin, r.zone))
	if err != nil {
		return err
	}
	rr.Header().Name = owner
	soa, isSOA := rr.(*dns.SOA)
	if err := r.updateLastTTL(h, soa); err != nil {
		return err
	}

	key := setKey{owner, h.typ}
	if _, exists := r.sets[key]; exists && isSOA {
		return r.checkRepeatedSOA(soa)
	}
	r.joinGroup(key, groupNumber)
	r.records = append(r.records, record{rr, p.file, p.line})
	return nil
}

// setOrCheckZone takes the zone's name from the owner of an SOA record. If the name is already known, the owner must match it.
func (r *reader) setOrCheckZone(soaOwner string) error {
	if r.zone == "" {
		r.zone = soaOwner
	}
	lacksDot := soaOwner == r.zone+r.zone // Cloudflare omits the trailing dot, which results in example.org.example.org.
	if soaOwner != r.zone && !lacksDot {
		return fmt.Errorf("the SOA record is at %s, and the zone is %s: must be the file of that zone", soaOwner, r.zone)
	}
	return nil
}

// checkRepeatedSOA accepts a second SOA record only if it equals the first one, as at the end of a zone transfer.
func (r *reader) checkRepeatedSOA(soa *dns.SOA) error {
	first := r.records[slices.IndexFunc(r.records, record.isSOA)]
	if !dns.IsDuplicate(first, soa) {
		return errors.New("the zone has an SOA record already: must have only one")
	}
	return nil
}

// joinGroup determines the TTL of a record's RRset like BIND. Consecutive records with one name form a group. The RRset's first record in
// a group sets the TTL, and a later group replaces it:
//
//	www  10 A 192.0.2.1 ; www gets the TTL 10
//	mail 20 A 192.0.2.2
//	www  30 A 192.0.2.3 ; a new group: www gets the TTL 30
//	www  40 A 192.0.2.4 ; the same group: 40 is ignored
//
// groupNumber is r.currentGroup, except that each record of $GENERATE has a number of its own. Such a record does not replace a TTL that
// the current group has set.
func (r *reader) joinGroup(key setKey, groupNumber int) {
	lastGroup, exists := r.sets[key]
	lastGroupHasEnded := lastGroup.number != groupNumber && lastGroup.number != r.currentGroup
	if !exists || lastGroupHasEnded {
		lastGroup = group{number: groupNumber, ttl: *r.lastTTL}
		r.sets[key] = lastGroup
	}
	isGenerated := groupNumber != r.currentGroup
	if !isGenerated && dns.IsSubDomain(r.zone, key.name) {
		r.lastTTL = &lastGroup.ttl // the next record inherits the group's TTL, not an ignored one
	}
}

// parseValue returns a record without name and TTL.
func parseValue(typ uint16, value, origin string) (dns.RR, error) {
	line := ". 0 IN " + dns.Type(typ).String() + " " + value + "\n"
	parser := dns.NewZoneParser(strings.NewReader(line), origin, "")
	rr, ok := parser.Next()
	if err := parser.Err(); err != nil || !ok {
		if mistake := zonetext.HostAsAddress(typ, value); mistake != "" {
			return nil, fmt.Errorf("%s %s", clipped(value), mistake)
		}
		return nil, fmt.Errorf("%s is not a value of type %s: %s", clipped(value), dns.Type(typ), reason(err))
	}
	return rr, nil
}

// updateLastTTL sets lastTTL to the TTL of the current record. soa is nil if the record has another type.
func (r *reader) updateLastTTL(h head, soa *dns.SOA) error {
	switch {
	case h.ttl != nil:
		r.lastTTL = h.ttl
	case r.defaultTTL != nil:
		r.lastTTL = r.defaultTTL
	case r.lastTTL == nil && soa != nil:
		r.defaultTTL, r.lastTTL = &soa.Minttl, &soa.Minttl
	case r.lastTTL == nil:
		return errors.New("must have a TTL, or a $TTL before it")
	}
	return nil
}

// clipped shortens and quotes text of the file for an error. The file may contain anything, even secrets.
func clipped(text string) string {
	const maxLength = 60
	return strconv.Quote(secret.Clipped(text, maxLength))
}

// reason returns the parser's error without its position, which refers to the line that parseValue has built.
func reason(err error) string {
	if err == nil {
		return "it is empty"
	}
	text, _, _ := strings.Cut(err.Error(), " at line: ")
	return strings.TrimPrefix(text, "dns: ")
}

// parseTTL parses a number of seconds, or numbers with units. As in BIND, a value above the maximum TTL is 0.
func parseTTL(text string) (uint32, bool) {
	total, ok := parseSeconds(text)
	const maxTTL = 1<<31 - 1 // RFC 2181
	if total > maxTTL {
		total = 0
	}
	return uint32(total), ok
}

// parseSeconds parses a time such as 5400 or 1h30m.
func parseSeconds(text string) (total uint64, ok bool) {
	if n, err := strconv.ParseUint(text, 10, 32); err == nil {
		return n, true
	}
	for rest := text; rest != ""; {
		i := strings.IndexAny(rest, "sSmMhHdDwW")
		if i < 0 {
			return 0, false
		}
		n, err := strconv.ParseUint(rest[:i], 10, 32)
		if err != nil {
			return 0, false
		}
		secondsOf := map[byte]uint64{'s': 1, 'm': 60, 'h': 3600, 'd': 86400, 'w': 604800}
		unit := rest[i] | 0x20 // in lower case
		total += n * secondsOf[unit]
		rest = rest[i+1:]
	}
	return total, text != ""
}
