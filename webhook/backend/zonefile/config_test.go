package zonefile_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/zonefile"
)

func TestValidate(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]zonefile.Config{
		"": {Directory: "zones", Name: "*.zone"},
		"directory: must be the directory of the zone files, for example /zones":                  {},
		`name: "zone": must be a file name with one * in the place of the zone, for example db.*`: {Directory: "/zones", Name: "zone"},
		`name: "../*": must be a file name with one * in the place of the zone, for example db.*`: {Directory: "/zones", Name: "../*"},
		`localServer: "a b": must be the host name of the server, in which * stands for the zone, for example ns.*`: {
			Directory: "/zones", LocalServer: "a b",
		},
	} {
		got := ""
		if err := c.Validate(); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%+v: %q, want %q", c, got, want)
		}
	}
}
