package chartdoc

import (
	"os"
	"path/filepath"
	"strings"
)

// sharedTemplates returns the files of the chart webhook of which another chart needs a copy.
func sharedTemplates(chart string) []string {
	switch chart {
	case "webhook", "spokedns":
		return nil
	case "nameserver", "central-dns":
		return []string{"_pod.tpl", "_dnsservice.tpl"}
	}
	return []string{"_pod.tpl"}
}

// addSharedTemplates adds these copies to a chart's generated files. Charts get copies, because a chart with a dependency could neither be
// embedded nor be installed from a checkout without a further step. The templates are renamed, because all charts of a release share their
// names.
func addSharedTemplates(files map[string]string, dir string) error {
	chart := filepath.Base(dir)
	prefix := `"` + strings.TrimSuffix(chart, "-dns") + "."
	for _, name := range sharedTemplates(chart) {
		original, err := os.ReadFile(filepath.Join(dir, "..", "webhook", "templates", name))
		if err != nil {
			return err
		}
		files[filepath.Join(dir, "templates", name)] = strings.ReplaceAll(string(original), `"webhook.`, prefix)
	}
	return nil
}
