package ownership

import (
	"encoding/base64"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
)

// keySize is the length of an AES-256 key.
const keySize = 32

// parseKey returns the key in a value of --txt-encrypt-aes-key, or "" if external-dns rejects that value.
func parseKey(text string) string {
	if len(text) == keySize {
		return text
	}
	if key, err := base64.StdEncoding.DecodeString(text); err == nil && len(key) == keySize {
		return string(key)
	}
	return ""
}

// storedMark precedes the ciphertext in a result of Decrypt. No label contains it.
const storedMark = ",\x00"

// HasKey reports whether the registry has a key for encrypted ownership records.
func (r Registry) HasKey() bool { return r.key != "" }

// Decrypt returns the value of an encrypted ownership record in a form that Of and Labels can read, and from which Stored returns the
// ciphertext again. It returns all other values unchanged, also those that were encrypted with another key.
func (r Registry) Decrypt(text string) string {
	if !r.HasKey() || !Sealed(text) {
		return text
	}
	plain, _, err := endpoint.DecryptText(text, []byte(r.key))
	if err != nil || Of(plain) == "" {
		return text
	}
	return plain + storedMark + text
}

// Stored returns a result of Decrypt as the zone has it.
func Stored(text string) string {
	if strings.IndexByte(text, '\x00') < 0 { // a fast test: nearly all values lack this byte of storedMark
		return text
	}
	if plain, encrypted, _ := strings.Cut(text, storedMark); Of(plain) != "" && Sealed(encrypted) {
		return encrypted
	}
	return text
}

// OwnerOf is like the function OwnerOf, but also reads ownership records that are encrypted with the registry's key.
func (r Registry) OwnerOf(typ string, values []string) string {
	if typ != endpoint.RecordTypeTXT {
		return ""
	}
	for _, text := range values {
		if owner := Of(r.Decrypt(text)); owner != "" {
			return owner
		}
	}
	return ""
}
