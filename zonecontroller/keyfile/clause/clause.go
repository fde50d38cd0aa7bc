// Package clause parses and writes statements of BIND's configuration, as in named.conf, in key files, and on the
// control channel.
//
// It has no I/O. Words are checked before they are written, so no value can end its statement or begin another one.
package clause

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Statement has words, and optionally a block of statements: `type primary;` or `zone "a" { type primary; };`. Words also contains any
// words that follow the block.
type Statement struct {
	Words []string
	Block []Statement // nil without a block; empty for `{ }`

	quoted bool // write all words after the first one in quotes
}

// Of returns a statement of words.
func Of(words ...string) Statement { return Statement{Words: words} }

// Text returns an option whose value must be in quotes: `file "x";`.
func Text(option, value string) Statement {
	return Statement{Words: []string{option, value}, quoted: true}
}

// With returns the statement with a block.
func (s Statement) With(block ...Statement) Statement {
	s.Block = slices.Clip(append([]Statement{}, block...))
	return s
}

// maxDepth limits nested blocks. named needs far fewer levels.
const maxDepth = 16

// Find returns the first statement that starts with the word.
func Find(all []Statement, word string) (Statement, bool) {
	i := slices.IndexFunc(all, func(s Statement) bool { return len(s.Words) > 0 && strings.EqualFold(s.Words[0], word) })
	if i < 0 {
		return Statement{}, false
	}
	return all[i], true
}

// Value returns the second word of the statement, for example x of `file "x";`, or "".
func (s Statement) Value() string {
	if len(s.Words) < 2 {
		return ""
	}
	return s.Words[1]
}

// Render returns the statements in one line. It returns an error for words that cannot be written without escaping,
// because named's parsers interpret backslashes differently.
func Render(all ...Statement) (string, error) {
	var b strings.Builder
	if err := render(&b, all, 0); err != nil {
		return "", err
	}
	return b.String(), nil
}

// Block returns the statements in braces, in the format in which the control channel accepts a zone's configuration.
func Block(all ...Statement) (string, error) {
	s, err := Render(all...)
	if err != nil {
		return "", err
	}
	return "{ " + s + " };", nil
}

func render(b *strings.Builder, all []Statement, depth int) error {
	if depth > maxDepth {
		return errors.New("blocks are nested too deep")
	}
	for i, s := range all {
		if i > 0 {
			b.WriteByte(' ')
		}
		if len(s.Words) == 0 && s.Block == nil {
			return errors.New("a statement has no words")
		}
		for j, w := range s.Words {
			if j > 0 {
				b.WriteByte(' ')
			}
			if err := word(b, w, s.quoted && j > 0); err != nil {
				return err
			}
		}
		if s.Block != nil {
			b.WriteString(" { ")
			if err := render(b, s.Block, depth+1); err != nil {
				return err
			}
			b.WriteString(" }")
		}
		b.WriteByte(';')
	}
	return nil
}

// word writes a word, with quotes if it needs them.
func word(b *strings.Builder, w string, quoted bool) error {
	for _, c := range []byte(w) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return fmt.Errorf("%q cannot be in a server's configuration: byte %q", w, c)
		}
	}
	isNameWithSlash := strings.HasSuffix(w, ".") && strings.Contains(w, "/") // without quotes, only a network can have a slash
	if quoted || isNameWithSlash || !Plain(w) {
		w = `"` + w + `"`
	}
	b.WriteString(w)
	return nil
}

// Plain reports whether a word needs no quotes: it has only letters, digits and "._:/!-", and no comment. named accepts
// some words, such as keywords and addresses, only without quotes.
func Plain(w string) bool {
	if w == "" || strings.Contains(w, "//") {
		return false
	}
	for _, c := range []byte(w) {
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', strings.IndexByte("._:/!-", c) >= 0:
			continue
		default:
			return false
		}
	}
	return true
}
