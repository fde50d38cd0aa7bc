package keyfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/namedconf"
)

// Controls is the text of a configuration file that named includes. It has key statements, and the controls statement
// with the names of the keys that BIND's control channel accepts. Edits only change text about the added or removed
// key.
type Controls string

// With returns the file with the key k added to every list of keys that contains an existing key. beside is the existing key's name.
func (c Controls) With(k Key, beside string) (Controls, error) {
	found, err := c.read()
	if err != nil {
		return c, err
	}
	var edits []edit
	foundBeside := false
	for _, l := range found.lists {
		if !hasKey(l.names, beside) {
			continue
		}
		foundBeside = true
		if !hasKey(l.names, k.Name) {
			edits = append(edits, edit{begin: l.begin, end: l.begin, text: fmt.Sprintf(" %q;", k.Name)})
		}
	}
	if !foundBeside {
		return c, fmt.Errorf("no controls statement has the key %q in its keys", beside)
	}
	if !hasKey(found.keys, k.Name) {
		edits = append(edits, edit{text: k.Statement()}) // inserted at the beginning of the file
	}
	return c.apply(edits), nil
}

// Without returns the file without a key.
func (c Controls) Without(key string) (Controls, error) {
	found, err := c.read()
	if err != nil {
		return c, err
	}
	all := found.keys
	for _, l := range found.lists {
		all = append(all, l.names...)
	}
	var edits []edit
	for _, n := range all {
		if n.matches(key) {
			edits = append(edits, edit{n.begin, n.end, ""})
		}
	}
	return c.apply(edits), nil
}

// edit replaces a range of the text.
type edit struct {
	begin, end int
	text       string
}

func (c Controls) apply(edits []edit) Controls {
	// From the end, so that an edit does not move the ranges of the remaining ones.
	slices.SortFunc(edits, func(a, b edit) int { return b.begin - a.begin })
	for _, e := range edits {
		c = c[:e.begin] + Controls(e.text) + c[e.end:]
	}
	return c
}

// name is the name of a key, with the range of the statement or list element that contains it.
type name struct {
	text       string
	begin, end int
}

func (n name) matches(key string) bool {
	return strings.EqualFold(strings.TrimSuffix(n.text, "."), strings.TrimSuffix(key, "."))
}

// list is the content of `keys { … }`.
type list struct {
	begin int // the position after the opening brace
	names []name
}

func hasKey(names []name, key string) bool {
	return slices.ContainsFunc(names, func(n name) bool { return n.matches(key) })
}

type foundKeys struct {
	keys  []name // of the key statements
	lists []list
}

var errStatements = errors.New("must be complete statements, each with a semicolon at its end")

// read finds the key statements, and the lists of keys in the controls statement.
func (c Controls) read() (foundKeys, error) {
	words := namedconf.Read(string(c))
	var f keyFinder
	for {
		kind, word, err := words.Next()
		if err != nil {
			return f.found, err
		}
		end := len(c) - words.Left() // the position after this token

		switch kind {
		case namedconf.Word:
			if f.depth == 0 {
				f.statement = append(f.statement, word)
			}
		case namedconf.Open:
			f.openBlock(end)
		case namedconf.Shut: // a closing brace
			if f.depth == 0 {
				return f.found, errStatements
			}
			f.depth--
			f.inList = false
		case namedconf.Semicolon:
			f.endElement(end)
		case namedconf.End:
			if f.depth != 0 || len(f.statement) > 0 {
				return f.found, errStatements
			}
			return f.found, nil
		}

		f.lastWord = word
		if kind != namedconf.Word {
			f.elementBegin = end
		}
	}
}

// keyFinder is the state of Controls.read.
type keyFinder struct {
	found          foundKeys
	statement      []string // words of the current statement, outside braces
	lastWord       string
	statementBegin int
	elementBegin   int
	depth          int
	inList         bool
}

// openBlock handles an opening brace that ends at a position.
func (f *keyFinder) openBlock(end int) {
	f.depth++
	inControls := len(f.statement) > 0 && strings.EqualFold(f.statement[0], "controls")
	f.inList = inControls && f.depth == 2 && strings.EqualFold(f.lastWord, "keys") // controls { … keys {
	if f.inList {
		f.found.lists = append(f.found.lists, list{begin: end})
	}
}

// endElement handles a semicolon that ends at a position.
func (f *keyFinder) endElement(end int) {
	if f.inList {
		l := &f.found.lists[len(f.found.lists)-1]
		l.names = append(l.names, name{f.lastWord, f.elementBegin, end})
	}
	if f.depth > 0 {
		return
	}
	if len(f.statement) == 2 && strings.EqualFold(f.statement[0], "key") {
		f.found.keys = append(f.found.keys, name{f.statement[1], f.statementBegin, end})
	}
	f.statement = nil
	f.statementBegin = end
}
