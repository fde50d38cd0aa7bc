package rfc2136

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/tsig"
)

// Identity is the version and the clock of a server.
type Identity struct {
	Version string        // "" if the server hides it
	Skew    time.Duration // how far its clock is ahead of ours, in whole seconds; 0 without signatures
}

// Probe queries the server's version (version.bind), and its clock, which is in its signatures (RFC 8945 §5.2.3). If a server rejects
// queries because of its clock, that is not an error here. Errors are *backend.Error values: Denied for a wrong key, Temporary for an
// unreachable server.
//
// Knot only checks signatures of queries about its own zones. Probe therefore queries the zone of the last SOA call. Before the first
// such call, Knot's clock and a wrong key are not detected.
func (z *Zones) Probe(ctx context.Context) (Identity, error) {
	z.mu.Lock()
	zone := z.lastQueried
	z.mu.Unlock()
	replies := z.server.querier.query(ctx, []question{{"version.bind", dns.TypeTXT, dns.ClassCHAOS}, {zone, dns.TypeSOA, dns.ClassINET}})

	var id Identity
	for _, r := range replies {
		var refused *tsig.Error
		switch {
		case errors.As(r.err, &refused) && !refused.Server.IsZero(): // the server rejects our time, and reports its own
			id.Skew = skew(r.sent, r.received, refused.Server)
		case r.err != nil:
			return Identity{}, z.failed("rfc2136: probe", "", r.err)
		case !r.signed.IsZero(): // the signature of the response has the server's time
			id.Skew = skew(r.sent, r.received, r.signed)
		}
	}
	var m dns.Msg
	if versionReply := replies[0]; versionReply.err == nil && m.Unpack(versionReply.message.Raw) == nil {
		for _, rr := range m.Answer {
			if txt, ok := rr.(*dns.TXT); ok {
				id.Version = strings.Join(txt.Txt, "")
			}
		}
	}
	return id, nil
}

// skew returns how far the server's clock is ahead, or 0 if it may be correct. The server has read its clock between sent and received,
// and has rounded serverTime down to a whole second.
func skew(sent, received, serverTime time.Time) time.Duration {
	earliest, latest := serverTime, serverTime.Add(time.Second)
	switch {
	case earliest.After(received):
		return earliest.Sub(received).Round(time.Second)
	case latest.Before(sent):
		return latest.Sub(sent).Round(time.Second)
	}
	return 0
}

// DS returns the data of the DS records (SHA-256, RFC 4509) for the parent zone, sorted: one record for each key signing key that the
// server publishes (RFC 4034 §5). The result is empty for an unsigned zone. DS returns the same errors as the method SOA.
func (z *Zones) DS(ctx context.Context, zone string) ([]string, error) {
	r := z.server.querier.query(ctx, []question{{zone, dns.TypeDNSKEY, dns.ClassINET}})[0]
	if err := z.checkServed("rfc2136: keys of", zone, r); err != nil {
		return nil, err
	}
	var m dns.Msg
	if err := m.Unpack(r.message.Raw); err != nil {
		return nil, z.failed("rfc2136: keys of", zone, err)
	}

	var ds []string
	for _, rr := range m.Answer {
		key, ok := rr.(*dns.DNSKEY)
		isKeySigningKey := ok && key.Flags&dns.SEP != 0
		if !isKeySigningKey || key.Flags&dns.REVOKE != 0 {
			continue
		}
		if d := key.ToDS(dns.SHA256); d != nil {
			ds = append(ds, strings.TrimPrefix(d.String(), d.Header().String()))
		}
	}
	slices.Sort(ds)
	return ds, nil
}

// SOA queries the zone's SOA record. The error is a *NotServed if the server responds without authority or data, otherwise a
// *backend.Error: Denied for a wrong key, Temporary for an unreachable server.
func (z *Zones) SOA(ctx context.Context, zone string) (SOA, error) {
	z.mu.Lock()
	z.lastQueried = zone
	z.mu.Unlock()
	r := z.server.querier.query(ctx, []question{{zone, dns.TypeSOA, dns.ClassINET}})[0]
	if err := z.checkServed("rfc2136: authority of", zone, r); err != nil {
		return SOA{}, err
	}

	if soa := findSOA(r.message, zone); soa != nil {
		return soaOf(soa)
	}
	return SOA{}, &NotServed{Zone: zone, Rcode: "NOERROR"}
}

// NotServed reports that a server is not authoritative for a zone or has no data of it.
type NotServed struct {
	Zone  string
	Rcode string // "REFUSED", "SERVFAIL", …; "NOERROR": the response has no authority, or is about another zone
}

func (e *NotServed) Error() string { return fmt.Sprintf("zone %s is not served (%s)", e.Zone, e.Rcode) }

// checkServed returns an error if the reply is not an authoritative answer about the zone.
func (z *Zones) checkServed(op, zone string, r reply) error {
	switch {
	case r.err != nil:
		return z.failed(op, zone, r.err)
	case r.message.Rcode != dns.RcodeSuccess || !r.message.Authoritative:
		return &NotServed{Zone: zone, Rcode: record.CodeName(r.message.Rcode)}
	}
	return nil
}

func (z *Zones) failed(op, zone string, err error) error {
	return &backend.Error{Kind: kindOf(err), Op: op, Zone: zone, Err: z.server.explain(err)}
}
