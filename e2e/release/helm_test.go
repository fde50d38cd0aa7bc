package release_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// otherKey is a TSIG secret that no server has at first.
const otherKey = "YW5vdGhlciBrZXksIGFub3RoZXIga2V5LCBhbm90aGU="

// runParallel runs subtests at the same time, regardless of the number of cores, because they mostly wait.
func (h *suite) runParallel(subtests map[string]func(*suite)) {
	var all sync.WaitGroup
	for name, do := range subtests {
		all.Go(func() { h.Run(name, func(t *testing.T) { do(h.on(t)) }) })
	}
	all.Wait()
}

func (h *suite) helm(args ...string) string {
	h.Helper()
	out, err := h.Helm(h.Context(), args...)
	if err != nil {
		h.Fatal(out, err)
	}
	return out
}

// upgradeScenario runs helm upgrade with the values of the namespace's scenario and further flags, and returns the output.
func (h *suite) upgradeScenario(namespace string, flags ...string) string {
	h.Helper()
	return h.helm(h.Args("upgrade", h.scenarios[namespace], flags...)...)
}

func (h *suite) helmFails(reason string, args ...string) {
	h.Helper()
	out, err := h.Helm(h.Context(), args...)
	if err == nil {
		h.Fatalf("helm %q succeeds:\n%s", args, out)
	}
	h.expectContains(out+err.Error(), reason)
}

func (h *suite) kubectl(namespace string, args ...string) string {
	h.Helper()
	out, err := h.Kubectl(h.Context(), append([]string{"--namespace", namespace}, args...)...)
	h.must(err)
	return out
}

func (h *suite) expectContains(text string, words ...string) {
	h.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			h.Errorf("want %q in\n%s", w, text)
		}
	}
}

// documented returns the first group of a pattern in a page.
func (h *suite) documented(page, pattern string) string {
	h.Helper()
	text, err := os.ReadFile(filepath.Join(stack.Root(), page))
	h.must(err)
	found := regexp.MustCompile(pattern).FindSubmatch(text)
	if found == nil {
		h.Fatalf("%s does not contain %s", page, pattern)
	}
	return string(found[1])
}

// expectHealthy checks a report of doctor.
func (h *suite) expectHealthy(report string) {
	h.Helper()
	hasPassedCheck := regexp.MustCompile(`(?m)^ok `).MatchString(report)
	hasProblem := regexp.MustCompile(`(?m)^(FAIL|WARN)`).MatchString(report)
	if !hasPassedCheck || hasProblem {
		h.Errorf("want a report without failures and warnings:\n%s", report)
	}
}

func (h *suite) passesHelmTest(namespace string) {
	h.Helper()
	report := h.helm("test", release.Release, "--namespace", namespace, "--logs")
	h.Log(report)
	h.expectHealthy(report)
}

func (h *suite) allPassHelmTest() {
	subtests := map[string]func(*suite){}
	for _, namespace := range h.namespaces {
		if namespace != release.Center { // it has no webhook
			subtests[namespace] = func(h *suite) { h.passesHelmTest(namespace) }
		}
	}
	h.runParallel(subtests)
}

// helmReportsProblems runs tests that each have a namespace to themselves.
func (h *suite) helmReportsProblems() {
	h.runParallel(map[string]func(*suite){
		"wrong key": (*suite).wrongKey,
		"new key": func(h *suite) {
			h.newKey()
			h.childZoneAndEditedRole()
		},
		"private pages and a new owner ID": func(h *suite) {
			h.blockedPages()
			h.privatePages()
			h.newOwnerID()
		},
		"quota and long names": func(h *suite) {
			h.quota()
			h.longNames()
		},
		"GitOps":          (*suite).gitOps,
		"broken provider": (*suite).brokenProvider,
	})
}

// wrongKey checks that helm rejects upgrades with wrong credentials, but neither a rollback nor the correction of a Secret.
func (h *suite) wrongKey() {
	s := h.scenarios[release.Spoke]
	before := h.pod(release.Spoke, "webhook")
	namespaceFlag := "--namespace=" + s.Namespace
	goodRevision := h.helm("get", "all", release.Release, namespaceFlag, "--template={{.Release.Version}}")

	h.helmFails("config: must be", h.Args("upgrade", s, "--set", "webhook.config=null")...)
	h.must(h.Secret(h.Context(), s.Namespace, "wrong", map[string][]byte{"secret": []byte(otherKey)}))
	h.helmFails("BADSIG", h.Args("upgrade", s, "--set", "webhook.secrets[0].secretName=wrong")...)
	h.helmFails("does not accept the user", h.Args("upgrade", s, "--set", "webhook.config.views.internal.backend.etcd.username=nobody")...)
	h.helm("rollback", release.Release, goodRevision, namespaceFlag)
	h.correctsASecret(s)

	// An unreachable server does not fail the upgrade.
	unreachable := fmt.Sprintf("webhook.backend.rfc2136.servers={%s:1}", h.Cluster.HostIP)
	h.expectContains(h.helm(h.Args("upgrade", s, "--set", unreachable)...), "view default were not checked")
	h.helm("rollback", release.Release, namespaceFlag)
	h.kubectl(s.Namespace, "delete", "secret", "wrong")

	// None of this has disturbed the running pod.
	if after := h.pod(s.Namespace, "webhook"); after.UID != before.UID || restarts(after) != restarts(before) {
		h.Errorf("pod %s was replaced or restarted", before.Name)
	}
}

