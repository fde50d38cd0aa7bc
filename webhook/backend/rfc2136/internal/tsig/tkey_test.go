package tsig_test

import (
	"encoding/hex"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/tsig"
)

const tokenQueryID = 4711

// tokenResponse returns the server's response to a message with a token.
func tokenResponse(t testing.TB, change func(*dns.Msg, *dns.TKEY)) tsig.Token {
	t.Helper()
	msg, err := tsig.TokenQuery(tokenQueryID, "1.spokedns", []byte("ours"), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var q dns.Msg
	if err := q.Unpack(msg); err != nil {
		t.Fatal(err)
	}
	asked := q.Extra[0].(*dns.TKEY)
	const modeGSS = 3
	isGSSQuery := asked.Mode == modeGSS && asked.Algorithm == "gss-tsig." && q.Question[0].Qtype == dns.TypeTKEY
	if token, _ := hex.DecodeString(asked.Key); string(token) != "ours" || !isGSSQuery {
		t.Errorf("the server is asked %v", &q)
	}
	m := new(dns.Msg).SetReply(&q)
	key := *asked
	key.Key = hex.EncodeToString([]byte("theirs"))
	key.KeySize = uint16(len("theirs"))
	key.Expiration = key.Inception + 60
	change(m, &key)
	m.Answer = []dns.RR{&key}
	answer, err := m.Pack()
	if err != nil {
		t.Fatal(err)
	}
	token, err := tsig.ReadToken(answer, tokenQueryID, "1.spokedns")
	if err != nil {
		t.Fatal(err)
	}
	return token
}

func TestReadTokenParsesTKEYResponses(t *testing.T) {
	got := tokenResponse(t, func(*dns.Msg, *dns.TKEY) {})
	if string(got.Data) != "theirs" || got.Lifetime != time.Minute || got.Refused != dns.RcodeSuccess {
		t.Errorf("%+v", got)
	}
	if got := tokenResponse(t, func(_ *dns.Msg, k *dns.TKEY) { k.Error = dns.RcodeBadKey }); got.Refused != dns.RcodeBadKey || !got.HasTKEY {
		t.Errorf("a refused token: %+v", got)
	}
	if got := tokenResponse(t, func(m *dns.Msg, _ *dns.TKEY) { m.Rcode = dns.RcodeRefused }); got.Refused != dns.RcodeRefused || got.HasTKEY {
		t.Errorf("a server without GSS contexts: %+v", got)
	}
	if got := tokenResponse(t, func(_ *dns.Msg, k *dns.TKEY) { k.Expiration = 0 }); got.Lifetime != 0 {
		t.Errorf("a server that reports no lifetime: %+v", got)
	}
}

func FuzzReadToken(f *testing.F) {
	msg, _ := tsig.TokenQuery(tokenQueryID, "1.spokedns", []byte("ours"), time.Now())
	f.Add(msg)
	f.Fuzz(func(_ *testing.T, msg []byte) { _, _ = tsig.ReadToken(msg, tokenQueryID, "1.spokedns") })
}
