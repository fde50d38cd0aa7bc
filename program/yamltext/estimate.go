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
	column int    // a token at this column or further left ends the level; 0 if a bracket has opened the level
	path   int    // path length of the values in the level
	index  int    // for an entry, the number of earlier entries in its list or mapping
	anchor string // name of the anchor
	before memory // estimate for the text before the anchor
}

// Columns with a special meaning for estimator.end.
const (
	atBracket     = 0 // ends the level that a bracket has opened
	insideBracket = 1 // ends all levels inside the innermost bracket

	rightmost = math.MaxInt // a level at this column is ended by any column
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

	last  *token.Token
	entry int // column of the current entry, after any dashes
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
	switch s.last.Type {
	case token.SequenceEntryType, token.MappingKeyType, token.MappingValueType:
		s.entry = t.Position.Column
	default:
		if t.Position.Line != s.last.Position.Line {
			s.entry = t.Position.Column
		}
	}

	s.total.values++
	s.total.paths += s.path()

	switch t.Type {
	case token.SequenceStartType, token.MappingStartType:
		s.begin(level{column: atBracket, path: s.path() + indexLength})
		s.brackets++
	case token.SequenceEndType, token.MappingEndType:
		s.end(insideBracket)
		if s.brackets > 0 {
			s.brackets--
			s.end(atBracket)
		}
	case token.CollectEntryType:
		if s.brackets > 0 {
			s.end(insideBracket)
		}
	case token.SequenceEntryType:
		s.beginEntry(dashColumn(t.Position.Column), indexLength)
	case token.MappingValueType:
		earlierKeys := s.beginEntry(keyColumn(s.entry), len(s.last.Value)+len("."))
		s.total.paths += earlierKeys // for each key, the parser copies the earlier keys
	case token.DocumentHeaderType:
		s.open = nil
		s.brackets = 0
	}

	switch s.last.Type {
	case token.AnchorType:
		s.begin(level{column: s.column(), path: s.path(), anchor: t.Value, before: s.total})
	case token.AliasType:
		value := s.anchors[t.Value]
		s.total.values += value.values
		s.total.paths += value.paths + value.values*s.path()
	}
	s.last = t
}

// beginEntry ends the previous entry of a list or mapping, and begins the next entry. It returns the number of earlier entries.
func (s *estimator) beginEntry(column, pathLength int) (index int) {
	if s.brackets > 0 {
		s.end(insideBracket)
		column = rightmost
	} else if before := s.end(column); before.column == column {
		index = before.index + 1
	}
	s.begin(level{column: column, path: s.path() + pathLength, index: index})
	return index
}

func (s *estimator) begin(l level) { s.open = append(s.open, l) }

// end closes levels down to the column, or up to the innermost bracket if column is 0. It returns the last closed
// level.
func (s *estimator) end(column int) (ended level) {
	for len(s.open) > 0 {
		last := s.open[len(s.open)-1]
		if last.column < column {
			break
		}
		ended = last
		if last.anchor != "" {
			s.anchors[last.anchor] = memory{values: s.total.values - last.before.values, paths: s.total.paths - last.before.paths}
		}
		s.open = s.open[:len(s.open)-1]
		if column == atBracket {
			break
		}
	}
	return ended
}

// path returns the length of the path of the next value.
func (s *estimator) path() int {
	if len(s.open) == 0 {
		return len("$")
	}
	return s.open[len(s.open)-1].path
}

func (s *estimator) column() int {
	if s.brackets > 0 || len(s.open) == 0 {
		return rightmost
	}
	return s.open[len(s.open)-1].column
}
