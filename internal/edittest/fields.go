package edittest

import (
	"maps"
	"math/rand/v2"
	"slices"
)

// fieldEdits returns the edits of single values of an object.
func fieldEdits(setup Setup, index int, random *rand.Rand) (edits []Edit) {
	object := setup[index]
	siblings := valuesByField(setup, object.Kind)
	for _, n := range nodesOf(object) {
		add := func(operation Operation, value any) {
			edited := object
			edited.Fields, _ = n.fieldsWith(value).(map[string]any)
			edits = append(edits, Edit{
				Operation: operation, Object: object, Path: n.path, Field: n.field, Old: n.value, New: value,
				Steps: []Setup{setup.replacing(index, edited)},
			})
		}

		add(Remove, nil)
		if labels, isMap := n.value.(map[string]any); isMap && n.hasFreeKeys() {
			for _, key := range slices.Sorted(maps.Keys(labels)) {
				otherLabels := withKey(labels, key, nil) // nil removes the key
				add(MisspellKey, withKey(otherLabels, misspelledWord(key, random), labels[key]))
			}
		}

		if !n.isScalar() {
			continue
		}
		add(Misspell, misspelled(n.value, random))
		for _, form := range otherForms(n.value) {
			add(Respell, form)
		}
		for _, value := range siblings[n.field] {
			if value != n.value {
				add(FromSibling, value)
			}
		}
	}
	return edits
}

// valuesByField returns the different scalar values in the objects of a kind.
func valuesByField(setup Setup, kind string) map[string][]any {
	values := map[string][]any{}
	for _, o := range setup {
		for _, n := range nodesOf(o) {
			if o.Kind == kind && n.isScalar() && !slices.Contains(values[n.field], n.value) {
				values[n.field] = append(values[n.field], n.value)
			}
		}
	}
	return values
}
