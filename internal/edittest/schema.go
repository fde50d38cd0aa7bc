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
	isScalar := map[string]bool{} // has an entry for each field that an object sets
	for _, o := range setup {
		for _, n := range nodesOf(o) {
			if o.Kind == kind {
				isScalar[n.field] = n.isScalar()
			}
		}
	}
	return slices.Sorted(slices.Values(missingFields(isScalar, root, schema)))
}

func missingFields(isScalar map[string]bool, path string, schema reflect.Type) (missing []string) {
	switch {
	case isScalar[path]: // a struct can be written as one value, like a duration
		return nil
	case schema.Kind() == reflect.Pointer:
		return missingFields(isScalar, path, schema.Elem())
	case schema.Kind() == reflect.Slice:
		return missingFields(isScalar, path+"[]", schema.Elem())
	case schema.Kind() != reflect.Struct:
		return nil
	}

	for field := range schema.Fields() {
		name, options, _ := strings.Cut(cmp.Or(field.Tag.Get("json"), field.Tag.Get("yaml")), ",")
		_, isSet := isScalar[join(path, name)]
		switch {
		case options == "inline":
			missing = append(missing, missingFields(isScalar, path, field.Type)...)
		case name == "" || name == "-":
			continue
		case isSet:
			missing = append(missing, missingFields(isScalar, join(path, name), field.Type)...)
		default:
			missing = append(missing, join(path, name))
		}
	}
	return missing
}
