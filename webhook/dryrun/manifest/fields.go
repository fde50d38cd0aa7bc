package manifest

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// setDefault sets a field if it has no value, and reports whether it did.
func setDefault[T any](u *unstructured.Unstructured, value T, field ...string) bool {
	parent := u.Object
	last := len(field) - 1
	for _, name := range field[:last] {
		if parent[name] == nil {
			parent[name] = map[string]any{}
		}
		next, ok := parent[name].(map[string]any)
		if !ok {
			return false
		}
		parent = next
	}
	old := parent[field[last]]
	list, isList := old.([]any)
	isEmptyList := isList && len(list) == 0
	if old == nil || old == "" || isEmptyList {
		parent[field[last]] = value
		return true
	}
	return false
}

// elementsOf returns those elements of a list that are objects.
func elementsOf(u *unstructured.Unstructured, field ...string) (all []map[string]any) {
	list, _, _ := unstructured.NestedFieldNoCopy(u.Object, field...)
	values, _ := list.([]any)
	for _, element := range values {
		if object, ok := element.(map[string]any); ok {
			all = append(all, object)
		}
	}
	return all
}

// textOf returns a field, or "" if it is not a string.
func textOf(fields map[string]any, field ...string) string {
	text, _, _ := unstructured.NestedString(fields, field...)
	return text
}

// mappingOf returns a field, or nil if it is not a mapping.
func mappingOf(fields map[string]any, field ...string) map[string]any {
	value, _, _ := unstructured.NestedFieldNoCopy(fields, field...)
	mapping, _ := value.(map[string]any)
	return mapping
}

// visitTexts calls visit for each string in a value, with the key of its field. It does not enter mappings with a skipped key.
func visitTexts(key string, value any, skipped []string, visit func(key, text string)) {
	switch value := value.(type) {
	case string:
		visit(key, value)
	case []any:
		for _, element := range value {
			visitTexts(key, element, skipped, visit)
		}
	case map[string]any:
		if !slices.Contains(skipped, key) {
			for _, name := range slices.Sorted(maps.Keys(value)) {
				visitTexts(name, value[name], skipped, visit)
			}
		}
	}
}

// annotated reports whether an object has one of these annotations of external-dns, with any prefix.
func annotated(u *unstructured.Unstructured, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return annotationKey(u, name) != "" })
}

// annotationKey returns the key of an annotation with any prefix, or "". It prefers the prefixes of external-dns.
func annotationKey(u *unstructured.Unstructured, name string) (found string) {
	for key := range mappingOf(u.Object, "metadata", "annotations") {
		hasFoundPreferred := strings.HasPrefix(found, "external-dns.")
		if strings.HasSuffix(key, "/"+name) && !hasFoundPreferred {
			found = key
		}
	}
	return found
}
