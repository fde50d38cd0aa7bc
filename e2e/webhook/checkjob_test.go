package webhook_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The chart's Job fails for what a server refuses, and not for a server that is down.
func TestCheckJobFailsOnlyForARefusal(t *testing.T) {
	servers := stack.New(t.TempDir())
	t.Cleanup(servers.Close)
	start := func(name, zoneOptions string) *stack.Named {
		named, err := servers.Named(t.Context(), stack.NamedConfig{Name: name, Zones: []string{"example.org"}, ZoneOptions: zoneOptions})
		if err != nil {
			t.Fatal(err)
		}
		return named
	}
	working, refusing, stopped := start("working", ""), start("refusing", "allow-transfer { none; };"), start("stopped", "")
	stopped.Stop()

	for _, c := range []struct {
		server      *stack.Named
		zones, want string
	}{
		{working, "example.org", `^The configuration is valid.\n<nil>$`},
		{working, "exmaple.org", `exmaple.org.*exit status 1$`},
		{working, "example.org, example.net", `example.net.*exit status 1$`},
		{working, "dev.example.org", `domainFilter: \{include: \[dev.example.org\]\}.*exit status 1$`},
		{refusing, "example.org", `REFUSED.*transfer.*exit status 1$`},
		{stopped, "example.org", `were not checked.*<nil>$`},
	} {
		path := filepath.Join(t.TempDir(), "config.yaml")
		config := fmt.Appendf(nil, "views: [{name: default, zones: [%s], backend: {rfc2136: {servers: [%q], tsig: {name: %s, secret: %q}}}}]",
			c.zones, c.server.Addr, c.server.Key.Name, c.server.Key.Secret)
		if err := os.WriteFile(path, config, 0o600); err != nil {
			t.Fatal(err)
		}
		job := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "--check", "--config="+path)
		job.Env = []string{"CHECK_ACCESS=fail"}
		out, err := job.CombinedOutput()
		if got := fmt.Sprint(string(out), err); !regexp.MustCompile("(?s)" + c.want).MatchString(got) {
			t.Errorf("%s: got %q, want %q", c.zones, got, c.want)
		}
	}
}
