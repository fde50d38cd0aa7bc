package corefile

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"
)

// token is a word of a Corefile, with its position.
type token struct {
	// text has the values of variables, where CoreDNS replaces them. written is the original text.
	text, written string
	// file is the absolute path of the imported file. Empty: the Corefile itself.
	file string
	// line of the first byte, counted from 1.
	line int
	// start and end are the token's range of bytes in the file, including quotes.
	start, end int
	// fromSnippet reports whether the token was imported from a snippet.
	fromSnippet bool
}

func (t token) lineBreaks() int { return strings.Count(t.text, "\n") }

// follows reports whether t is on the line on which before ends. CoreDNS's grammar uses no other information about
// lines.
func (t token) follows(before token) bool {
	return before.file == t.file && before.line+before.lineBreaks() >= t.line
}

const byteOrderMark = "\uFEFF"

// lex splits src into tokens exactly like CoreDNS's lexer. Carriage returns are removed even inside a word. In the
// middle of a word, # only removes the rest of that word; at the start of a word, it removes the rest of the line. A
// quote without an end extends to the end of the file.
func lex(file string, src []byte) []token {
	l := lexer{file: file, line: 1}
	if bytes.HasPrefix(src, []byte(byteOrderMark)) {
		l.offset = len(byteOrderMark)
	}
	for l.offset < len(src) {
		r, size := utf8.DecodeRune(src[l.offset:])
		start := l.offset
		l.offset += size
		if l.quoted {
			l.readQuoted(r)
		} else {
			l.readUnquoted(r, start)
		}
		if r == '\n' {
			l.line++
		}
	}
	if l.text.Len() > 0 {
		l.finish()
	}
	return l.tokens
}

// lexer is the state of one call of lex.
type lexer struct {
	file   string
	line   int
	offset int // after the current rune

	tokens  []token
	current token // the current token, without its text
	text    strings.Builder

	quoted, escaped, comment bool
}

// readQuoted handles a rune after an opening quote.
func (l *lexer) readQuoted(r rune) {
	switch {
	case l.escaped:
		if r != '"' {
			l.add('\\')
		}
		l.add(r)
		l.escaped = false
	case r == '\\':
		l.escaped = true
	case r == '"':
		l.current.end = l.offset
		l.finish()
	default:
		l.add(r)
	}
}

// readUnquoted handles a rune outside quotes. start is its offset.
func (l *lexer) readUnquoted(r rune, start int) {
	switch {
	case r == '\r': // is removed, and does not end a word
	case unicode.IsSpace(r):
		if l.text.Len() > 0 {
			l.finish()
		}
		if r == '\n' {
			l.comment = false
		}
	case l.comment || r == '#':
		l.comment = true
	case l.text.Len() == 0:
		l.current = token{file: l.file, line: l.line, start: start}
		if r == '"' {
			l.quoted = true
		} else {
			l.add(r)
		}
	default:
		l.add(r)
	}
}

// add appends a rune to the current token.
func (l *lexer) add(r rune) {
	l.text.WriteRune(r)
	l.current.end = l.offset
}

// finish ends the current token.
func (l *lexer) finish() {
	l.current.text = l.text.String()
	l.current.written = l.current.text
	l.tokens = append(l.tokens, l.current)
	l.text.Reset()
	l.quoted = false
	l.comment = false
}

// Quote joins words, with quotes where CoreDNS needs them.
func Quote(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = quote(w)
	}
	return strings.Join(quoted, " ")
}

func quote(text string) string {
	needsQuotes := func(r rune) bool { return unicode.IsSpace(r) || r == '#' || r == '"' }
	if text != "" && !strings.ContainsFunc(text, needsQuotes) {
		return text
	}
	return `"` + strings.ReplaceAll(text, `"`, `\"`) + `"`
}
