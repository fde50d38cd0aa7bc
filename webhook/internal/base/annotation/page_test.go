package annotation_test

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/internal/base/annotation"
	"github.com/spokedns/spokedns/webhook/policy"
)

//go:generate go test . -run TestPageIsCurrent -update

var update = flag.Bool("update", false, "write the tables of docs/developers/annotations.md")

const (
	pagePath = "../../../../docs/developers/annotations.md"
	prefix   = "external-dns.kubernetes.io/"
)

func TestPageIsCurrent(t *testing.T) {
	old := readPage(t)
	page := old
	for name, list := range map[string]string{
		"overrides":       table(t, prefix, annotation.Overrides()),
		"external-dns":    table(t, prefix, annotation.OfExternalDNS()),
		"providers":       table(t, prefix, annotation.OfProviders()),
		"controllers":     table(t, "", annotation.OfControllers()),
		"other operators": table(t, "", annotation.OfOtherOperators()),
	} {
		begin, end := "<!-- generated: "+name+" -->", "<!-- end of "+name+" -->"
		before, rest, _ := strings.Cut(page, begin)
		_, after, found := strings.Cut(rest, end)
		if !found {
			t.Fatalf("%s must have the lines %q and %q", pagePath, begin, end)
		}
		page = before + begin + "\n\n" + list + "\n" + end + after
	}
	if *update {
		if err := os.WriteFile(pagePath, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if diff := cmp.Diff(page, old); diff != "" {
		t.Errorf("%s is out of date; run make generate:\n%s", pagePath, diff)
	}
}

func TestPageHasAnExampleOfEachOverride(t *testing.T) {
	for _, name := range annotation.Names(annotation.Overrides()) {
		if !strings.Contains(readPage(t), "```yaml\n"+prefix+name+": ") {
			t.Errorf("%s has no example of %s", pagePath, name)
		}
	}
}

func readPage(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile(pagePath)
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
