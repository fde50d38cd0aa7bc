package charts_test

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// valuesSchema is the part of a JSON schema that names the values.
type valuesSchema struct {
	Type       any
	Properties map[string]valuesSchema
}

// has reports whether a path such as webhook.image.tag is a value, or is below one whose keys the schema does not list.
func (s valuesSchema) has(path string) bool {
	if path == "" || len(s.Properties) == 0 {
		return path == "" || s.Type != "array"
	}
	first, rest, _ := strings.Cut(path, ".")
	below, exists := s.Properties[first]
	return exists && below.has(rest)
}

// umbrellaSchema returns the schema of chart spokedns, with those of its dependencies.
func umbrellaSchema(t *testing.T) valuesSchema {
	t.Helper()
	read := func(chart string) (s valuesSchema) {
		if err := json.Unmarshal([]byte(readFile(t, stack.Root(), "charts", chart, "values.schema.json")), &s); err != nil {
			t.Fatal(err)
		}
		return s
	}
	umbrella := read("spokedns")
	for key, chart := range map[string]string{
		"webhook": "webhook", "ipcontroller": "ipcontroller", "corednsconfig": "corednsconfig", "zonecontroller": "zonecontroller",
		"centralDNS": "central-dns", "publicDNS": "nameserver", "internalDNS": "nameserver",
	} {
		umbrella.Properties[key] = read(chart)
	}
	return umbrella
}

// pathsIn returns the paths of all values in a YAML document.
func pathsIn(document map[string]any) (paths []string) {
	for key, value := range document {
		below, _ := value.(map[string]any)
		if len(below) == 0 {
			paths = append(paths, key)
		}
		for _, path := range pathsIn(below) {
			paths = append(paths, key+"."+path)
		}
	}
	return paths
}

// shownPaths returns everything in a page that could be the path of a value, from its prose and from its YAML blocks.
func shownPaths(t *testing.T, page string) []string {
	t.Helper()
	// For example, `webhook.replicas` or `webhook.replicas: 2`.
	paths := submatches("`(\\w+(?:\\.\\w+)+)[`:]", page)
	// A block of values is recognized by its first key.
	for _, block := range submatches("(?s)```yaml[^\n]*\n((?:install|webhook|image|config|secrets|providers):.*?)```", page) {
		var document map[string]any
		if err := yaml.Unmarshal([]byte(block), &document); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, pathsIn(document)...)
	}
	return paths
}

func manualPages(t *testing.T, patterns ...string) (pages []string) {
	t.Helper()
	for _, pattern := range patterns {
		found, err := filepath.Glob(filepath.Join(stack.Root(), pattern))
		if err != nil || len(found) == 0 {
			t.Fatalf("%s: %q, %v", pattern, found, err)
		}
		pages = append(pages, found...)
	}
	return pages
}

// Pages must write values as the umbrella chart spokedns takes them, unless they install a single chart.
func TestPagesGiveValuesForChartSpokedns(t *testing.T) {
	umbrella := umbrellaSchema(t)
	reference := readFile(t, stack.Root(), "docs", "configuration.md")
	installsSingleChart := regexp.MustCompile(`helm install \S+ charts/(webhook|\w+controller|corednsconfig|central-dns)`)
	fileName := regexp.MustCompile(`\.(yaml|md|go)$`)
	for _, page := range manualPages(t, "README.md", "docs/*.md", "docs/*/*.md") {
		if installsSingleChart.MatchString(readFile(t, page)) {
			continue
		}
		for _, path := range shownPaths(t, readFile(t, page)) {
			isSetting := strings.Contains(reference, "| `"+path+"` |")
			if umbrella.has(path) || isSetting || fileName.MatchString(path) {
				continue
			}
			reportIfMeantAsValue(t, umbrella, page, path)
		}
	}
}

// reportIfMeantAsValue takes a path that chart spokedns does not have. It is a mistake if it lacks its subchart (image.tag), or if it
// begins with one (webhook.imag.tag). Other paths, such as example.org, are not meant as values.
func reportIfMeantAsValue(t *testing.T, umbrella valuesSchema, page, path string) {
	t.Helper()
	for key, chart := range umbrella.Properties {
		if chart.has(path) {
			t.Errorf("%s: %s: must begin with its chart, such as %s.%[2]s", page, path, key)
		} else if strings.HasPrefix(path, key+".") {
			t.Errorf("%s: %s: chart spokedns has no such value", page, path)
		}
	}
}

// make deploy ends with doctor.
func TestEachGuideRunsDoctor(t *testing.T) {
	command := regexp.MustCompile(`(?m)^(\$ )?(spokedns doctor|make deploy)\b`)
	for _, page := range manualPages(t, "docs/guides/*.md") {
		if !command.MatchString(readFile(t, page)) {
			t.Errorf("%s runs neither spokedns doctor nor make deploy", page)
		}
	}
}
