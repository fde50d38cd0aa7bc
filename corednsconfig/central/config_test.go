package central_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/etcdlint"
)

const (
	page     = "../../docs/central-dns.md"
	lintPage = "../../docs/reference/states.md"
)

// TestDocumentation checks that the example's Corefile is that of the file on the page, and that the pages have every
// user and code.
func TestDocumentation(t *testing.T) {
	b, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	text := string(b)
	_, block, _ := strings.Cut(text, "```yaml\n")
	block, _, found := strings.Cut(block, "```")
	if !found {
		t.Fatal("the page has no block yaml")
	}

	file := filepath.Join(t.TempDir(), "central.yaml")
	if err := os.WriteFile(file, []byte(block), 0o600); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := central.RunCorefile(file, &out); err != nil {
		t.Fatal(err)
	}
	golden(t, "../../docs/examples/landscape/Corefile", out.String())
	c, err := central.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, role := range c.Landscape.Roles() {
		if !strings.Contains(text, "| `"+role.Name+"` |") || !strings.Contains(text, "`"+role.Grants[0].Prefix+"`") {
			t.Errorf("the page does not have user %s with %s", role.Name, role.Grants[0].Prefix)
		}
	}
	codes, err := os.ReadFile(lintPage)
	if err != nil {
		t.Fatal(err)
	}
	for _, code := range etcdlint.Codes() {
		if row := "| `" + string(code) + "` | " + code.Severity().String() + " |"; !strings.Contains(string(codes), row) {
			t.Errorf("%s has no row %q", lintPage, row)
		}
	}
}

func TestParseInvalid(t *testing.T) {
	const good = `landscape:
  zones: [example.org]
server:
  etcd: {endpoints: ['http://127.0.0.1:2379']}
`
	c, err := central.Parse([]byte(good))
	if err != nil || c.Landscape.Path != "/skydns" {
		t.Fatalf("%+v, %v", c, err)
	}

	// Each function adds fields to one section of the good file.
	withLandscape := func(fields string) string { return strings.Replace(good, "zones:", fields+"\n  zones:", 1) }
	withServer := func(fields string) string { return strings.Replace(good, "etcd: {", fields+"\n  etcd: {", 1) }
	withEtcd := func(fields string) string { return strings.Replace(good, "endpoints:", fields+", endpoints:", 1) }
	for text, want := range map[string]string{
		good + "  wildcard: true\n":                                    `unknown field "wildcard"`,
		strings.Replace(good, "example.org", "Example.org", 1):         `landscape.zones[0] is "Example.org"`,
		strings.Replace(good, "http://127.0.0.1:2379", "127.0.0.1", 1): `server.etcd.endpoints[0] is "127.0.0.1"`,
		withLandscape("nameServers: [here]"):                           "here",
		withServer("maxTTL: 1ms"):                                      `server.maxTTL is "1ms"`,
		withLandscape("clusters: [{name: c, zone: x}]"):                `unknown field "zone"`,
		withLandscape("clusters: [{name: c}, {name: c}]"):              "a name that no other cluster has",
		withEtcd("certFile: /a, keyFile: /b"):                          "server.etcd.caFile",
		withServer("health: 'http://x'"):                               `server.health is "http://x"`,
		withServer("staleFor: 300h\n  port: 99999"):                    `server.port is "99999"`,
		withServer("upstreams: ['192.0.2.1:0:0']"):                     "server.upstreams[0]",
		withServer("bind: [lo]"):                                       `server.bind[0] is "lo"`,
		withEtcd("user: 'a b', passwordEnv: P"):                        `server.etcd.user is "a b"`,
	} {
		if _, err := central.Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want an error with %q", text, err, want)
		}
	}
}

func TestNoSecretIsShown(t *testing.T) {
	const file = "landscape: {zones: [example.org]}\nserver:\n  etcd:\n    endpoints: [%s]\n    user: u\n    %s\n"
	for _, text := range []string{
		fmt.Sprintf(file, "'http://127.0.0.1:2379'", "password: hush-hush"),
		fmt.Sprintf(file, "'http://127.0.0.1:2379'", "passwordEnv: hush-hush"),
		fmt.Sprintf(file, "'http://127.0.0.1:2379'", "passwordEnv: [hush-hush]"),
		fmt.Sprintf(file, "'http://127.0.0.1:2379'", "passwordEnv: hush-hush: x"),
		fmt.Sprintf(file, "'https://u:hush-hush@127.0.0.1:2379'", "passwordEnv: P"),
	} {
		if _, err := central.Parse([]byte(text)); err == nil || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s%v", text, err)
		}
	}
}
