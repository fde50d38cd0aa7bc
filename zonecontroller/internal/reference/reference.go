// Package reference decides whether an object has left a DNSZone because of a mistake in a selector, a label or a list of namespaces.
//
// For example, a DNSZone selects DNSServers by site=hub. There are two ways to lose a server by mistake:
//
//   - The selector is changed to site=hbu, which matches nothing. Unresolved and Explain report that.
//   - The server's label is changed to site=hbu. Misspelled reports that.
//
// To tell them apart, the caller stores the IDs of the references that were last applied completely, and passes them as applied.
package reference

import (
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/internal/spelling"
)

// Reference is a value in a field that is meant to match other objects.
type Reference struct {
	field, value string
	matches      func(metav1.Object) bool
	candidates   func(metav1.Object) []string // what value is compared with: the object's namespace, labels or label keys
}

// List contains the references to one kind of objects.
type List []Reference

// ToNamespaces returns the references in a list of namespaces.
func ToNamespaces(field string, names []string) (list List) {
	for _, name := range names {
		if name != "*" {
			list = append(list, newReference(field, name, namespaceOf))
		}
	}
	return list
}

// InSelector returns a reference for each label that a selector requests, and one for the whole selector.
func InSelector(field string, s metav1.LabelSelector) (list List) {
	for _, label := range pairs(s.MatchLabels) {
		list = append(list, newReference(field, label, labelsOf))
	}
	for _, e := range s.MatchExpressions {
		switch e.Operator {
		case metav1.LabelSelectorOpExists:
			list = append(list, newReference(field, e.Key, keysOf))
		case metav1.LabelSelectorOpIn:
			for _, value := range e.Values {
				list = append(list, newReference(field, e.Key+"="+value, labelsOf))
			}
		}
	}
	selector, err := metav1.LabelSelectorAsSelector(&s)
	if err != nil {
		return list // an invalid selector gets no reference as a whole
	}
	matches := func(o metav1.Object) bool { return selector.Matches(labels.Set(o.GetLabels())) }
	noCandidates := func(metav1.Object) []string { return nil }
	return append(list, Reference{field, selector.String(), matches, noCandidates})
}

func newReference(field, value string, candidates func(metav1.Object) []string) Reference {
	matches := func(o metav1.Object) bool { return slices.Contains(candidates(o), value) }
	return Reference{field, value, matches, candidates}
}

func namespaceOf(o metav1.Object) []string { return []string{o.GetNamespace()} }

func keysOf(o metav1.Object) []string { return slices.Sorted(maps.Keys(o.GetLabels())) }

func labelsOf(o metav1.Object) []string { return pairs(o.GetLabels()) }

func pairs(set map[string]string) (all []string) {
	for _, key := range slices.Sorted(maps.Keys(set)) {
		all = append(all, key+"="+set[key])
	}
	return all
}

func (r Reference) id() string { return r.field + " " + r.value }

// IDs returns the references in the form in which they are stored.
func (l List) IDs() (ids []string) {
	for _, r := range l {
		ids = append(ids, r.id())
	}
	return slices.Compact(ids)
}

// Unresolved returns the new references that match no object. An applied reference without a match is no mistake, but merely unused.
func (l List) Unresolved(applied []string, objects []metav1.Object) List {
	return slices.DeleteFunc(slices.Clone(l), func(r Reference) bool {
		return slices.Contains(applied, r.id()) || slices.ContainsFunc(objects, r.matches)
	})
}

// Resembling returns the references that are a typing error for a value of an object.
func (l List) Resembling(o metav1.Object) List {
	return slices.DeleteFunc(slices.Clone(l), func(r Reference) bool {
		return !slices.ContainsFunc(r.candidates(o), func(meant string) bool { return spelling.IsTypoOfLabel(r.value, meant) })
	})
}

// Explain describes the first reference in a result of Unresolved, and suggests the closest value of the object that has left the zone.
// It returns "" for an empty list.
func (l List) Explain(kind string, left metav1.Object) string {
	if len(l) == 0 {
		return ""
	}
	r := l[0]
	hint := ""
	if nearest := spelling.Nearest(r.value, r.candidates(left)); nearest != "" {
		hint = " (did you mean " + nearest + "?)"
	}
	return fmt.Sprintf("%s: %q matches no %s%s; correct the value, or, if the removal is intended, use existing values or delete the %s",
		r.field, r.value, kind, hint, kind)
}

// Misspelled describes a label of an object that has left, if it is a typing error for an applied reference. Otherwise it returns "".
func (l List) Misspelled(applied []string, left metav1.Object) string {
	for _, r := range l {
		if !slices.Contains(applied, r.id()) || r.matches(left) {
			continue
		}
		for _, label := range r.candidates(left) {
			isRequested := slices.ContainsFunc(l, func(other Reference) bool { return other.value == label })
			if !isRequested && spelling.IsTypoOfLabel(label, r.value) {
				return fmt.Sprintf("%s does not match the label %q of %s/%s (did you mean %s?); correct the label, or remove it if the removal "+
					"is intended", r.field, label, left.GetNamespace(), left.GetName(), r.value)
			}
		}
	}
	return ""
}
