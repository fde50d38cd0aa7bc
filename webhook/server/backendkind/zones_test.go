package backendkind

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/config"
)

// A zone below another one, reached by other settings, may be a zone of its own.
func TestNestedZonesOfTwoViews(t *testing.T) {
	const a = "views:\n- {name: a, zones: [example.org], backend: {rfc2136: {servers: [\"a:53\"], defaultTTL: 1m}}}\n"
	for ttl, wantRefused := range map[string]bool{"1m": true, "2m": false} {
		_, err := config.Decode("config.yaml",
			[]byte(a+"- {name: b, zones: [dev.example.org], backend: {rfc2136: {servers: [\"a:53\"], defaultTTL: "+ttl+"}}}\n"), All())
		if refused := err != nil; refused != wantRefused {
			t.Errorf("with another TTL of %s: %v", ttl, err)
		}
	}
}

// Two views may not publish into one zone: each would delete the other's records. Different connection settings do
// not make the zones different.
func TestTwoViewsCannotUseOneZone(t *testing.T) {
	for _, c := range []struct {
		name, a, b string
		sameZone   bool
	}{
		{
			name:     "a key in two files",
			a:        `rfc2136: {servers: ["a:53"], tsig: {name: k, secretFile: /a}}`,
			b:        `rfc2136: {servers: ["b:53", "A:53"], tsig: {name: K., secretFile: /b}}`,
			sameZone: true,
		},
		{
			name:     "two keys, for two views of BIND",
			a:        `rfc2136: {servers: ["a:53"], tsig: {name: k, secretFile: /a}}`,
			b:        `rfc2136: {servers: ["a:53"], tsig: {name: l, secretFile: /a}}`,
			sameZone: false,
		},
		{name: "two servers", a: `rfc2136: {servers: ["a:53"]}`, b: `rfc2136: {servers: ["a:5353"]}`, sameZone: false},
		{
			name:     "two members of one etcd",
			a:        `etcd: {endpoints: ["http://a:1", "http://b:1"], username: u}`,
			b:        `etcd: {endpoints: ["http://b:1/"], timeout: 9s}`,
			sameZone: true,
		},
		{
			name:     "two prefixes",
			a:        `etcd: {endpoints: ["http://a:1"]}`,
			b:        `etcd: {endpoints: ["http://a:1"], prefix: /other}`,
			sameZone: false,
		},
		{name: "an API and its cache", a: `gandi: {personalAccessToken: a}`, b: `gandi: {personalAccessToken: b, cache: 1m}`, sameZone: true},
		{
			name:     "Gandi and its sandbox",
			a:        `gandi: {personalAccessToken: a}`,
			b:        `gandi: {personalAccessToken: a, endpoint: "https://api.sandbox.gandi.net"}`,
			sameZone: false,
		},
		{
			name:     "one project, two keys",
			a:        `clouddns: {projects: [p], credentialsFile: /a}`,
			b:        `clouddns: {projects: [p], credentialsFile: /b}`,
			sameZone: true,
		},
		{name: "the projects of two keys", a: `clouddns: {credentialsFile: /a}`, b: `clouddns: {credentialsFile: /b}`, sameZone: false},
		{
			name:     "public and private zones of Azure",
			a:        `azuredns: {subscriptions: [s], type: public}`,
			b:        `azuredns: {subscriptions: [s], type: private}`,
			sameZone: false,
		},
		{
			name:     "one subscription, two rates",
			a:        `azuredns: {subscriptions: [s]}`,
			b:        `azuredns: {subscriptions: [s], burst: 5}`,
			sameZone: true,
		},
		{name: "public and private zones of AWS", a: `route53: {zoneType: public}`, b: `route53: {zoneType: private}`, sameZone: false},
		{name: "one account, two timeouts", a: `route53: {}`, b: `route53: {timeout: 5s}`, sameZone: true},
		{name: "another webhook", a: `chain: {url: "http://a:1"}`, b: `chain: {url: "http://a:1", types: [A]}`, sameZone: true},
		{name: "two other webhooks", a: `chain: {url: "http://a:1"}`, b: `chain: {url: "http://b:1"}`, sameZone: false},
		{name: "zone files", a: `file: {directory: /a}`, b: `file: {directory: /a/}`, sameZone: true},
		{name: "memory", a: `memory: {}`, b: `memory: {}`, sameZone: false},
	} {
		t.Run(c.name, func(t *testing.T) {
			src := fmt.Sprintf(
				"views:\n- {name: a, zones: [example.org], backend: {%s}}\n- {name: b, zones: [example.org], backend: {%s}}\n", c.a, c.b,
			)
			_, err := config.Decode("config.yaml", []byte(src), All())
			switch {
			case !c.sameZone:
				if err != nil {
					t.Errorf("got %v, want two different zones", err)
				}
			case err == nil:
				t.Error("two views can use one zone")
			case !strings.Contains(err.Error(), "views[1].zones[0]") || !strings.Contains(err.Error(), "on the same backend"):
				t.Errorf("got %v, want an error about the zone of the second view", err)
			}
		})
	}
}
