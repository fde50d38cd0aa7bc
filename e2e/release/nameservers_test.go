package release_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// otherBINDRef is an image with the oldest available BIND. The chart's default image has the newest.
const otherBINDRef = "localhost/bind:1"

// survivesNameServerReplacement deletes the primary's volume and changes the version of BIND, while a client queries continuously.
func (h *suite) survivesNameServerReplacement() {
	server := h.serviceAddr(release.NothingYet, "public-dns")
	scenario := h.scenarios[release.NothingYet]
	repository, tag, _ := strings.Cut(otherBINDRef, ":")
	for _, step := range []struct {
		what string
		do   func()
	}{
		{"the primary's pod is deleted with its volume", func() {
			h.kubectlInNothingYet("delete", "pvc", "zones-public-dns-0", "--wait=false")
			h.kubectlInNothingYet("delete", "pod", "public-dns-0")
		}},
		{"all get another version of BIND", func() {
			h.helm(h.Args("upgrade", scenario,
				"--set-json", fmt.Sprintf(`publicDNS.image={"repository":%q,"tag":%q}`, repository, tag))...)
		}},
		{"the version of BIND is rolled back", func() {
			h.helm("rollback", release.Release, "--namespace", release.NothingYet)
		}},
	} {
		start := time.Now()
		lookups := h.startLookups(server, shop)
		step.do()
		h.kubectlInNothingYet("rollout", "status", "statefulset/public-dns", "--timeout=5m")
		h.eventually(func(ctx context.Context) error { return h.eachAnswers(ctx, "public-dns", hub) })
		h.Logf("%s: all answer after %s", step.what, time.Since(start).Round(100*time.Millisecond))
		h.expectNoFailures(step.what, h.stopLookups(lookups))
	}
}

// kubectlInNothingYet runs kubectl in the namespace of the scenario nothing-yet.
func (h *suite) kubectlInNothingYet(args ...string) string {
	h.Helper()
	out, err := h.Kubectl(h.Context(), append([]string{"--namespace", release.NothingYet}, args...)...)
	h.must(err)
	return out
}

// eachAnswers returns an error unless both pods of the StatefulSet resolve shop to the address.
func (h *suite) eachAnswers(ctx context.Context, statefulSet, address string) error {
	for i := range 2 {
		if err := h.podAnswers(ctx, fmt.Sprintf("%s-%d", statefulSet, i), shop, address); err != nil {
			return err
		}
	}
	return nil
}

// podAnswers returns an error unless the pod resolves the name to the address.
func (h *suite) podAnswers(ctx context.Context, pod, name, address string) error {
	found, err := h.api.CoreV1().Pods(release.NothingYet).Get(ctx, pod, metav1.GetOptions{})
	if err != nil {
		return err
	}
	out, err := h.Cluster.Exec(ctx, "dig", "+short", "+time=1", "+tries=1", "-p", "5353", "@"+found.Status.PodIP, name)
	if err == nil && strings.TrimSpace(out) != address {
		err = fmt.Errorf("%s answers %s with %q, want %s", pod, name, out, address)
	}
	return err
}

// survivesFullVolume fills a name server's volume. Existing records are still served. A new DNSRecord reports the refusal, and becomes
// ready once space is freed.
func (h *suite) survivesFullVolume() {
	const pod, zone = "tiny-nameserver-0", "tiny.example"
	dir := filepath.Join(h.Cluster.Dir, "volumes", "tiny")
	h.must(os.Mkdir(dir, 0o755))
	runOnNode := func(argv ...string) error {
		_, err := h.Cluster.Exec(h.Context(), argv...)
		return err
	}
	h.must(runOnNode("mount", "-t", "tmpfs", "-o", "size=256k", "tmpfs", dir))
	h.installTinyNameServer(dir)

	applyRecord := func(name, typ, value string) {
		h.must(h.Apply(h.Context(), fmt.Sprintf(`apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata: {name: %s, namespace: %s}
spec:
  zone: {name: tiny-nameserver-%s}
  name: %s
  type: %s
  values: [%q]
`, name, release.NothingYet, zone, name, typ, value)))
	}
	awaitAddress := func(name, address string) {
		h.eventually(func(ctx context.Context) error { return h.podAnswers(ctx, pod, name+"."+zone, address) })
	}
	applyRecord("before", "A", "10.1.0.1")
	h.kubectlInNothingYet("wait", "--for=condition=Ready", "dnsrecord/before", "--timeout=5m") // BIND answers before it has stored a new zone
	awaitAddress("before", "10.1.0.1")

	// dd must fail, because it writes more than the volume holds.
	if runOnNode("dd", "if=/dev/zero", "of="+dir+"/ballast", "bs=1k", "count=300") == nil {
		h.Fatal("the volume does not get full")
	}
	applyRecord("large", "TXT", strings.Repeat("x", 4000))
	h.eventually(func(context.Context) error {
		output := h.kubectlInNothingYet("get", "dnsrecord", "large", "--output=jsonpath={.status.conditions[*].message}")
		if !strings.Contains(output, "refused by") {
			return fmt.Errorf("the record that does not fit has the status %q", output)
		}
		return nil
	})

	// The existing record also survives a restart with the full volume.
	h.kubectlInNothingYet("delete", "pod", pod)
	awaitAddress("before", "10.1.0.1")

	h.must(runOnNode("rm", dir+"/ballast"))
	h.kubectlInNothingYet("wait", "--for=condition=Ready", "dnsrecord/large", "--timeout=2m")

	// The chart's zone has names, so it is served until the command in its message confirms the removal.
	const zoneObject = "dnszone/tiny-nameserver-" + zone
	t := h.newTerminal(release.NothingYet)
	t.kubectlInNamespace("delete", "dnszone", "--selector=dns.spokedns.io/nameserver=tiny-nameserver", "--wait=false")
	confirm := t.awaitOutput("To remove it, run `(.*?)`", "get", zoneObject, "--output=jsonpath={.status.conditions[*].message}")
	awaitAddress("before", "10.1.0.1")
	t.run(confirm)
	t.await("delete", zoneObject)
	h.helm("uninstall", "tiny", "--namespace", release.NothingYet)
	h.kubectlInNothingYet("delete", "dnsrecord/before", "dnsrecord/large", "secret/tiny-nameserver-tsig",
		"secret/tiny-nameserver-control", "pvc/zones-tiny-nameserver-0", "pv/tiny")
}

// installTinyNameServer installs the release tiny: one name server for tiny.example, whose volume is a directory of the node.
func (h *suite) installTinyNameServer(dir string) {
	h.must(h.Apply(h.Context(), fmt.Sprintf(`apiVersion: v1
kind: PersistentVolume
metadata: {name: tiny}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: tiny
  local: {path: %q}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%s]}]}]}}
`, dir, h.Cluster.Name)))
	h.helm("install", "tiny", filepath.Join(stack.Root(), "charts", "nameserver"), "--namespace", release.NothingYet,
		"--set", "replicas=1,storage.storageClassName=tiny",
		"--set-json", `zones={"tiny.example":{"nameServers":[{"hostname":"ns1.example.net"}]}}`)
}
