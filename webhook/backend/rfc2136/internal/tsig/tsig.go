// Package tsig signs messages and verifies the responses (RFC 8945), with shared secrets or GSS contexts (RFC 3645).
package tsig

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"hash"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// fudge is the permitted difference between the clocks in seconds (RFC 8945 §10).
const fudge = 300

// contextAlgorithm is the algorithm of keys with a GSS context (RFC 3645 §2.2).
const contextAlgorithm = "gss-tsig"

// Arguments of Signer.Digest.
const (
	ourMessages    = true
	serverMessages = false
)

// Key signs messages (RFC 8945). A nil *Key neither signs nor verifies.
type Key struct {
	name, algorithm string // with a final dot
	signer          Signer
	until           time.Time // zero: no expiry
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
	fqdn, err := record.Fqdn(name)
	if err != nil {
		return nil, err
	}
	return &Key{name: dns.CanonicalName(fqdn), algorithm: algorithm + ".", signer: signer, until: until}, nil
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
	return dns.Len(&dns.TSIG{Hdr: dns.RR_Header{Name: k.name}, Algorithm: k.algorithm}) + k.signer.Size()
}

// Sign returns the packed and signed message, and a Verifier for the response.
func (k *Key) Sign(m dns.Msg, now time.Time) ([]byte, *Verifier, error) {
	if k == nil {
		msg, err := m.Pack()
		return msg, &Verifier{}, err
	}
	v := &Verifier{key: k}
	msg, _, err := dns.TsigGenerateWithProvider(m.SetTsig(k.name, k.algorithm, fudge, now.Unix()), provider{v}, "", false)
	return msg, v, err
}
