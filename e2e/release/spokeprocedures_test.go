package release_test

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

const (
	upgradingPage = "docs/upgrading.md"
	otherHub      = "203.0.113.11"
)

func spokeProcedures() []procedure {
	return []procedure{
		{"freeze-zone", withSpoke((*spoke).freezesZone)},
		{"rebuild-cluster", withSpoke((*spoke).rebuildsCluster)},
		{"remove-cluster", withSpoke((*spoke).removesCluster)},
		{"separate-installs", withSpoke((*spoke).separatesInstalls)},
		{"upgrade", withSpoke((*spoke).upgradesAndRollsBack)},
		{"revert-edit", withSpoke((*spoke).revertsAnEdit)},
		{"raise-deletion-limit", withSpoke((*spoke).raisesDeletionLimit)},
	}
}

// freezesZone edits the zone file. A name that is requested meanwhile is published afterwards.
func (s *spoke) freezesZone() {
	const hello = "hello.example.org"
	s.install()
	s.follow(quickstartPage, `(kubectl create ingress .*)`, "kubectl", "kubectl -n dns")
	s.resolves(hello, hub)
	defer s.keepsAnswering(s.bind.Addr, hello)()
	rndc, err := stack.System("rndc", "bind9-utils")
	s.must(err)
	host, port, err := net.SplitHostPort(s.bind.Control)
	s.must(err)
	s.alias("rndc", fmt.Sprintf("%s -s %s -p %s -k tsig.key", rndc, host, port))

	s.follow(quickstartPage, "`(rndc freeze .*?)`")
	meanwhile := s.request("meanwhile")
	s.awaitOutput("(?i)refused|frozen", "logs", "deploy/dns-webhook", "--container=webhook")
	s.run("echo 'manual.example.org. 60 A " + otherHub + "' >>" + s.bind.Dir + "/example.org.db")
	s.follow(quickstartPage, "`(rndc thaw .*?)`")
	s.resolves("manual.example.org", otherHub)
	s.resolves(meanwhile, hub)
}

// awaitText waits until a name has a TXT record with a word, and returns its values.
func (s *spoke) awaitText(name, word string) (text string) {
	s.Helper()
	s.eventually(func(ctx context.Context) error {
		values, err := s.bind.Query(ctx, name, "TXT")
		text = strings.Join(values, " ")
		if err == nil && !strings.Contains(text, word) {
			return fmt.Errorf("%s is %q, want %s", name, text, word)
		}
		return err
	})
	return text
}

// awaitHeartbeat returns the heartbeat of spoke-1.
func (s *spoke) awaitHeartbeat() (name, text string) {
	name = s.documented("docs/several-clusters.md", `(_clusters\.\S+) TXT`)
	return name, strings.Trim(s.awaitText(name, "owner=spoke-1"), `"`)
}

// rebuildsCluster changes the cluster's identity in the old heartbeat, because the test has only one cluster.
func (s *spoke) rebuildsCluster() {
	s.install()
	www := s.publish("www")
	defer s.keepsAnswering(s.bind.Addr, www)()
	lost := s.publish("lost")
	name, text := s.awaitHeartbeat()
	s.uninstall()
	s.kube("delete", "ingress/lost", "lease/dns-webhook")
	const otherCluster = "cluster=5f0c1e9a7b34"
	text = regexp.MustCompile(`cluster=\w+`).ReplaceAllString(text, otherCluster)
	s.nsupdate(s.bind.Addr, "example.org", "delete "+name+" TXT", fmt.Sprintf("add %s 60 TXT %q", name, text))

	s.install()
	s.publish("new")
	record := s.awaitOutput(`when you delete (\S+ TXT)`, "get", "events", "--field-selector=reason=OwnerIDInUse")
	s.expectAnswer(s.bind.Addr, lost, hub)
	s.nsupdate(s.bind.Addr, "example.org", "delete "+record)
	s.awaitDeleted(lost)
}

// removesCluster takes over one name of a cluster that is gone, and deletes the other.
func (s *spoke) removesCluster() {
	s.install()
	www := s.publish("www")
	unwanted := s.publish("unwanted")
	defer s.keepsAnswering(s.bind.Addr, www)()
	s.awaitHeartbeat()
	s.uninstall()
	s.kube("delete", "ingress/unwanted", "lease/dns-webhook")

	s.edit(valuesFile, "spoke-1", "spoke-2", hub, otherHub)
	s.install()
	s.writeViews()
	s.follow("docs/shared-names.md", `(spokedns takeover .*)`,
		"deployment/external-dns", "deployment/dns-webhook", "=blue", "=spoke-1 --stopped --delete-unrequested <<<y")
	s.resolves(www, otherHub)
	s.awaitDeleted(unwanted)
}

