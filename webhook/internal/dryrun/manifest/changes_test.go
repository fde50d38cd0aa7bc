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

	"github.com/spokedns/spokedns/webhook/internal/dryrun/manifest"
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
		all, front := watch("resourceVersion=1"), watch("resourceVersion=1&labelSelector=tier%3Dfront")
		for _, step := range []struct{ manifests, all, front string }{
			{serviceOf("a", "front") + "---\n" + serviceOf("b", "front"), "ADDED b", "ADDED b"},
			{serviceOf("a", "back") + "---\n" + serviceOf("b", "front"), "MODIFIED a", "DELETED a"},
			{serviceOf("a", "back"), "DELETED b", "DELETED b"},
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
		start, limited := time.Now(), watch("resourceVersion=4&timeoutSeconds=300")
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
		{"an invalid document", map[string]string{"ab.yaml": serviceOf("a", "x") + "---\nkind: [\n"}, "a b c", 1},
		{"an invalid file, and its object a in another file", map[string]string{"ab.yaml": "kind: [\n", "c.yaml": serviceOf("a", "x")}, "a b", 1},
		{"a template", map[string]string{"c.yaml": "{{ if .Values.c }}\n" + serviceOf("c", "x")}, "a b c", 1},
		{"a deleted file", map[string]string{"ab.yaml": ""}, "c", 0},
		{"only deleted files", map[string]string{"ab.yaml": "", "c.yaml": ""}, "", 0},
		{"temporary files of an editor", map[string]string{".c.yaml.swp": "\x00", "c.yaml~": "x: [", "4913": ""}, "a b c", 0},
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
		if _, names, problems := readServices(t, dir, previous); strings.Join(names, " ") != c.services || len(problems) != c.problems {
			t.Errorf("%s: got %s and the problems %v, want %s and %d problems", c.name, names, problems, c.services, c.problems)
		}
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if _, names, problems := readServices(t, dir, previous); len(names) != 3 || len(problems) != 1 {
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
	oldB, a, b := createdAt(previous, "b"), createdAt(current, "a"), createdAt(current, "b")
	if b != oldB || a <= b {
		t.Errorf("the creation time of b was %s and is %s, want it unchanged and before that of a, %s", oldB, b, a)
	}
}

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
		{nil, false},
		{write("a.yaml", "12"), false},
		{write("a.yaml", "123"), false}, // the editor is still writing
		{nil, true},
		{nil, false},
		{write(".a.yaml.swp", "x"), false},
		{nil, false},
		{func() error { return os.Remove(filepath.Join(dir, "a.yaml")) }, false},
		{write("a.yaml", "1234"), false}, // the file was replaced by another one
		{nil, true},
		{func() error { return os.Remove(filepath.Join(dir, "a.yaml")) }, false},
		{nil, true},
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
