package manifest_test

import (
	"bufio"
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

const serviceTemplate = "apiVersion: v1\nkind: Service\nmetadata: {name: NAME, labels: {tier: TIER}}\nspec: {type: LoadBalancer}\n"

func serviceOf(name, tier string) string {
	return strings.NewReplacer("NAME", name, "TIER", tier).Replace(serviceTemplate)
}

// nextEvent returns the next event of a watch, such as "MODIFIED a".
func nextEvent(t *testing.T, from *bufio.Scanner) string {
	t.Helper()
	if !from.Scan() {
		t.Fatal("the watch has ended")
	}
	var e struct {
		Type   string
		Object struct{ Metadata struct{ Name string } }
	}
	if err := json.Unmarshal(from.Bytes(), &e); err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(e.Type + " " + e.Object.Metadata.Name)
}

func TestWatchReportsChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := manifest.NewServer(read(t, serviceOf("a", "front")))
		watch := func(query string) *bufio.Scanner {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://any/api/v1/services?watch=1&"+query, nil)
			if err != nil {
				t.Fatal(err)
			}
			response, err := server.RoundTrip(request)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { response.Body.Close() })
			return bufio.NewScanner(response.Body)
		}

		all := watch("resourceVersion=1")
		front := watch("resourceVersion=1&labelSelector=tier%3Dfront")
		for _, step := range []struct{ manifests, all, front string }{
			{manifests: serviceOf("a", "front") + "---\n" + serviceOf("b", "front"), all: "ADDED b", front: "ADDED b"},
			{manifests: serviceOf("a", "back") + "---\n" + serviceOf("b", "front"), all: "MODIFIED a", front: "DELETED a"},
			{manifests: serviceOf("a", "back"), all: "DELETED b", front: "DELETED b"},
		} {
			if !server.Replace(read(t, step.manifests)) {
				t.Errorf("%s: Replace reports no change", step.all)
			}
			if got := nextEvent(t, all); got != step.all {
				t.Errorf("got %s, want %s", got, step.all)
			}
			if got := nextEvent(t, front); got != step.front {
				t.Errorf("with a label selector: got %s, want %s", got, step.front)
			}
		}

		if server.Replace(read(t, serviceOf("a", "back"))) {
			t.Error("Replace reports a change for the same objects")
		}

		start := time.Now()
		limited := watch("resourceVersion=4&timeoutSeconds=300") // the current version, after three changes
		if limited.Scan() || time.Since(start) != 5*time.Minute {
			t.Errorf("a watch for five minutes ended after %s with %q", time.Since(start), limited.Text())
		}
	})
}

// readServices reads a folder again, and returns the names of its Services.
func readServices(
	t *testing.T, dir string, previous *manifest.Objects,
) (objects *manifest.Objects, names []string, problems []manifest.Problem) {
	t.Helper()
	objects, problems = manifest.Read(manifest.Input{Paths: []string{dir}, Previous: previous})
	var list struct {
		Items []struct{ Metadata struct{ Name string } }
	}
	_, text := get(t, objects, "/api/v1/services")
	if err := json.Unmarshal([]byte(text), &list); err != nil {
		t.Fatal(err)
	}
	for _, item := range list.Items {
		names = append(names, item.Metadata.Name)
	}
	slices.Sort(names)
	return objects, names, problems
}

