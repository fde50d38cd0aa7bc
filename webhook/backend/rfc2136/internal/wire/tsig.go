package wire

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"strings"
	"time"

	"github.com/miekg/dns"
)

// fudge is the permitted difference between the clocks in seconds (RFC 8945 §10).
const fudge = 300

// contextAlgorithm is the algorithm of keys with a GSS context (RFC 3645 §2.2).
const contextAlgorithm = "gss-tsig"

// maxUnsigned is the maximum number of messages between two signed ones in a response (RFC 8945 §5.3.1).
const maxUnsigned = 99

// Lengths in the data of a TSIG record (RFC 8945 §4.2).
const (
	timeLen       = 6
	tsigFieldsLen = 16 // time, fudge, length of the signature, original ID, error, and length of the other data
)

// Arguments of Signer.Digest.
const (
	ourMessages    = true
	serverMessages = false
)

// Key signs messages (RFC 8945). A nil *Key neither signs nor verifies.
type Key struct {
	name      []byte // wire form
	algorithm []byte // wire form
	signer    Signer
	until     time.Time // zero: no expiry
}

// Signer creates and verifies signatures, with a shared secret (RFC 8945 §5.2) or a GSS context (RFC 3645 §5). Our messages must be
// signed one at a time, in the order in which they are sent.
type Signer interface {
	Digest(ours bool) hash.Hash // returns the hash for our messages, or for the server's
	Sign(digest hash.Hash) []byte
	Verify(digest hash.Hash, signature []byte) bool
	Size() int // length of a signature in bytes
}

// NewKey returns a key with a shared secret. The algorithm is hmac-sha256, hmac-sha384 or hmac-sha512.
func NewKey(name, algorithm string, secret []byte) (*Key, error) {
	s := &sharedSecret{secret: secret}
	switch algorithm {
	case "hmac-sha256":
		s.hash = sha256.New
	case "hmac-sha384":
		s.hash = sha512.New384
	case "hmac-sha512":
		s.hash = sha512.New
	default:
		return nil, fmt.Errorf("algorithm %q is not known", algorithm)
	}
	return newKey(name, algorithm, s, time.Time{})
}

// NewContextKey returns a key with a GSS context, valid until the context expires.
func NewContextKey(name string, context Signer, until time.Time) (*Key, error) {
	return newKey(name, contextAlgorithm, context, until)
}

func newKey(name, algorithm string, signer Signer, until time.Time) (*Key, error) {
	k := &Key{signer: signer, until: until}
	var err error
	if k.name, err = AppendName(nil, name); err != nil {
		return nil, err
	}
	k.algorithm, err = AppendName(nil, algorithm)
	return k, err
}

// sharedSecret implements Signer with a secret that both sides know.
type sharedSecret struct {
	hash   func() hash.Hash
	secret []byte
}

func (s *sharedSecret) Digest(bool) hash.Hash                  { return hmac.New(s.hash, s.secret) }
func (s *sharedSecret) Sign(digest hash.Hash) []byte           { return digest.Sum(nil) }
func (s *sharedSecret) Verify(digest hash.Hash, m []byte) bool { return hmac.Equal(digest.Sum(nil), m) }
func (s *sharedSecret) Size() int                              { return s.hash().Size() }

// Ended reports whether the key has expired.
func (k *Key) Ended(now time.Time) bool { return k != nil && !k.until.IsZero() && !now.Before(k.until) }

// Overhead returns the number of bytes that Sign adds to a message.
func (k *Key) Overhead() int {
	if k == nil {
		return 0
	}
	return len(k.name) + recordFieldsLen + len(k.algorithm) + tsigFieldsLen + k.signer.Size()
}

