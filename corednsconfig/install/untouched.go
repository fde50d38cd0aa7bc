package install

import (
	"reflect"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// isUntouched reports whether an object certainly is as its manifest specifies. A program that adds or changes a field becomes one of the
// object's managers, but a program that only removes one does not.
func isUntouched(existing, specified *unstructured.Unstructured) bool {
	isOther := func(e metav1.ManagedFieldsEntry) bool { return e.Manager != manager && e.Subresource != "status" }
	return !slices.ContainsFunc(existing.GetManagedFields(), isOther) && contains(existing.Object, specified.Object)
}

// contains reports whether a value has all specified fields. It can have more, because the API server adds defaults.
func contains(existing, specified any) bool {
	switch want := specified.(type) {
	case map[string]any:
		have, isMap := existing.(map[string]any)
		for key, value := range want {
			if !contains(have[key], value) {
				return false
			}
		}
		return isMap
	case []any:
		have, _ := existing.([]any)
		return slices.EqualFunc(have, want, contains)
	case float64:
		if integer, isInteger := existing.(int64); isInteger {
			return float64(integer) == want
		}
	}
	return reflect.DeepEqual(existing, specified)
}