// The objects of an incomplete file are kept. Those of a deleted file are deleted.
func TestObjectsOfUnreadableFilesAreKept(t *testing.T) {
	dir := folder(t, map[string]string{"ab.yaml": serviceOf("a", "x") + "---\n" + serviceOf("b", "x"), "c.yaml": serviceOf("c", "x")})
	previous, _, _ := readServices(t, dir, nil)
	for _, c := range []struct {
		name     string
		files    map[string]string // "" for a deleted file
		services string
		problems int
	}{
		{
			name:     "an invalid document",
			files:    map[string]string{"ab.yaml": serviceOf("a", "x") + "---\nkind: [\n"},
			services: "a b c",
			problems: 1,
		},
		{
			name:     "an invalid file, and its object a in another file",
			files:    map[string]string{"ab.yaml": "kind: [\n", "c.yaml": serviceOf("a", "x")},
			services: "a b",
			problems: 1,
		},
		{
			name:     "a template",
			files:    map[string]string{"c.yaml": "{{ if .Values.c }}\n" + serviceOf("c", "x")},
			services: "a b c",
			problems: 1,
		},
		{name: "a deleted file", files: map[string]string{"ab.yaml": ""}, services: "c", problems: 0},
		{name: "only deleted files", files: map[string]string{"ab.yaml": "", "c.yaml": ""}, services: "", problems: 0},
		{
			name: "temporary files of an editor",
			// Vim creates the file 4913 to test whether it can write.
			files:    map[string]string{".c.yaml.swp": "\x00", "c.yaml~": "x: [", "4913": ""},
			services: "a b c",
			problems: 0,
		},
	} {
		files := map[string]string{"ab.yaml": serviceOf("a", "x") + "---\n" + serviceOf("b", "x"), "c.yaml": serviceOf("c", "x")}
		maps.Copy(files, c.files)
		maps.DeleteFunc(files, func(_, text string) bool { return text == "" })
		newDir := folder(t, files)
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(newDir, dir); err != nil {
			t.Fatal(err)
		}

		_, names, problems := readServices(t, dir, previous)
		if strings.Join(names, " ") != c.services || len(problems) != c.problems {
			t.Errorf("%s: got %s and the problems %v, want %s and %d problems", c.name, names, problems, c.services, c.problems)
		}
	}

	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	_, names, problems := readServices(t, dir, previous)
	if len(names) != 3 || len(problems) != 1 {
		t.Errorf("deleted folder: got %s and the problems %v, want all Services and one problem", names, problems)
	}
}

// If two objects request a name, the older one keeps it, even if the file of the other one is read first.
func TestObjectsKeepTheirAge(t *testing.T) {
	dir := folder(t, map[string]string{"b.yaml": serviceOf("b", "x")})
	createdAt := func(o *manifest.Objects, name string) string {
		var object struct {
			Metadata struct{ CreationTimestamp, UID string }
		}
		_, text := get(t, o, "/api/v1/namespaces/default/services/"+name)
		if err := json.Unmarshal([]byte(text), &object); err != nil || object.Metadata.UID == "" {
			t.Fatal(err, text)
		}
		return object.Metadata.CreationTimestamp
	}

	previous, _, _ := readServices(t, dir, nil)
	if err := os.WriteFile(filepath.Join(dir, "a.yaml"), []byte(serviceOf("a", "x")), 0o600); err != nil {
		t.Fatal(err)
	}
	current, _, _ := readServices(t, dir, previous)
	oldB := createdAt(previous, "b")
	a := createdAt(current, "a")
	b := createdAt(current, "b")
	// Timestamps in this format sort like texts.
	if b != oldB || a <= b {
		t.Errorf("the creation time of b was %s and is %s, want it unchanged and before that of a, %s", oldB, b, a)
	}
}

// Editors write a file in several steps. So Changed reports a change one call later, when the files have stopped changing.
func TestFilesAreReadWhenCompletelyWritten(t *testing.T) {
	dir := folder(t, map[string]string{"a.yaml": "1"})
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	files := manifest.Follow(link)
	write := func(name, text string) func() error {
		return func() error { return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600) }
	}
	for i, step := range []struct {
		change  func() error
		changed bool
	}{
		{changed: false},
		{change: write("a.yaml", "12"), changed: false},
		{change: write("a.yaml", "123"), changed: false}, // the editor is still writing
		{changed: true},
		{changed: false},
		{change: write(".a.yaml.swp", "x"), changed: false},
		{changed: false},
		{change: func() error { return os.Remove(filepath.Join(dir, "a.yaml")) }, changed: false},
		{change: write("a.yaml", "1234"), changed: false}, // the file was replaced by another one
		{changed: true},
		{change: func() error { return os.Remove(filepath.Join(dir, "a.yaml")) }, changed: false},
		{changed: true},
	} {
		if step.change != nil {
			if err := step.change(); err != nil {
				t.Fatal(err)
			}
		}
		if got := files.Changed(); got != step.changed {
			t.Errorf("step %d: changed is %t, want %t", i, got, step.changed)
		}
	}
}
