package release_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// runSpokedns runs a command that begins with the program's name, and confirms its question.
// It returns the output, followed by a line such as "exit status 1".
func (h *suite) runSpokedns(command string) string {
	h.Helper()
	program := stack.WebhookProgram(h.T)
	dir := h.TempDir()
	h.must(os.Symlink(program, filepath.Join(dir, "spokedns")))
	return h.shell(dir, "set +e; "+command+" <<<y; echo exit status $?")
}

// awaitDoctor waits until doctor fails with a line that matches a pattern.
func (h *suite) awaitDoctor(namespace, pattern string) {
	h.Helper()
	h.eventually(func(context.Context) error {
		out := h.runSpokedns("spokedns doctor -n " + namespace)
		if !regexp.MustCompile(`FAIL .*` + pattern + `(?s).*status 1`).MatchString(out) {
			return fmt.Errorf("doctor does not fail with %s", pattern)
		}
		return nil
	})
}

// adviceOf waits until doctor prints a line that matches a pattern, and returns the command in its fix.
func (h *suite) adviceOf(namespace, pattern string) string {
	h.Helper()
	var found []string
	h.eventually(func(context.Context) error {
		report := h.runSpokedns("spokedns doctor -n " + namespace)
		found = regexp.MustCompile(pattern + ".*Fix: .*?`(.*?)`").FindStringSubmatch(report)
		if found == nil {
			return fmt.Errorf("doctor prints no command for %s", pattern)
		}
		return nil
	})
	return found[1]
}

// awaitHealthyLeader waits until the running webhook reports no problem. It needs a moment after its servers have returned.
func (h *suite) awaitHealthyLeader(namespace string) {
	h.Helper()
	h.eventually(func(ctx context.Context) error {
		out, err := h.Kubectl(ctx, "--namespace", namespace, "exec", "deploy/dns-webhook", "--container=webhook", "--", "/spokedns", "doctor")
		if err == nil && !strings.Contains(out, " 0 failed, 0 with a warning") {
			return errors.New(out)
		}
		return err
	})
}

// newOwnerID checks that plan and takeover find the release, and that the printed command takes over the names of its former owner ID.
func (h *suite) newOwnerID() {
	const namespaceFlag = " -n " + release.OnPremises
	h.upgradeScenario(release.OnPremises, "--wait", "--set", "webhook.externalDNS.txtOwnerId=renamed")
	h.awaitReady(release.OnPremises)
	const takeover = "spokedns takeover" + namespaceFlag + " --from-owner=datacenter-1 --stopped" // its heartbeat is still current
	h.expectContains(h.runSpokedns("spokedns plan"+namespaceFlag), "run: "+takeover+"\n")
	h.expectContains(h.runSpokedns(takeover), "to owner renamed now", "exit status 0")
	h.expectContains(h.runSpokedns("spokedns explain --wait=5m "+shop+namespaceFlag), "renamed, for", "exit status 0")

	h.upgradeScenario(release.OnPremises, "--wait") // later subtests use the former ID
	h.awaitReady(release.OnPremises)
	h.expectContains(h.runSpokedns("spokedns takeover --from-owner=renamed --stopped"+namespaceFlag), "to owner datacenter-1 now")
}

// childZoneAndEditedRole makes two mistakes that the running webhook cannot notice, and undoes them.
func (h *suite) childZoneAndEditedRole() {
	const role = "clusterrole/" + release.NothingYet + ":dns-webhook:external-dns"

	// The first mistake is a child zone that hides the published name shop.
	h.runInNamespace(release.NothingYet, `kubectl -n dns create -f - <<END
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSZone
metadata: {name: child}
spec:
  zoneName: `+shop+`
  soa: {primaryNS: ns1.example.org, adminEmail: hostmaster@example.org}
  serverSelector: {matchLabels: {none: none}}
  nameServers: [{hostname: ns1.example.org}]
END`)
	// The second is a manual edit of the release's ClusterRole.
	h.kubectlInNothingYet("patch", role, "--type=json", `--patch=[{"op": "add", "path": "/rules/0/verbs/0", "value": "get"}]`)

	report := h.runSpokedns("spokedns doctor -n " + release.NothingYet)
	h.expectContains(report, "/child ("+shop+") hides", "external-dns was edited with kubectl: .rules")

	h.kubectlInNothingYet("patch", role, "--type=json", `--patch=[{"op": "remove", "path": "/rules/0/verbs/0"}]`)
	h.kubectlInNothingYet("delete", "dnszone", "child")
}
