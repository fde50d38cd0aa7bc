package edittest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// node is a value in the fields of an object.
type node struct {
	path, field string // see Edit
	value       any
	// fieldsWith returns a copy of the object's fields in which the node has another value. nil removes the node.
	fieldsWith func(value any) any
}

// nodesOf returns all values of an object, each before those that it contains.
func nodesOf(o Object) []node {
	root := node{value: o.Fields, fieldsWith: func(fields any) any { return fields }}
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
	switch parent := n.value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(parent)) {
			field := join(n.field, key)
			if n.hasFreeKeys() {
				field = n.field + "[]"
			}
			fieldsWith := func(value any) any { return n.fieldsWith(withKey(parent, key, value)) }
			children = append(children, node{path: join(n.path, key), field: field, value: parent[key], fieldsWith: fieldsWith})
		}
	case []any:
		for i, item := range parent {
			fieldsWith := func(value any) any { return n.fieldsWith(withItem(parent, i, value)) }
			children = append(children, node{path: fmt.Sprintf("%s[%d]", n.path, i), field: n.field + "[]", value: item, fieldsWith: fieldsWith})
		}
	}
	return children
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
