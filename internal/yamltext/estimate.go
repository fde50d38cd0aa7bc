package yamltext

import (
	"errors"
	"io"
	"math"

	"github.com/goccy/go-yaml/scanner"
	"github.com/goccy/go-yaml/token"
)

// memory is an estimate of the memory that the parser needs for a part of a text.
type memory struct {
	values    int
	pathBytes int // total bytes of the values' paths, such as "$.views[0].zones[1]", which the parser stores
}

// nodeSize is the memory for a value without its path.
const nodeSize = 32

// indexLength is what the index of a list is assumed to add to a path.
const indexLength = len("[1000]")

func (m memory) bytes() int { return m.pathBytes + nodeSize*m.values }

// level is a nesting level that has not ended yet: a list, a mapping, an entry of either, or a value with an anchor.
//
// Its indent says what ends it: a new entry ends all levels with the same or a greater indent.
//
//	views:       key in column 1: indent 2
//	- name: a    dash in column 1: indent 3; key in column 3: indent 6
//	targets:     key in column 1: indent 2, which ends all three levels
type level struct {
	indent     int
	pathLength int    // of the values in the level
	index      int    // for an entry, the number of earlier entries in its list or mapping
	anchor     string // name of the anchor
	before     memory // estimate for the text before the anchor
}

// In brackets, columns have no meaning, so levels get fixed indents.
const (
	bracketIndent = 0           // of the bracket itself: less than that of any entry, so only the closing bracket ends the level
	maxIndent     = math.MaxInt // of an entry or anchor in brackets, and of an anchor outside all levels: any next entry ends the level
)

// keyIndent returns the indent of a key. It doubles the column to leave room for dashIndent.
func keyIndent(column int) int { return 2 * column }

// dashIndent returns the indent of a dash. A list can start at the column of its key, and must still be inside the key's level.
func dashIndent(column int) int { return keyIndent(column) + 1 }

// estimator processes a text token by token.
type estimator struct {
	open     []level
	brackets int // number of open levels in brackets
	total    memory
	anchors  map[string]memory

	last      *token.Token
	keyColumn int // column in the text where the current key begins, with its anchor or tag
}

// estimate returns the estimated memory for a text. It stops with an error at the limit.
func estimate(text string, limit int) (int, *TooDeep) {
	s := estimator{anchors: map[string]memory{}, last: &token.Token{Position: &token.Position{}}} // an empty token precedes the text
	var scan scanner.Scanner
	scan.Init(text)
	for {
		tokens, err := scan.Scan()
		if errors.Is(err, io.EOF) {
			return s.total.bytes(), nil
		}
		for _, t := range tokens {
			s.add(t)
			if s.total.bytes() > limit {
				return s.total.bytes(), &TooDeep{Line: t.Position.Line, Levels: len(s.open)}
			}
		}
	}
}

func (s *estimator) add(t *token.Token) {
	if s.canBeginKey(t) {
		s.keyColumn = t.Position.Column
	}
	s.total.values++
	s.total.pathBytes += s.pathLength()
	s.updateLevels(t)

	// The name of an anchor or alias is the token after the & or *.
	switch s.last.Type {
	case token.AnchorType:
		s.beginAnchor(t.Value)
	case token.AliasType:
		s.addAlias(t.Value)
	}
	s.last = t
}

// canBeginKey reports whether a token follows "-", "?" or ":", or is the first of its line.
func (s *estimator) canBeginKey(t *token.Token) bool {
	switch s.last.Type {
	case token.SequenceEntryType, token.MappingKeyType, token.MappingValueType:
		return true
	}
	return t.Position.Line != s.last.Position.Line
}

// updateLevels begins and ends the levels that a token delimits.
func (s *estimator) updateLevels(t *token.Token) {
	switch t.Type {
	case token.SequenceStartType, token.MappingStartType: // "[" or "{"
		s.begin(level{indent: bracketIndent, pathLength: s.pathLength() + indexLength})
		s.brackets++
	case token.SequenceEndType, token.MappingEndType: // "]" or "}"
		s.endInsideBracket()
		if s.brackets > 0 {
			s.brackets--
			s.endFrom(bracketIndent)
		}
	case token.CollectEntryType: // ","
		if s.brackets > 0 {
			s.endInsideBracket()
		}
	case token.SequenceEntryType: // "-"
		s.beginEntry(dashIndent(t.Position.Column), indexLength)
	case token.MappingValueType: // ":"
		key := s.last.Value
		earlierKeys := s.beginEntry(keyIndent(s.keyColumn), len(key)+len("."))
		s.total.pathBytes += earlierKeys // for each key, the parser copies the earlier keys; each counts as one byte
	case token.DocumentHeaderType: // "---"
		s.open = nil
		s.brackets = 0
	}
}

// beginAnchor begins the level of a value with an anchor. It ends with the entry that contains the value.
func (s *estimator) beginAnchor(name string) {
	indent := maxIndent
	if s.brackets == 0 && len(s.open) > 0 {
		indent = s.innermost().indent
	}
	s.begin(level{indent: indent, pathLength: s.pathLength(), anchor: name, before: s.total})
}

// addAlias counts the values of an anchor once more, each with the current path before its own.
func (s *estimator) addAlias(name string) {
	anchored := s.anchors[name]
	s.total.values += anchored.values
	s.total.pathBytes += anchored.pathBytes + anchored.values*s.pathLength()
}

// beginEntry ends the previous entry of a list or mapping, and begins the next entry. It returns the number of earlier entries, which
// are only counted outside brackets. addedLength is what the key or index of the entry adds to the path.
func (s *estimator) beginEntry(indent, addedLength int) (index int) {
	if s.brackets > 0 { // columns have no meaning in brackets
		s.endInsideBracket()
		s.begin(level{indent: maxIndent, pathLength: s.pathLength() + addedLength})
		return 0
	}
	previous := s.endFrom(indent)
	if isSibling := previous.indent == indent; isSibling {
		index = previous.index + 1
	}
	s.begin(level{indent: indent, pathLength: s.pathLength() + addedLength, index: index})
	return index
}

func (s *estimator) begin(l level) { s.open = append(s.open, l) }

func (s *estimator) innermost() level { return s.open[len(s.open)-1] }

// endInsideBracket ends all levels inside the innermost bracket.
func (s *estimator) endInsideBracket() { s.endFrom(bracketIndent + 1) }

// endFrom ends the levels with this or a greater indent. It returns the outermost of them, or the zero value.
func (s *estimator) endFrom(indent int) (outermost level) {
	for len(s.open) > 0 && s.innermost().indent >= indent {
		outermost = s.innermost()
		s.endInnermost()
		if indent == bracketIndent { // a closing bracket ends only its own level
			break
		}
	}
	return outermost
}

// endInnermost ends one level. If it has an anchor, its memory is stored for the aliases.
func (s *estimator) endInnermost() {
	if l := s.innermost(); l.anchor != "" {
		s.anchors[l.anchor] = memory{values: s.total.values - l.before.values, pathBytes: s.total.pathBytes - l.before.pathBytes}
	}
	s.open = s.open[:len(s.open)-1]
}

// pathLength returns the length of the path of the next value.
func (s *estimator) pathLength() int {
	if len(s.open) == 0 {
		return len("$")
	}
	return s.innermost().pathLength
}
