package release_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
	"github.com/spokedns/spokedns/release/dist"
)

// TestUpgrade installs the last release, or the later commit FROM, upgrades to this checkout as in docs/upgrading.md, and rolls back, while
// names change. No lookup may fail, and both versions must understand the stored state. One release keeps the earlier permissions.
// A joined cluster keeps its subdomain, its credential and its names.
func TestUpgrade(t *testing.T) {
	from := os.Getenv("FROM")
	if from == "" {
		from = dist.Last
	}
	h := newSuite(t, from)
	current := h.Package
	h.Package = h.earlier[0] // helm installs the chart in this field
	h.Examples = filepath.Join(h.Package.Dir, "examples")
	h.scenarios[release.Center] = h.WithJoining(h.scenarios[release.Center])
	defer h.describeFailure(release.Center, joinedNamespace)

	h.installScenarios()
	h.startJoining()
	h.publishesNames()
	h.installWithOwnRoles()
	h.publishWithOwnRoles("host-first.example.org")
	h.createRecords()
	h.applyZonesToDelete("10.4.0.1")
	h.addForeignRecordToArchive()
	h.deleteZones()
	h.applyIngress("first", "public", "first.example.org", "10.1.0.50")
	h.awaitAnswer(h.Public.Addr, "first.example.org", "A", hub)
	h.blockDeletionsIn("confirmed", "blocked")
	joined := h.awaitMembership()
	answersBefore := h.queryAll()
	t.Logf("%d names and types are answered", len(answersBefore))

	h.Package = current
	h.updateCRDs()
	h.changeVersion(answersBefore, versionChange{
		name:           "the upgrade",
		removedIngress: "first",
		addedIngress:   "second",
		awaitsRestore:  true,
		membership:     joined,
		helmArgs:       func(namespace string) []string { return h.Args("upgrade", h.scenarios[namespace]) },
	})
	h.expectZonesReturn("10.4.0.2")
	h.deleteZones()
	lastProgram, err := dist.LastWebhook(h.Context(), stack.Root(), t.TempDir())
	h.must(err)
	h.confirmDeletions(lastProgram, "confirmed")

	h.Package = h.earlier[0]
	h.changeVersion(answersBefore, versionChange{
		name:           "the rollback",
		removedIngress: "second",
		addedIngress:   "third",
		membership:     joined,
		helmArgs: func(namespace string) []string {
			return []string{"rollback", release.Release, "--namespace", namespace}
		},
	})
	h.expectZonesReturn("10.4.0.3")
	h.confirmDeletions(stack.WebhookProgram(t), "blocked")
}

// confirmDeletions releases the blocked deletions of a namespace with a program of another version than the webhook's.
func (h *suite) confirmDeletions(program, namespace string) {
	h.Helper()
	h.eventually(func(context.Context) error {
		out := h.shell(h.TempDir(), fmt.Sprintf("%s confirm --yes --from-namespace=%s -n %s || true", program, namespace, release.Spoke))
		if !strings.Contains(out, "has released") {
			return errors.New(out)
		}
		return nil
	})
	h.awaitNoAddress(h.Public.Addr, namespace+"1.example.org")
}

// blockDeletionsIn publishes many names in each namespace, and deletes their objects, so that the Lease has blocked deletions.
func (h *suite) blockDeletionsIn(namespaces ...string) {
	h.Helper()
	for _, namespace := range namespaces {
		h.shell(h.TempDir(), fmt.Sprintf("kubectl create namespace %s\n"+
			"kubectl -n %[1]s create ingress many --class=public --rule=%[1]s{1..21}.example.org/=web:80", namespace))
		h.must(h.Address(h.Context(), namespace, "ingress/many", "10.1.0.50"))
	}
	for _, namespace := range namespaces {
		h.awaitAnswer(h.Public.Addr, namespace+"21.example.org", "A", hub)
	}
	_, err := h.Kubectl(h.Context(), "delete", "ingress", "--all-namespaces", "--field-selector=metadata.name=many")
	h.must(err)
	h.eventually(func(ctx context.Context) error {
		lease, err := h.Kubectl(ctx, "get", "lease", "--namespace", release.Spoke, "--output=yaml")
		for _, namespace := range namespaces {
			if err == nil && !strings.Contains(lease, `"namespace":"`+namespace+`"`) {
				err = fmt.Errorf("the Lease has no blocked deletions of namespace %s:\n%s", namespace, lease)
			}
		}
		return err
	})
}

// versionChange is an upgrade or a rollback, with the Ingresses that change at the same time.
type versionChange struct {
	name                         string
	removedIngress, addedIngress string
	awaitsRestore                bool       // the installation counts as new, so a pending removal needs a confirmation
	membership                   membership // of the joined cluster, before the change
	helmArgs                     func(namespace string) []string
}

