package cli

import (
	"strings"
	"testing"
)

func TestThePageNamesTheClusterByItsOwnerID(t *testing.T) {
	for id, want := range map[string]string{"spoke-1": "DNS names of cluster spoke-1</h1>", "default": "DNS names</h1>"} {
		config := "externalDNS: {txtOwnerID: " + id + "}\nkubernetes: {enabled: false}\n" +
			"views: [{name: public, zones: [example.org], backend: {memory: {}}}]"
		pages := startWithoutEndpoints(t, "--config="+tempFile(t, "config.yaml", config))
		if _, body := get(t, pages+"/"); !strings.Contains(body, want) {
			t.Errorf("the page lacks %q:\n%s", want, body)
		}
	}
}
