package config_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/config"
)

// good is a valid configuration. Test cases append something invalid, or replace it.
const good = "views: [{name: public, zones: [example.org], backend: {memory: {}}}]\n"

// inRule returns a file with the given rule.
func inRule(rule string) string {
	return "views:\n- name: public\n  zones: [example.org]\n  backend: {memory: {}}\n  rules:\n  - " + rule +
		"\ntargets: {hub: {static: [203.0.113.10]}}\n"
}

// inBackend returns a file with the given backend.
func inBackend(backend string) string {
	return "views:\n- name: public\n  zones: [example.org]\n  backend: " + backend + "\n"
}

func TestInvalidConfigurationsAreExplained(t *testing.T) {
	for _, c := range []struct {
		name, src string
		want      []string // each mistake in order, with position, field, value and what would be valid
	}{
		{"nothing", "", []string{"config.yaml: views: must contain at least one view"}},
		{"only a comment", "# later\n", []string{"config.yaml: views: must contain at least one view"}},
		{"a list", "- a\n", []string{"config.yaml: must be a mapping that begins with the key views"}},
		{"unknown setting at the top", good + "dryrun: true\n", []string{"config.yaml:2:1: dryrun: unknown setting; did you mean dryRun?"}},
		{
			"unknown setting without a suggestion", good + "colour: red\n",
			[]string{
				"config.yaml:2:1: colour: unknown setting; known are views, targets, overrides, names, externalDNSFilters, dryRun, heartbeat, rails, " +
					"failover, externalDNS, server, kubernetes, log",
			},
		},
		{"a secret without a colon", good + "server: {basicAuth: {password hush}}\n", []string{"basicAuth.password (redacted): unknown setting"}},
		{"a secret without a comma", good + "log: {level: info password: hush}\n", []string{`log.level: "info password: (redacted)": must be`}},
		{"no colon", good + "dryRun true\n", []string{"write a colon and a space between a setting and its value"}},
		{"unknown nested setting", good + "server: {tls: {cert: a}}\n", []string{"config.yaml:2:16: server.tls.cert: unknown setting"}},
		{
			"unknown setting in a rule", inRule("{action: keep, matches: {}}"),
			[]string{"views[0].rules[0].matches: unknown setting; did you mean match?"},
		},
		{
			"unknown setting in a match", inRule("{action: keep, match: {ingressClass: [a]}}"),
			[]string{"views[0].rules[0].match.ingressClass: unknown setting; did you mean ingressClasses?"},
		},
		{
			"text where a list belongs", "views: [{name: a, zones: example.org, backend: {memory: {}}}]\n",
			[]string{`config.yaml:1:26: views[0].zones: "example.org": must be a list, like [a, b]`},
		},
		{
			"a list where text belongs", good + "log: {level: [info]}\n",
			[]string{"config.yaml:2:14: log.level: must be a single value, not a list or mapping"},
		},
		{"a mapping where a list belongs", "views: {name: a}\n", []string{"views: must be a list, like [a, b]"}},
		{"text where a mapping belongs", good + "rails: half\n", []string{`config.yaml:2:8: rails: must be a mapping, like {key: value}`}},
		{
			"an empty entry", "views:\n- name: a\n  zones: [example.org, ]\n  backend: {memory: {}}\n- \n",
			[]string{"config.yaml:5:3: views[1]: is empty: give it a value or remove it"},
		},
		{
			"a star without quotes", inRule("{action: drop, match: {hosts: [*.shop.example.org]}}"),
			[]string{
				`views[0].rules[0].match.hosts[0]: "*.shop.example.org": a star at the beginning refers to an anchor, and the file has none ` +
					`of that name; put the value in quotes`,
			},
		},
		{
			"an undefined alias", good + "rails: *strict\n",
			[]string{`config.yaml:2:8: rails: "*strict": a star at the beginning refers to an anchor`},
		},
		{"an undefined merge", good + "rails: {<<: *strict}\n", []string{`rails: "*strict": a star at the beginning refers to an anchor`}},
		{"yes instead of true", good + "dryRun: yes\n", []string{`config.yaml:2:9: dryRun: "yes": must be true or false`}},
		{"a number without unit", good + "rails: {deleteAfter: 300}\n", []string{`"300": must be a duration with its unit, like 30s or 5m`}},
		{
			"a TTL in words", "views: [{name: public, zones: [example.org], backend: {memory: {}}, ttl: 1 hour}]\n",
			[]string{`views[0].ttl: "1 hour": must be seconds, like 300, or a duration, like 5m`},
		},
		{"no number", good + "rails: {maxDeleteMin: many}\n", []string{`rails.maxDeleteMin: "many": must be a whole number`}},
		{"a fraction", good + "rails: {maxDeleteMin: 2.5}\n", []string{`rails.maxDeleteMin: "2.5": must be a whole number`}},
		{
			"an invalid kind", good + "kubernetes: {kinds: [ingress, Service]}\n",
			[]string{`kubernetes.kinds[1]: "Service": must be all, or one of ingress, service, httproute`},
		},
		{
			"a share above 1", good + "rails: {maxDeleteShare: 50}\n",
			[]string{`rails.maxDeleteShare: "50": must be a fraction above 0 and up to 1, like 0.5 for half of the names`},
		},
		{"NaN as a share", good + "rails: {maxDeleteShare: .nan}\n", []string{`rails.maxDeleteShare: ".nan": must be a number, like 0.5`}},
		{"no views", "views: []\n", []string{"config.yaml:1:1: views: must contain at least one view"}},
		{
			"no zones", "views: [{name: a, backend: {memory: {}}}]\n",
			[]string{"views[0].zones: must be the zones that this view publishes into, for example [example.org]"},
		},
		{
			"a bad zone", "views: [{name: a, zones: [\"exa mple\"], backend: {memory: {}}}]\n",
			[]string{`config.yaml:1:27: views[0].zones[0]: "exa mple": must be the name of a zone, for example example.org`},
		},
		{
			"a zone twice", "views: [{name: a, zones: [example.org, Example.org.], backend: {memory: {}}}]\n",
			[]string{`views[0].zones[1]: "Example.org.": zones[0] is the same zone; remove one`},
		},
		{
			"a view twice",
			`views:
- {name: a, zones: [a.org], backend: {memory: {}}}
- {name: a, zones: [b.org], backend: {memory: {}}}
`,
			[]string{`config.yaml:3:10: views[1].name: "a": views[0] has this name already; must be another one`},
		},
		{
			"a bad name of a view", "views: [{name: Öffentlich, zones: [a.org], backend: {memory: {}}}]\n",
			[]string{`views[0].name: "Öffentlich": must be a name of lower-case letters`},
		},
		{
			"one zone of two views on one backend",
			`views:
- {name: a, zones: [example.org], backend: {shelf: {servers: [s]}}}
- {name: b, zones: [x.org, sub.example.org], backend: {shelf: {servers: [s]}}}
`,
			[]string{
				`config.yaml:3:28: views[1].zones[1]: "sub.example.org": overlaps example.org (views[0].zones[0]) on the same backend; use ` +
					`another backend for one of the views, or one view for both`,
			},
		},
		{
			"no backend", "views: [{name: a, zones: [a.org]}]\n",
			[]string{"views[0].backend: is missing; must have one key, the kind of backend, above its settings"},
		},
		{
			"no kind of backend", inBackend("{}"),
			[]string{"config.yaml:4:12: views[0].backend: must have exactly one kind of backend: memory, shelf"},
		},
		{
			"no slash", good + "kubernetes: {annotationPrefix: dns.example.org}\n",
			[]string{`kubernetes.annotationPrefix: "dns.example.org": must be the same as in external-dns, with the slash: dns.example.org/`},
		},
		{
			"two kinds of backend", inBackend("{memory: {}, shelf: {}}"),
			[]string{"views[0].backend: must have exactly one kind of backend: memory, shelf"},
		},
		{"the kind as text", inBackend("memory"), []string{`views[0].backend: must be a mapping`}},
		{
			"an unknown kind", inBackend("{route53: {}}"),
			[]string{"config.yaml:4:13: views[0].backend.route53: this build has no such backend; it has memory, shelf"},
		},
		{
			"unknown setting of a backend", inBackend("{shelf: {server: [s]}}"),
			[]string{"config.yaml:4:21: views[0].backend.shelf.server: unknown setting; did you mean servers?"},
		},
		{
			"invalid settings of a backend", inBackend("{shelf: {retries: 1}}"),
			[]string{"config.yaml:4:13: views[0].backend.shelf.servers: must be at least one server"},
		},
		{"no action", inRule("{match: {kinds: [ingress]}}"), []string{"views[0].rules[0].action: must be rewrite, keep or drop"}},
		{
			"an unknown action", inRule("{action: replace}"),
			[]string{`config.yaml:6:14: views[0].rules[0].action: "replace": must be rewrite, keep or drop`},
		},
		{
			"an unknown target", inRule("{action: rewrite, target: hubs}"),
			[]string{`views[0].rules[0].target: "hubs": no such target; must be one of: hub`},
		},
		{"a bad glob", inRule(`{action: keep, match: {hosts: ["a..b"]}}`), []string{`views[0].rules[0].match.hosts[0]: "a..b": `}},
		{
			"a bad CIDR", inRule("{action: keep, match: {targetCIDRs: [10.0.0.0/8, 10.0.0.0/33]}}"),
			[]string{`views[0].rules[0].match.targetCIDRs[1]: "10.0.0.0/33": must be an address range like 10.0.0.0/8 or fd00::/8`},
		},
		{
			"an unreachable rule", inRule("{action: keep}\n  - {action: drop}"),
			[]string{"config.yaml:7:5: views[0].rules[1]: is never reached, because rules[0] matches everything"},
		},
		{
			"an empty target", good + "targets: {hub: {static: []}}\n",
			[]string{"targets.hub.static: must be IPv4 and IPv6 addresses, or one host name"},
		},
		{
			"a bad address", good + "targets: {hub: {static: [203.0.113.10, 203.0.113.300]}}\n",
			[]string{`config.yaml:2:40: targets.hub.static[1]: "203.0.113.300": `},
		},
		{
			"a bad address to listen on", good + "server: {listen: 8888}\n",
			[]string{`config.yaml:2:18: server.listen: "8888": must be host:port, like 127.0.0.1:8888, or :port for every address`},
		},
		{"a bad port", good + "server: {metricsListen: \":http-alt\"}\n", []string{`server.metricsListen: ":http-alt": must be host:port`}},
		{
			"a Lease without a cluster", good + "server: {lease: external-dns}\nkubernetes: {enabled: false}\n",
			[]string{`server.lease: "external-dns": requires kubernetes.enabled, because the Lease is in the cluster`},
		},
		{"invalid Lease name", good + "server: {lease: External DNS}\n", []string{`server.lease: "External DNS": must be the name of a Lease`}},
		{
			"one address for both", good + "server: {metricsListen: \"127.0.0.1:8888\"}\n",
			[]string{`server.metricsListen: "127.0.0.1:8888": is also the address of the webhook protocol; must be another one`},
		},
		{"a bad address for pages", good + "server: {pagesListen: localhost}\n", []string{`server.pagesListen: "localhost": must be host:port`}},
		{
			"pages at the protocol's address", good + "server: {pagesListen: \"127.0.0.1:8888\"}\n",
			[]string{`server.pagesListen: "127.0.0.1:8888": is also the address of the webhook protocol; must be another one`},
		},
		{
			"a certificate without a key", good + "server: {tls: {certFile: a}}\n",
			[]string{"config.yaml:2:10: server.tls: certFile and keyFile come together; give both or none"},
		},
		{
			"a username without a password", good + "server: {basicAuth: {username: a}}\n",
			[]string{"server.basicAuth: username and passwordFile come together; give both or none"},
		},
		{"an unknown level", good + "log: {level: loud}\n", []string{`log.level: "loud": must be debug, info, warn or error`}},
		{"an unknown format", good + "log: {format: xml}\n", []string{`log.format: "xml": must be text or json`}},
		{"a setting twice", good + good, []string{`mapping key "views" already defined`}},
		{"invalid YAML", "views: [\n", []string{": not valid YAML: "}},
		{
			"a wrong indentation",
			`views:
- name: a
 zones: [b]
`,
			[]string{":3:2: not valid YAML: value is not allowed in this context: the settings of one mapping must begin in the same column"},
		},
		{"a tab", "views:\n\t- name: a\n", []string{"cannot start any token: a line must be indented with spaces, not with tabs"}},
		{"brackets without end", "views:\n" + strings.Repeat("[", 50_000), []string{"config.yaml: line 2: too complex"}},
		{
			"aliases of aliases",
			"targets: &a {static: [" + strings.Repeat("x, ", 10_000) + "]}\nviews: [" + strings.Repeat("*a, ", 10_000) + "]",
			[]string{"config.yaml: line 2: too complex"},
		},
		{"a reserved character", good + "log: {level: @}\n", []string{`config.yaml:2:14: not valid YAML: '@' is a reserved character`}},
		{"a value like a block", good + "log:\n  level: >info\n", []string{"not valid YAML: a value that begins with | or > must be in quotes"}},
		{"two documents", good + "---\n" + good, []string{"config.yaml: line 3: a second document begins; there must be only one"}},
		{"an undefined alias as views", "views: *none\n", []string{"views"}},
		{"a circular alias", "views: &a\n- *a\n", []string{"views"}},
		{"a circular merge", "views:\n- &a\n  name: x\n  <<: *a\n", []string{"views[0]: merges too much, or itself; write the keys out"}},
		{
			"several circular merges", "views:\n- &a\n  name: x\n  <<: [*a, *a, *a]\n",
			[]string{"views[0]: merges too much, or itself; write the keys out"},
		},
		{
			"several at once",
			`views:
- name: a
  zones: [a b]
  backend: {shelf: {servers: [s], timeout: soon}}
  rules:
  - {action: replace}
rails: {maxDeleteShare: 2}
colour: red
`,
			[]string{"views[0].zones[0]", "views[0].backend.shelf.timeout", "views[0].rules[0].action", "rails.maxDeleteShare", "colour"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := decode(c.src)
			if err == nil {
				t.Fatal("accepted")
			}
			rest := err.Error()
			for _, w := range c.want {
				_, after, ok := strings.Cut(rest, w)
				if !ok {
					t.Fatalf("not reported, or not in order: %s\nreported:\n%v", w, err)
				}
				rest = after
			}
			var all config.Mistakes
			if errors.As(err, &all) && len(all) != len(c.want) {
				t.Errorf("%d mistakes reported, want %d:\n%v", len(all), len(c.want), err)
			}
		})
	}
}