// newKey replaces the TSIG key of the release's own name servers. Until the servers restart, helm test fails, but an upgrade only warns.
func (h *suite) newKey() {
	key := fmt.Appendf(nil, `key "tsig" { algorithm hmac-sha256; secret %q; };`, otherKey)
	h.must(h.Secret(h.Context(), release.NothingYet, "public-dns-tsig", map[string][]byte{"key": key}))
	h.expectContains(h.upgradeScenario(release.NothingYet), "WARNING: view public", "BADSIG")
	h.helmFails("BADSIG", "test", release.Release, "--namespace", release.NothingYet)

	// Scaling to 0 provokes the advice for a stopped zonecontroller. Its command must start the controller again.
	h.kubectlInNothingYet("scale", "deploy/dns-zonecontroller", "--replicas=0")
	scaleUp := h.adviceOf(release.NothingYet, "zonecontroller is scaled to 0")
	h.runInNamespace(release.NothingYet, scaleUp)

	// The advice for the new key must be the restart that the chart's README has.
	restart := h.adviceOf(release.NothingYet, "only read their keys when they start")
	h.expectContains(restart, h.documented("charts/nameserver/README.md", `kubectl .* (rollout restart .*)`))
	h.runInNamespace(release.NothingYet, restart)
	h.kubectlInNothingYet("rollout", "status", "statefulset/internal-dns", "--timeout=5m")
	h.kubectlInNothingYet("rollout", "status", "statefulset/public-dns", "--timeout=5m")
	h.kubectlInNothingYet("wait", "--for=condition=Ready", "dnszones,dnsservers", "--all", "--timeout=5m")
	h.awaitHealthyLeader(release.NothingYet)
	h.passesHelmTest(release.NothingYet)
}

// limited is a namespace whose quota admits none of our pods.
const limited = "limited"

// quota checks that Kubernetes deletes a hook Job whose pod a quota rejects. The test shortens the Job's deadline and TTL.
func (h *suite) quota() {
	s := h.scenarios[release.OnPremises]
	s.Namespace = limited
	h.must(h.Namespace(h.Context(), limited))
	h.kubectl(limited, "create", "quota", "cpu", "--hard=limits.cpu=4")
	h.kubectl(limited, "wait", "quota/cpu", "--for=jsonpath={.status.used}", "--timeout=5m")
	h.helmFails("pre-install", h.Args("install", s, "--timeout=10s")...)
	h.eventually(func(context.Context) error {
		if output := h.kubectl(limited, "describe", "job/dns-webhook-check"); !strings.Contains(output, "must specify limits.cpu") {
			return fmt.Errorf("the Job does not name the quota:\n%s", output)
		}
		return nil
	})

	// The Job outlasts the release.
	h.helm("uninstall", release.Release, "--namespace", limited)
	job, err := h.api.BatchV1().Jobs(limited).Get(h.Context(), "dns-webhook-check", metav1.GetOptions{})
	h.must(err)
	if job.Spec.ActiveDeadlineSeconds == nil || job.Spec.TTLSecondsAfterFinished == nil {
		h.Fatal("the Job is never deleted")
	}
	h.kubectl(limited, "patch", "job", job.Name, `--patch={"spec":{"activeDeadlineSeconds":1,"ttlSecondsAfterFinished":0}}`)
	h.kubectl(limited, "wait", "--for=delete", "job/"+job.Name, "--timeout=5m")
}

// longNames installs two releases whose names differ at the end. The second keeps its objects when the first is gone.
func (h *suite) longNames() {
	s := h.scenarios[release.OnPremises]
	const maxReleaseName = 53 // Helm's limit
	const keptByChart = 42    // characters of the release's name in the names of objects
	long := strings.Repeat("x", maxReleaseName-1)
	firstRelease, secondRelease := long+"a", long+"b"
	s.Namespace = limited
	installAndListDeployments := func(name string) string {
		args := h.Args("upgrade", s, "--install", "--no-hooks")
		args[1] = name // the release's name follows the verb
		h.helm(args...)
		return h.kubectl(limited, "get", "deployments", "--output=name", "--selector=app.kubernetes.io/instance="+name)
	}
	h.expectContains(installAndListDeployments(firstRelease), "/"+long[:keptByChart]+"-webhook")
	before := installAndListDeployments(secondRelease)
	h.helm("uninstall", firstRelease, "--namespace", limited)
	if now := installAndListDeployments(secondRelease); now == "" || now != before {
		h.Errorf("%q became %q", before, now)
	}
	h.helm("uninstall", secondRelease, "--namespace", limited)
}

// runInNamespace runs a command of the manual in a shell, with another namespace instead of dns.
func (h *suite) runInNamespace(namespace, command string) {
	h.Helper()
	h.shell(h.TempDir(), regexp.MustCompile(` (-n|--namespace) dns `).ReplaceAllString(command, " $1 "+namespace+" "))
}
