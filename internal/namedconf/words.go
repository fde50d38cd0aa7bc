// Package namedconf parses BIND's configuration format, and keys as tsig-keygen and rndc-confgen print them.
package namedconf

import (
	"errors"
	"strings"
)

// Kind is the type of a token.
type Kind int

// The kinds.
const (
	End Kind = iota
	Word
	Open // {
	Shut // }
	Semicolon
)

// Words splits a text into tokens.
type Words struct{ rest string }

// Read returns the tokens of a text.
func Read(text string) *Words { return &Words{text} }

// Left returns the number of bytes that are not read yet.
func (w *Words) Left() int { return len(w.rest) }

// Next returns the next token, without quotes and escapes. Comments (#, // and /* */) are skipped.
func (w *Words) Next() (Kind, string, error) { return w.next("//", "/*") }

// next returns the next token. comments are the comment markers, besides #, that end an unquoted word.
func (w *Words) next(comments ...string) (Kind, string, error) {
	if err := w.skip(); err != nil {
		return End, "", err
	}
	if w.rest == "" {
		return End, "", nil
	}

	switch w.rest[0] {
	case '{':
		w.rest = w.rest[1:]
		return Open, "", nil
	case '}':
		w.rest = w.rest[1:]
		return Shut, "", nil
	case ';':
		w.rest = w.rest[1:]
		return Semicolon, "", nil
	case '"':
		return w.quoted()
	}

	i := strings.IndexAny(w.rest, " \t\r\n{};\"#")
	if i < 0 {
		i = len(w.rest)
	}
	for _, comment := range comments {
		if j := strings.Index(w.rest[:i], comment); j > 0 {
			i = j
		}
	}
	word := w.rest[:i]
	w.rest = w.rest[i:]
	return Word, word, nil
}

func (w *Words) quoted() (Kind, string, error) {
	var b strings.Builder
	for i := 1; i < len(w.rest); i++ {
		switch c := w.rest[i]; {
		case c == '"':
			w.rest = w.rest[i+1:]
			return Word, b.String(), nil
		case c == '\n':
			return End, "", errors.New("a quote does not end on its line")
		case strings.HasPrefix(w.rest[i:], `\"`):
			i++
			b.WriteByte('"')
		default:
			b.WriteByte(c)
		}
	}
	return End, "", errors.New("a quote does not end")
}

// skip skips blanks and comments.
func (w *Words) skip() error {
	for {
		w.rest = strings.TrimLeft(w.rest, " \t\r\n")
		switch {
		case strings.HasPrefix(w.rest, "#"), strings.HasPrefix(w.rest, "//"):
			_, w.rest, _ = strings.Cut(w.rest, "\n")
		case strings.HasPrefix(w.rest, "/*"):
			_, rest, ok := strings.Cut(w.rest[len("/*"):], "*/")
			if !ok {
				return errors.New("a comment does not end")
			}
			w.rest = rest
		default:
			return nil
		}
	}
}
