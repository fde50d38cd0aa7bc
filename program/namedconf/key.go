package namedconf

import (
	"errors"
	"fmt"
	"strings"
)

// Key is a key statement, as written in the configuration.
type Key struct{ Name, Algorithm, Secret string }

var (
	errBraces    = errors.New("braces do not match")
	errSemicolon = errors.New("a statement does not end with a semicolon")
)

// OneKey parses a text with a single key: `key "name" { algorithm hmac-sha256; secret "…"; };`. Other statements, such as
// the options from rndc-confgen, are ignored. Errors never contain the secret.
func OneKey(text string) (Key, error) {
	var keys []Key
	var statement []string // words of the current statement, at top level and in the block of a key
	inKey, depth := false, 0
	for words := Read(text); ; {
		next := words.Next
		if inKey && len(statement) == 1 && strings.EqualFold(statement[0], "secret") {
			next = func() (Kind, string, error) { return words.next() } // two slashes in base64 do not start a comment
		}
		kind, word, err := next()
		if err != nil {
			return Key{}, err
		}
		switch kind {
		case Word:
			if inKey || depth == 0 {
				statement = append(statement, word)
			}
			continue
		case Open:
			if depth == 0 && len(statement) > 0 && strings.EqualFold(statement[0], "key") {
				if len(statement) != 2 {
					return Key{}, errors.New("the statement names no key")
				}
				keys, inKey = append(keys, Key{Name: statement[1]}), true
			}
			depth++
		case Semicolon:
			if inKey {
				keys[len(keys)-1].set(statement)
			}
		case Shut:
			if depth--; depth < 0 {
				return Key{}, errBraces
			}
			if len(statement) > 0 {
				return Key{}, errSemicolon
			}
			inKey = inKey && depth > 0
		case End:
			switch {
			case depth > 0:
				return Key{}, errBraces
			case len(keys) != 1:
				return Key{}, fmt.Errorf("%d keys are in it", len(keys))
			case len(statement) > 0:
				return Key{}, errSemicolon
			}
			return keys[0], nil
		}
		statement = nil
	}
}

func (k *Key) set(option []string) {
	if len(option) != 2 {
		return
	}
	switch strings.ToLower(option[0]) {
	case "algorithm":
		k.Algorithm = option[1]
	case "secret":
		k.Secret = option[1]
	}
}
