package main

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// layers are the folders of the repository from top to bottom. Each one may only import itself, and those below it.
var layers = []string{
	"e2e", "release", "webhook/cmd", "webhook/simulation", "webhook/command", "webhook/dryrun", "webhook/server", "webhook/page",
	"webhook/status", "webhook/view", "webhook/config", "webhook/policy", "webhook/claim", "webhook/extdns", "webhook/backend",
	"webhook/stored", "internal",
}

// levelOf returns the index of a package's layer. The other programs are no layers: the linter restricts what they share.
func levelOf(folder string) (level int, isLayer bool) {
	level = slices.IndexFunc(layers, func(layer string) bool { return folder == layer || strings.HasPrefix(folder, layer+"/") })
	return level, level >= 0
}

// runsUpwards reports whether a package must not import another one.
func runsUpwards(from, to string) bool {
	fromLevel, isFromLayer := levelOf(from)
	toLevel, isToLayer := levelOf(to)
	switch {
	case !isToLayer: // another program
		return strings.HasPrefix(from, "internal/")
	case !isFromLayer:
		return toLevel <= slices.Index(layers, "release")
	}
	return toLevel < fromLevel
}

func TestWhichImportsRunUpwards(t *testing.T) {
	for edge, want := range map[string]bool{
		"webhook/status webhook/view/zones": false, "webhook/view/zones webhook/status": true, "webhook/view webhook/view/zones": false,
		"internal/sleep webhook/backend": true, "internal/sleep ipcontroller/wanip": true, "webhook/server ipcontroller/wanip": false,
		"release/deploy e2e/stack": true, "corednsconfig release/dist": true, "zonecontroller webhook/backend": false,
	} {
		if from, to, _ := strings.Cut(edge, " "); runsUpwards(from, to) != want {
			t.Errorf("%s imports %s: got %t, want %t", from, to, !want, want)
		}
	}
}

// Tests and their helpers, such as backendtest, may combine all layers.
func TestImportsRunDownwards(t *testing.T) {
	root, edges := os.DirFS(".."), 0
	err := fs.WalkDir(root, ".", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && file != "." && (strings.HasPrefix(file, ".") || file == "bin" || strings.HasSuffix(file, "test")) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), "../"+file, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, imported := range parsed.Imports {
			if to, isOurs := strings.CutPrefix(strings.Trim(imported.Path.Value, `"`), "github.com/spokedns/spokedns/"); isOurs {
				edges++
				if runsUpwards(path.Dir(file), to) {
					t.Errorf("%s imports %s, which is in a higher layer; see CONTRIBUTING.md", file, to)
				}
			}
		}
		return nil
	})
	if err != nil || edges == 0 {
		t.Fatalf("found %d imports: %v", edges, err)
	}
}

func TestEachFolderIsALayerInTheMap(t *testing.T) {
	folders, err := os.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	for _, folder := range folders {
		if _, isLayer := levelOf("webhook/" + folder.Name()); folder.IsDir() && !isLayer {
			t.Errorf("webhook/%s is no layer: move it beside its lowest user", folder.Name())
		}
	}

	page, err := os.ReadFile("../CONTRIBUTING.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "## Packages")
	for _, layer := range layers {
		var isShown bool
		if _, rest, isShown = strings.Cut(rest, "\n"+strings.Replace(layer, "webhook/", "  ", 1)+"/ "); !isShown {
			t.Fatalf("the map in CONTRIBUTING.md does not show %s in its place", layer)
		}
	}
}
