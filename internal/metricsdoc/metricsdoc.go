// Package metricsdoc reads docs/metrics.md, for tests that compare it with the metrics of the programs.
package metricsdoc

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// recorder is a Registerer that only records the names and labels of metrics.
type recorder struct {
	prometheus.Registerer
	labels map[string][]string
}

// MustRegister implements prometheus.Registerer.
func (r recorder) MustRegister(all ...prometheus.Collector) {
	description := regexp.MustCompile(`fqName: "(spokedns_\w+)".*variableLabels: \{([^}]*)\}`)
	for _, c := range all {
		const maxMetrics = 1000 // of one collector; Describe would block on more
		descs := make(chan *prometheus.Desc, maxMetrics)
		c.Describe(descs)
		close(descs)
		for desc := range descs {
			if m := description.FindStringSubmatch(desc.String()); m != nil {
				name, labelList := m[1], m[2]
				r.labels[name] = Words(labelList)
			}
		}
	}
}

// Registered returns the labels of each metric that a function registers.
func Registered(register func(prometheus.Registerer)) map[string][]string {
	r := recorder{labels: map[string][]string{}}
	register(r)
	return r.labels
}

// Words returns the sorted items of a comma-separated list, without backticks.
func Words(list string) []string {
	out := strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(", `", r) })
	slices.Sort(out)
	return out
}

// Section returns the text below a heading of a Markdown file, including its subsections.
func Section(t testing.TB, page, heading string) string {
	t.Helper()
	doc, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	_, out, found := strings.Cut(string(doc), "\n"+heading+"\n")
	if !found {
		t.Fatalf("%s has no %q", page, heading)
	}
	// The section ends at the next heading of the same or a higher level.
	hashes, _, _ := strings.Cut(heading, " ")
	for level := len(hashes); level > 0; level-- {
		out, _, _ = strings.Cut(out, "\n"+strings.Repeat("#", level)+" ")
	}
	return out
}

// Explained returns the labels and the type of each metric in the Markdown tables of a text.
func Explained(text string) (labels map[string][]string, types map[string]string) {
	labels, types = map[string][]string{}, map[string]string{}
	tableRow := regexp.MustCompile("(?m)^\\| `(spokedns_\\w+)` \\| (\\w+) \\|([^|]*)\\|")
	for _, row := range tableRow.FindAllStringSubmatch(text, -1) {
		name, metricType, labelList := row[1], row[2], row[3]
		labels[name] = Words(labelList)
		types[name] = metricType
	}
	return labels, types
}
