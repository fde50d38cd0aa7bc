package config_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

func TestOwnerIDMayBeSpeltAsInTheChart(t *testing.T) {
	const views = "views: [{name: a, zones: [example.org], backend: {memory: {}}}]\nexternalDNS: "
	for _, section := range []string{"{txtOwnerId: blue}", "{txtOwnerID: blue}", "{txtOwnerId: blue, <<: {txtOwnerID: green}}"} {
		f, err := config.Decode("f", []byte(views+section), backendkind.All())
		if err != nil || f.ExternalDNS.TXTOwnerID != "blue" {
			t.Errorf("%s: %+v, %v", section, f, err)
		}
	}
	_, err := config.Decode("f", []byte(views+"{txtOwnerId: blue, txtOwnerID: green}"), backendkind.All())
	if err == nil || !strings.Contains(err.Error(), "remove one") {
		t.Errorf("both spellings: %v", err)
	}
}
