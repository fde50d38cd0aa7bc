package zonefile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/zonetext"
	"github.com/spokedns/spokedns/program/secret"
	"github.com/spokedns/spokedns/webhook/backend"
)

func (r *reader) record(p *position, e entry) error {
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
		key := backend.Key{Name: strings.TrimSuffix(p.owner, "."), Type: "ALIAS"}
		why := "only the cloud's DNS service can answer an alias: replace it with the addresses of its target, or below the apex with a CNAME"
		r.left = append(r.left, Left{key, fmt.Sprintf("%s:%d: %s", p.file, p.line, why)})
		return nil
	}
	if unknown, ok := errors.AsType[*unknownType](err); ok && unknown.alone {
		key := backend.Key{Name: strings.TrimSuffix(p.owner, "."), Type: unknown.text}
		r.left = append(r.left, Left{key, fmt.Sprintf("%s:%d: %v that DNS servers hand out", p.file, p.line, err)})
		return nil
	}
	if err := cmp.Or(err, r.size.Add(1, 0)); err != nil {
		return err
	}

	for _, target := range targetsIn(h.typ, values) {
		r.noteTarget(p, target.text)
	}
	r.warnOfRoute53(p, e)
	return r.add(p, p.owner, h, joinValues(h.typ, values), r.group)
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
	case zonetext.EndsWithAt(text) && !name.quoted:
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
	text  string
	alone bool // no known type follows, so the word must be a type itself, for example ALIAS or WINS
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
		class, isClass := dns.StringToClass[strings.Replace(text, "CLASS1", "IN", 1)]
		if ttl, ok := parseTTL(text); ok && h.ttl == nil {
			h.ttl = &ttl
			continue
		}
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
			alone := len(rest) > 0 && !slices.ContainsFunc(rest, word.isType)
			return h, nil, &unknownType{w.text, alone}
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
		if r.zone == "" {
			r.zone = owner
		}
		if owner == r.zone+r.zone {
			owner = r.zone // Cloudflare omits its trailing dot
		}
		if owner != r.zone {
			return fmt.Errorf("the SOA record is at %s, and the zone is %s: must be the file of that zone", owner, r.zone)
		}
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
	set, exists := r.sets[key]
	if exists && isSOA {
		if first := r.records[slices.IndexFunc(r.records, record.isSOA)]; dns.IsDuplicate(first, rr) {
			return nil // the last record of a zone transfer
		}
		return errors.New("the zone has an SOA record already: must have only one")
	}
	isInEarlierGroup := set.number != groupNumber && set.number != r.group
	if !exists || isInEarlierGroup {
		set = group{groupNumber, *r.lastTTL}
		r.sets[key] = set
	}
	if groupNumber == r.group && dns.IsSubDomain(r.zone, owner) {
		r.lastTTL = &set.ttl
	}
	r.records = append(r.records, record{rr, p.file, p.line})
	return nil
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
	total, err := strconv.ParseUint(text, 10, 32)
	needsUnits := err != nil
	for rest := text; needsUnits && rest != ""; {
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
	const maxTTL = 1<<31 - 1 // RFC 2181
	if total > maxTTL {
		total = 0
	}
	return uint32(total), text != ""
}
