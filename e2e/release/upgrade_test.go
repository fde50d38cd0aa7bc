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

	"github.com/spokedns/spokedns/e2e/cluster"
	"github.com/spokedns/spokedns/e2e/dist"
	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// TestUpgrade installs the last release, or that of the commit FROM, goes on to this checkout as docs/upgrading.md says, and back, while
// names change. Who asks for names notices nothing, and all that was stored is understood by both.
func TestUpgrade(t *testing.T) {
	from := os.Getenv("FROM")
	if from == "" {
		from = dist.Last
	}
	h := newHouse(t, from)
	today := h.Package
	h.Package = h.earlier[0]
	h.order = slices.DeleteFunc(h.order, func(namespace string) bool { // it had fewer examples
		_, err := os.Stat(filepath.Join(h.Package.Dir, "examples", h.scenarios[namespace].Example+".yaml"))
		return err != nil
	})
	h.installs()
	h.publishes()
	if slices.Contains(h.order, release.Fresh) {
		h.records()
	}
	h.ingress("first", "public", "first.example.org", "10.1.0.50")
	h.answers(h.Public.Addr, "first.example.org", "A", hub)
	before := h.answered()
	t.Logf("%d names and types are answered", len(before))

	h.Package = today
	h.renewDefinitions()
	h.moves("the upgrade", before, "first", "second", func(namespace string) []string { return h.Args("upgrade", h.scenarios[namespace]) })
	h.moves("the way back", before, "second", "third", func(namespace string) []string {
		return []string{"rollback", release.Release, "--namespace", namespace}
	})
}

// moves has all releases go somewhere else while clients ask without pause, and one name goes and another one comes.
func (h *house) moves(what string, before map[string]string, goes, comes string, args func(namespace string) []string) {
	h.Helper()
	began, asking := time.Now(), map[string]*cluster.Lookups{}
	for server, names := range map[string][]string{h.Public.Addr: {shop}, h.OnPremises.Addr: {shop}, h.central(): {shop, bank}} {
		asking[server] = h.ask(server, names...)
	}
	_, err := h.Kubectl(h.Context(), "delete", "ingress", goes)
	h.must(err)
	h.ingress(comes, "public", comes+".example.org", "10.1.0.50")
	var moving errgroup.Group
	for _, namespace := range h.order {
		moving.Go(func() error {
			if _, err := h.Helm(h.Context(), args(namespace)...); err != nil {
				return err
			}
			return stack.Eventually(h.Context(), soon, func(ctx context.Context) error { return h.unready(ctx, namespace) })
		})
	}
	h.must(moving.Wait())
	h.answers(h.Public.Addr, comes+".example.org", "A", hub)
	h.answers(h.Public.Addr, goes+".example.org", "A")
	for server, client := range asking {
		h.flawless(what+": "+server, h.stop(client))
	}
	if diff := cmp.Diff(before, h.answered()); diff != "" {
		h.Errorf("%s: answers before and after:\n%s", what, diff)
	}
	h.Logf("%s of %d releases took %s", what, len(h.order), time.Since(began).Round(time.Second))
}

// renewDefinitions does what docs/upgrading.md says of them.
func (h *house) renewDefinitions() {
	h.Helper()
	page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "upgrading.md"))
	h.must(err)
	lines := regexp.MustCompile(`(?m)^    kubectl (apply .* )(charts/\w+/crds)\b`).FindAllStringSubmatch(string(page), -1)
	if len(lines) == 0 {
		h.Fatal("docs/upgrading.md has no command that updates CRDs")
	}
	for _, line := range lines {
		_, err := h.Kubectl(h.Context(), append(strings.Fields(line[1]), filepath.Join(stack.Root(), line[2]))...)
		h.must(err)
	}
}

// kinds are records of each type, as DNSRecords have them.
var kinds = map[string]string{
	"A": "10.4.0.1", "AAAA": "2001:db8::4", "CNAME": "www.example.net.", "MX": "10 mail.example.net.",
	"TXT": "v=spf1 -all", "SRV": "0 5 5060 sip.example.net.",
	"CAA": `0 issue "ca.example"`, "NS": "ns1.example.net.",
}

// records makes a DNSRecord of each type.
func (h *house) records() {
	h.Helper()
	for typ, value := range kinds {
		name := "all-" + strings.ToLower(typ)
		h.must(h.Apply(h.Context(), fmt.Sprintf("apiVersion: dns.spokedns.io/v1alpha1\nkind: DNSRecord\nmetadata: {name: %s, namespace: %s}\n"+
			"spec: {zone: {name: public-dns-example.org}, name: %[1]s, type: %[3]s, values: [%[4]q]}\n", name, release.Fresh, typ, value)))
		h.fresh("wait", "--for=condition=Ready", "dnsrecord/"+name, "--timeout=2m")
	}
}

// answered is what the servers say to all names.
func (h *house) answered() map[string]string {
	h.Helper()
	out := map[string]string{}
	ask := func(server, addr, name, typ string) {
		values, err := stack.Query(h.Context(), addr, name, typ)
		h.must(err)
		out[server+" "+name+" "+typ] = strings.Join(values, " ")
	}
	servers := map[string]string{"public": h.Public.Addr, "on premises": h.OnPremises.Addr, "central": h.central()}
	for _, addr := range h.inside("internal-dns") {
		servers["internal in the cluster"] = addr
	}
	for _, addr := range h.inside("public-dns") {
		servers["public in the cluster"] = addr
		for typ := range kinds {
			ask("public in the cluster", addr, "all-"+strings.ToLower(typ)+".example.org", typ)
		}
	}
	for server, addr := range servers {
		ask(server, addr, shop, "A")
		ask(server, addr, "admin.example.org", "A")
	}
	ask("central", servers["central"], bank, "A")
	return out
}
