package config

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/spelling"
)

// conceal hides secrets in the text of a configuration, which can be invalid. It shows a value only if its key is a known, non-secret
// setting, or resembles such a setting and no secret setting. So a password under a misspelt key is hidden, too. The number of lines, and
// the columns before a hidden value, do not change.
func (k Kinds) conceal(src string) string {
	c := concealer{kinds: k}
	var b strings.Builder
	for _, t := range lexer.Tokenize(src) {
		text := strings.TrimSpace(t.Origin)
		mayShow := c.advance(t)
		before, after, found := strings.Cut(src, text)
		if !found {
			continue // the lexer has changed this token's text; it is hidden as part of the gap before the next token
		}
		b.WriteString(hide(before))
		if !mayShow {
			text = hide(text)
		}
		b.WriteString(text)
		src = after
	}
	return b.String() + hide(src)
}

// concealer tracks the keys above the next token.
type concealer struct {
	kinds Kinds
	depth int // number of open brackets
	keys  []openKey
}

// openKey is a key whose value has not ended yet.
type openKey struct {
	depth, column int
	valueType     reflect.Type // type of its value; nil if it is secret or unknown
}

// advance updates the open brackets and keys for the next token, and reports whether the token may be shown.
func (c *concealer) advance(t *token.Token) (mayShow bool) {
	switch t.Type {
	case token.MappingStartType, token.SequenceStartType:
		c.depth++
	case token.MappingEndType, token.SequenceEndType:
		c.close(c.depth, allColumns)
		c.depth--
	case token.CollectEntryType: // a comma
		c.close(c.depth, allColumns)
	case token.SequenceEntryType: // a dash
		c.close(c.depth, t.Position.Column+1) // the key of a list can be in the same column as its dashes
	case token.MappingValueType, token.MappingKeyType, token.LiteralType, token.FoldedType,
		token.DocumentHeaderType, token.DocumentEndType:
		return true
	case token.CommentType:
		return !strings.ContainsAny(t.Value, ":=") // a comment with these characters may be a setting that was commented out
	default:
		if !isKey(t) {
			return takesText(c.valueType()) && !looksSecret(t.Value)
		}
		c.open(t)
	}
	return true
}

// looksSecret reports whether a value has to be hidden under any key, such as a URL with a password.
func looksSecret(value string) bool { return secret.Shown("", value) != value }

// isKey reports whether a token is a key, which has a colon after it. In invalid YAML, it is not a key if there is another colon before
// it on the same line, as in "password: a: b", or if it has several lines, for example because of a wrong indentation.
func isKey(t *token.Token) bool {
	isColon := func(t *token.Token) bool { return t != nil && t.Type == token.MappingValueType }
	if !isColon(t.Next) {
		return false
	}
	hasSeveralLines := strings.Contains(strings.TrimSpace(t.Origin), "\n")
	followsColon := isColon(t.Prev) && t.Prev.Position.Line == t.Position.Line
	return !hasSeveralLines && !followsColon
}

// valueType returns the type of the current value, or nil if it must not be shown.
func (c *concealer) valueType() reflect.Type {
	if len(c.keys) == 0 {
		return reflect.TypeFor[File]()
	}
	return c.keys[len(c.keys)-1].valueType
}

// open pushes a key onto c.keys, with the type of its value.
func (c *concealer) open(t *token.Token) {
	typeIfMisplaced := c.typeNearby(t.Value) // before close removes the keys among which it searches
	isNestedByIndentation := c.depth == 0
	if isNestedByIndentation {
		c.close(c.depth, t.Position.Column)
	}

	mappingType := c.valueType()
	if t.Type == token.MergeKeyType { // the value of "<<" has further keys of the same mapping
		c.keys = append(c.keys, openKey{c.depth, t.Position.Column, mappingType})
		return
	}
	valueType := c.typeBelow(mappingType, t.Value)
	mayBeMisplaced := isNestedByIndentation && mappingType != nil // everything below a secret or unknown key stays hidden
	if valueType == nil && mayBeMisplaced {
		valueType = typeIfMisplaced
	}
	c.keys = append(c.keys, openKey{c.depth, t.Position.Column, valueType})
}

