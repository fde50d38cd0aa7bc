// Package keyfile parses and rotates the keys of DNS servers in Secrets: keys for signed updates and transfers (TSIG,
// RFC 8945), and for BIND's control channel.
package keyfile

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/namedconf"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
)

// Key is a named shared secret. The zero Key means that there is none.
type Key struct {
	Name      string // as in the server's configuration, in lower case, without trailing dot
	Algorithm string // "hmac-sha256", see Algorithms
	Secret    string // base64
}

// Algorithms returns the algorithms that DNS servers and BIND's control channel support, without HMAC-MD5.
func Algorithms() []string {
	return []string{"hmac-sha1", "hmac-sha224", "hmac-sha256", "hmac-sha384", "hmac-sha512"}
}

// Statement returns the key as a statement, like tsig-keygen.
func (k Key) Statement() string {
	return fmt.Sprintf("key \"%s\" {\n\talgorithm %s;\n\tsecret \"%s\";\n};\n", k.Name, k.Algorithm, k.Secret)
}

const defaultAlgorithm = "hmac-sha256"

// Keys in the data of a Secret.
const (
	entryName      = "name"
	entryAlgorithm = "algorithm"
	entrySecret    = "secret"
	entryKey       = "key"
)

// Parse reads a key from the data of a Secret. The data has either the entries name, algorithm (default hmac-sha256) and secret in base64,
// or the entry "key" with one statement, as printed by tsig-keygen and rndc-confgen. Other entries are ignored. An error is a
// *setting.Error without the secret, whose Field names the invalid entry. For errors in a statement, which can come from a file, Field is
// empty.
func Parse(data map[string][]byte) (Key, error) {
	k := Key{Name: text(data[entryName]), Algorithm: text(data[entryAlgorithm]), Secret: text(data[entrySecret])}
	nameField, algorithmField, secretField := entryName, entryAlgorithm, entrySecret // for errors
	if raw, ok := data[entryKey]; ok {
		if k != (Key{}) {
			return Key{}, &setting.Error{Field: entryKey, Want: "set either key, or name, algorithm and secret, not both"}
		}
		parsed, err := namedconf.OneKey(string(raw))
		if err != nil {
			return Key{}, &setting.Error{Want: fmt.Sprintf("must be one key statement as tsig-keygen prints it: %v", err)}
		}
		k = Key(parsed)
		nameField, algorithmField, secretField = "", "", "" // a statement has no entries
	}

	hasOnlyOtherEntries := k == Key{} && len(data) > 0 && data[entryKey] == nil
	switch {
	case hasOnlyOtherEntries:
		return Key{}, &setting.Error{Field: entryName, Want: fmt.Sprintf(
			"the Secret must have the entry key with a key statement, or the entries name and secret, but has %q", slices.Sorted(maps.Keys(data)),
		)}
	case k.Name == "":
		return Key{}, &setting.Error{
			Field: nameField,
			Want:  "must be the key's name as in the server's configuration, or use the entry key with a key statement",
		}
	}

	name, err := backend.Name(k.Name)
	if err != nil || !clause.Plain(k.Name) {
		return Key{}, &setting.Error{
			Field: nameField, Value: k.Name,
			Want: "must be a domain name of letters, digits, dots, dashes and underscores",
		}
	}
	k.Name = name

	k.Algorithm = cmp.Or(k.Algorithm, defaultAlgorithm)
	k.Algorithm = strings.ToLower(strings.TrimSuffix(k.Algorithm, "."))
	if !slices.Contains(Algorithms(), k.Algorithm) {
		return Key{}, &setting.Error{Field: algorithmField, Value: k.Algorithm, Want: "must be one of " + strings.Join(Algorithms(), ", ")}
	}
	if secret, err := base64.StdEncoding.DecodeString(k.Secret); err != nil || len(secret) == 0 {
		return Key{}, &setting.Error{Field: secretField, Want: "must be the secret in base64, as tsig-keygen prints it"}
	}
	return k, nil
}

func text(b []byte) string { return strings.TrimSpace(string(b)) }
