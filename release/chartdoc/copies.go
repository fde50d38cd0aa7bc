package chartdoc

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// sharedTemplate is a file of one chart, of which other charts get a copy. A chart with a dependency could neither be embedded nor be
// installed from a checkout without a further step.
type sharedTemplate struct {
	file, origin string
	users        []string
}

func sharedTemplates() []sharedTemplate {
	return []sharedTemplate{
		{"_pod.tpl", "webhook", []string{"central-dns", "corednsconfig", "ipcontroller", "nameserver", "zonecontroller"}},
		{"_monitoring.tpl", "webhook", []string{"central-dns", "corednsconfig", "ipcontroller", "zonecontroller"}},
		{"_dnsservice.tpl", "webhook", []string{"central-dns", "nameserver"}},
		{"_hooks.tpl", "webhook", []string{"central-dns", "corednsconfig", "nameserver", "spokedns", "zonecontroller"}},
		{"_removal.tpl", "zonecontroller", []string{"corednsconfig", "spokedns"}},
	}
}

// addSharedTemplates adds a chart's copies to its generated files. The templates are renamed, because all charts of a release share their
// names.
func addSharedTemplates(files map[string]string, dir string) error {
	chart := filepath.Base(dir)
	prefix := `"` + strings.TrimSuffix(chart, "-dns") + "."
	for _, shared := range sharedTemplates() {
		if !slices.Contains(shared.users, chart) {
			continue
		}
		original, err := os.ReadFile(filepath.Join(dir, "..", shared.origin, "templates", shared.file))
		if err != nil {
			return err
		}
		files[filepath.Join(dir, "templates", shared.file)] = strings.ReplaceAll(string(original), `"`+shared.origin+".", prefix)
	}
	return nil
}
