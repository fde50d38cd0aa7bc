package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/spelling"
)

// Aliases and merge keys in YAML can refer to themselves, so these limits are necessary.
const (
	maxAliases = 32
	maxMerges  = 200
)

// decoder decodes a YAML tree into Go values. Unlike the YAML library's decoder, it does not stop at the first mistake, and stores the
// position of each field.
type decoder struct {
	kinds    Kinds
	anchors  map[string]ast.Node
	merges   int                        // mappings merged so far
	places   map[string]*token.Position // position of each field, by path
	failures []decodeFailure
	meant    []string // fields whose names were probably misspelt, and which are therefore not reported as missing
}

// shortForm is a setting that can be written as one word instead of a mapping or list, such as "share: true".
type shortForm interface{ SetWord(text string) error }

// value decodes node, the value of the field at path, into dst.
func (d *decoder) value(path string, node ast.Node, dst reflect.Value) {
	node = d.resolveOrFail(path, node)
	if node == nil || node.Type() == ast.NullType {
		return // a key without a value, such as "rules:", is the same as no key
	}
	if withShortForm, has := dst.Addr().Interface().(shortForm); has && isScalar(node) {
		if err := withShortForm.SetWord(text(node)); err != nil {
			d.fail(startOf(node), path, text(node), err.Error())
		}
		return
	}
	switch t := dst.Type(); {
	case t == reflect.TypeFor[Section]():
		d.section(path, node, dst.Addr().Interface().(*Section))
	case setting.IsText(t):
		d.scalar(path, node, dst)
	case t.Kind() == reflect.Pointer:
		fresh := reflect.New(t.Elem())
		setting.Defaults(fresh.Interface())
		d.value(path, node, fresh.Elem())
		dst.Set(fresh)
	case t.Kind() == reflect.Struct:
		d.mapping(path, node, dst)
	case t.Kind() == reflect.Slice:
		d.sequence(path, node, dst)
	case t.Kind() == reflect.Map:
		d.dictionary(path, node, dst)
	default:
		d.scalar(path, node, dst)
	}
}

// mapping decodes a YAML mapping into a struct. Each key must be one of its settings.
func (d *decoder) mapping(path string, node ast.Node, dst reflect.Value) {
	fields := Fields(dst.Type())
	for _, e := range d.entries(path, node) {
		i := slices.IndexFunc(fields, func(f Field) bool { return f.Name == e.key })
		if i < 0 {
			names := fieldNames(fields)
			d.fail(e.pos, join(path, secret.Shown("", e.key)), "", "unknown setting"+spelling.Suggest(e.key, names))
			d.meant = append(d.meant, join(path, spelling.Nearest(e.key, names)))
			continue
		}
		fieldPath := join(path, e.key)
		d.storePosition(fieldPath, e)
		d.value(fieldPath, e.value, dst.FieldByIndex(fields[i].Index))
	}
}

// dictionary decodes a YAML mapping with any keys into a map.
func (d *decoder) dictionary(path string, node ast.Node, dst reflect.Value) {
	t := dst.Type()
	if dst.IsNil() {
		dst.Set(reflect.MakeMap(t))
	}
	for _, e := range d.entries(path, node) {
		v := reflect.New(t.Elem()).Elem()
		setting.Defaults(v.Addr().Interface())
		fieldPath := join(path, e.key)
		d.storePosition(fieldPath, e)
		d.value(fieldPath, e.value, v)
		dst.SetMapIndex(reflect.ValueOf(e.key).Convert(t.Key()), v)
	}
}

func (d *decoder) sequence(path string, node ast.Node, dst reflect.Value) {
	seq, ok := node.(*ast.SequenceNode)
	if !ok {
		value := ""
		if takesText(dst.Type()) { // text in the place of structs may be a secret
			value = text(node)
		}
		d.fail(node.GetToken().Position, path, value, "must be a list, like [a, b]")
		return
	}

	out := reflect.MakeSlice(dst.Type(), len(seq.Values), len(seq.Values))
	for i, item := range seq.Values {
		fieldPath := fmt.Sprintf("%s[%d]", path, i)
		d.places[fieldPath] = startOf(item)
		setting.Defaults(out.Index(i).Addr().Interface())
		item = d.resolveOrFail(fieldPath, item)
		if item == nil {
			continue
		}
		if item.Type() == ast.NullType {
			d.fail(d.places[fieldPath], fieldPath, "", "is empty: give it a value or remove it")
			continue
		}
		d.value(fieldPath, item, out.Index(i))
	}
	dst.Set(out)
}

// takesText reports whether the values of type t, or the elements of a list or mapping of type t, are text and not structs.
func takesText(t reflect.Type) bool {
	if setting.IsText(t) {
		return true
	}
	if t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		return takesText(t.Elem())
	}
	return t.Kind() != reflect.Struct
}

// section decodes the settings of a backend: a mapping whose only key is the kind.
func (d *decoder) section(path string, node ast.Node, dst *Section) {
	entries := d.entries(path, node)
	if len(entries) != 1 {
		if _, isMap := node.(ast.MapNode); isMap { // otherwise entries has reported the mistake
			d.fail(startOf(node), path, "", "must have exactly one kind of backend: "+d.kinds.String())
		}
		return
	}
	e := entries[0]
	fieldPath := join(path, e.key)
	d.storePosition(fieldPath, e)
	settings, err := d.kinds.New(e.key)
	if err != nil {
		d.fail(e.pos, fieldPath, "", err.Error())
		return
	}
	d.value(fieldPath, e.value, reflect.ValueOf(settings).Elem())
	*dst = Section{Kind: e.key, Settings: settings}
}

// entry is one key of a mapping with its value.
type entry struct {
	key   string
	pos   *token.Position // of the key
	value ast.Node
}

