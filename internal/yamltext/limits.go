package yamltext

import (
	"cmp"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
	yamlv3 "go.yaml.in/yaml/v3"
)

const (
	maxKeyLength = 1024 // as in the specification of YAML
	maxKeys      = 10_000
	maxPaths     = 64 << 20 // bytes in the paths of all values together
	indexLength  = len("[1000]")
)

// level is a bracket, or an entry of a list or mapping. It ends where another one with the same or a lower rank begins.
type level struct{ rank, pathLength, number int }

// checkNesting refuses tokens for which the parser would store too many bytes of paths, or copy too many keys.
func checkNesting(tokens token.Tokens, maxPathBytes int) error {
	open := []level{{}}
	begin := func(rank, addedLength int) (number int) {
		for ; len(open) > 1 && open[len(open)-1].rank >= rank; open = open[:len(open)-1] {
			if ended := open[len(open)-1]; ended.rank == rank {
				number = ended.number
			}
		}
		open = append(open, level{rank, open[len(open)-1].pathLength + addedLength, number + 1})
		return number + 1
	}
	const inBrackets = 4 * maxSize // columns have no meaning there, so the ranks begin above those of all columns
	brackets, pathBytes := 0, 0
	for _, t := range tokens {
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			brackets++
			begin(inBrackets+2*brackets, indexLength)
		case token.SequenceEndType, token.MappingEndType:
			brackets = max(0, brackets-1)
		case token.SequenceEntryType: // a dash is inside a key of the same column
			begin(2*t.Position.Column+1, indexLength)
		case token.MappingValueType:
			key, column := keyBefore(t)
			rank := 2 * column
			if brackets > 0 {
				rank = inBrackets + 2*brackets + 1
			}
			if begin(rank, len(key)+len(".")) > maxKeys || len(key) > maxKeyLength {
				return &TooComplex{t.Position.Line, "a mapping must have at most 10,000 keys, and a key at most 1,024 bytes"}
			}
		}
		if pathBytes += open[len(open)-1].pathLength; pathBytes > maxPathBytes {
			return &TooComplex{t.Position.Line, "there must be fewer lists and mappings within each other, or shorter keys above them"}
		}
	}
	return nil
}

// keyBefore returns the key of a colon, and the column where it begins with its anchor or tag.
func keyBefore(colon *token.Token) (key string, column int) {
	column = colon.Position.Column
	for t := colon.Prev; t != nil && t.Position.Line == colon.Position.Line; t = t.Prev {
		if t.Indicator == token.BlockStructureIndicator || t.Indicator == token.FlowCollectionIndicator {
			break
		}
		column = t.Position.Column
	}
	if colon.Prev != nil {
		key = colon.Prev.Value
	}
	return key, column
}

// checkAliases lets yaml/v3 expand the aliases of a file, because that library limits them. It gets the outline of the file and not
// the text, since it refuses some texts that the other parser reads or explains better, such as an unquoted *.shop.
func checkAliases(file *ast.File) error {
	root := &yamlv3.Node{Kind: yamlv3.SequenceNode}
	all := outline{root, map[string]*yamlv3.Node{}, new(int)}
	for _, document := range file.Docs {
		ast.Walk(all, document)
	}
	type lists []lists
	if *all.aliasLine > 0 && root.Decode(new(lists)) != nil {
		return &TooComplex{*all.aliasLine, "the aliases (*name) from here on must repeat fewer values"}
	}
	return nil
}

// outline copies a syntax tree as lists within lists, with its aliases.
type outline struct {
	parent    *yamlv3.Node
	anchors   map[string]*yamlv3.Node
	aliasLine *int // of the first alias that has an anchor
}

// Visit implements ast.Visitor.
func (o outline) Visit(node ast.Node) ast.Visitor {
	copied := &yamlv3.Node{Kind: yamlv3.SequenceNode}
	o.parent.Content = append(o.parent.Content, copied)
	o.parent = copied
	switch n := node.(type) {
	case *ast.AnchorNode: // it is only known after its value, so that the outline has no cycles
		ast.Walk(o, n.Value)
		o.anchors[n.Name.GetToken().Value] = copied
		return nil
	case *ast.AliasNode:
		if anchored := o.anchors[n.Value.GetToken().Value]; anchored != nil {
			copied.Kind, copied.Alias = yamlv3.AliasNode, anchored
			*o.aliasLine = cmp.Or(*o.aliasLine, n.GetToken().Position.Line)
		}
		return nil
	}
	return o
}
