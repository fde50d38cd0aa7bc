package gitops_test

import (
	"errors"
	"io"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

type object = *unstructured.Unstructured

// parse returns the objects of a manifest.
func parse(manifest string) (objects []object, err error) {
	const bufferSize = 4096
	decoder := yaml.NewYAMLOrJSONDecoder(strings.NewReader(manifest), bufferSize)
	for {
		u := &unstructured.Unstructured{}
		switch err := decoder.Decode(&u.Object); {
		case errors.Is(err, io.EOF):
			return objects, nil
		case err != nil:
			return nil, err
		case len(u.Object) > 0:
			objects = append(objects, u)
		}
	}
}

func idOf(u object) string { return u.GetKind() + " " + u.GetNamespace() + "/" + u.GetName() }

// where returns the objects for which a condition holds.
func where(objects []object, holds func(object) bool) (found []object) {
	for _, u := range objects {
		if holds(u) {
			found = append(found, u)
		}
	}
	return found
}