// changeVersion upgrades or rolls back all releases while clients query continuously, one name is removed and another is added.
func (h *suite) changeVersion(answersBefore map[string]string, change versionChange) {
	h.Helper()
	began := time.Now()
	central := []string{shop, bank, joinedBank}
	lookups := map[string]*cluster.Lookups{}
	for server, names := range map[string][]string{h.Public.Addr: {shop}, h.OnPremises.Addr: {shop}, h.centralAddr(): central} {
		lookups[server] = h.startLookups(server, names...)
	}

	_, err := h.Kubectl(h.Context(), "delete", "ingress", change.removedIngress)
	h.must(err)
	h.applyIngress(change.addedIngress, "public", change.addedIngress+".example.org", "10.1.0.50")
	var group errgroup.Group
	group.SetLimit(max(2, runtime.NumCPU())) // all pods share this machine; the center takes longest, so the others change beside it
	for _, namespace := range h.namespaces {
		group.Go(func() error {
			if _, err := h.Helm(h.Context(), change.helmArgs(namespace)...); err != nil {
				return err
			}
			return stack.Eventually(h.Context(), waitTimeout, func(ctx context.Context) error { return h.checkReady(ctx, namespace) })
		})
	}
	h.must(group.Wait())

	h.awaitAnswer(h.Public.Addr, change.addedIngress+".example.org", "A", hub)
	if change.awaitsRestore {
		h.shell(h.TempDir(), stack.WebhookProgram(h.T)+" confirm --yes --from-namespace=default -n "+release.Spoke)
	}
	h.awaitNoAddress(h.Public.Addr, change.removedIngress+".example.org")
	h.publishWithOwnRoles("host-" + change.addedIngress + ".example.org")
	h.awaitNoAddress(h.Public.Addr, "host-"+change.removedIngress+".example.org")
	h.expectStillJoined(change)
	for server, client := range lookups {
		h.expectNoFailures(change.name+": "+server, h.stopLookups(client))
	}
	if diff := cmp.Diff(answersBefore, h.queryAll()); diff != "" {
		h.Errorf("%s: answers before and after:\n%s", change.name, diff)
	}
	h.Logf("%s of %d releases took %s", change.name, len(h.namespaces), time.Since(began).Round(time.Second))
}

// updateCRDs runs the commands for CRDs from docs/upgrading.md.
func (h *suite) updateCRDs() {
	h.Helper()
	page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "upgrading.md"))
	h.must(err)

	// The first group has kubectl's arguments, and the second the directory of the CRDs.
	lines := regexp.MustCompile(`(?m)^ *kubectl (apply .* )(charts/\w+/crds)\b`).FindAllStringSubmatch(string(page), -1)
	if len(lines) == 0 {
		h.Fatal("docs/upgrading.md has no command that updates CRDs")
	}
	for _, line := range lines {
		args := strings.Fields(line[1])
		crds := filepath.Join(stack.Root(), line[2])
		_, err := h.Kubectl(h.Context(), append(args, crds)...)
		h.must(err)
	}
}

// valuesByType has a DNSRecord value for each record type.
var valuesByType = map[string]string{
	"A": "10.4.0.1", "AAAA": "2001:db8::4", "CNAME": "www.example.net.", "MX": "10 mail.example.net.",
	"TXT": "v=spf1 -all", "SRV": "0 5 5060 sip.example.net.",
	"CAA": `0 issue "ca.example"`, "NS": "ns1.example.net.",
}

// createRecords makes a DNSRecord of each type.
func (h *suite) createRecords() {
	h.Helper()
	for typ, value := range valuesByType {
		name := "all-" + strings.ToLower(typ)
		h.must(h.Apply(h.Context(), fmt.Sprintf(`apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata: {name: %s, namespace: %s}
spec:
  zone: {name: public-dns-example.org}
  name: %s
  type: %s
  values: [%q]
`, name, release.NothingYet, name, typ, value)))
		h.kubectlInNothingYet("wait", "--for=condition=Ready", "dnsrecord/"+name, "--timeout=2m")
	}
}

// queryAll returns the current answers by server, name and type.
func (h *suite) queryAll() map[string]string {
	h.Helper()
	out := map[string]string{}
	query := func(server, addr, name, typ string) {
		values, err := stack.Query(h.Context(), addr, name, typ)
		h.must(err)
		out[server+" "+name+" "+typ] = strings.Join(values, " ")
	}

	servers := map[string]string{
		"public": h.Public.Addr, "on premises": h.OnPremises.Addr, "central": h.centralAddr(),
		"internal in the cluster": h.serviceAddr(release.NothingYet, "internal-dns"),
		"public in the cluster":   h.serviceAddr(release.NothingYet, "public-dns"),
	}
	for typ := range valuesByType {
		query("public in the cluster", servers["public in the cluster"], "all-"+strings.ToLower(typ)+".example.org", typ)
	}
	for server, addr := range servers {
		query(server, addr, shop, "A")
		query(server, addr, "admin.example.org", "A")
		query(server, addr, "blocked1.example.org", "A")
	}
	query("central", servers["central"], bank, "A")
	return out
}
