package tsig

import (
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/miekg/dns"
)

// modeGSS is the mode of a TKEY record that contains a token of a GSS context (RFC 2930 §2.5).
const modeGSS = 3

// TokenQuery returns a TKEY query that initiates a GSS context with this key name (RFC 3645 §3.1.2).
func TokenQuery(id uint16, name string, token []byte, now time.Time) ([]byte, error) {
	name = dns.Fqdn(name)
	m := &dns.Msg{MsgHdr: dns.MsgHdr{Id: id}, Question: []dns.Question{{Name: name, Qtype: dns.TypeTKEY, Qclass: dns.ClassANY}}}
	m.Extra = []dns.RR{&dns.TKEY{
		Hdr:       dns.RR_Header{Name: name, Rrtype: dns.TypeTKEY, Class: dns.ClassANY},
		Algorithm: contextAlgorithm + ".", Mode: modeGSS, Inception: uint32(now.Unix()), Expiration: uint32(now.Add(time.Hour).Unix()),
		KeySize: uint16(len(token)), Key: hex.EncodeToString(token),
	}}
	return m.Pack()
}

// Token is a server's response to TokenQuery.
type Token struct {
	Refused  int  // why the context was rejected; 0: it was accepted
	HasTKEY  bool // the response has a TKEY record, so the server supports GSS contexts and Refused applies to the token
	Data     []byte
	Lifetime time.Duration // lifetime of the context; 0: unknown
}

// ReadToken parses the response to the TKEY query with this identifier and key name.
func ReadToken(msg []byte, id uint16, name string) (Token, error) {
	var m dns.Msg
	if err := m.Unpack(msg); err != nil {
		return Token{}, fmt.Errorf("the TKEY response cannot be parsed: %w", err)
	}
	if m.Id != id || !m.Response {
		return Token{}, errors.New("the message is not the response to the TKEY query")
	}
	if m.Rcode != dns.RcodeSuccess {
		return Token{Refused: m.Rcode}, nil
	}
	for _, rr := range m.Answer {
		if key, ok := rr.(*dns.TKEY); ok && dns.CanonicalName(key.Hdr.Name) == dns.CanonicalName(name) {
			data, err := hex.DecodeString(key.Key)
			// The times wrap around, so their difference is read as a signed number.
			lifetime := time.Duration(int32(key.Expiration-key.Inception)) * time.Second
			return Token{Refused: int(key.Error), HasTKEY: true, Data: data, Lifetime: max(0, lifetime)}, err
		}
	}
	return Token{}, errors.New("the response has no TKEY record for the key name")
}
