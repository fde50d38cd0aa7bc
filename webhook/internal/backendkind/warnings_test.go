package backendkind_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/backendkind"
	"github.com/spokedns/spokedns/webhook/setting"
)

func TestUnrestrictedPublicViewGetsAWarning(t *testing.T) {
	const azure = "azuredns: {subscriptions: [00000000-0000-0000-0000-000000000000], type: "
	for view, wantWarning := range map[string]bool{
		"name: public, backend: {memory: {}}":                                 true,
		"name: public, backend: {memory: {}}, rules: []":                      true,
		"name: public, backend: {memory: {}}, rules: [{action: keep}]":        false,
		"name: public, backend: {memory: {}}, addresses: public":              false,
		"name: main, backend: {memory: {}}":                                   false,
		"name: main, backend: {gandi: {personalAccessTokenFile: /token}}":     true,
		"name: main, backend: {route53: {zoneType: public}}":                  true,
		"name: main, backend: {route53: {zoneType: private}}":                 false,
		"name: main, backend: {clouddns: {projects: [dns-1234]}}":             true,
		"name: internal, backend: {clouddns: {projects: [dns-1234]}}":         false,
		"name: main, backend: {clouddns: {visibility: private}}":              false,
		"name: main, backend: {route53: {}}":                                  true,
		"name: main, backend: {chain: {provider: cloudflare}}":                true,
		"name: main, backend: {chain: {provider: pihole}}":                    false,
		"name: main, backend: {" + azure + "''}}":                             true,
		"name: main, backend: {clouddns: {visibility: public}}":               true,
		"name: main, backend: {" + azure + "public}}":                         true,
		"name: main, backend: {" + azure + "private}}":                        false,
		"name: main, backend: {" + azure + "public}}, addresses: [0.0.0.0/0]": false,
	} {
		f, err := config.Decode("config", []byte("views: [{zones: [example.org], "+view+"}]"), backendkind.All())
		if err != nil {
			t.Errorf("%s: %v", view, err)
			continue
		}
		warnings := errors.Join(f.Doubts()...)
		if warned := warnings != nil && strings.Contains(warnings.Error(), "neither rules nor addresses"); warned != wantWarning {
			t.Errorf("%s: %v, want a warning: %t", view, warnings, wantWarning)
		}
	}
}

func TestCustomIPGetsNoWarning(t *testing.T) {
	flags := config.Classic{
		Zones: []string{"example.org"}, Backend: "route53", CustomIP: []string{"203.0.113.10"}, ExcludeIngressClasses: []string{"internal"},
	}
	settings := setting.WithDefaults(route53.Config{ZoneType: "public"})
	f, err := flags.File(&settings)
	if err != nil {
		t.Fatal(err)
	}
	if warnings := f.Doubts(); len(warnings) > 0 {
		t.Error(warnings)
	}
}

func TestADomainFilterThatExcludesTheZonesOrHostsGetsAWarning(t *testing.T) {
	const views = `
targets: {hub: {static: [203.0.113.10]}}
views:
  - name: main
    zones: [example.org]
    backend: {memory: {}}
    rules: [{match: {hosts: [home.dev.example.org]}, action: rewrite, target: hub, evenWithoutObject: true}]
    domainFilter: `
	for filter, want := range map[string]string{
		"{}":               "<nil>",
		"{include: [org]}": "<nil>",
		"{include: [.dev.example.org, example.net]}": "<nil>",
		"{include: [dev.exmaple.org]}":               "excludes all of example.org",
		"{include: [qa.example.org]}":                "excludes home.dev.example.org",
		"{regexExclude: home}":                       "excludes home.dev.example.org",
	} {
		f, err := config.Decode("config", []byte(views+filter), backendkind.All())
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(errors.Join(f.Doubts()...)); !strings.HasSuffix(got, want) {
			t.Errorf("%s: got %q, want %q", filter, got, want)
		}
	}
}
