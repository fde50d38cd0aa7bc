package pod

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// checkManualChanges reports the objects that no longer follow from the values of the release alone.
func (in *inspection) checkManualChanges(ctx context.Context) {
	for _, r := range []struct{ group, resource string }{
		{"/api/v1", "configmaps"},
		{"/api/v1", "services"},
		{"/apis/apps/v1", "deployments"},
		{"/apis/apps/v1", "statefulsets"},
		{"/apis/networking.k8s.io/v1", "networkpolicies"},
	} {
		for _, o := range ofRelease[metav1.PartialObjectMetadata](ctx, in, r.group, r.resource) {
			in.addManualChange(r.resource, &o.ObjectMeta)
		}
	}
}

func (in *inspection) addManualChange(resource string, o *metav1.ObjectMeta) {
	if fields := manualFields(o.ManagedFields); len(fields) > 0 {
		in.add("release", Problem{
			Severity: Suspicious, Message: fmt.Sprintf("%s/%s was edited with kubectl: %.200s", resource, o.Name, strings.Join(fields, ", ")),
			Fix: "unless that was undone, undo it, or move it into the values. " + in.diffAdvice(),
		})
	}
}

func (p *Pod) diffAdvice() string {
	return fmt.Sprintf("`helm -n %s get manifest %s | kubectl -n %[1]s diff -f -` shows what was changed or deleted", p.Namespace, p.release())
}

func (p *Pod) restoreAdvice() string {
	return p.diffAdvice() + ". helm upgrade restores that; after an edit with kubectl, Helm 4 needs --force-conflicts"
}

// manualFields returns the paths of the fields that a person has set last, except for metadata and the number of replicas.
func manualFields(entries []metav1.ManagedFieldsEntry) (paths []string) {
	for _, entry := range entries {
		isManual := slices.Contains([]string{"kubectl-edit", "kubectl-patch", "kubectl-replace", "kubectl-set"}, entry.Manager)
		if !isManual || entry.Subresource != "" {
			continue
		}
		fields := fieldsOf(entry)
		delete(fields, "f:metadata")
		// If a server-side apply, such as that of Helm, also owns a field, it has set the same value. So the field does not differ.
		for _, other := range entries {
			if other.Operation == metav1.ManagedFieldsOperationApply {
				fields.remove(fieldsOf(other))
			}
		}
		paths = append(paths, fields.paths("")...)
	}
	return slices.Compact(slices.DeleteFunc(paths, func(path string) bool { return path == "" || path == ".spec.replicas" }))
}

// fieldSet is the format FieldsV1 of managedFields, a tree such as {"f:spec": {"f:ports": {"k:{…}": {".": {}, "f:port": {}}}}}.
// A key is "f:" and the name of a field, "." for the parent itself, or else identifies an item of a list.
type fieldSet map[string]fieldSet

func fieldsOf(entry metav1.ManagedFieldsEntry) (fields fieldSet) {
	text, err := json.Marshal(entry.FieldsV1)
	if err != nil || json.Unmarshal(text, &fields) != nil {
		return nil
	}
	return fields
}

// remove deletes the leaves that others has too, and the branches that become empty.
func (s fieldSet) remove(others fieldSet) {
	for key, below := range others {
		s[key].remove(below)
		if len(s[key]) == 0 {
			delete(s, key)
		}
	}
}

// paths returns the path of each leaf, such as .spec.ports.port. An empty set has only the path parent.
func (s fieldSet) paths(parent string) (all []string) {
	if len(s) == 0 {
		return []string{parent}
	}
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if name, isField := strings.CutPrefix(key, "f:"); isField {
			all = append(all, s[key].paths(parent+"."+name)...)
		} else if key != "." { // an item of a list
			all = append(all, s[key].paths(parent)...)
		}
	}
	return all
}
