package seed

import (
	"context"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"
)

// maxMessageSize is the size of a transfer's messages before compression. It leaves space for the header and signature
// below 64 KiB.
const maxMessageSize = 60_000

const fudge = 300 // seconds, RFC 8945 §10

// The values for the parameter stream of respond.
const (
	overUDP = false
	overTCP = true
)

func (s *Server) serveUDP(ctx context.Context) {
	buf := make([]byte, dns.MaxMsgSize)
	for {
		n, peer, err := s.udp.ReadFrom(buf)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			continue // for example if a client's port is unreachable
		}
		s.respond(buf[:n], peer, overUDP, func(b []byte) error {
			_, err := s.udp.WriteTo(b, peer)
			return err
		})
	}
}

// serveConn responds to the messages of a TCP connection.
func (s *Server) serveConn(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // a deadline in the past interrupts reads and writes
	defer stop()
	messages := dns.Conn{Conn: conn}
	for ctx.Err() == nil {
		_ = conn.SetDeadline(time.Now().Add(ioTimeout))
		raw, err := messages.ReadMsgHeader(nil)
		if err != nil {
			return
		}
		ok := s.respond(raw, conn.RemoteAddr(), overTCP, func(b []byte) error {
			_ = conn.SetWriteDeadline(time.Now().Add(ioTimeout))
			_, err := messages.Write(b)
			return err
		})
		if !ok {
			return
		}
	}
}

// respond responds to a message. It returns false if the connection should be closed.
func (s *Server) respond(raw []byte, peer net.Addr, stream bool, send func([]byte) error) bool {
	var q dns.Msg
	if err := q.Unpack(raw); err != nil || q.Response {
		return false
	}
	refuse := func(why string) bool {
		s.log.Info("seed: refused", "peer", peer.String(), "question", describe(&q), "why", why)
		m := new(dns.Msg).SetRcode(&q, dns.RcodeRefused)
		b, err := m.Pack()
		return err == nil && send(b) == nil
	}

	tsig := q.IsTsig()
	if q.Opcode != dns.OpcodeQuery || len(q.Question) != 1 || tsig == nil {
		return refuse("it is not a signed question")
	}
	offer, err := s.find(strings.TrimSuffix(dns.CanonicalName(q.Question[0].Name), "."), raw, tsig)
	if err != nil {
		return refuse(err.Error())
	}

	soa := offer.records[:1] // a transfer begins and ends with it
	switch typ := q.Question[0].Qtype; {
	case typ == dns.TypeSOA, typ == dns.TypeIXFR && !stream:
		// Over UDP, an incremental transfer gets only the SOA record, so that the client uses TCP.
		return offer.reply(&q, tsig, soa, send) == nil
	case stream && (typ == dns.TypeAXFR || typ == dns.TypeIXFR):
		if err := offer.reply(&q, tsig, slices.Concat(offer.records, soa), send); err != nil {
			s.log.Warn("seed: transfer broke", "peer", peer.String(), "zone", offer.zone, "err", err)
			return false
		}
		s.markFetched(offer)
		return true
	}
	return refuse("only SOA and transfers are answered")
}

// describe returns the name and type of a query for the log.
func describe(q *dns.Msg) string {
	if len(q.Question) == 0 {
		return ""
	}
	return q.Question[0].Name + " " + dns.Type(q.Question[0].Qtype).String()
}

// reply sends the records in as many messages as necessary. Each signature includes the previous one.
func (o *Offer) reply(q *dns.Msg, tsig *dns.TSIG, records []dns.RR, send func([]byte) error) error {
	mac := tsig.MAC
	for isFirst := true; len(records) > 0; isFirst = false {
		m := new(dns.Msg).SetReply(q)
		m.Authoritative, m.Compress = true, true
		if !isFirst {
			m.Question = nil
		}
		m.Answer, records = cutMessage(records)

		m.SetTsig(dns.Fqdn(o.key.Name), dns.Fqdn(o.key.Algorithm), fudge, time.Now().Unix())
		timersOnly := !isFirst // RFC 8945 §5.3.1
		b, next, err := dns.TsigGenerate(m, o.key.Secret, mac, timersOnly)
		if err != nil {
			return err
		}
		if err := send(b); err != nil {
			return err
		}
		mac = next
	}
	return nil
}

// cutMessage splits off as many records as fit into one message, but at least one.
func cutMessage(records []dns.RR) (message, rest []dns.RR) {
	size := 0
	for i, rr := range records {
		size += dns.Len(rr)
		if size > maxMessageSize && i > 0 {
			return records[:i], records[i:]
		}
	}
	return records, nil
}
