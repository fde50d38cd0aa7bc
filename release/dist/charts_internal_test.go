package dist

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/spokedns/spokedns/release/checkout"
)

func TestCheckoutHasAllFilesWithTheVersion(t *testing.T) {
	if err := copySource(checkout.Root(), t.TempDir(), "1.2.3"); err != nil {
		t.Error(err)
	}
}

func TestNoVersionIsWrittenIfAFileIsMissing(t *testing.T) {
	const chart = "charts/webhook/Chart.yaml"
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{chart: {Data: []byte("version: 0.1.0\n")}}); err != nil {
		t.Fatal(err)
	}
	if writeVersion(dir, "1.2.3") == nil {
		t.Error("the missing pages are not reported")
	}
	text, err := os.ReadFile(filepath.Join(dir, chart))
	if err != nil || string(text) != "version: 0.1.0\n" {
		t.Errorf("got the chart %q and the error %v, want it unchanged", text, err)
	}
}
