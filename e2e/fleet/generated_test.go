package fleet

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
)

func TestGeneratedFilesAreUpToDate(t *testing.T) {
	generator, err := stack.Tool("controller-gen")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), generator, "object", "crd", "paths=./corednsconfig/api/v1alpha1",
		"output:crd:dir="+dir, "output:object:dir="+dir)
	cmd.Dir = stack.Root()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	generated, err := os.ReadDir(dir)
	if err != nil || len(generated) != 2 {
		t.Fatalf("%v, %v: want a definition and a Go file", generated, err)
	}
	for _, file := range generated {
		want, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(filepath.Join(filepath.Dir(crdPath()), file.Name()))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(got), string(want)); diff != "" {
			t.Errorf("%s is out of date; run make generate (-committed +generated):\n%s", file.Name(), diff)
		}
	}
}
