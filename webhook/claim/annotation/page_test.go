package annotation_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/claim/annotation"
	"github.com/spokedns/spokedns/webhook/policy"
)

//go:generate go test . -run TestPageIsCurrent -update

var update = flag.Bool("update", false, "write the tables of annotations in the manual")

const (
	docs     = "../../../docs/"
	pagePath = docs + "developers/annotations.md"
	prefix   = "external-dns.kubernetes.io/"
)

func TestPageIsCurrent(t *testing.T) {
	checkTable(t, pagePath, "overrides", table(t, prefix, annotation.Overrides()))
	checkTable(t, pagePath, "external-dns", table(t, prefix, annotation.OfExternalDNS()))
	checkTable(t, pagePath, "providers", table(t, prefix, annotation.OfProviders()))
	checkTable(t, pagePath, "controllers", table(t, "", append(annotation.OfControllers(), annotation.OfLoadBalancers()...)))

	byOperator := map[string][]annotation.Annotation{}
	for _, a := range annotation.OfOtherOperators() {
		operator, _, _ := strings.Cut(a.Name, ".")
		byOperator[operator] = append(byOperator[operator], a)
	}
	for operator, annotations := range byOperator {
		checkTable(t, docs+"migrate/other-programs.md", "annotations of "+operator, table(t, "", annotations))
	}
}

// checkTable compares a generated part of a page with a table, or writes it with -update.
func checkTable(t *testing.T, path, name, want string) {
	t.Helper()
	old := readPage(t, path)
	begin, end := "<!-- generated: "+name+" -->", "<!-- end of "+name+" -->"
	before, rest, _ := strings.Cut(old, begin)
	_, after, found := strings.Cut(rest, end)
	if !found {
		t.Fatalf("%s must have the lines %q and %q", path, begin, end)
	}
	page := before + begin + "\n\n" + want + "\n" + end + after
	if *update {
		if err := os.WriteFile(path, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if diff := cmp.Diff(page, old); diff != "" {
		t.Errorf("%s is out of date; run make generate:\n%s", path, diff)
	}
}

func TestPageLeadsToAnExampleOfEachOverride(t *testing.T) {
	pages := []string{readPage(t, pagePath)}
	for _, link := range regexp.MustCompile(`\]\(([^):]+\.md)`).FindAllStringSubmatch(pages[0], -1) {
		pages = append(pages, readPage(t, filepath.Join(filepath.Dir(pagePath), link[1])))
	}
	blocks := regexp.MustCompile("(?ms)^ *```.*?^ *```$").FindAllString(strings.Join(pages, "\n"), -1)
	for _, name := range annotation.Names(annotation.Overrides()) {
		example := regexp.MustCompile(regexp.QuoteMeta(prefix+name) + "[:=]") // in a manifest, or in kubectl annotate
		if !slices.ContainsFunc(blocks, example.MatchString) {
			t.Errorf("%s neither has nor links to an example of %s", pagePath, name)
		}
	}
}

func readPage(t *testing.T, path string) string {
	t.Helper()
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// table has a column for the default if the first annotation has a setting.
func table(t *testing.T, keyPrefix string, annotations []annotation.Annotation) string {
	t.Helper()
	hasSettings := annotations[0].Setting != ""
	var out strings.Builder
	if hasSettings {
		out.WriteString("| annotation | value | effect | by default |\n|---|---|---|---|\n")
	} else {
		out.WriteString("| annotation | value | effect |\n|---|---|---|\n")
	}
	for _, a := range annotations {
		fmt.Fprintf(&out, "| `%s%s` | %s | %s |", keyPrefix, a.Name, a.Value, a.Effect)
		if hasSettings {
			fmt.Fprintf(&out, " %s |", defaultOf(t, a.Setting))
		}
		out.WriteString("\n")
	}
	return out.String()
}

// defaultOf reads from the help of a setting whether it is on by default.
func defaultOf(t *testing.T, setting string) string {
	t.Helper()
	if setting == "" {
		return "always on"
	}
	for field := range reflect.TypeFor[policy.Overrides]().Fields() {
		for _, state := range []string{"on", "off"} {
			if field.Tag.Get("yaml") == setting && strings.Contains(field.Tag.Get("help"), " "+state+" by default") {
				return fmt.Sprintf("%s (`overrides.%s`)", state, setting)
			}
		}
	}
	t.Fatalf("overrides.%s must exist, and its help must say whether it is on by default", setting)
	return ""
}
