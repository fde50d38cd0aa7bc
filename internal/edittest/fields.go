package edittest

import (
	"maps"
	"math/rand/v2"
	"slices"
)

// fieldEdits returns the edits of single values of an object.
func fieldEdits(setup Setup, index int, random *rand.Rand) (edits []Edit) {
	object := setup[index]
	valuesInKind := valuesByField(setup, object.Kind)
	for _, n := range nodesOf(object) {
		// add adds an edit that gives this node another value.
		add := func(operation Operation, value any) {
			edited := object
			edited.Fields = n.fieldsWith(value)
			edits = append(edits, Edit{
				Operation: operation, Object: object, Path: n.path, Field: n.field, Old: n.value, New: value,
				Steps: []Setup{setup.replacing(index, edited)},
			})
		}

		add(Remove, nil) // nil removes the node
		for _, labels := range withMisspelledKeys(n, random) {
			add(MisspellKey, labels)
		}

		if !n.isScalar() {
			continue
		}
		add(Misspell, misspelled(n.value, random))
		for _, form := range otherForms(n.value) {
			add(Respell, form)
		}
		for _, value := range valuesInKind[n.field] {
			if value != n.value {
				add(FromSibling, value)
			}
		}
	}
	return edits
}

// withMisspelledKeys returns one copy of a map of labels or annotations for each key, with that key misspelled. Other nodes have none.
func withMisspelledKeys(n node, random *rand.Rand) (variants []map[string]any) {
	labels, isMap := n.value.(map[string]any)
	if !isMap || !n.hasFreeKeys() {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		otherLabels := maps.Clone(labels)
		delete(otherLabels, key)
		variants = append(variants, withKey(otherLabels, misspelledWord(key, random), labels[key]))
	}
	return variants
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
