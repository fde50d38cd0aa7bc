package manifest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

const mebibyte = 1 << 20

func TestALargeFileWithoutManifests(t *testing.T) {
	data := "samples: [" + strings.Repeat("1,", mebibyte)
	folder := t.TempDir()
	for name, text := range map[string]string{"data.yaml": data, "shop.yaml": shop} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if count, found := problems(manifest.Input{Paths: []string{folder}}); count != 1 || found != nil {
		t.Errorf("%d objects and problems %q, want the file in a folder to be skipped", count, found)
	}
	for _, path := range []string{"-", filepath.Join(folder, "data.yaml")} {
		_, found := problems(manifest.Input{Paths: []string{path}, Stdin: strings.NewReader(data)})
		if len(found) != 1 || !strings.Contains(found[0], "longer than 1 MiB") {
			t.Errorf("%s: %q", path, found)
		}
	}
}

func TestOnlyAListMayBeLargerThanAnObject(t *testing.T) {
	const maxObjectSize = 6 * mebibyte
	for kind, wantAccepted := range map[string]bool{"List": true, "IngressList": true, "Ingress": false} {
		text := `{"apiVersion": "v1",` + strings.Repeat(" ", maxObjectSize) + `"kind": "` + kind + `"}`
		invalid := manifest.Documents([]byte(text))[0].Invalid
		if accepted := invalid == ""; accepted != wantAccepted {
			t.Errorf("%s: %q", kind, invalid)
		}
	}
}
