package reference

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

type alert struct{ Alert, Severity, Summary string }

// alertLists returns a table for each chart with alerts, by the name of the chart.
func alertLists(root string) (map[string]string, error) {
	paths, err := filepath.Glob(filepath.Join(root, "charts", "*", "alerts.yaml"))
	if err != nil {
		return nil, err
	}
	lists := map[string]string{}
	for _, path := range paths {
		template, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		var file struct{ Alerts []alert }
		if err := yaml.Unmarshal([]byte(withPlaceholders(string(template))), &file); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		rank := func(a alert) int { return slices.Index([]string{"critical", "warning", "info"}, a.Severity) }
		slices.SortStableFunc(file.Alerts, func(a, b alert) int { return cmp.Compare(rank(a), rank(b)) })
		table := tableHead("alert", "severity", "summary")
		for _, a := range file.Alerts {
			table += row(fmt.Sprintf("[%s](%[1]s.md)", a.Alert), a.Severity, prose(a.Summary))
		}
		lists[filepath.Base(filepath.Dir(path))] = table
	}
	return lists, nil
}

// withPlaceholders turns the template of a chart's alerts into YAML. It drops the conditions, so that optional alerts are included, and
// the expressions. In summaries, a label becomes its name in upper case, a duration becomes TIME, and a number becomes N.
func withPlaceholders(template string) string {
	text := regexp.MustCompile(`(?m)^ *(\{\{.*|expr:.*(\n {6}.*)*)\n`).ReplaceAllString(template, "")
	label := regexp.MustCompile(`\$labels\.(\w+)`)
	return regexp.MustCompile(`\{\{ ".*?" \}\}|\{\{.*?\}\}`).ReplaceAllStringFunc(text, func(action string) string {
		if strings.Contains(action, "{{ with ") {
			return ""
		}
		if m := label.FindStringSubmatch(action); m != nil {
			return strings.ToUpper(m[1])
		}
		if strings.Contains(action, "humanizeDuration") {
			return "TIME"
		}
		return "N"
	})
}