func TestMistakesUnwrapToSettings(t *testing.T) {
	_, err := decode(good + "rails: {maxDeleteShare: 2}\n")
	var e *setting.Error
	if !errors.As(err, &e) || e.Field != "rails.maxDeleteShare" || e.Value != "2" {
		t.Errorf("got %#v from %v", e, err)
	}
}

func TestExplainShowsPositionFieldAndValue(t *testing.T) {
	_, err := decode("# comment\nlog:\n  level: loud\n" + good)
	want := `config.yaml:3:10: log.level: "loud": must be debug, info, warn or error`
	if got := config.Explain(err); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

// Explain shortens long lines, because the file may not be a configuration.
func TestALongLineIsShownInPart(t *testing.T) {
	for name, src := range map[string]string{
		"a long value":             "log: {level: " + strings.Repeat("x", 50_000) + "}\n" + good,
		"a mistake at its end":     "log: {format: " + strings.Repeat(" ", 50_000) + "loud}\n" + good,
		"a long key":               "log: {" + strings.Repeat("x", 50_000) + ": loud}\n" + good,
		"invalid YAML":             good + "log: [" + strings.Repeat("x ", 25_000) + "}\n",
		"a mistake before its end": "log: {level: loud, format: text} # " + strings.Repeat("ö", 50_000) + "\n" + good,
	} {
		_, err := decode(src)
		if err == nil {
			t.Fatalf("%s: accepted", name)
		}
		const maxShownBytes, maxLoggedBytes = 3000, 1500
		if shown := config.Explain(err); len(shown) > maxShownBytes || len(err.Error()) > maxLoggedBytes {
			t.Errorf("%s: %d bytes, logged are %d:\n%.4000s", name, len(shown), len(err.Error()), shown)
		}
	}

	checkOnlyFirstMistakesAreShown(t)
}

func checkOnlyFirstMistakesAreShown(t *testing.T) {
	t.Helper()
	n := sampletest.Size(10_000)
	_, err := decode("views: [{name: public, zones: [" + strings.Repeat("a b, ", n) + "], backend: {memory: {}}}]\n")
	shown := config.Explain(err)
	showsCount := strings.HasSuffix(shown, fmt.Sprintf("%d mistakes, of which these are the first 50", n))
	logsCount := strings.HasSuffix(err.Error(), fmt.Sprintf("\nand %d more", n-50))
	if len(shown) > 50_000 || !showsCount || !logsCount {
		t.Errorf("%d bytes of %d mistakes:\n%.1000s", len(shown), n, shown)
	}
}

func TestExplainCountsTheMistakes(t *testing.T) {
	_, err := decode(inBackend(`
    shelf:
      password: hush
      colour: red
      key:
      servers: [s]
`))
	want := `config.yaml:7:7: views[0].backend.shelf.colour: unknown setting; known are servers, timeout, retries, password, tls
config.yaml:8:7: views[0].backend.shelf.key: unknown setting; known are servers, timeout, retries, password, tls
2 mistakes`
	if got := config.Explain(err); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

// A misspelled match is decoded as empty, but the next rule must only be reported as unreachable if the first really has no match.
func TestAnInvalidMatchDoesNotMatchEverything(t *testing.T) {
	for rule, wantUnreached := range map[string]bool{
		"{match: {ingressClass: [a]}, action: drop}":   false,
		"{macth: {ingressClasses: [a]}, action: drop}": false,
		"{action: drop, tll: 1m}":                      true,
	} {
		_, err := decode("views: [{name: a, zones: [example.org], backend: {memory: {}}, rules: [" + rule + ", {action: keep}]}]\n")
		if err == nil || strings.Contains(err.Error(), "never reached") != wantUnreached {
			t.Errorf("%s: %v", rule, err)
		}
	}
}

func TestSecretsAreNeverShown(t *testing.T) {
	const secret = "dGhpcy1pcy1zZWNyZXQ="
	for name, src := range map[string]string{
		"beside a mistake":       inBackend("\n    shelf:\n      servers: []\n      password: " + secret + "\n      colour: red\n"),
		"on the mistake's line":  inBackend(`{shelf: {password: "` + secret + `", timeout: soon}}`),
		"in a block":             inBackend("\n    shelf:\n      password: |\n        " + secret + "\n      colour: red\n"),
		"below":                  inBackend("\n    shelf:\n      tls:\n        secretKey: x\n        secret_key: " + secret + "\n"),
		"in invalid YAML":        "views:\n- password: " + secret + "\n  zones: [\n",
		"an unknown secret":      good + "log: {level: 1, clientSecret: " + secret + "}\n",
		"indented too far":       inBackend("\n    shelf:\n      servers: [s]\n       password: " + secret + "\n"),
		"below a quoted secret":  inBackend("\n    shelf:\n      password: 'a'\n       timeout: " + secret + "\n"),
		"twice":                  inBackend("{shelf: {password: " + secret + ", password: " + secret + "}}"),
		"with an open quote":     inBackend(`{shelf: {password: "` + secret),
		"with a wrong escape":    inBackend(`{shelf: {password: "\q` + secret + `"}}`),
		"like an alias":          inBackend("{shelf: {password: *" + secret + " }}"),
		"like an anchor":         inBackend("{shelf: {password: &" + secret + " }}"),
		"like a tag":             inBackend("{shelf: {password: !!" + secret + " }}"),
		"like a block":           inBackend("\n    shelf:\n      password: |" + secret + "\n"),
		"like a folded block":    inBackend("\n    shelf:\n      password: >" + secret + "\n"),
		"like a directive":       inBackend("\n    shelf:\n      password: %" + secret + "\n"),
		"without a space":        inBackend("{shelf: {password:" + secret + "}}"),
		"a secret of wrong kind": inBackend("\n    shelf: {password: [" + secret + "]}\n"),
	} {
		t.Run(name, func(t *testing.T) {
			_, err := decode(src)
			if err == nil {
				t.Fatal("accepted")
			}
			if shown := config.Explain(err); strings.Contains(shown, secret) {
				t.Errorf("the secret is shown:\n%s", shown)
			}
			if strings.Contains(err.Error(), secret) {
				t.Errorf("the secret is logged:\n%v", err)
			}
		})
	}
}

// Shared names require an owner ID, which identifies the records of each cluster.
func TestSharingNeedsAnOwnerID(t *testing.T) {
	for field, src := range map[string]string{
		"views[0].rules[0].share": inRule("{action: keep, share: true}"),
		"overrides.share":         good + "overrides: {share: true}\n",
	} {
		for options, isValid := range map[string]bool{"{txtOwnerID: blue}": true, "{}": false, "{registry: noop, txtOwnerID: blue}": false} {
			f, err := decode(src + "externalDNS: " + options + "\n")
			if err != nil {
				t.Fatal(err)
			}
			err = f.Consistent()
			var e *setting.Error
			isAsWanted := err == nil
			if !isValid {
				isAsWanted = errors.As(err, &e) && e.Field == field
			}
			if !isAsWanted {
				t.Errorf("%s with externalDNS %s: %v", field, options, err)
			}
		}
	}
}
