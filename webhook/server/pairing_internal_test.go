package server

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// In each history, a configuration is "owner zone address", and may end with the chart's checksum. external-dns has the owner ID blue.
func TestOnlyTheExternalDNSOfAConfigurationWrites(t *testing.T) {
	t.Setenv("STARTUP_CHECKSUM", "own")
	for history, wantsWrite := range map[string]bool{
		"blue a 1, blue b 2":                       true,
		"default a 1, default b 2":                 true, // the configuration need not repeat the owner ID
		"default a 1, blue b 2":                    true,
		"blue a 1, red a 1":                        true,
		"blue a 1, red b 2, blue a 1":              true,
		"blue a 1, red b 2, blue b 2":              true,
		"blue a 1, red b 1":                        false,
		"blue a 1, red a 2":                        false,
		"blue a 1, red a 1, red b 1":               false,
		"blue a 1, blue a 2, red b 2":              false,
		"blue a 1, red b 1, red b 2":               false,
		"red b 2 other":                            false, // the container has restarted during an upgrade
		"blue b 2 other":                           true,
		"red b 2 other, blue a 1 own":              true,
		"default a 1 other, default b 2 own":       true,
		"blue a 1, red b 2, green a 1, yellow a 2": false,
	} {
		t.Run(history, func(t *testing.T) {
			in := &commandline.Invocation{}
			in.Config = "config.yaml"
			s, err := New(in, &config.File{}, nil, slog.New(slog.DiscardHandler), new(slog.LevelVar))
			if err != nil {
				t.Fatal(err)
			}
			s.background = t.Context()
			defer s.Close()
			zone := ""
			for configuration := range strings.SplitSeq(history, ", ") {
				words := append(strings.Fields(configuration), "own")
				zone = words[1] + ".example.org"
				content := fmt.Sprintf("externalDNS: {txtOwnerID: %s}\nviews: [{name: v, zones: [%s], backend: {memory: {}}}]\n"+
					"targets: {hub: {static: [203.0.113.%s]}}\n# checksum/startup: %s\n", words[0], zone, words[2], words[3])
				if err := s.reload(t.Context(), []byte(content), false); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := s.Current().Labelled(t.Context()); err != nil {
				t.Fatal(err)
			}
			record := endpoint.NewEndpoint("new."+zone, "A", "203.0.113.1").WithLabel(endpoint.OwnerLabelKey, "blue")
			err = s.Current().ApplyParts(t.Context(), extdns.OnePart(&plan.Changes{Create: []*endpoint.Endpoint{record}}))
			if wantsWrite && err != nil || !wantsWrite && !strings.Contains(fmt.Sprint(err), "of another configuration") {
				t.Errorf("got the error %v, want a write: %t", err, wantsWrite)
			}
		})
	}
}
