package controller

import (
	"encoding/json"
	"errors"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/uuid"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/internal/edittest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// crdSchema is the part of a CRD that the simulated API server applies.
type crdSchema struct {
	Properties map[string]crdSchema
	Items      *crdSchema
	Required   []string
	Enum       []any
	Default    any
	MinItems   int
}

// crdSchemas has the schema of each kind's spec.
type crdSchemas map[string]crdSchema

func readYAML(t *testing.T, file string, into any) {
	t.Helper()
	data, err := os.ReadFile(file)
	if err := errors.Join(err, yaml.Unmarshal(data, into)); err != nil {
		t.Fatal(err)
	}
}

func readSchemas(t *testing.T) crdSchemas {
	t.Helper()
	all := crdSchemas{}
	for _, kind := range []string{"DNSServer", "DNSZone", "DNSRecord"} {
		var crd struct {
			Spec struct {
				Versions []struct {
					Schema struct{ OpenAPIV3Schema crdSchema }
				}
			}
		}
		readYAML(t, "../api/v1alpha1/dns.spokedns.io_"+strings.ToLower(kind)+"s.yaml", &crd)
		all[kind] = crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"]
	}
	return all
}

// admit sets the defaults in a value, and reports whether it is valid.
func (s crdSchema) admit(value any) bool {
	switch v := value.(type) {
	case map[string]any:
		for name, field := range s.Properties {
			if v[name] == nil && field.Default != nil {
				v[name] = field.Default
			}
			isChecked := v[name] != nil || slices.Contains(s.Required, name)
			if isChecked && !field.admit(v[name]) {
				return false
			}
		}
		return true
	case []any:
		isInvalid := func(item any) bool { return !s.Items.admit(item) }
		return len(v) >= s.MinItems && !slices.ContainsFunc(v, isInvalid)
	}
	return value != nil && (s.Enum == nil || slices.Contains(s.Enum, value))
}

// rejects reports whether the API server rejects an edit. Of the CEL rules, it knows only the immutable fields.
func (all crdSchemas) rejects(e edittest.Edit) bool {
	isInvalid := func(o edittest.Object) bool { return !all[o.Kind].admit(runtime.DeepCopyJSON(o.Fields)["spec"]) }
	return e.Field == "spec.zoneName" || e.Field == "spec.role" || slices.ContainsFunc(e.Steps[0], isInvalid)
}

// object returns an object with its defaults.
func (all crdSchemas) object(o edittest.Object) *unstructured.Unstructured {
	u := &unstructured.Unstructured{Object: runtime.DeepCopyJSON(o.Fields)}
	all[o.Kind].admit(u.Object["spec"]) // only sets the defaults; rejects checks the validity
	u.SetGroupVersionKind(v1alpha1.GroupVersion().WithKind(o.Kind))
	u.SetNamespace(o.Namespace)
	u.SetName(o.Name)
	return u
}

// apply creates and updates objects, and then prunes the others, as GitOps tools do.
func (w *editFixture) apply(next edittest.Setup) {
	before := map[string]edittest.Object{}
	for _, o := range w.applied {
		before[o.String()] = o
	}
	for _, o := range next {
		old, exists := before[o.String()]
		delete(before, o.String())
		want := w.schemas.object(o)
		switch {
		case !exists:
			want.SetUID(uuid.NewUUID())
			want.SetGeneration(1)
			want.SetCreationTimestamp(metav1.Now())
			w.create(want)
		case !reflect.DeepEqual(old, o):
			change(w.fixture, want.DeepCopy(), func(u *unstructured.Unstructured) {
				u.Object["spec"] = want.Object["spec"]
				u.SetLabels(want.GetLabels())
			})
		}
	}
	for _, o := range before {
		w.delete(w.schemas.object(o))
	}
	w.applied = next
}

// loseObjects deletes all objects without running their finalizers, and starts another controller.
func (w *editFixture) loseObjects() {
	w.process.stop()
	for _, o := range w.applied {
		change(w.fixture, w.schemas.object(o), func(u *unstructured.Unstructured) { u.SetFinalizers(nil) })
	}
	w.apply(nil)
	w.restart()
}

// complaints returns the messages of all DNSZones and DNSRecords that are Degraded or not Ready.
func (w *editFixture) complaints() string {
	var messages []string
	for _, list := range []client.ObjectList{&v1alpha1.DNSZoneList{}, &v1alpha1.DNSRecordList{}} {
		var objects struct {
			Items []struct {
				Status struct{ Conditions []metav1.Condition }
			}
		}
		// The conversion through JSON reads the conditions of both kinds in the same way.
		listErr := w.api.List(w.t.Context(), list)
		data, err := json.Marshal(list)
		if err := errors.Join(listErr, err, json.Unmarshal(data, &objects)); err != nil {
			w.t.Fatal(err)
		}
		for _, o := range objects.Items {
			for _, c := range o.Status.Conditions {
				isProblem := c.Status != metav1.ConditionTrue
				if c.Type == v1alpha1.Degraded {
					isProblem = c.Status == metav1.ConditionTrue
				}
				if isProblem {
					messages = append(messages, c.Message)
				}
			}
		}
	}
	return strings.Join(messages, "\n")
}
