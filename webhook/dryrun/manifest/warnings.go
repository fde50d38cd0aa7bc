package manifest

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/json"

	"github.com/spokedns/spokedns/internal/spelling"
)

// addWarning adds a warning about an object that is used anyway. If there is the same warning about another object of this kind, it only
// counts the object.
func (r *reader) addWarning(pos position, ref Ref, what string) *Problem {
	what = ": " + what
	for i := range r.objects.Warnings {
		if w := &r.objects.Warnings[i]; strings.HasPrefix(w.What, ref.Kind+" ") && strings.HasSuffix(w.What, what) {
			w.More++
			return w
		}
	}
	r.objects.Warnings = append(r.objects.Warnings, Problem{File: pos.file, Line: pos.line, What: ref.String() + what})
	return &r.objects.Warnings[len(r.objects.Warnings)-1]
}

// warnings returns why an object publishes less than its author may expect.
func warnings(scheme *runtime.Scheme, gvk schema.GroupVersionKind, text []byte) (all []string) {
	if !scheme.Recognizes(gvk) {
		return unknownKind(scheme, gvk)
	}
	typed, err := scheme.New(gvk)
	if err != nil {
		return nil
	}
	unknown, _ := json.UnmarshalStrict(text, typed, json.DisallowUnknownFields) // validate has already rejected invalid objects
	for _, field := range unknown {
		all = append(all, field.Error()+": it is ignored")
	}
	return all
}

// unknownKind returns a warning about a misspelt kind, or a kind that external-dns only reads from another API group. The kind may also be
// from a later version of the group than the linked one.
func unknownKind(scheme *runtime.Scheme, gvk schema.GroupVersionKind) (all []string) {
	var others []string
	for _, known := range knownGroups() {
		hasKind := slices.Contains(known.kinds, gvk.Kind)
		switch {
		case known.group == gvk.Group && hasKind:
			return nil
		case known.group == gvk.Group && scheme.IsVersionRegistered(gvk.GroupVersion()):
			return []string{fmt.Sprintf("kind: %q is unknown in %s: must be %s, or another kind that publishes nothing",
				gvk.Kind, gvk.GroupVersion(), strings.Join(known.kinds, ", "))}
		case hasKind:
			others = append(others, schema.GroupVersion{Group: known.group, Version: known.versions[0]}.String())
		}
	}
	if others == nil || !slices.Contains([]string{"Ingress", "DNSEndpoint"}, gvk.Kind) { // many groups have a Service, Node or Gateway
		return nil
	}
	return []string{fmt.Sprintf("publishes nothing: external-dns reads the %s of %s alone, not of %s",
		gvk.Kind, strings.Join(others, " or "), gvk.GroupVersion())}
}

// isRejected reports whether every cluster rejects an object with this warning. Other kinds than Ingress may have got new fields.
func isRejected(gvk schema.GroupVersionKind, warning string) bool {
	if gvk.Kind == "Ingress" && strings.HasPrefix(warning, `unknown field "spec.`) {
		return true
	}
	for _, known := range knownGroups() {
		if spelling.IsTypo(gvk.Group, known.group) {
			return true
		}
		if gvk.Group == known.group && isMisspeltKind(gvk.Kind, known.kinds) {
			return true
		}
	}
	return false
}

func isMisspeltKind(kind string, known []string) bool {
	isMeant := func(other string) bool { return spelling.IsTypo(kind, other) }
	return slices.ContainsFunc(known, isMeant) && !slices.Contains(known, kind)
}
