package edittest

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
)

// Unedited returns the fields of a schema that no object of a kind has, and for which Generate therefore returns no edit. The schema is
// the Go type of the value at root, such as "spec". Tests compare the result with a list, so that a new field must join their setup.
func Unedited(setup Setup, kind, root string, schema reflect.Type) []string {
	used := usedFields{}
	for _, o := range setup {
		if o.Kind != kind {
			continue
		}
		for _, n := range nodesOf(o) {
			used[n.field] = n
		}
	}
	return slices.Sorted(slices.Values(used.missingBelow(root, schema)))
}

// usedFields has an example of each field that an object sets, by a path such as spec.upstreams[].
type usedFields map[string]node

// missingBelow returns the unused fields inside the value at a path, whose Go type is schema.
func (used usedFields) missingBelow(path string, schema reflect.Type) (missing []string) {
	if example, isUsed := used[path]; isUsed && example.isScalar() {
		return nil // even if its Go type has fields: metav1.Duration is a struct, but is written as "1h"
	}
	switch schema.Kind() {
	case reflect.Pointer:
		return used.missingBelow(path, schema.Elem())
	case reflect.Slice:
		return used.missingBelow(path+"[]", schema.Elem())
	case reflect.Struct:
		for field := range schema.Fields() {
			missing = append(missing, used.missingOfField(path, field)...)
		}
	}
	return missing
}

// missingOfField returns the field itself if it is unused, and otherwise the unused fields inside it.
func (used usedFields) missingOfField(structPath string, field reflect.StructField) []string {
	tag := cmp.Or(field.Tag.Get("json"), field.Tag.Get("yaml"))
	name, options, _ := strings.Cut(tag, ",")
	if options == "inline" {
		return used.missingBelow(structPath, field.Type)
	}
	if name == "" || name == "-" {
		return nil
	}

	path := join(structPath, name)
	if _, isUsed := used[path]; !isUsed {
		return []string{path}
	}
	return used.missingBelow(path, field.Type)
}
