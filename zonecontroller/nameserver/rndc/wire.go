package rndc

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
)

// A message has a version and a table of keys and values. Values are bytes, tables or lists. The first entry, _auth, is
// the signature of all following bytes.
const (
	version = 1
	// maxMessage is the limit of BIND's own client.
	maxMessage = 1 << 20
	maxDepth   = 8

	uint32Size = 4              // the size of a length, and of the version
	headLength = 1 + uint32Size // the start of a value: its kind, and the length of its body

	kindString = 0
	kindBytes  = 1
	kindTable  = 2
	kindList   = 3
)

// entry is a key of a table with its value, a string or a table.
type entry struct {
	key   string
	value any
}

type table []entry

// text returns the string at a path of keys, or "".
func (t table) text(path ...string) string {
	for _, e := range t {
		if e.key != path[0] {
			continue
		}
		switch v := e.value.(type) {
		case string:
			if len(path) == 1 {
				return v
			}
		case table:
			if len(path) > 1 {
				return v.text(path[1:]...)
			}
		}
	}
	return ""
}

// encodeTable encodes a table. Keys must be shorter than 256 bytes.
func encodeTable(t table) []byte {
	var b []byte
	for _, e := range t {
		b = appendKey(b, e.key)
		switch v := e.value.(type) {
		case string:
			b = binary.BigEndian.AppendUint32(append(b, kindBytes), uint32(len(v)))
			b = append(b, v...)
		case table:
			body := encodeTable(v)
			b = binary.BigEndian.AppendUint32(append(b, kindTable), uint32(len(body)))
			b = append(b, body...)
		}
	}
	return b
}

// appendKey appends a key with its length.
func appendKey(b []byte, key string) []byte {
	b = append(b, byte(len(key)))
	return append(b, key...)
}

// readTable decodes a table. Lists are checked and ignored, because no response has any.
func readTable(b []byte, depth int) (table, error) {
	t := table{}
	for len(b) > 0 {
		n := int(b[0])
		if len(b) < 1+n {
			return nil, errors.New("a key is cut")
		}
		key := string(b[1 : 1+n])
		v, rest, err := readValue(b[1+n:], depth)
		if err != nil {
			return nil, err
		}
		if v != nil {
			t = append(t, entry{key, v})
		}
		b = rest
	}
	return t, nil
}

func readValue(b []byte, depth int) (v any, rest []byte, err error) {
	if depth > maxDepth {
		return nil, nil, errors.New("values are nested too deep")
	}
	if len(b) < headLength || uint64(len(b)-headLength) < uint64(binary.BigEndian.Uint32(b[1:])) {
		return nil, nil, errors.New("a value is cut")
	}
	n := headLength + int(binary.BigEndian.Uint32(b[1:]))
	body, rest := b[headLength:n], b[n:]
	switch b[0] {
	case kindString, kindBytes:
		return string(body), rest, nil
	case kindTable:
		v, err := readTable(body, depth+1)
		return v, rest, err
	case kindList:
		for len(body) > 0 {
			if _, body, err = readValue(body, depth+1); err != nil {
				return nil, nil, err
			}
		}
		return nil, rest, nil
	}
	return nil, nil, fmt.Errorf("a value is of the unknown kind %d", b[0])
}

// authLength is the length of a signature: the algorithm, and the digest in base64 with the length of HMAC-SHA512,
// padded with zeros.
const authLength = 1 + 88

// authHead returns the start of every message's table, before the signature.
func authHead() []byte {
	const keyLength = 1 + len("hsha") // the only key in the table _auth, with its length byte
	b := appendKey(nil, "_auth")
	b = binary.BigEndian.AppendUint32(append(b, kindTable), uint32(keyLength+headLength+authLength))
	b = appendKey(b, "hsha")
	return binary.BigEndian.AppendUint32(append(b, kindBytes), authLength)
}

// signer signs and verifies messages with a key.
type signer struct {
	number byte // number of the algorithm in messages
	new    func() hash.Hash
	secret []byte
}

func newSigner(algorithm, secret string) (*signer, error) {
	s := &signer{}
	switch algorithm {
	case "hmac-sha1":
		s.number, s.new = 161, sha1.New
	case "hmac-sha224":
		s.number, s.new = 162, sha256.New224
	case "hmac-sha256":
		s.number, s.new = 163, sha256.New
	case "hmac-sha384":
		s.number, s.new = 164, sha512.New384
	case "hmac-sha512":
		s.number, s.new = 165, sha512.New
	default:
		return nil, fmt.Errorf("%q is not an algorithm of the control channel", algorithm)
	}
	var err error
	if s.secret, err = base64.StdEncoding.DecodeString(secret); err != nil || len(s.secret) == 0 {
		return nil, errors.New("the secret is not base64")
	}
	return s, nil
}

func (s *signer) signature(signed []byte) []byte {
	m := hmac.New(s.new, s.secret)
	m.Write(signed)
	b := make([]byte, authLength)
	b[0] = s.number
	base64.StdEncoding.Encode(b[1:], m.Sum(nil))
	return b
}

// message returns the signed message with its length.
func (s *signer) message(t table) []byte {
	body := encodeTable(t)
	b := binary.BigEndian.AppendUint32(make([]byte, uint32Size), version) // the length is filled in last
	b = append(b, authHead()...)
	b = append(b, s.signature(body)...)
	b = append(b, body...)
	binary.BigEndian.PutUint32(b, uint32(len(b)-uint32Size))
	return b
}

var errSignature = errors.New("the answer is not signed by the key")

// verify checks a message without its length, and returns the signed part of its table.
func (s *signer) verify(b []byte) (table, error) {
	if len(b) < uint32Size || binary.BigEndian.Uint32(b) != version {
		return nil, errors.New("the answer is not one of a control channel")
	}
	b, signed := bytes.CutPrefix(b[uint32Size:], authHead())
	if !signed || len(b) < authLength {
		return nil, errSignature
	}
	signature, body := b[:authLength], b[authLength:]
	if !hmac.Equal(signature, s.signature(body)) {
		return nil, errSignature
	}
	return readTable(body, 0)
}
