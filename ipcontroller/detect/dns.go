package detect

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/sleep"
)

// Carrier is the transport protocol of a DNS query.
type Carrier string

// The transport protocols.
const (
	UDP   Carrier = "udp"   // not protected: some networks intercept port 53 and respond themselves
	TLS   Carrier = "tls"   // RFC 7858
	HTTPS Carrier = "https" // RFC 8484
)

// DNS is a name server that responds to a special name with the client's address, as an address record (myip.opendns.com) or as a TXT
// record (o-o.myaddr.l.google.com, whoami.cloudflare in class CHAOS).
type DNS struct {
	ID      Identity
	Carrier Carrier
	Server  string // host:port, or the URL of DNS over HTTPS
	Name    string // the name to query
	Text    bool   // query TXT records; otherwise A or AAAA, depending on the family
	Chaos   bool   // query in class CH
	Trust   Trust
}

// Identity implements Source.
func (s *DNS) Identity() Identity { return s.ID }

// Lookup implements Source. Over UDP, it retries after 1 s.
func (s *DNS) Lookup(ctx context.Context, family Family) (netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	query := s.query(family)
	packed, err := query.Pack()
	if err != nil {
		return netip.Addr{}, networkError(err)
	}

	var reply []byte
	switch s.Carrier {
	case TLS:
		reply, err = s.overTLS(ctx, family, packed)
	case HTTPS:
		reply, err = s.overHTTPS(ctx, family, packed)
	default:
		reply, err = overUDP(ctx, family, s.Server, packed, time.Second, func(b []byte) bool {
			_, err := parseReply(b, query)
			return err == nil
		})
	}
	if err != nil {
		return netip.Addr{}, err
	}

	m, err := parseReply(reply, query)
	if err != nil {
		return netip.Addr{}, err
	}
	return readReply(m, family)
}

// query returns the DNS query for an address of the family.
func (s *DNS) query(family Family) *dns.Msg {
	q := dns.Question{Name: dns.Fqdn(s.Name), Qtype: dns.TypeA, Qclass: dns.ClassINET}
	if family == IPv6 {
		q.Qtype = dns.TypeAAAA
	}
	if s.Text {
		q.Qtype = dns.TypeTXT
	}
	if s.Chaos {
		q.Qclass = dns.ClassCHAOS
	}
	m := &dns.Msg{MsgHdr: dns.MsgHdr{RecursionDesired: true}, Question: []dns.Question{q}}
	if s.Carrier != HTTPS { // RFC 8484 recommends ID 0 for caches; otherwise a random ID protects against forged responses
		m.Id = dns.Id()
	}
	return m
}

func (s *DNS) overTLS(ctx context.Context, family Family, query []byte) ([]byte, error) {
	host, _, err := net.SplitHostPort(s.Server)
	if err != nil {
		return nil, networkError(err)
	}
	plain, err := dial(ctx, "tcp", family, s.Server)
	if err != nil {
		return nil, lookupError(ctx, err)
	}
	conn := tls.Client(plain, tlsConfig(s.Trust, host)) // the first write makes the handshake
	defer conn.Close()
	stop := interrupt(ctx, conn)
	defer stop()

	framed := dns.Conn{Conn: conn}
	if _, err := framed.Write(query); err != nil {
		return nil, lookupError(ctx, err)
	}
	reply := make([]byte, maxBody)
	n, err := framed.Read(reply)
	if err != nil {
		return nil, lookupError(ctx, err)
	}
	return reply[:n], nil
}

func (s *DNS) overHTTPS(ctx context.Context, family Family, query []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.Server, bytes.NewReader(query))
	if err != nil {
		return nil, networkError(err)
	}
	const media = "application/dns-message"
	req.Header.Set("Content-Type", media)
	req.Header.Set("Accept", media)
	body, header, err := fetch(newClient(s.Trust, family), req, maxBody)
	if err != nil {
		return nil, err
	}
	if got := header.Get("Content-Type"); got != media {
		return nil, fail(NotAddress, "expected a body of type %s, got %s", media, excerpt(got))
	}
	return []byte(body), nil
}

