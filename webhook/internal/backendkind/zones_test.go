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
	for ttl, refused := range map[string]bool{"1m": true, "2m": false} {
		_, err := config.Decode("config.yaml",
			[]byte(a+"- {name: b, zones: [dev.example.org], backend: {rfc2136: {servers: [\"a:53\"], defaultTTL: "+ttl+"}}}\n"), All())
		if (err != nil) != refused {
			t.Errorf("with another TTL of %s: %v", ttl, err)
		}
	}
}

// Two views may not publish into one zone: each would delete the other's records. Different connection settings do
// not make the zones different.
func TestTwoViewsCannotUseOneZone(t *testing.T) {
	for _, c := range []struct {
		name, a, b string
		same       bool
	}{
		{
			"a key in two files", `rfc2136: {servers: ["a:53"], tsig: {name: k, secretFile: /a}}`,
			`rfc2136: {servers: ["b:53", "A:53"], tsig: {name: K., secretFile: /b}}`, true,
		},
		{
			"two keys, for two views of BIND", `rfc2136: {servers: ["a:53"], tsig: {name: k, secretFile: /a}}`,
			`rfc2136: {servers: ["a:53"], tsig: {name: l, secretFile: /a}}`, false,
		},
		{"two servers", `rfc2136: {servers: ["a:53"]}`, `rfc2136: {servers: ["a:5353"]}`, false},
		{
			"two members of one etcd", `etcd: {endpoints: ["http://a:1", "http://b:1"], username: u}`,
			`etcd: {endpoints: ["http://b:1/"], timeout: 9s}`, true,
		},
		{"two prefixes", `etcd: {endpoints: ["http://a:1"]}`, `etcd: {endpoints: ["http://a:1"], prefix: /other}`, false},
		{"an API and its cache", `gandi: {personalAccessToken: a}`, `gandi: {personalAccessToken: b, cache: 1m}`, true},
		{
			"Gandi and its sandbox", `gandi: {personalAccessToken: a}`,
			`gandi: {personalAccessToken: a, endpoint: "https://api.sandbox.gandi.net"}`, false,
		},
		{"one project, two keys", `clouddns: {projects: [p], credentialsFile: /a}`, `clouddns: {projects: [p], credentialsFile: /b}`, true},
		{"the projects of two keys", `clouddns: {credentialsFile: /a}`, `clouddns: {credentialsFile: /b}`, false},
		{
			"public and private zones of Azure", `azuredns: {subscriptions: [s], type: public}`,
			`azuredns: {subscriptions: [s], type: private}`, false,
		},
		{"one subscription, two rates", `azuredns: {subscriptions: [s]}`, `azuredns: {subscriptions: [s], burst: 5}`, true},
		{"public and private zones of AWS", `route53: {zoneType: public}`, `route53: {zoneType: private}`, false},
		{"one account, two timeouts", `route53: {}`, `route53: {timeout: 5s}`, true},
		{"another webhook", `chain: {url: "http://a:1"}`, `chain: {url: "http://a:1", types: [A]}`, true},
		{"two other webhooks", `chain: {url: "http://a:1"}`, `chain: {url: "http://b:1"}`, false},
		{"zone files", `file: {directory: /a}`, `file: {directory: /a/}`, true},
		{"memory", `memory: {}`, `memory: {}`, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			src := fmt.Sprintf(
				"views:\n- {name: a, zones: [example.org], backend: {%s}}\n- {name: b, zones: [example.org], backend: {%s}}\n", c.a, c.b,
			)
			_, err := config.Decode("config.yaml", []byte(src), All())
			if !c.same && err != nil ||
				c.same && (err == nil || !strings.Contains(err.Error(), "views[1].zones[0]") || !strings.Contains(err.Error(), "on the same backend")) {
				t.Errorf("want one zone %t: %v", c.same, err)
			}
		})
	}
}
