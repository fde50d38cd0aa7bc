package stack

import (
	"errors"
	"os"
	"path/filepath"

	"sigs.k8s.io/yaml"
)

// ReadmeView returns the view of the README's values, without its zones and its backend, and the address that it publishes.
func ReadmeView() (view map[string]any, customIP string, _ error) {
	var file struct {
		Webhook struct {
			CustomIP string
			Publish  []any
		}
	}
	text, err := os.ReadFile(filepath.Join(Root(), "charts", "spokedns", "examples", "quickstart.yaml"))
	if err := errors.Join(err, yaml.Unmarshal(text, &file)); err != nil {
		return nil, "", err
	}
	values := file.Webhook
	if values.CustomIP == "" || values.Publish == nil {
		return nil, "", errors.New("quickstart.yaml: must have publish, and one address as customIP")
	}
	return map[string]any{"name": "default", "customIP": values.CustomIP, "publish": values.Publish}, values.CustomIP, nil
}
