package install

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestIsUntouched(t *testing.T) {
	const specified = `{"kind": "X", "metadata": {"namespace": "n"}, "spec": {"replicas": 2, "token": false, "volumes": [{"emptyDir": {}}]}}`
	for name, c := range map[string]struct {
		old, replacement string
		want             bool
	}{
		"unchanged":              {"", "", true},
		"a default":              {`"emptyDir"`, `"mode": 420, "emptyDir"`, true},
		"our own manager":        {`"namespace"`, `"managedFields": [{"manager": "spokedns-corednsconfig"}], "namespace"`, true},
		"a manager of a status":  {`"namespace"`, `"managedFields": [{"manager": "k3s", "subresource": "status"}], "namespace"`, true},
		"another manager":        {`"namespace"`, `"managedFields": [{"manager": "kubectl"}], "namespace"`, false},
		"another number":         {"2", "0", false},
		"a removed false":        {`"token": false,`, "", false},
		"a removed empty object": {`"emptyDir": {}`, "", false},
		"a removed element":      {`{"emptyDir": {}}`, "", false},
		"one more element":       {`]`, `, {}]`, false},
	} {
		manifest, err := parseManifest(specified, "n")
		if err != nil {
			t.Fatal(err)
		}
		existing := &unstructured.Unstructured{}
		if err := existing.UnmarshalJSON([]byte(strings.Replace(specified, c.old, c.replacement, 1))); err != nil {
			t.Fatal(err)
		}
		if got := isUntouched(existing, manifest[0]); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
