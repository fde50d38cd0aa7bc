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
	p := keyParser{words: Read(text)}
	for {
		kind, word, err := p.nextToken()
		if err != nil {
			return Key{}, err
		}
		switch kind {
		case Word:
			p.addWord(word)
		case Open:
			err = p.openBlock()
		case Semicolon:
			p.endStatement()
		case Shut:
			err = p.closeBlock()
		case End:
			return p.onlyKey()
		}
		if err != nil {
			return Key{}, err
		}
	}
}

// keyParser collects the keys of a text, token by token.
type keyParser struct {
	words     *Words
	keys      []Key
	statement []string // words of the current statement, at top level and in the block of a key
	inKey     bool
	depth     int // number of open blocks
}

func (p *keyParser) nextToken() (Kind, string, error) {
	expectsSecret := p.inKey && len(p.statement) == 1 && strings.EqualFold(p.statement[0], "secret")
	if expectsSecret {
		return p.words.next() // unlike Next, does not take two slashes in base64 for a comment
	}
	return p.words.Next()
}

func (p *keyParser) addWord(word string) {
	if p.inKey || p.depth == 0 {
		p.statement = append(p.statement, word)
	}
}

func (p *keyParser) openBlock() error {
	beginsKey := p.depth == 0 && len(p.statement) > 0 && strings.EqualFold(p.statement[0], "key")
	if beginsKey {
		if len(p.statement) != 2 {
			return errors.New("the statement names no key")
		}
		p.keys = append(p.keys, Key{Name: p.statement[1]})
		p.inKey = true
	}
	p.depth++
	p.statement = nil
	return nil
}

func (p *keyParser) endStatement() {
	if p.inKey {
		p.keys[len(p.keys)-1].set(p.statement)
	}
	p.statement = nil
}

func (p *keyParser) closeBlock() error {
	if p.depth == 0 {
		return errBraces
	}
	if len(p.statement) > 0 {
		return errSemicolon
	}
	p.depth--
	if p.depth == 0 {
		p.inKey = false
	}
	return nil
}

// onlyKey returns the result at the end of the text.
func (p *keyParser) onlyKey() (Key, error) {
	switch {
	case p.depth > 0:
		return Key{}, errBraces
	case len(p.keys) != 1:
		return Key{}, fmt.Errorf("%d keys are in it", len(p.keys))
	case len(p.statement) > 0:
		return Key{}, errSemicolon
	}
	return p.keys[0], nil
}

func (k *Key) set(option []string) {
	if len(option) != 2 {
		return
	}
	name, value := option[0], option[1]
	switch strings.ToLower(name) {
	case "algorithm":
		k.Algorithm = value
	case "secret":
		k.Secret = value
	}
}