// parseReply parses a DNS message, and returns an error unless it is the response to query.
func parseReply(reply []byte, query *dns.Msg) (*dns.Msg, error) {
	m := new(dns.Msg)
	if err := m.Unpack(reply); err != nil {
		return nil, fail(Untrusted, "not a DNS message: %w", err)
	}
	if m.Id != query.Id || !m.Response {
		return nil, fail(Untrusted, "not the reply to our query")
	}
	if len(m.Question) != 1 || !sameQuestion(m.Question[0], query.Question[0]) {
		return nil, fail(Untrusted, "not the reply to our question")
	}
	return m, nil
}

func sameQuestion(a, b dns.Question) bool {
	return strings.EqualFold(a.Name, b.Name) && a.Qtype == b.Qtype && a.Qclass == b.Qclass
}

// readReply returns the address in a DNS response. It ignores the additional TXT value in which Google reports the client's subnet.
func readReply(m *dns.Msg, family Family) (netip.Addr, error) {
	if m.Rcode != dns.RcodeSuccess {
		return netip.Addr{}, fail(Refused, "the name server responds with %s", dns.RcodeToString[m.Rcode])
	}
	if m.Truncated {
		return netip.Addr{}, fail(NotAddress, "the reply is truncated")
	}

	var texts []string
	for _, rr := range m.Answer {
		switch rr := rr.(type) {
		case *dns.A:
			texts = append(texts, rr.A.String())
		case *dns.AAAA:
			texts = append(texts, rr.AAAA.String())
		case *dns.TXT:
			isSubnet := func(t string) bool { return strings.HasPrefix(t, "edns0-client-subnet ") }
			texts = append(texts, slices.DeleteFunc(rr.Txt, isSubnet)...)
		}
	}
	if len(texts) != 1 {
		return netip.Addr{}, fail(NotAddress, "expected one address, got %d answers", len(texts))
	}
	return parse(texts[0], family)
}

// overUDP sends a query, and retries with a backoff that starts at wait and doubles, until valid returns true for a response, or ctx ends.
// It ignores other datagrams, because an attacker may know the port, but not the random ID of the query.
func overUDP(ctx context.Context, family Family, server string, query []byte, wait time.Duration, valid func([]byte) bool) ([]byte, error) {
	conn, err := dial(ctx, "udp", family, server)
	if err != nil {
		return nil, lookupError(ctx, err)
	}
	defer conn.Close()

	buf := make([]byte, maxBody)
	backoff := sleep.Doubling(wait, time.Hour) // ctx ends long before that
	for {
		if _, err := conn.Write(query); err != nil {
			return nil, lookupError(ctx, err)
		}

		until := time.Now().Add(backoff.Step())
		if d, ok := ctx.Deadline(); ok && d.Before(until) {
			until = d
		}
		if err := conn.SetReadDeadline(until); err != nil {
			return nil, networkError(err)
		}
		// interrupt comes after SetReadDeadline, which would otherwise overwrite the deadline that interrupt sets.
		stop := interrupt(ctx, conn)
		reply, err := readValid(conn, buf, valid)
		stop()
		if err == nil {
			return reply, nil
		}

		if netErr, ok := errors.AsType[net.Error](err); !ok || !netErr.Timeout() {
			return nil, lookupError(ctx, err)
		}
		if ctx.Err() != nil {
			return nil, fail(NoAnswer, "%w", context.Cause(ctx))
		}
	}
}

// readValid reads datagrams into buf until one is valid.
func readValid(conn net.Conn, buf []byte, valid func([]byte) bool) ([]byte, error) {
	for {
		n, err := conn.Read(buf)
		if err != nil {
			return nil, err
		}
		if valid(buf[:n]) {
			return buf[:n], nil
		}
	}
}

// interrupt makes reads and writes of a connection fail when ctx ends, until stop is called.
func interrupt(ctx context.Context, conn interface{ SetDeadline(time.Time) error }) (stop func() bool) {
	past := time.Unix(1, 0)
	return context.AfterFunc(ctx, func() { conn.SetDeadline(past) }) //nolint:errcheck // fails only if conn is closed
}
