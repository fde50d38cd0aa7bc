// Package yamltext parses YAML with a memory limit.
//
// The YAML library stores the whole path of each value, such as "$.views[0].zones[1]", and decodes the value of an alias again each time. A
// few kilobytes of brackets, long keys or nested aliases could require gigabytes. For each key of a mapping, the library copies the other
// keys, so a megabyte of keys would take minutes.
package yamltext

import (
	"errors"
	"fmt"
	"slices"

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
	if syntax, ok := errors.AsType[*yaml.SyntaxError](err); ok {
		syntax.Message = Explain(syntax.Message, text, syntax.Token.Position.Line)
	}
	if err != nil {
		return nil, err
	}
	// The parser makes a document of a directive such as %YAML.
	file.Docs = slices.DeleteFunc(file.Docs, func(d *ast.DocumentNode) bool { return d.Body != nil && d.Body.Type() == ast.DirectiveType })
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
