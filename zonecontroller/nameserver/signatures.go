package nameserver

import (
	"context"
	"fmt"
	"time"

	"github.com/miekg/dns"
)

// Signature is the period in which a DNSSEC signature is valid.
type Signature struct{ Inception, Expiration time.Time }

// IsOverdue reports whether a signer should have renewed the signature long ago. By default, BIND renews it when a third of its period is
// left, and Knot at a tenth.
func (s Signature) IsOverdue(now time.Time) bool {
	const lastPart = 20
	return s.Expiration.Sub(now) < min(s.Expiration.Sub(s.Inception)/lastPart, 24*time.Hour)
}

// Signatures returns the longest-lasting signature of a zone's keys, and that of its SOA. An RRset without signatures is omitted.
func (s *Server) Signatures(ctx context.Context, zone string) (all []Signature, _ error) {
	for _, typ := range []uint16{dns.TypeDNSKEY, dns.TypeSOA} {
		answer, err := s.querySigned(ctx, zone, typ)
		if err != nil {
			return nil, fmt.Errorf("%s: signatures of %s: %w", s.cfg.Name, zone, err)
		}
		var last Signature
		for _, rr := range answer.Answer {
			if sig, ok := rr.(*dns.RRSIG); ok && time.Unix(int64(sig.Expiration), 0).After(last.Expiration) {
				last = Signature{time.Unix(int64(sig.Inception), 0), time.Unix(int64(sig.Expiration), 0)}
			}
		}
		if !last.Expiration.IsZero() {
			all = append(all, last)
		}
	}
	return all, nil
}

// querySigned asks for an RRset with its signatures. The TSIG key can select the server's view.
func (s *Server) querySigned(ctx context.Context, name string, typ uint16) (*dns.Msg, error) {
	query := new(dns.Msg).SetQuestion(dns.Fqdn(name), typ).SetEdns0(dns.DefaultMsgSize, true)
	query.RecursionDesired = false
	client := &dns.Client{Net: "tcp", Timeout: s.cfg.Timeout}
	if key := s.cfg.TSIG; key.Name != "" {
		const fudgeSeconds = 300
		client.TsigSecret = map[string]string{dns.Fqdn(key.Name): key.Secret}
		query.SetTsig(dns.Fqdn(key.Name), dns.Fqdn(key.Algorithm), fudgeSeconds, time.Now().Unix())
	}
	answer, _, err := client.ExchangeContext(ctx, query, s.cfg.Address)
	return answer, err
}
