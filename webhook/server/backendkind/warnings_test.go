package backendkind_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

func TestPublicZonesGetNoPrivateAddress(t *testing.T) {
	const (
		azure    = "azuredns: {subscriptions: [00000000-0000-0000-0000-000000000000], type: "
		gandi    = "name: main, backend: {gandi: {personalAccessTokenFile: /token}}"
		byClass  = ", rules: [{match: {ingressClasses: [nginx-internal]}, action: keep}"
		never    = "never"
		ifPublic = "unless the service shows that the zone is public"
		always   = "always"
		warned   = "with a warning"
	)
	for view, want := range map[string]string{
		"name: public, backend: {memory: {}}":                                          never,
		"name: public, backend: {memory: {}}, rules: []":                               never,
		"name: public, backend: {memory: {}}, rules: [{action: keep}]":                 never,
		"name: public, backend: {memory: {}}, addresses: public":                       never,
		"name: public, backend: {file: {directory: /z, localServer: ns.*}}":            warned,
		"name: public, backend: {route53: {zoneType: private}}":                        warned,
		"name: public, backend: {memory: {}}, rules: [{action: rewrite, target: lan}]": always,
		"name: main, backend: {memory: {}}":                                            always,
		"name: main, backend: {route53: {zoneType: public}}":                           never,
		"name: main, backend: {route53: {zoneType: private}}":                          always,
		"name: main, backend: {clouddns: {projects: [dns-1234]}}":                      ifPublic,
		"name: internal, backend: {clouddns: {projects: [dns-1234]}}":                  ifPublic,
		"name: main, backend: {clouddns: {visibility: private}}":                       always,
		"name: main, backend: {route53: {}}":                                           ifPublic,
		"name: main, backend: {chain: {provider: cloudflare}}":                         never,
		"name: main, backend: {chain: {provider: ovh}}":                                never,
		"name: main, backend: {chain: {provider: pihole}}":                             always,
		"name: main, backend: {" + azure + "''}}":                                      ifPublic,
		"name: main, backend: {clouddns: {visibility: public}}":                        never,
		"name: main, backend: {" + azure + "public}}":                                  never,
		"name: main, backend: {" + azure + "private}}":                                 always,
		"name: main, backend: {" + azure + "public}}, addresses: [0.0.0.0/0]":          always,

		gandi:                                    never,
		gandi + ", addresses: [public, private]": always,
		gandi + byClass + "]":                    never,
		gandi + byClass + ", {action: rewrite, target: site}]":      never,
		gandi + byClass + ", {action: rewrite, target: firewall}]":  never,
		gandi + byClass + ", {action: rewrite, target: custom-ip}]": always,
	} {
		const targets = "targets: {firewall: {static: [203.0.113.10]}, custom-ip: {static: [203.0.113.10]}, site: {wanIP: {}}, " +
			"lan: {static: [10.0.0.1]}}\nkubernetes: {enabled: true}\n"
		f, err := config.Decode("config", []byte(targets+"views: [{zones: [example.org], "+view+"}]"), backendkind.All())
		if err != nil {
			t.Fatalf("%s: %v", view, err)
		}
		rules, err := policy.New(f.Policy())
		if err != nil {
			t.Fatalf("%s: %v", view, err)
		}
		allows := func(isPublic bool) bool {
			return len(rules.Allowed(f.Views[0].Name, isPublic, "A", []string{"10.0.0.1"})) > 0
		}
		got := always
		switch {
		case strings.Contains(fmt.Sprint(f.Doubts()), "neither rules nor addresses"):
			got = warned
		case !allows(false):
			got = never
		case !allows(true):
			got = ifPublic
		}
		if got != want {
			t.Errorf("%s: a private address is published %s, want %s", view, got, want)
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
