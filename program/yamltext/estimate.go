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
	values int
	paths  int // total bytes of the values' paths, such as "$.views[0].zones[1]", which the parser stores
}

// nodeSize is the memory for a value without its path.
const nodeSize = 32

// indexLength is what the index of a list is assumed to add to a path.
const indexLength = len("[1000]")

func (m memory) bytes() int { return m.paths + nodeSize*m.values }

// level is a nesting level that has not ended yet: a list, a mapping, an entry of either, or a value with an anchor.
type level struct {
	column int    // an entry at this column or further left ends the level
	path   int    // path length of the values in the level
	index  int    // for an entry, the number of earlier entries in its list or mapping
	anchor string // name of the anchor
	before memory // estimate for the text before the anchor
}

// Special values of level.column.
const (
	atBracket = 0           // a bracket has opened the level; it is left of all tokens, so only the closing bracket ends it
	rightmost = math.MaxInt // the level ends with the next entry, whatever its column
)

// keyColumn returns level.column for a key. Levels count half columns, to leave room for dashColumn.
func keyColumn(inText int) int { return 2 * inText }

// dashColumn returns level.column for a dash. A list can start at the column of its key, and must still be inside the key's level.
func dashColumn(inText int) int { return keyColumn(inText) + 1 }

// estimator processes a text token by token.
type estimator struct {
	open     []level
	brackets int // number of open levels in brackets
	total    memory
	anchors  map[string]memory

	last     *token.Token
	keyStart int // column in the text where the current key begins, with its anchor or tag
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
		s.keyStart = t.Position.Column
	}
	s.total.values++
	s.total.paths += s.path()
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
		s.begin(level{column: atBracket, path: s.path() + indexLength})
		s.brackets++
	case token.SequenceEndType, token.MappingEndType: // "]" or "}"
		s.endInsideBracket()
		if s.brackets > 0 {
			s.brackets--
			s.endFrom(atBracket)
		}
	case token.CollectEntryType: // ","
		if s.brackets > 0 {
			s.endInsideBracket()
		}
	case token.SequenceEntryType: // "-"
		s.beginEntry(dashColumn(t.Position.Column), indexLength)
	case token.MappingValueType: // ":"
		key := s.last.Value
		earlierKeys := s.beginEntry(keyColumn(s.keyStart), len(key)+len("."))
		s.total.paths += earlierKeys // for each key, the parser copies the earlier keys
	case token.DocumentHeaderType: // "---"
		s.open = nil
		s.brackets = 0
	}
}

// beginAnchor begins the level of a value with an anchor. It ends with the entry that contains the value.
func (s *estimator) beginAnchor(name string) {
	column := rightmost
	if s.brackets == 0 && len(s.open) > 0 {
		column = s.innermost().column
	}
	s.begin(level{column: column, path: s.path(), anchor: name, before: s.total})
}

// addAlias counts the values of an anchor once more, each with the current path before its own.
func (s *estimator) addAlias(name string) {
	anchored := s.anchors[name]
	s.total.values += anchored.values
	s.total.paths += anchored.paths + anchored.values*s.path()
}

// beginEntry ends the previous entry of a list or mapping, and begins the next entry. It returns the number of earlier entries, which
// are only counted outside brackets.
func (s *estimator) beginEntry(column, pathLength int) (index int) {
	if s.brackets > 0 { // columns have no meaning in brackets
		s.endInsideBracket()
		s.begin(level{column: rightmost, path: s.path() + pathLength})
		return 0
	}
	previous := s.endFrom(column)
	if isSibling := previous.column == column; isSibling {
		index = previous.index + 1
	}
	s.begin(level{column: column, path: s.path() + pathLength, index: index})
	return index
}

func (s *estimator) begin(l level) { s.open = append(s.open, l) }

func (s *estimator) innermost() level { return s.open[len(s.open)-1] }

// endInsideBracket ends all levels inside the innermost bracket.
func (s *estimator) endInsideBracket() { s.endFrom(atBracket + 1) }

// endFrom ends the levels at the column and further right. It returns the outermost of them, or the zero value.
func (s *estimator) endFrom(column int) (outermost level) {
	for len(s.open) > 0 && s.innermost().column >= column {
		outermost = s.innermost()
		s.endInnermost()
		if column == atBracket { // a closing bracket ends only its own level
			break
		}
	}
	return outermost
}

// endInnermost ends one level. If it has an anchor, its memory is stored for the aliases.
func (s *estimator) endInnermost() {
	if l := s.innermost(); l.anchor != "" {
		s.anchors[l.anchor] = memory{values: s.total.values - l.before.values, paths: s.total.paths - l.before.paths}
	}
	s.open = s.open[:len(s.open)-1]
}

// path returns the length of the path of the next value.
func (s *estimator) path() int {
	if len(s.open) == 0 {
		return len("$")
	}
	return s.innermost().path
}
