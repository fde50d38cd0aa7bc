package tsig_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/tsig"
)

const secret = "secret secret secret secret"

func newKey(t testing.TB, algorithm string) *tsig.Key {
	t.Helper()
	k, err := tsig.NewKey("key.example", algorithm, []byte(secret))
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// sign returns a transfer query with the identifier 4711.
func sign(t testing.TB, k *tsig.Key, now time.Time) ([]byte, *tsig.Verifier) {
	t.Helper()
	m := new(dns.Msg).SetAxfr("example.org.")
	m.Id = 4711
	msg, v, err := k.Sign(*m, now)
	if err != nil {
		t.Fatal(err)
	}
	return msg, v
}

func verify(v *tsig.Verifier, msg []byte, now time.Time) error {
	m, err := record.Read(msg)
	if err != nil {
		return err
	}
	return v.Verify(m, now)
}

// encoded returns the secret in the format of miekg/dns.
func encoded() string { return base64.StdEncoding.EncodeToString([]byte(secret)) }

func TestSignaturesAreValidAndHaveTheAnnouncedLength(t *testing.T) {
	for _, algorithm := range []string{"hmac-sha256", "hmac-sha384", "hmac-sha512"} {
		k := newKey(t, algorithm)
		unsigned, _ := sign(t, nil, time.Now())
		signed, _ := sign(t, k, time.Now())
		const requestMAC, timersOnly = "", false
		if err := dns.TsigVerify(signed, encoded(), requestMAC, timersOnly); err != nil {
			t.Errorf("%s: %v", algorithm, err)
		}
		if got := len(signed) - len(unsigned); got != k.Overhead() {
			t.Errorf("%s: Overhead is %d, the signature has %d bytes", algorithm, k.Overhead(), got)
		}
	}
}

// signedAnswers returns the n messages of a response, each of them signed.
func signedAnswers(t testing.TB, request []byte, n int) [][]byte {
	t.Helper()
	var q dns.Msg
	if err := q.Unpack(request); err != nil {
		t.Fatal(err)
	}
	mac := q.IsTsig().MAC
	var out [][]byte
	for i := range n {
		m := new(dns.Msg).SetReply(&q)
		const fudgeSeconds = 300
		timersOnly := i > 0
		m.SetTsig("key.example.", dns.HmacSHA256, fudgeSeconds, time.Now().Unix())
		b, next, err := dns.TsigGenerate(m, encoded(), mac, timersOnly)
		if err != nil {
			t.Fatal(err)
		}
		mac = next
		out = append(out, b)
	}
	return out
}

func TestResponsesWithSeveralMessagesAreVerified(t *testing.T) {
	signed, v := sign(t, newKey(t, "hmac-sha256"), time.Now())
	for i, msg := range signedAnswers(t, signed, 5) {
		if err := verify(v, msg, time.Now()); err != nil {
			t.Fatalf("message %d: %v", i, err)
		}
	}
	if err := v.Complete(); err != nil {
		t.Error(err)
	}
}

// afterUnsigned signs a message that follows unsigned ones (RFC 8945 §5.3.1).
type afterUnsigned struct {
	dns.TsigProvider
	unsigned [][]byte
}

func (a afterUnsigned) Generate(signed []byte, _ *dns.TSIG) ([]byte, error) {
	const previousLen = 2 + sha256.Size // the previous signature and its length
	digest := hmac.New(sha256.New, []byte(secret))
	digest.Write(slices.Concat(signed[:previousLen], slices.Concat(a.unsigned...), signed[previousLen:]))
	return digest.Sum(nil), nil
}

func TestUpTo99UnsignedMessagesAreCoveredByTheNextSignature(t *testing.T) {
	unsigned := []byte{0x12, 0x67, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0}
	for n, isValid := range map[int]bool{1: true, 99: true, 100: false} {
		request, v := sign(t, newKey(t, "hmac-sha256"), time.Now())
		messages := signedAnswers(t, request, 1)
		for range 2 {
			previous := messages[len(messages)-1]
			const behindMAC = 6 // the original identifier, the error and the length of other data
			mac := hex.EncodeToString(previous[len(previous)-behindMAC-sha256.Size : len(previous)-behindMAC])
			m := new(dns.Msg).SetTsig("key.example.", dns.HmacSHA256, 300, time.Now().Unix())
			const timersOnly = true
			signed, _, err := dns.TsigGenerateWithProvider(m, afterUnsigned{unsigned: manyTimes(unsigned, n)}, mac, timersOnly)
			if err != nil {
				t.Fatal(err)
			}
			messages = append(append(messages, manyTimes(unsigned, n)...), signed)
		}
		var errs []error
		for _, msg := range messages {
			errs = append(errs, verify(v, msg, time.Now()))
		}
		if err := errors.Join(append(errs, v.Complete())...); (err == nil) != isValid {
			t.Errorf("%d unsigned messages in a row: %v", n, err)
		}
	}
}

// The library alone would reject each of these responses, and change its bytes.
func TestAnyCorrectlySignedResponseIsTrusted(t *testing.T) {
	unreadable := &dns.RFC3597{Hdr: dns.RR_Header{Name: "example.org.", Rrtype: dns.TypeHTTPS, Class: dns.ClassINET}, Rdata: "0001ff"}
	for what, c := range map[string]struct {
		response dns.Msg
		now      time.Time
	}{
		"an unreadable record": {dns.Msg{Answer: []dns.RR{unreadable}}, time.Now()},
		"NOTAUTH":              {dns.Msg{MsgHdr: dns.MsgHdr{Rcode: dns.RcodeNotAuth}}, time.Now()},
		"another time":         {dns.Msg{}, time.Now().Add(-time.Hour)},
	} {
		request, v := sign(t, newKey(t, "hmac-sha256"), c.now)
		var q dns.Msg
		if err := q.Unpack(request); err != nil {
			t.Fatal(err)
		}
		const timersOnly = false
		c.response.SetTsig("key.example.", dns.HmacSHA256, 300, c.now.Unix())
		msg, _, err := dns.TsigGenerate(&c.response, encoded(), q.IsTsig().MAC, timersOnly)
		if err != nil {
			t.Fatal(err)
		}
		received := bytes.Clone(msg)
		if err := verify(v, msg, c.now); err != nil || !bytes.Equal(msg, received) || v.Signed().Unix() != c.now.Unix() {
			t.Errorf("%s: % x became % x, signed at %s: %v", what, received, msg, v.Signed(), err)
		}
	}
}

func TestTamperedResponsesAreRejected(t *testing.T) {
	now := time.Now()
	unsigned := []byte{0x12, 0x67, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0} // only a header: a response with the query's ID, 4711
	const rcodeOffset = 3
	const macFromEnd = 7 // the last byte of the signature is followed by six bytes of other fields
	for what, c := range map[string]struct {
		change func(msgs [][]byte) [][]byte
		now    time.Time
	}{
		"a changed byte":           {func(m [][]byte) [][]byte { m[1][rcodeOffset] ^= 1; return m }, now},
		"a changed signature":      {func(m [][]byte) [][]byte { m[2][len(m[2])-macFromEnd] ^= 1; return m }, now},
		"a message missing":        {func(m [][]byte) [][]byte { return [][]byte{m[0], m[2]} }, now},
		"a message twice":          {func(m [][]byte) [][]byte { return [][]byte{m[0], m[1], m[1]} }, now},
		"a message put in":         {func(m [][]byte) [][]byte { return [][]byte{m[0], unsigned, m[1]} }, now},
		"the first not signed":     {func(m [][]byte) [][]byte { return [][]byte{unsigned, m[0]} }, now},
		"the last not signed":      {func(m [][]byte) [][]byte { return append(m, unsigned) }, now},
		"none signed":              {func([][]byte) [][]byte { return [][]byte{unsigned} }, now},
		"no message":               {func([][]byte) [][]byte { return nil }, now},
		"signed long ago":          {func(m [][]byte) [][]byte { return m }, now.Add(time.Hour)},
		"more than 99 unsigned":    {func(m [][]byte) [][]byte { return append(m[:1:1], manyTimes(unsigned, 100)...) }, now},
		"cut inside the signature": {func(m [][]byte) [][]byte { m[0] = m[0][:len(m[0])-macFromEnd-1]; return m }, now},
	} {
		signed, v := sign(t, newKey(t, "hmac-sha256"), now)
		var err error
		for _, msg := range c.change(signedAnswers(t, signed, 3)) {
			if err = verify(v, msg, c.now); err != nil {
				break
			}
		}
		if err == nil {
			err = v.Complete()
		}
		if err == nil {
			t.Errorf("%s is trusted", what)
		}
	}
}

func manyTimes(msg []byte, n int) [][]byte {
	out := make([][]byte, n)
	for i := range out {
		out[i] = msg
	}
	return out
}

func TestServerRefusesTheSignature(t *testing.T) {
	signed, _ := sign(t, newKey(t, "hmac-sha256"), time.Now())
	var q dns.Msg
	if err := q.Unpack(signed); err != nil {
		t.Fatal(err)
	}
	for code, word := range map[uint16]string{
		dns.RcodeBadKey: "the algorithm hmac-sha256 (BADKEY)", dns.RcodeBadSig: "BADSIG", dns.RcodeBadTime: "2024-05-01",
		dns.RcodeBadTrunc: "BADTRUNC",
	} {
		m := new(dns.Msg).SetRcode(&q, dns.RcodeNotAuth)
		sig := &dns.TSIG{
			Hdr:       dns.RR_Header{Name: "key.example.", Rrtype: dns.TypeTSIG, Class: dns.ClassANY},
			Algorithm: dns.HmacSHA256,
			Error:     code,
			OrigId:    q.Id,
		}
		if code == dns.RcodeBadTime {
			sig.OtherLen = 6 // the server's time has 48 bits
			sig.OtherData = fmt.Sprintf("%012x", time.Date(2024, 5, 1, 0, 0, 0, 0, time.UTC).Unix())
		}
		m.Extra = append(m.Extra, sig)
		msg, err := m.Pack()
		if err != nil {
			t.Fatal(err)
		}
		_, v := sign(t, newKey(t, "hmac-sha256"), time.Now())
		var refused *tsig.Error
		if err := verify(v, msg, time.Now()); !errors.As(err, &refused) || !strings.Contains(err.Error(), word) {
			t.Errorf("%s is reported as: %v", word, err)
		}
	}
}

func TestANilKeyNeitherSignsNorVerifies(t *testing.T) {
	var k *tsig.Key
	msg, v := sign(t, k, time.Now())
	var m dns.Msg
	if m.Unpack(msg) != nil || len(m.Extra) > 0 || k.Overhead() != 0 {
		t.Error("a message was signed without a key")
	}
	if err := errors.Join(verify(v, msg, time.Now()), v.Complete()); err != nil {
		t.Error(err)
	}
}

func FuzzVerify(f *testing.F) {
	signed, _ := sign(f, newKey(f, "hmac-sha256"), time.Now())
	f.Add(signed)
	for _, msg := range signedAnswers(f, signed, 2) {
		f.Add(msg)
	}
	f.Fuzz(func(t *testing.T, msg []byte) {
		_, v := sign(t, newKey(t, "hmac-sha512"), time.Now())
		if verify(v, msg, time.Now()) == nil {
			t.Fatalf("% x is trusted", msg)
		}
	})
}