// typeNearby returns the type of a non-secret setting with exactly this name in an enclosing mapping, or nil. This recognizes a key that is
// indented wrongly.
func (c *concealer) typeNearby(key string) reflect.Type {
	if mayNameSecret(key) {
		return nil
	}
	for _, open := range slices.Backward(c.keys) { // the innermost mapping first
		t := element(open.valueType)
		if t == nil || t.Kind() != reflect.Struct || setting.IsText(t) {
			continue
		}
		for _, f := range Fields(t) {
			if f.Name == key {
				return f.Type
			}
		}
	}
	return nil
}

// element returns the type behind pointers and lists.
func element(t reflect.Type) reflect.Type {
	for t != nil && (t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice) {
		t = t.Elem()
	}
	return t
}

// allColumns makes close remove every key of a depth.
const allColumns = 0

// close removes the keys inside more brackets than depth, and those at the same depth that are not left of column.
func (c *concealer) close(depth, column int) {
	for i, key := range slices.Backward(c.keys) { // the innermost key first
		endsAtColumn := key.depth == depth && key.column >= column
		hasEnded := key.depth > depth || endsAtColumn
		if !hasEnded {
			return
		}
		c.keys = c.keys[:i]
	}
}

// typeBelow returns the type of a key's value in a mapping of type t, or nil if it is secret or unknown.
func (c *concealer) typeBelow(t reflect.Type, key string) reflect.Type {
	t = element(t)
	switch {
	case t == nil || setting.IsText(t) || secret.Named(key):
		return nil
	case t == reflect.TypeFor[Section](): // the key is a kind of backend
		known := slices.Collect(maps.Keys(c.kinds))
		kind := cmp.Or(harmlessSetting(key, known), key)
		if settings, err := c.kinds.New(kind); err == nil {
			return reflect.TypeOf(settings)
		}
	case t.Kind() == reflect.Map:
		return t.Elem()
	case t.Kind() == reflect.Struct:
		fields := Fields(t)
		names := fieldNames(fields)
		key = harmlessSetting(key, names)
		if i := slices.Index(names, key); i >= 0 {
			return fields[i].Type
		}
	}
	return nil
}

// harmlessSetting returns the known setting that a key names or misspells. It returns "" if the value may be a secret: the key also
// resembles the name of a secret, or it resembles a setting like keyFile, so the value may be the file's content.
func harmlessSetting(key string, known []string) string {
	if slices.Contains(known, key) {
		return key
	}
	const maxEdits = 2
	nearest := spelling.Nearest(key, known)
	if strings.HasSuffix(nearest, "File") || editsIgnoringCase(key, nearest) > maxEdits || resemblesSecret(key, known) {
		return ""
	}
	return nearest
}

// resemblesSecret reports whether a key may be a misspelling of a secret among the known settings, or of a usual name of secrets.
func resemblesSecret(key string, known []string) bool {
	maxEdits := len(key)/2 + 1 // generous, because hiding too much does no harm
	for _, name := range append(known, "password", "secret", "token", "key") {
		if mayNameSecret(name) && editsIgnoringCase(key, name) <= maxEdits {
			return true
		}
	}
	return false
}

func mayNameSecret(name string) bool { return secret.Named(name) || name == "key" }

func editsIgnoringCase(a, b string) int {
	return spelling.Edits(strings.ToLower(a), strings.ToLower(b))
}

// takesText reports whether the values of type t, or the elements of a list or mapping of type t, are text and not structs.
func takesText(t reflect.Type) bool {
	if t == nil {
		return false
	}
	if setting.IsText(t) {
		return true
	}
	if t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		return takesText(t.Elem())
	}
	return t.Kind() != reflect.Struct
}

// hide replaces a text, but keeps the white space around it and its number of lines.
func hide(text string) string {
	inner := strings.TrimSpace(text)
	if inner == "" {
		return text
	}
	lineBreaks := strings.Repeat("\n", strings.Count(inner, "\n"))
	return strings.Replace(text, inner, secret.Hidden+lineBreaks, 1)
}
