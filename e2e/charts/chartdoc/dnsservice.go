package chartdoc

import (
	"os"
	"path/filepath"
	"strings"
)

// dnsServiceFile has the templates for the Service of a name server. Charts get copies of it, because a chart with a dependency could
// neither be embedded nor be installed from a checkout without a further step.
const dnsServiceFile = "templates/_dnsservice.tpl"

// addDNSService adds a chart's copy of that file to its generated files, if it needs one. The templates are renamed, because all charts of
// a release share their names.
func addDNSService(files map[string]string, dir string) error {
	prefix, needsCopy := map[string]string{"nameserver": `"nameserver.`, "central-dns": `"central.`}[filepath.Base(dir)]
	if !needsCopy {
		return nil
	}
	original, err := os.ReadFile(filepath.Join(dir, "..", "webhook", dnsServiceFile))
	if err != nil {
		return err
	}
	files[filepath.Join(dir, dnsServiceFile)] = strings.ReplaceAll(string(original), `"webhook.`, prefix)
	return nil
}
