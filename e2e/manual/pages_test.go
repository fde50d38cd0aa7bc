package manual_test

import (
	"os"
	"testing"

	"github.com/spokedns/spokedns/e2e/manual"
	"github.com/spokedns/spokedns/e2e/stack"
)

func TestShownFilesAreCurrent(t *testing.T) {
	outdated, err := manual.Outdated(os.DirFS(stack.Root()))
	if err != nil {
		t.Fatal(err)
	}
	for path := range outdated {
		t.Errorf("%s shows an outdated file: run make generate", path)
	}
}