// Sign appends the signature to an unsigned message and returns a Verifier for the response.
func (k *Key) Sign(msg []byte, now time.Time) ([]byte, *Verifier) {
	if k == nil {
		return msg, &Verifier{}
	}
	digest := k.signer.Digest(ourMessages)
	digest.Write(msg)
	signed := uint64(now.Unix())
	k.digestVariables(digest, signed, fudge, NoError, nil)
	sum := k.signer.Sign(digest)

	id := binary.BigEndian.Uint16(msg)
	msg = append(msg, k.name...)
	msg = binary.BigEndian.AppendUint16(msg, uint16(TSIG))
	msg = binary.BigEndian.AppendUint16(msg, classAny)
	msg = append(msg, 0, 0, 0, 0) // the TTL
	msg = binary.BigEndian.AppendUint16(msg, uint16(len(k.algorithm)+tsigFieldsLen+len(sum)))
	msg = append(msg, k.algorithm...)
	msg = appendTime(msg, signed, fudge)
	msg = binary.BigEndian.AppendUint16(msg, uint16(len(sum)))
	msg = append(msg, sum...)
	msg = binary.BigEndian.AppendUint16(msg, id)
	msg = append(msg, 0, 0, 0, 0) // no error, no other data
	addToAdditionalCount(msg, 1)
	return msg, &Verifier{key: k, mac: sum}
}

// addToAdditionalCount changes the number of additional records, which is the last field of a message's header.
func addToAdditionalCount(msg []byte, n int) {
	field := msg[headerLen-2:]
	count := int(binary.BigEndian.Uint16(field))
	binary.BigEndian.PutUint16(field, uint16(count+n))
}

// digestVariables hashes the TSIG variables (RFC 8945 §4.3.3).
func (k *Key) digestVariables(w hash.Hash, signed uint64, fudge uint16, code Rcode, other []byte) {
	w.Write(k.name)
	b := binary.BigEndian.AppendUint16(nil, classAny)
	b = append(b, 0, 0, 0, 0) // the TTL
	b = append(b, k.algorithm...)
	b = appendTime(b, signed, fudge)
	b = binary.BigEndian.AppendUint16(b, uint16(code))
	b = binary.BigEndian.AppendUint16(b, uint16(len(other)))
	w.Write(append(b, other...))
}

// appendTime appends the time of a signature as 48 bits in seconds, and the permitted clock difference.
func appendTime(b []byte, signed uint64, fudge uint16) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(signed>>32))
	b = binary.BigEndian.AppendUint32(b, uint32(signed))
	return binary.BigEndian.AppendUint16(b, fudge)
}

// SignatureError reports that the server rejected our signature.
type SignatureError struct {
	Code   Rcode     // BadKey, BadSig, BadTime or BadTrunc
	Server time.Time // the server's clock for BadTime, otherwise zero
	// Algorithm is that of the rejected signature, or "" if the response does not repeat it.
	Algorithm string
}

