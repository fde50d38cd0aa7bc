package edittest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// node is a value in the fields of an object.
type node struct {
	path  string // such as spec.upstreams[1]
	field string // the path without indexes and keys of labels, such as spec.upstreams[]
	value any
	// fieldsWith returns a copy of the object's fields in which the node has another value. nil removes the node.
	fieldsWith func(value any) map[string]any
}

// nodesOf returns all values of an object, each before those that it contains.
func nodesOf(o Object) []node {
	root := node{value: o.Fields, fieldsWith: func(fields any) map[string]any { return fields.(map[string]any) }}
	return root.descendants()
}

func (n node) descendants() (all []node) {
	for _, child := range n.children() {
		all = append(all, child)
		all = append(all, child.descendants()...)
	}
	return all
}

func (n node) children() (children []node) {
	switch container := n.value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(container)) {
			children = append(children, n.entry(container, key))
		}
	case []any:
		for i := range container {
			children = append(children, n.item(container, i))
		}
	}
	return children
}

// entry returns the child of a map node. To change it, n is replaced by a changed copy of the map, and so on up to the root.
func (n node) entry(entries map[string]any, key string) node {
	field := join(n.field, key)
	if n.hasFreeKeys() {
		field = n.field + "[]"
	}
	return node{
		path:       join(n.path, key),
		field:      field,
		value:      entries[key],
		fieldsWith: func(value any) map[string]any { return n.fieldsWith(withKey(entries, key, value)) },
	}
}

// item is like entry, for a list node.
func (n node) item(list []any, index int) node {
	return node{
		path:       fmt.Sprintf("%s[%d]", n.path, index),
		field:      n.field + "[]",
		value:      list[index],
		fieldsWith: func(value any) map[string]any { return n.fieldsWith(withItem(list, index, value)) },
	}
}

// hasFreeKeys reports whether users choose the keys of the node. Other misspelled keys are rejected as unknown fields.
func (n node) hasFreeKeys() bool {
	field := strings.ToLower(n.field)
	return strings.HasSuffix(field, "labels") || strings.HasSuffix(field, "annotations")
}

func (n node) isScalar() bool {
	switch n.value.(type) {
	case map[string]any, []any:
		return false
	}
	return true
}

func join(path, key string) string { return strings.TrimPrefix(path+"."+key, ".") }

func withKey(fields map[string]any, key string, value any) map[string]any {
	changed := maps.Clone(fields)
	changed[key] = value
	if value == nil {
		delete(changed, key)
	}
	return changed
}

func withItem(list []any, index int, value any) []any {
	changed := slices.Clone(list)
	if value == nil {
		return slices.Delete(changed, index, index+1)
	}
	changed[index] = value
	return changed
}
