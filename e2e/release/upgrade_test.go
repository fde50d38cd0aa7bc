package release_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/release/dist"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

// TestUpgrade installs the last release, or the commit FROM, upgrades to this checkout as in docs/upgrading.md, and rolls back, while names
// change. No lookup may fail, and both versions must understand the stored state.
func TestUpgrade(t *testing.T) {
	from := os.Getenv("FROM")
	if from == "" {
		from = dist.Last
	}
	h := newSuite(t, from)
	current := h.Package
	h.Package = h.earlier[0]
	h.order = slices.DeleteFunc(h.order, func(namespace string) bool { // the older release may have fewer examples
		_, err := os.Stat(filepath.Join(h.Package.Dir, "examples", h.scenarios[namespace].Example+".yaml"))
		return err != nil
	})

	h.installScenarios()
	h.publishesNames()
	if slices.Contains(h.order, release.Fresh) {
		h.createRecords()
	}
	h.ingress("first", "public", "first.example.org", "10.1.0.50")
	h.awaitAnswer(h.Public.Addr, "first.example.org", "A", hub)
	before := h.queryAll()
	t.Logf("%d names and types are answered", len(before))

	h.Package = current
	h.updateCRDs()
	h.changeVersion("the upgrade", before, "first", "second", func(namespace string) []string {
		return h.Args("upgrade", h.scenarios[namespace])
	})
	h.changeVersion("the rollback", before, "second", "third", func(namespace string) []string {
		return []string{"rollback", release.Release, "--namespace", namespace}
	})
}

// changeVersion upgrades or rolls back all releases while clients query continuously, one name is removed and another is added.
func (h *suite) changeVersion(what string, before map[string]string, removed, added string, args func(namespace string) []string) {
	h.Helper()
	began := time.Now()
	lookups := map[string]*cluster.Lookups{}
	for server, names := range map[string][]string{h.Public.Addr: {shop}, h.OnPremises.Addr: {shop}, h.centralAddr(): {shop, bank}} {
		lookups[server] = h.startLookups(server, names...)
	}

	_, err := h.Kubectl(h.Context(), "delete", "ingress", removed)
	h.must(err)
	h.ingress(added, "public", added+".example.org", "10.1.0.50")
	var group errgroup.Group
	for _, namespace := range h.order {
		group.Go(func() error {
			if _, err := h.Helm(h.Context(), args(namespace)...); err != nil {
				return err
			}
			return stack.Eventually(h.Context(), waitTimeout, func(ctx context.Context) error { return h.checkReady(ctx, namespace) })
		})
	}
	h.must(group.Wait())

	h.awaitAnswer(h.Public.Addr, added+".example.org", "A", hub)
	h.awaitAnswer(h.Public.Addr, removed+".example.org", "A")
	for server, client := range lookups {
		h.expectNoFailures(what+": "+server, h.stopLookups(client))
	}
	if diff := cmp.Diff(before, h.queryAll()); diff != "" {
		h.Errorf("%s: answers before and after:\n%s", what, diff)
	}
	h.Logf("%s of %d releases took %s", what, len(h.order), time.Since(began).Round(time.Second))
}

// updateCRDs runs the commands for CRDs from docs/upgrading.md.
func (h *suite) updateCRDs() {
	h.Helper()
	page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "upgrading.md"))
	h.must(err)
	lines := regexp.MustCompile(`(?m)^    kubectl (apply .* )(charts/\w+/crds)\b`).FindAllStringSubmatch(string(page), -1)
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
		h.must(h.Apply(h.Context(), fmt.Sprintf("apiVersion: dns.spokedns.io/v1alpha1\nkind: DNSRecord\nmetadata: {name: %s, namespace: %s}\n"+
			"spec: {zone: {name: public-dns-example.org}, name: %[1]s, type: %[3]s, values: [%[4]q]}\n", name, release.Fresh, typ, value)))
		h.kubectlInFresh("wait", "--for=condition=Ready", "dnsrecord/"+name, "--timeout=2m")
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

	servers := map[string]string{"public": h.Public.Addr, "on premises": h.OnPremises.Addr, "central": h.centralAddr()}
	for _, addr := range h.nameServerAddrs("internal-dns") {
		servers["internal in the cluster"] = addr
	}
	for _, addr := range h.nameServerAddrs("public-dns") {
		servers["public in the cluster"] = addr
		for typ := range valuesByType {
			query("public in the cluster", addr, "all-"+strings.ToLower(typ)+".example.org", typ)
		}
	}
	for server, addr := range servers {
		query(server, addr, shop, "A")
		query(server, addr, "admin.example.org", "A")
	}
	query("central", servers["central"], bank, "A")
	return out
}
