package plan_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// flagInHelp matches the name of a flag in the help of external-dns, and the equals sign if it has a value.
var flagInHelp = regexp.MustCompile(`(?m)^  --(?:\[no-\])?([a-z0-9-]+)(=?)`)

// The parser reports the first unknown flag before it checks any value. So plan knows all flags if it only rejects an additional last one.
func TestPlanAcceptsAllFlagsOfTheLatestRelease(t *testing.T) {
	t.Parallel()
	externalDNS, err := stack.Tool("external-dns-v0.24")
	must(t, err)
	webhook := stack.WebhookProgram(t)
	help, err := exec.Command(externalDNS, "--help").CombinedOutput()
	must(t, err)
	flags := flagInHelp.FindAllStringSubmatch(string(help), -1)
	const minFlags = 150 // fewer mean that flagInHelp no longer fits the help
	if len(flags) < minFlags {
		t.Fatalf("found only %d flags in:\n%s", len(flags), help)
	}

	valuesThatTheWebhookChecks := map[string]string{"registry": "txt", "source": "ingress", "service-type-filter": "NodePort"}
	args := []string{"plan", "--zone=example.org", "--file=-", "--"}
	for _, flag := range flags {
		name, equalsSign := flag[1], flag[2]
		if name != "help" && name != "version" {
			args = append(args, "--"+name+equalsSign+valuesThatTheWebhookChecks[name])
		}
	}
	out, _ := exec.Command(webhook, append(args, "--last-flag")...).CombinedOutput() // fails because of --last-flag
	if !strings.Contains(string(out), "unknown long flag '--last-flag'") {
		t.Errorf("got %s, want only --last-flag to be unknown", out)
	}
}
