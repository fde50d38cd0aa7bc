// Package yamltext parses YAML with a memory limit.
//
// The YAML library stores the whole path of each value, such as "$.views[0].zones[1]", and decodes the value of an alias again each time. A
// few kilobytes of brackets, long keys or nested aliases could require gigabytes. For each key of a mapping, the library copies the other
// keys, so a megabyte of keys would take minutes.
package yamltext

import (
	"errors"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
)

// maxSize limits the text in bytes, because the other limits need all its tokens.
const maxSize = 4 << 20

// Parse returns the syntax tree of a text, without comments.
func Parse(text []byte) (*ast.File, error) {
	if len(text) > maxSize {
		return nil, fmt.Errorf("the text has %d bytes: must be at most %d MiB", len(text), maxSize>>20)
	}
	tokens := lexer.Tokenize(string(text))
	if err := checkNesting(tokens, maxPaths); err != nil {
		return nil, err
	}
	const withoutComments parser.Mode = 0
	file, err := parser.Parse(tokens, withoutComments)
	if syntax, ok := errors.AsType[*yaml.SyntaxError](err); ok && strings.HasPrefix(syntax.Message, "invalid header option") {
		// The parser's message quotes the rest of the line, which may be a secret.
		syntax.Message = "a value that begins with | or > must be in quotes, or continue on the next line"
	}
	if err != nil {
		return nil, err
	}
	return file, checkAliases(file)
}

// Unmarshal decodes a text with the library.
func Unmarshal(text []byte, into any, options ...yaml.DecodeOption) error {
	if _, err := Parse(text); err != nil {
		return err
	}
	return yaml.UnmarshalWithOptions(text, into, options...)
}

// TooComplex is the error for a text that needs too much memory or time.
type TooComplex struct {
	Line int
	Want string // how to simplify the text
}

// Error returns the line and the advice.
func (e *TooComplex) Error() string { return fmt.Sprintf("line %d: too complex: %s", e.Line, e.Want) }

// Explain adds to a parser's error what is usually wrong: a tab or the indentation.
func Explain(message string) string {
	for _, m := range []struct{ message, hint string }{
		{"cannot start any token", "a line must be indented with spaces, not with tabs"},
		{"found a tab character", "a line must be indented with spaces, not with tabs"},
		{"not allowed in this context", "the settings of one mapping must begin in the same column"},
		{"did not find expected", "the settings of one mapping must begin in the same column"},
		{"non-map value is specified", "write a colon and a space between a setting and its value"},
		{"could not find expected", "a colon or a quote may be missing"},
	} {
		if strings.Contains(message, m.message) {
			return message + ": " + m.hint
		}
	}
	return message
}