func (e *SignatureError) Error() string {
	switch e.Code {
	case BadKey: // a key with the right name and another algorithm is unknown, too (RFC 8945 §5.2.1)
		if e.Algorithm != "" {
			return "the server does not know a key with this name and the algorithm " + e.Algorithm + " (BADKEY)"
		}
		return "the server does not know a key with this name and algorithm (BADKEY)"
	case BadSig:
		return "the server has another secret for the key (BADSIG)"
	case BadTime:
		if !e.Server.IsZero() {
			return fmt.Sprintf("the clocks differ too much (BADTIME): the server's says %s", e.Server.UTC().Format(time.RFC3339))
		}
		return "the clocks differ too much (BADTIME)"
	}
	return "the server does not accept the signature (" + e.Code.String() + ")"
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

// Verify checks the next message of the response. Unsigned messages are only valid if a signed one follows, see Complete.
func (v *Verifier) Verify(msg []byte, now time.Time) error {
	if v.key == nil {
		return nil
	}
	if v.hash == nil {
		v.hash = v.key.signer.Digest(serverMessages)
		v.hash.Write(binary.BigEndian.AppendUint16(nil, uint16(len(v.mac))))
		v.hash.Write(v.mac)
	}
	sig, start, err := findSignature(msg)
	if err != nil {
		return err
	}
	if sig == nil {
		v.unsigned++
		if !v.started || v.unsigned > maxUnsigned {
			return errUnsigned
		}
		v.hash.Write(msg)
		return nil
	}
	return v.check(msg, sig, start, now)
}

// Complete returns an error unless the last message was signed, as required at the end of a response.
func (v *Verifier) Complete() error {
	lastWasSigned := v.started && v.unsigned == 0
	if v.key != nil && !lastWasSigned {
		return errUnsigned
	}
	return nil
}

// check verifies a message whose signature begins at start.
func (v *Verifier) check(msg []byte, sig *dns.TSIG, start int, now time.Time) error {
	mac, err := hex.DecodeString(sig.MAC)
	if err != nil {
		return err
	}
	other, err := hex.DecodeString(sig.OtherData)
	if err != nil {
		return err
	}
	if code := Rcode(sig.Error); code != NoError {
		e := &SignatureError{Code: code}
		if equalNames(v.key.algorithm, sig.Algorithm) {
			e.Algorithm = strings.TrimSuffix(sig.Algorithm, ".")
		}
		if code == BadTime && len(other) == timeLen {
			seconds := binary.BigEndian.Uint64(append([]byte{0, 0}, other...)) // padded to 64 bits
			e.Server = time.Unix(int64(seconds), 0)
		}
		return e
	}
	if !equalNames(v.key.name, sig.Hdr.Name) || !equalNames(v.key.algorithm, sig.Algorithm) {
		return errors.New("the answer is signed with another key")
	}
	if !v.started && bytes.Equal(mac, v.mac) {
		return ErrEchoed
	}

	// The signature covers the message as it was before the TSIG record was added.
	head := bytes.Clone(msg[:headerLen])
	binary.BigEndian.PutUint16(head, sig.OrigId)
	addToAdditionalCount(head, -1)
	v.hash.Write(head)
	v.hash.Write(msg[headerLen:start])
	if v.started {
		v.hash.Write(appendTime(nil, sig.TimeSigned, sig.Fudge))
	} else {
		v.key.digestVariables(v.hash, sig.TimeSigned, sig.Fudge, NoError, other)
	}
	if !v.key.signer.Verify(v.hash, mac) {
		return errForged
	}

	signed := time.Unix(int64(sig.TimeSigned), 0)
	if off := now.Sub(signed).Abs(); off > time.Duration(sig.Fudge)*time.Second {
		return fmt.Errorf("the response was signed at a time that differs by %s from this machine's clock", off.Round(time.Second))
	}
	v.mac = mac
	v.hash = nil
	v.started = true
	v.unsigned = 0
	v.signed = signed
	return nil
}

// equalNames reports whether a name in wire format equals one that the library has parsed.
func equalNames(wire []byte, read string) bool {
	name, _, err := dns.UnpackDomainName(wire, 0)
	return err == nil && name == dns.CanonicalName(read)
}

// findSignature returns the TSIG record (RFC 8945 §4.2) at the end of a message and its offset, or nil if there is none.
func findSignature(msg []byte) (sig *dns.TSIG, start int, err error) {
	h, err := ReadHeader(msg)
	if err != nil {
		return nil, 0, err
	}
	if h.Counts[AdditionalCount] == 0 {
		return nil, 0, nil
	}

	off := headerLen
	for range h.Counts[QuestionCount] {
		if off, err = skipName(msg, off); err != nil {
			return nil, 0, err
		}
		off += questionFieldsLen
	}
	records := int(h.Counts[AnswerCount]) + int(h.Counts[AuthorityCount]) + int(h.Counts[AdditionalCount])
	for range records - 1 {
		if off, err = skipRecord(msg, off); err != nil {
			return nil, 0, err
		}
	}
	last, _, err := dns.UnpackRR(msg, off)
	sig, _ = last.(*dns.TSIG)
	return sig, off, err
}

// skipRecord returns the offset after the record at off.
func skipRecord(msg []byte, off int) (int, error) {
	off, err := skipName(msg, off)
	if err != nil {
		return 0, err
	}
	if off+recordFieldsLen > len(msg) {
		return 0, errTruncated
	}
	off += recordFieldsLen + int(binary.BigEndian.Uint16(msg[off+dataLenOffset:]))
	if off > len(msg) {
		return 0, errTruncated
	}
	return off, nil
}
