// Package yamltext parses YAML with a memory limit.
//
// The YAML library stores the whole path of each value, such as "$.views[0].zones[1]", and decodes the value of an alias again each time. A
// few kilobytes of brackets, long keys or nested aliases could require gigabytes. For each key of a mapping, the library copies the other
// keys, so a megabyte of keys would take minutes.
package yamltext

import (
	"fmt"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
)

// maxMemory limits the estimated memory in bytes. A thousand views need a tenth of it.
const maxMemory = 64 << 20

// maxSize limits the text in bytes, because the estimate needs all its tokens.
const maxSize = 4 << 20

// Parse returns the syntax tree of a text, without comments.
func Parse(text []byte) (*ast.File, error) {
	if err := check(text); err != nil {
		return nil, err
	}
	const withoutComments parser.Mode = 0
	return parser.ParseBytes(text, withoutComments)
}

// Unmarshal decodes a text with the library.
func Unmarshal(text []byte, into any, options ...yaml.DecodeOption) error {
	if err := check(text); err != nil {
		return err
	}
	return yaml.UnmarshalWithOptions(text, into, options...)
}

func check(text []byte) error {
	if len(text) > maxSize {
		return fmt.Errorf("the text has %d bytes: must be at most %d MiB", len(text), maxSize>>20)
	}
	if _, tooDeep := estimate(string(text), maxMemory); tooDeep != nil {
		return tooDeep
	}
	return nil
}

// TooDeep is the error for a text that needs too much memory.
type TooDeep struct {
	Line   int
	Levels int // nesting depth of lists and mappings at Line
}

// Error explains how to simplify the text.
func (e *TooDeep) Error() string {
	return fmt.Sprintf(
		"line %d: too complex, %d levels deep: there must be fewer lists and mappings within each other, shorter keys above "+
			"them, at most 10,000 keys in one mapping, and fewer aliases (*name) of what has aliases itself",
		e.Line, e.Levels)
}

// Explain adds to a parser's error what is usually wrong: a tab or the indentation.
func Explain(message string) string {
	for _, m := range []struct{ message, hint string }{
		{"cannot start any token", "a line must be indented with spaces, not with tabs"},
		{"found a tab character", "a line must be indented with spaces, not with tabs"},
		{"not allowed in this context", "the settings of one mapping must begin in the same column"},
		{"did not find expected", "the settings of one mapping must begin in the same column"},
		{"could not find expected", "a colon or a quote may be missing"},
	} {
		if strings.Contains(message, m.message) {
			return message + ": " + m.hint
		}
	}
	return message
}
