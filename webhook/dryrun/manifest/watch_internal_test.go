package manifest

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"pgregory.net/rapid"
)

// TestListAndWatchAreConsistent checks that a list and all later changes result in the current list.
func TestListAndWatchAreConsistent(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		labelled, _ := labels.Parse("tier=front")
		services := schema.GroupVersionKind{Version: "v1", Kind: "Service"}
		selected := selection{GroupVersionKind: services, fields: fields.Everything(), labels: labelled}
		list := func(s *state) map[string]any {
			all := map[string]any{}
			for _, object := range s.list(selected) {
				all[(&unstructured.Unstructured{Object: object}).GetName()] = object
			}
			return all
		}
		drawObjects := func() *Objects {
			const absent = ""
			o := None()
			for name := range 4 {
				if tier := rapid.SampledFrom([]string{absent, "front", "back"}).Draw(t, "tier"); tier != absent {
					u := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "Service"}}
					u.SetName(fmt.Sprint("s", name))
					u.SetLabels(map[string]string{"tier": tier})
					o.add(u)
				}
			}
			return o
		}

		empty := &state{Objects: &Objects{}}
		states := []*state{empty.successor(drawObjects())}
		for range rapid.IntRange(1, 6).Draw(t, "changes") {
			if next := states[len(states)-1].successor(drawObjects()); next != nil {
				states = append(states, next)
			}
		}

		last := states[len(states)-1]
		for _, s := range states {
			objects := list(s)
			last.writeChanges(s.version, selected, func(event string, object map[string]any) {
				name := (&unstructured.Unstructured{Object: object}).GetName()
				objects[name] = object
				if event == "DELETED" {
					delete(objects, name)
				}
			})
			if diff := cmp.Diff(list(last), objects); diff != "" {
				t.Fatalf("from version %d to %d: %s", s.version, last.version, diff)
			}
		}
	})
}