// entries returns the keys and values of a mapping in order, including those from merge keys ("<<"). The mapping's own keys have priority.
func (d *decoder) entries(path string, node ast.Node) []entry {
	m, ok := node.(ast.MapNode)
	if !ok {
		d.fail(startOf(node), path, "", "must be a mapping, like {key: value}")
		return nil
	}
	var own, inherited []entry
	for it := m.MapRange(); it.Next(); {
		if it.Key().IsMergeKey() {
			inherited = append(inherited, d.mergedEntries(path, it.Value())...)
			continue
		}
		e := entry{text(it.Key()), it.Key().GetToken().Position, it.Value()}
		if isOwnerID(path, e.key) {
			e.key = "txtOwnerID"
			if hasKey(own, e.key) {
				d.fail(e.pos, join(path, e.key), "", "is also set as txtOwnerId; remove one of them")
			}
		}
		own = append(own, e)
	}

	all := own
	for _, e := range inherited {
		if !hasKey(all, e.key) {
			all = append(all, e)
		}
	}
	return all
}

func hasKey(entries []entry, key string) bool {
	return slices.ContainsFunc(entries, func(e entry) bool { return e.key == key })
}

// isOwnerID reports whether a key is externalDNS.txtOwnerID, which may also be written as in the chart: txtOwnerId.
func isOwnerID(path, key string) bool {
	isEitherSpelling := key == "txtOwnerID" || key == "txtOwnerId"
	return path == "externalDNS" && isEitherSpelling
}

// mergedEntries returns the entries of the mappings in the value of a merge key. When the file reaches maxMerges, it reports one mistake,
// and ignores all further merges.
func (d *decoder) mergedEntries(path string, value ast.Node) (merged []entry) {
	for _, parent := range d.parents(path, value) {
		d.merges++
		switch {
		case d.merges < maxMerges:
			merged = append(merged, d.entries(path, parent)...)
		case d.merges == maxMerges:
			d.fail(startOf(value), path, "", "merges too much, or itself; write the keys out")
		}
	}
	return merged
}

// parents returns the mappings to which a merge key refers.
func (d *decoder) parents(path string, node ast.Node) []ast.Node {
	node = d.resolveOrFail(path, node)
	if node == nil {
		return nil
	}
	seq, ok := node.(*ast.SequenceNode)
	if !ok {
		return []ast.Node{node}
	}
	out := make([]ast.Node, 0, len(seq.Values))
	for _, v := range seq.Values {
		v = d.resolveOrFail(path, v)
		if v != nil {
			out = append(out, v)
		}
	}
	return out
}

// resolveOrFail resolves the value of the field at path, and reports an alias without an anchor.
func (d *decoder) resolveOrFail(path string, node ast.Node) ast.Node {
	resolved := d.resolve(node)
	if alias, ok := node.(*ast.AliasNode); ok && resolved == nil {
		d.fail(startOf(node), path, "*"+alias.Value.GetToken().Value,
			"a star at the beginning refers to an anchor, and the file has none of that name; put the value in quotes")
	}
	return resolved
}

// resolve returns the value behind anchors, aliases and tags, or nil if there is none.
func (d *decoder) resolve(node ast.Node) ast.Node {
	for range maxAliases {
		switch n := node.(type) {
		case *ast.AnchorNode:
			node = n.Value
		case *ast.TagNode:
			node = n.Value
		case *ast.AliasNode:
			node = d.anchors[n.Value.GetToken().Value]
		default:
			return node
		}
	}
	return nil
}

// Visit implements ast.Visitor. It collects the anchors of the file.
func (d *decoder) Visit(node ast.Node) ast.Visitor {
	if a, ok := node.(*ast.AnchorNode); ok {
		d.anchors[a.Name.GetToken().Value] = a.Value
	}
	return d
}

// storePosition stores the position of the field at path: where the value begins if it is a scalar, otherwise where the key begins.
func (d *decoder) storePosition(path string, e entry) {
	d.places[path] = e.pos
	if s, ok := e.value.(ast.ScalarNode); ok && s.Type() != ast.NullType {
		d.places[path] = startOf(s)
	}
}

func (d *decoder) fail(pos *token.Position, path, value, want string) {
	d.failures = append(d.failures, decodeFailure{pos, path, value, want})
}

func join(path, key string) string { return strings.TrimPrefix(path+"."+key, ".") }

// scalar decodes a single value, which is not a list or mapping.
func (d *decoder) scalar(path string, node ast.Node, dst reflect.Value) {
	if !isScalar(node) {
		d.fail(startOf(node), path, "", "must be a single value, not a list or mapping")
		return
	}
	if duration, isDuration := reflect.TypeAssert[*time.Duration](dst.Addr()); isDuration && strings.HasSuffix(strings.ToLower(path), "ttl") {
		dst = reflect.ValueOf((*TTL)(duration)).Elem() // zone files and annotations have TTLs in seconds
	}
	if err := setting.SetText(dst, text(node)); err != nil {
		d.fail(startOf(node), path, text(node), err.Error())
	}
}

func isScalar(node ast.Node) bool {
	_, ok := node.(ast.ScalarNode)
	return ok
}

// text returns the value of a scalar without quotes. It returns "" for lists and mappings.
func text(node ast.Node) string {
	switch n := node.(type) {
	case *ast.StringNode:
		return n.Value
	case *ast.LiteralNode:
		return n.Value.Value
	case ast.ScalarNode:
		return n.GetToken().Value
	}
	return ""
}

// startOf returns the position of a node in the file.
func startOf(node ast.Node) *token.Position {
	if node == nil || node.GetToken() == nil {
		return &token.Position{Line: 1, Column: 1}
	}
	return node.GetToken().Position
}