// separatesInstalls gives one of two installations a new owner ID, with which it takes over only its own name.
func (s *spoke) separatesInstalls() {
	second := s.newSpoke(s.namespace+"-2", s.bind)
	defer second.remove()
	s.install()
	www := s.publish("www")
	second.install()
	moved := second.publish("moved")
	defer s.keepsAnswering(s.bind.Addr, www, moved)()

	second.upgrade("spoke-1", "spoke-2", hub, otherHub)
	s.awaitReady(second.namespace)
	second.follow("docs/operating.md", "`(spokedns takeover .*?)`", "OLD", "spoke-1 --yes")
	s.resolves(moved, otherHub)
	s.awaitText("_owner-a."+www, "owner=spoke-1")
	s.awaitHeartbeat()
}

// ownRegistry returns the replacements for commands that use the reader's registry.
func (h *suite) ownRegistry() []string {
	chartURL := h.Args("install", release.Scenario{})[2] // after the verb and the release's name
	registry := strings.TrimSuffix(chartURL, "/charts/spokedns")
	return []string{"1.2.3", h.Package.Version + " --plain-http", "oci://REGISTRY", registry}
}

// upgradesAndRollsBack runs the commands of docs/upgrading.md with one version. TestUpgrade changes the version.
func (s *spoke) upgradesAndRollsBack() {
	s.install()
	www := s.publish("www")
	defer s.keepsAnswering(s.bind.Addr, www)()
	s.follow(upgradingPage, `(helm dependency build .*\n.*)`, "--dry-run=server", "--dry-run=server >/dev/null")
	s.upgrade(hub, otherHub)
	s.resolves(www, otherHub)
	s.follow(upgradingPage, `(helm test .*)`)
	s.follow(upgradingPage, `(helm rollback .*)`)
	s.resolves(www, hub)
	// The values keep the image, because a release for the example registry has no default for it.
	s.follow(upgradingPage, `(helm upgrade dns oci:.*)`, s.ownRegistry()...)
	s.resolves(www, otherHub)
}

func (s *spoke) revertsAnEdit() {
	s.install()
	www := s.publish("www")
	defer s.keepsAnswering(s.bind.Addr, www)()
	s.upgrade("[public]", "[publik]") // a typo in the Ingress class
	s.awaitOutput("EditSelectsNothing", "get", "events")
	s.follow(upgradingPage, `(helm rollback .*)`)
	s.publish("after")
}

func (s *spoke) raisesDeletionLimit() {
	const runbook = "docs/runbooks/SpokednsDeletionsRefused.md"
	s.install()
	www := s.publish("www")
	defer s.keepsAnswering(s.bind.Addr, www)()
	s.run("kubectl -n dns create ingress many --class=public --rule=n{1..30}.example.org/=web:80")
	s.resolves("n30.example.org", hub)
	s.kube("delete", "ingress/many")
	s.awaitOutput("DeletionsRefused", "get", "events")
	s.follow(runbook, `\$ (kubectl .* logs .*)`)
	s.expectAnswer(s.bind.Addr, "n30.example.org", hub)
	limit := s.documented(runbook, "set `rails.(\\w+)` to `1`")
	s.upgrade("rails: {", "rails: {"+limit+": 1, ")
	s.awaitDeleted("n30.example.org")
}

// appliesOverlays applies the overlay for development, and then that for production, which publishes names.
func (h *suite) appliesOverlays() {
	const page = "charts/kustomize/README.md"
	const overlays = "charts/kustomize/overlays/"
	s := &spoke{terminal: h.newTerminal("dns"), bind: h.newBIND("public")}
	s.write("secret", s.bind.Key.Secret)
	s.edit(overlays+"development/config.yaml", "192.0.2.53:53", s.bind.Addr, "dev.example.org", "example.org")
	s.edit(overlays+"production/config.yaml", "192.0.2.53:53", s.bind.Addr)
	defer s.remove()
	s.follow(page, `(kubectl create namespace .*\n.*\n.*)`)
	www := s.request("www")
	s.await("condition=Available", "deploy/spokedns-webhook")
	s.awaitOutput(www, "logs", "deploy/spokedns-webhook", "--container=webhook")
	s.expectAnswer(s.bind.Addr, www) // no address, because of the dry run
	s.follow(page, `(kubectl apply .*)`, "development", "production")
	s.resolves(www, hub)
	s.awaitOutput("ipcontroller", "get", "lease/spokedns-ipcontroller", "--output=jsonpath={.spec.holderIdentity}")
}
