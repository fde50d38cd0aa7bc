package clause

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/namedconf"
)

// Parse parses statements in the syntax of BIND's named.conf, such as `allow-update { key a; };`.
func Parse(text string) ([]Statement, error) {
	return parser{namedconf.Read(text)}.statements(0)
}

// Same reports whether two configurations are equal. The order of statements is ignored, because named shows the
// options of a zone sorted. The order of address lists matters, because named uses the first match.
func Same(a, b []Statement) bool {
	const areOptions = true
	return slices.Equal(canonical(a, areOptions), canonical(b, areOptions))
}

// canonical returns each statement as text with quoted words. If the statements are options, and not the items of a list, they are sorted.
func canonical(all []Statement, areOptions bool) []string {
	var out []string
	for _, s := range all {
		var t strings.Builder
		for i, w := range s.Words {
			if i == 0 { // the keyword
				w = strings.ToLower(w)
			}
			fmt.Fprintf(&t, "%q ", w)
		}
		if s.Block != nil {
			// The levels alternate: the block of an option is treated as a list, whose order matters, and a block in a list as options.
			fmt.Fprintf(&t, "%q", canonical(s.Block, !areOptions))
		}
		out = append(out, t.String())
	}
	if areOptions {
		slices.Sort(out)
	}
	return out
}

type parser struct{ *namedconf.Words }

func (p parser) statements(depth int) ([]Statement, error) {
	if depth > maxDepth {
		return nil, errors.New("blocks are nested too deep")
	}
	all := []Statement{} // not nil, so that an empty block differs from no block
	var s Statement
	for {
		kind, text, err := p.Next()
		if err != nil {
			return nil, err
		}
		started := len(s.Words) > 0 || s.Block != nil
		switch kind {
		case namedconf.Word:
			s.Words = append(s.Words, text)
		case namedconf.Open:
			if s.Block != nil {
				return nil, errors.New("a statement has two blocks")
			}
			if s.Block, err = p.statements(depth + 1); err != nil {
				return nil, err
			}
		case namedconf.Semicolon:
			if started {
				all = append(all, s)
				s = Statement{}
			}
		case namedconf.Shut, namedconf.End: // a closing brace, or the end of the text
			isUnclosed := kind == namedconf.End && depth > 0
			isUnopened := kind == namedconf.Shut && depth == 0
			if isUnclosed || isUnopened {
				return nil, errors.New("braces do not match")
			}
			if started {
				return nil, errors.New("a statement does not end with a semicolon")
			}
			return all, nil
		}
	}
}
