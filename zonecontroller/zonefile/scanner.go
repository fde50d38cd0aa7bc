package zonefile

import (
	"errors"
	"strings"
)

// entry is a line of a zone file, or several lines that parentheses join.
type entry struct {
	line     int  // number of its first line
	indented bool // it starts with white space, so its name is that of the previous entry
	words    []word
	comment  string // the last one, with its semicolon
}

// word is a word or a quoted string, with its escapes.
type word struct {
	text   string
	quoted bool
}

// String returns the word as it was written.
func (w word) String() string {
	if w.quoted {
		return `"` + w.text + `"`
	}
	return w.text
}

// scanner splits a text into entries.
type scanner struct {
	rest string
	line int
}

var (
	errUnopened = errors.New("a parenthesis is closed that was not opened")
	errUnclosed = errors.New("a parenthesis is not closed")
	errQuote    = errors.New("a quote does not end on its line")
)

// next returns the next entry with words, or an empty one at the end.
func (s *scanner) next() (entry, error) {
	for s.rest != "" {
		e := entry{line: s.line, indented: s.rest[0] == ' ' || s.rest[0] == '\t'}
		if err := s.scan(&e); err != nil || len(e.words) > 0 {
			return e, err
		}
	}
	return entry{}, nil
}

// scan reads the words up to the end of a line outside parentheses.
func (s *scanner) scan(e *entry) error {
	depth := 0
	for s.rest != "" {
		switch c := s.rest[0]; c {
		case '\n':
			s.rest = s.rest[1:]
			s.line++
			if depth == 0 {
				return nil
			}
		case ' ', '\t', '\r':
			s.rest = s.rest[1:]
		case ';':
			end := strings.IndexByte(s.rest, '\n')
			if end < 0 {
				end = len(s.rest)
			}
			e.comment, s.rest = s.rest[:end], s.rest[end:]
		case '(':
			depth++
			s.rest = s.rest[1:]
		case ')':
			depth--
			if depth < 0 {
				return errUnopened
			}
			s.rest = s.rest[1:]
		case '"':
			s.rest = s.rest[1:]
			text := s.until("\"\n")
			if !strings.HasPrefix(s.rest, `"`) {
				return errQuote
			}
			s.rest = s.rest[1:]
			e.words = append(e.words, word{text: text, quoted: true})
		default:
			e.words = append(e.words, word{text: s.until(" \t\r\n;()\"")})
		}
	}
	if depth > 0 {
		return errUnclosed
	}
	return nil
}

// until reads the text before the first of these characters that is not escaped. The end of a line cannot be escaped.
func (s *scanner) until(ends string) string {
	i := 0
	for ; i < len(s.rest) && strings.IndexByte(ends, s.rest[i]) < 0; i++ {
		if s.rest[i] == '\\' && i+1 < len(s.rest) && s.rest[i+1] != '\n' {
			i++ // skip the escaped character
		}
	}
	text := s.rest[:i]
	s.rest = s.rest[i:]
	return text
}
