package charts_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"helm.sh/helm/v4/pkg/action"
	helmvalues "helm.sh/helm/v4/pkg/cli/values"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/chartdoc"
)

func chartNames(t *testing.T) (names []string) {
	t.Helper()
	charts, err := chartdoc.Charts(stack.Root())
	if err != nil || len(charts) == 0 {
		t.Fatalf("charts: %v, %v", charts, err)
	}
	for _, dir := range charts {
		names = append(names, filepath.Base(dir))
	}
	return names
}

func TestGeneratedFilesAreCurrent(t *testing.T) {
	files, err := chartdoc.FromPrograms(t.Context(), stack.Root())
	if err != nil {
		t.Fatal(err)
	}
	program, err := stack.Tool("helm")
	if err != nil {
		t.Fatal(err)
	}
	base, err := chartdoc.Kustomize(t.Context(), stack.Root(), program)
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(files, base)
	for _, chart := range chartNames(t) {
		generated, err := chartdoc.Generated(filepath.Join(stack.Root(), "charts", chart))
		if err != nil {
			t.Error(err)
		}
		maps.Copy(files, generated)
	}

	for path, want := range files {
		got, err := os.ReadFile(path)
		if err != nil {
			t.Error(err)
		}
		if diff := cmp.Diff(want, string(got)); diff != "" {
			t.Errorf("%s is out of date; run make generate:\n%s", path, diff)
		}
	}
}

// Every value is used by a template, and templates use no value that values.yaml does not have.
func TestValuesMatchTemplates(t *testing.T) {
	mention := regexp.MustCompile(`\.Values((?:\.[A-Za-z0-9]+)+)`)
	for _, chart := range chartNames(t) {
		dir := filepath.Join(stack.Root(), "charts", chart)
		values, err := chartdoc.Values(dir)
		if err != nil {
			t.Fatal(err)
		}

		var used []string
		for _, text := range sources(t, dir) {
			for _, m := range mention.FindAllStringSubmatch(text, -1) {
				used = append(used, strings.TrimPrefix(m[1], "."))
			}
			for _, path := range submatches(`"values" \.Values\.([\w.]+) "path"`, text) {
				used = append(used, usedByDNSService(t, dir, path)...)
			}
		}

		var known []string
		for _, v := range chartdoc.Leaves(values) {
			known = append(known, v.Path)
			isUsed := slices.ContainsFunc(used, func(usedPath string) bool { return isAtOrBelow(usedPath, v.Path) })
			// A dependency's values are checked with its own chart.
			if !isUsed && !isForSubchart(t, dir, v.Path) {
				t.Errorf("%s: no template uses %s", chart, v.Path)
			}
		}
		for _, usedPath := range used {
			isKnown := slices.ContainsFunc(known, func(knownPath string) bool {
				isItsSection := isAtOrBelow(knownPath, usedPath)
				return isAtOrBelow(usedPath, knownPath) || isItsSection
			})
			if !isKnown {
				t.Errorf("%s: a template uses %s, which values.yaml does not have", chart, usedPath)
			}
		}
	}
}

// usedByDNSService returns the values below a path that the template of a name server's Service reads, directly or from its list of fields.
func usedByDNSService(t *testing.T, dir, path string) (used []string) {
	t.Helper()
	text := readFile(t, dir, "templates", "_dnsservice.tpl")
	fields := strings.Join(submatches(`\$fields :?= (.*)`, text), " ")
	for _, name := range slices.Concat(submatches(`[$.]values\.(\w+)`, text), submatches(`"(\w+)"`, fields)) {
		used = append(used, path+"."+name)
	}
	return used
}

func isAtOrBelow(path, parent string) bool {
	return path == parent || strings.HasPrefix(path, parent+".")
}

// sources returns a chart's templates and the files that they include.
func sources(t *testing.T, dir string) (texts []string) {
	t.Helper()
	for _, pattern := range []string{"templates/*", "*.yaml", "files/*"} {
		files, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			texts = append(texts, string(text))
		}
	}
	return texts
}

// isForSubchart reports whether a value is passed to a subchart or enables one.
func isForSubchart(t *testing.T, dir, path string) bool {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "Chart.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if strings.HasPrefix(path, "global.") {
		return strings.Contains(string(text), "\ndependencies:")
	}
	return regexp.MustCompile(`(?m)^ *(- )?(name|alias|condition): ` + regexp.QuoteMeta(path) + `$`).Match(text)
}

func TestHelmLintPasses(t *testing.T) {
	everyCase(t, func(t *testing.T, _, dir, values string) {
		set, err := (&helmvalues.Options{ValueFiles: strings.Split(values, ",")}).MergeValues(nil)
		if err != nil {
			t.Fatal(err)
		}
		lint := action.Lint{Strict: true, Namespace: namespace}
		if result := lint.Run([]string{dir}, set); action.HasWarningsOrErrors(result) {
			t.Errorf("%v\n%v", result.Errors, result.Messages)
		}
	})
}
