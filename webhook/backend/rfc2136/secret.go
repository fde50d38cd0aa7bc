package rfc2136

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/internal/namedconf"
	"github.com/spokedns/spokedns/webhook/backend"
)

// secretOf returns the secret of the key from the text of a file or setting: either only the secret in base64, with or without quotes,
// or the whole key as tsig-keygen prints it for BIND. Errors never contain the secret.
func (t TSIG) secretOf(text string) ([]byte, error) {
	if !strings.Contains(text, "{") {
		return decodeSecret(text)
	}
	key, err := namedconf.OneKey(text)
	if err != nil {
		return nil, fmt.Errorf("must be one key, as tsig-keygen prints it, or its secret in base64: %w", err)
	}
	name, err := backend.Name(key.Name)
	configured, _ := backend.Name(t.Name)
	if err != nil || name != configured {
		return nil, fmt.Errorf("it holds the key %q: set tsig.name to that name, or use a file with key %q", key.Name, t.Name)
	}
	if algorithm := (TSIG{Algorithm: key.Algorithm}).algorithm(); algorithm != t.algorithm() {
		return nil, fmt.Errorf("its key has algorithm %s: set tsig.algorithm to that", algorithm)
	}
	return decodeSecret(key.Secret)
}

func decodeSecret(s string) ([]byte, error) {
	secret, err := base64.StdEncoding.DecodeString(strings.Trim(strings.TrimSpace(s), `"`))
	if err != nil || len(secret) == 0 {
		return nil, errors.New("must be the secret in base64, as tsig-keygen and keymgr print it")
	}
	return secret, nil
}
