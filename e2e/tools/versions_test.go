package tools_test

import (
	"os"
	"regexp"
	"testing"
)

// With another version of one of these libraries, all Kubernetes clients are compiled a second time, which takes minutes.
func TestModulesShareTheirKubernetesLibraries(t *testing.T) {
	versionIn := func(file, library string) string {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(regexp.MustCompile(library + ` v0\.[1-9]\S+`).Find(content))
	}
	for _, file := range []string{"../../go.mod", "external-dns-v0.20/go.mod"} {
		for _, library := range []string{"k8s.io/api", "k8s.io/apimachinery", "k8s.io/client-go"} {
			if got, want := versionIn(file, library), versionIn("../go.mod", library); got != want || want == "" {
				t.Errorf("%s has %q, want %q as in e2e/go.mod", file, got, want)
			}
		}
	}
}
