package rfc2136

import (
	"context"
	"errors"
	"fmt"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// SOA is the data of an SOA record (RFC 1035 §3.3.13). Names are canonical, times are in seconds.
type SOA struct {
	MName, RName                            string
	Serial, Refresh, Retry, Expire, Minimum uint32
}

// ParseSOA parses the value of an SOA RRset.
func ParseSOA(value string) (SOA, error) {
	data, err := record.Data(dns.TypeSOA, value)
	if err != nil {
		return SOA{}, err
	}
	return soaOf(record.Of(dns.TypeSOA, data))
}

// soaOf decodes an SOA record. If two results for a zone are equal, it has not changed.
func soaOf(r *record.Record) (SOA, error) {
	s, err := r.SOA()
	if err != nil {
		return SOA{}, err
	}
	return SOA{record.Name(s.Ns), record.Name(s.Mbox), s.Serial, s.Refresh, s.Retry, s.Expire, s.Minttl}, nil
}

// findSOA returns the zone's SOA record in an answer, or nil.
func findSOA(m *record.Response, zone string) *record.Record {
	for i, r := range m.Answer {
		if r.Type == dns.TypeSOA && r.Class == dns.ClassINET && r.Name == zone {
			return &m.Answer[i]
		}
	}
	return nil
}

// Value returns the value of an SOA RRset in the form of Presentation.
func (s SOA) Value() string {
	return fmt.Sprintf("%s %s %d %d %d %d %d", dns.Fqdn(s.MName), dns.Fqdn(s.RName), s.Serial, s.Refresh, s.Retry, s.Expire, s.Minimum)
}

// Newer reports whether a serial is later than another one (RFC 1982 §3.2). Serials wrap around, so the difference is signed.
func Newer(serial, than uint32) bool { return int32(serial-than) > 0 }

// Same reports whether both are equal except for their serials, which servers change with every update.
func (s SOA) Same(o SOA) bool {
	s.Serial = o.Serial
	return s == o
}

// soaRRset converts an SOA record to an RRset.
func soaRRset(r *record.Record) (backend.RRset, error) {
	value, err := r.Value()
	return backend.RRset{Key: backend.Key{Name: r.Name, Type: "SOA"}, TTL: seconds(r.TTL), Values: []string{value}}, err
}

// soaChange is a parsed change of the SOA.
type soaChange struct {
	requested  backend.Change
	old, new   SOA
	oldUnknown bool // the change has no Old
	ttl        uint32
}

var (
	errSOADeleted = errors.New("a zone must have an SOA record; delete the zone instead")
	errNSDeleted  = errors.New("a zone must have name servers (RFC 2136 §3.4.2.4); specify at least one")
	errSOAValues  = errors.New("must have exactly one value")
	errSOAName    = errors.New("an SOA record can only be at the zone's own name")
)

func readSOAChange(zone string, c backend.Change) (sc soaChange, err error) {
	sc = soaChange{requested: c, oldUnknown: c.Old == nil}
	switch {
	case c.Key().Name != zone:
		return sc, errSOAName
	case c.New == nil:
		return sc, errSOADeleted
	case len(c.New.Values) != 1:
		return sc, errSOAValues
	case c.Old != nil && len(c.Old.Values) != 1:
		return sc, errSOAValues
	}
	if c.Old != nil {
		if sc.old, err = ParseSOA(c.Old.Values[0]); err != nil {
			return sc, err
		}
	}
	sc.new, err = ParseSOA(c.New.Values[0])
	return sc, err
}

func (sc soaChange) failure(kind backend.Kind, zone string, err error) error {
	return &backend.Error{Kind: kind, Op: opUpdate, Zone: zone, Key: sc.requested.Key(), Err: err}
}

// decide compares the change with the existing SOA. It returns the SOA to be written, nil if none is necessary, or backend.ErrConflict.
// The existing serial may be later than the requested serial. The written serial is always later than the existing serial.
func (sc soaChange) decide(existing SOA, ttl uint32) (write *SOA, err error) {
	matchesNew := existing.Same(sc.new)
	raisesSerial := Newer(sc.new.Serial, existing.Serial)
	if matchesNew && ttl == sc.ttl && !raisesSerial {
		return nil, nil
	}
	matchesOld := !sc.oldUnknown && existing.Same(sc.old)
	if !matchesNew && !matchesOld {
		return nil, backend.ErrConflict
	}

	s := sc.new
	if !raisesSerial {
		s.Serial = existing.Serial + 1
		if s.Serial == 0 { // servers interpret 0 as missing
			s.Serial = 1
		}
	}
	return &s, nil
}

// applySOA writes the SOA and then checks it: a server silently ignores an SOA record if its serial is not higher than the current one
// (RFC 2136 §3.4.2.2). PowerDNS ignores only the TTL, which is then not written again.
func (s *session) applySOA(ctx context.Context, sc soaChange) error {
	for try := range maxTries + 1 { // each round checks what the previous one has written
		served, err := s.querySOA(ctx)
		if err != nil {
			return err
		}
		existing, ttl := served.SOA, served.ttl
		wasWritten := try > 0 && existing.Same(sc.new)
		if wasWritten && ttl != sc.ttl {
			s.keepsSOATTL = true
		}
		if s.keepsSOATTL {
			ttl = sc.ttl // the server's own TTL does not count as a difference
		}
		write, err := sc.decide(existing, ttl)
		if err != nil {
			return err
		}
		if write == nil {
			return nil // the server has the requested SOA
		}
		if err := s.sendSOA(ctx, *write, sc.ttl); err != nil {
			return err
		}
	}
	return errSOAIgnored
}

// sendSOA sends an update with only the SOA record.
func (s *session) sendSOA(ctx context.Context, soa SOA, ttl uint32) error {
	message := newUpdateMessage(s.zone)
	message.Insert(message.records(s.zone, dns.TypeSOA, seconds(ttl), soa.Value()))
	code, err := s.send(ctx, message)
	if err != nil {
		return err
	}
	if code != dns.RcodeSuccess {
		return s.responseError("update", code)
	}
	return nil
}

var errSOAIgnored = errors.New("the server confirmed the new SOA record, but has another one")
