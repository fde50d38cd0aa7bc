package tsig

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"strconv"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// maxUnsigned is the maximum number of messages between two signed ones in a response (RFC 8945 §5.3.1).
const maxUnsigned = 99

// Error reports that the server rejected our signature.
type Error struct {
	Code   int       // BADKEY, BADSIG, BADTIME or BADTRUNC
	Server time.Time // the server's clock for BADTIME, otherwise zero
	// Algorithm is that of the rejected signature, or "" if the response does not repeat it.
	Algorithm string
}

func (e *Error) Error() string {
	switch e.Code {
	case dns.RcodeBadKey: // a key with the right name and another algorithm is unknown, too (RFC 8945 §5.2.1)
		if e.Algorithm != "" {
			return "the server does not know a key with this name and the algorithm " + e.Algorithm + " (BADKEY)"
		}
		return "the server does not know a key with this name and algorithm (BADKEY)"
	case dns.RcodeBadSig:
		return "the server has another secret for the key (BADSIG)"
	case dns.RcodeBadTime:
		if !e.Server.IsZero() {
			return fmt.Sprintf("the clocks differ too much (BADTIME): the server's says %s", e.Server.UTC().Format(time.RFC3339))
		}
		return "the clocks differ too much (BADTIME)"
	}
	return "the server does not accept the signature (" + record.CodeName(e.Code) + ")"
}

var (
	errUnsigned = errors.New("the answer is not signed")
	errForged   = errors.New("the signature of the response is wrong: the response was changed on the way, or is from another server")
)

// ErrEchoed reports that a response repeats the signature of the request, so it does not authenticate the server.
var ErrEchoed = errors.New("the response has the signature of the request instead of the server's, " +
	"as Active Directory does for zones that also accept nonsecure updates")

// Verifier verifies the signatures of the response to one signed message. The response can have many messages.
type Verifier struct {
	key      *Key
	mac      []byte    // signature of the previous message
	hash     hash.Hash // hashes mac and the unsigned messages after it; nil until the next message arrives
	started  bool      // a signed message was received
	unsigned int       // number of messages since the last signed one
	signed   time.Time // time of the last signature, by the server's clock
}

// Signed returns the time of the last valid signature by the server's clock, or the zero time.
func (v *Verifier) Signed() time.Time { return v.signed }

// Verify checks the next message of the response, which must be well-formed even without a key. Unsigned messages are only valid if a
// signed one follows, see Complete.
func (v *Verifier) Verify(m *record.Response, now time.Time) error {
	if m.Err != nil || v.key == nil {
		return m.Err
	}
	if v.hash == nil {
		v.hash = v.key.signer.Digest(serverMessages)
		v.hash.Write(binary.BigEndian.AppendUint16(nil, uint16(len(v.mac))))
		v.hash.Write(v.mac)
	}
	if n := len(m.Additional); n > 0 && m.Additional[n-1].Type == dns.TypeTSIG {
		return v.check(m, now)
	}
	v.unsigned++
	if !v.started || v.unsigned > maxUnsigned {
		return errUnsigned
	}
	v.hash.Write(m.Raw)
	return nil
}

// Complete returns an error unless the last message was signed, as required at the end of a response.
func (v *Verifier) Complete() error {
	lastWasSigned := v.started && v.unsigned == 0
	if v.key != nil && !lastWasSigned {
		return errUnsigned
	}
	return nil
}

// check verifies a message whose last record is a signature.
func (v *Verifier) check(m *record.Response, now time.Time) error {
	last, _, err := dns.UnpackRR(m.Raw, m.LastStart)
	sig, ok := last.(*dns.TSIG)
	switch {
	case err != nil || !ok:
		return errors.Join(errForged, err)
	case sig.Error != dns.RcodeSuccess:
		return v.key.rejection(sig)
	case dns.CanonicalName(sig.Hdr.Name) != v.key.name || dns.CanonicalName(sig.Algorithm) != v.key.algorithm:
		return errors.New("the answer is signed with another key")
	case !v.started && sig.MAC == hex.EncodeToString(v.mac):
		return ErrEchoed
	}

	// The signature covers the message as it was before the TSIG record was added.
	head := bytes.Clone(m.Raw[:record.HeaderLen])
	binary.BigEndian.PutUint16(head, sig.OrigId)
	binary.BigEndian.PutUint16(head[record.HeaderLen-2:], uint16(len(m.Additional)-1))
	v.hash.Write(head)
	v.hash.Write(m.Raw[record.HeaderLen:m.LastStart])
	// The library only gets the signature. It would decode each record again, fail at one that it cannot read, and distrust any NOTAUTH.
	onlySignature, err := (&dns.Msg{Extra: []dns.RR{sig}}).Pack()
	if err == nil {
		err = dns.TsigVerifyWithProvider(onlySignature, provider{v}, "", v.started)
	}
	if err != nil && !errors.Is(err, dns.ErrTime) { // the library compares the time with the real clock, and only after the signature
		return errForged
	}

	signed := time.Unix(int64(sig.TimeSigned), 0)
	if off := now.Sub(signed).Abs(); off > time.Duration(sig.Fudge)*time.Second {
		return fmt.Errorf("the response was signed at a time that differs by %s from this machine's clock", off.Round(time.Second))
	}
	v.mac, _ = hex.DecodeString(sig.MAC) // the library has encoded it
	v.hash = nil
	v.started = true
	v.unsigned = 0
	v.signed = signed
	return nil
}

// rejection returns the error that the server reports in its TSIG record.
func (k *Key) rejection(sig *dns.TSIG) error {
	e := &Error{Code: int(sig.Error)}
	if dns.CanonicalName(sig.Algorithm) == k.algorithm {
		e.Algorithm = strings.TrimSuffix(sig.Algorithm, ".")
	}
	const timeLen = 6
	if seconds, err := strconv.ParseInt(sig.OtherData, 16, 64); err == nil && e.Code == dns.RcodeBadTime && sig.OtherLen == timeLen {
		e.Server = time.Unix(seconds, 0)
	}
	return e
}

// provider implements dns.TsigProvider for one request and its response.
type provider struct{ v *Verifier }

func (p provider) Generate(signed []byte, _ *dns.TSIG) ([]byte, error) {
	digest := p.v.key.signer.Digest(ourMessages)
	digest.Write(signed)
	p.v.mac = p.v.key.signer.Sign(digest)
	return p.v.mac, nil
}

// Verify gets the header of an empty message and the TSIG variables (RFC 8945 §4.3.3). The real messages are already in the hash.
func (p provider) Verify(signed []byte, sig *dns.TSIG) error {
	p.v.hash.Write(signed[record.HeaderLen:])
	if mac, err := hex.DecodeString(sig.MAC); err != nil || !p.v.key.signer.Verify(p.v.hash, mac) {
		return errForged
	}
	return nil
}
