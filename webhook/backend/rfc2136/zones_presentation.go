package rfc2136

import (
	"fmt"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// Presentation returns the canonical form of a record value, in which values are compared. An error quotes the invalid value.
// backend.Canonical formats the types that it supports. github.com/miekg/dns formats all other types, with domain names in lower case and
// with a final dot. If that library does not support the type or cannot parse its own output, the form of RFC 3597 §5 is used. Names in the
// value need no final dot. Presentation is idempotent.
func Presentation(typ, value string) (string, error) {
	t, ok := record.TypeOf(strings.ToUpper(typ))
	if !ok {
		return "", fmt.Errorf("type %q is unknown: must be a name such as AAAA, or TYPE with its number", typ)
	}
	if isSupportedByCanonical := record.HasText(t); isSupportedByCanonical {
		const anyName = "x" // only the value is used
		r, err := backend.Canonical(backend.RRset{Key: backend.Key{Name: anyName, Type: record.TypeName(t)}, Values: []string{value}})
		if err != nil {
			return "", err
		}
		value = r.Values[0]
	}

	// Converting to the wire format and back removes all differences in spelling.
	data, err := record.Data(t, value)
	if err != nil {
		return "", err
	}
	text, err := record.Text(t, data)
	if err != nil {
		return "", fmt.Errorf("%q is not a value of type %s: %w", value, dns.Type(t), err)
	}
	return text, nil
}

// Sets converts records of a zone to RRsets like those of Transfer. All records of an RRset must have the same TTL.
func Sets(zone string, records []dns.RR) ([]backend.RRset, error) {
	c := newZoneCopy(zone, zoneScope(), len(records))
	var soa backend.RRset
	// load packs a record into a message and reads it like a record of a transfer.
	load := func(rr dns.RR) error {
		message, err := (&dns.Msg{Answer: []dns.RR{rr}}).Pack()
		if err != nil {
			return err
		}
		m, err := record.Read(message)
		if err != nil {
			return err
		}
		switch {
		case m.Err != nil:
			return m.Err
		case m.Answer[0].Class != dns.ClassINET:
			return errClass
		case m.Answer[0].Type == dns.TypeSOA:
			soa, err = soaRRset(&m.Answer[0])
			return err
		}
		return c.load(&m.Answer[0])
	}
	for _, rr := range records {
		if err := load(rr); err != nil {
			return nil, fmt.Errorf("%s %s: %w", rr.Header().Name, dns.Type(rr.Header().Rrtype), err)
		}
	}
	return c.finish(SOA{}, soa).sets, nil
}
