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
	upgradingPage       = "docs/upgrading.md"
	ownershipPage       = "docs/concepts.md"
	existingRecordsPage = "docs/migrate/existing-records.md"
	otherHub            = "203.0.113.11"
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
	s.runDocumented(quickstartPage, `(kubectl create ingress .*)`, replace("kubectl", "kubectl -n dns"))
	s.awaitAddress(hello, hub)
	client := s.startQuerying(s.bind.Addr, hello)
	defer client.stopAndExpectNoFailures()

	rndc, err := stack.System("rndc", "bind9-utils")
	s.must(err)
	host, port, err := net.SplitHostPort(s.bind.Control)
	s.must(err)
	s.alias("rndc", fmt.Sprintf("%s -s %s -p %s -k tsig.key", rndc, host, port))

	s.runDocumented(quickstartPage, "`(rndc freeze .*?)`")
	meanwhile := s.createIngress("meanwhile")
	s.awaitOutput("(?i)refused|frozen", "logs", "deploy/dns-webhook", "--container=webhook")
	s.run("echo 'manual.example.org. 60 A " + otherHub + "' >>" + s.bind.Dir + "/example.org.db")
	s.runDocumented(quickstartPage, "`(rndc thaw .*?)`")
	s.awaitAddress("manual.example.org", otherHub)
	s.awaitAddress(meanwhile, hub)
}

// awaitTXT waits until a name has a TXT record with a word, and returns its values.
func (s *spoke) awaitTXT(name, word string) (text string) {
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

// awaitHeartbeat waits for the TXT record in which the cluster spoke-1 writes its heartbeat, and returns its name and value.
func (s *spoke) awaitHeartbeat() (name, text string) {
	name = s.documented(ownershipPage, `(_clusters\.\S+) TXT`)
	return name, strings.Trim(s.awaitTXT(name, "owner=spoke-1"), `"`)
}

// rebuildsCluster installs a new cluster with the owner ID of a lost one. A name that only the lost cluster requested is kept until
// the user confirms its deletion.
func (s *spoke) rebuildsCluster() {
	s.install()
	www := s.publish("www")
	client := s.startQuerying(s.bind.Addr, www)
	defer client.stopAndExpectNoFailures()
	lost := s.publish("lost")
	name, text := s.awaitHeartbeat()
	s.uninstall()
	s.kubectlInNamespace("delete", "ingress/lost", "lease/dns-webhook")

	// The test has only one cluster, so it changes the cluster's identity in the old heartbeat.
	const otherCluster = "cluster=5f0c1e9a7b34"
	text = regexp.MustCompile(`cluster=\w+`).ReplaceAllString(text, otherCluster)
	s.nsupdate(s.bind.Addr, "example.org", "delete "+name+" TXT", fmt.Sprintf("add %s 60 TXT %q", name, text))

	// The new installation reports the command in an Event.
	s.install()
	s.publish("new")
	confirm := s.awaitOutput("replaces that one, run `(.*?)`", "get", "events", "--field-selector=reason=OwnerIDInUse")
	s.expectAnswer(s.bind.Addr, lost, hub)
	s.run(confirm + " --yes -n dns")
	s.awaitDeleted(lost)
}

// removesCluster takes over one name of a cluster that is gone, and deletes the other.
func (s *spoke) removesCluster() {
	s.install()
	www := s.publish("www")
	unwanted := s.publish("unwanted")
	client := s.startQuerying(s.bind.Addr, www)
	defer client.stopAndExpectNoFailures()
	s.awaitHeartbeat()
	s.uninstall()
	s.kubectlInNamespace("delete", "ingress/unwanted", "lease/dns-webhook")

	// The successor has another owner ID and hub address, so the answer shows who owns the name.
	s.edit(valuesFile,
		replace("spoke-1", "spoke-2"),
		replace(hub, otherHub))
	s.install()
	s.writeViews()
	s.runDocumented(existingRecordsPage, `(spokedns takeover --config.* --from-owner.*)`,
		replace("deployment/external-dns", "deployment/dns-webhook"),
		replace("--from-owner=blue", "--from-owner=spoke-1 --stopped --delete-unrequested <<<y"))
	s.awaitAddress(www, otherHub)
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
	client := s.startQuerying(s.bind.Addr, www, moved)
	defer client.stopAndExpectNoFailures()

	second.upgrade(
		replace("spoke-1", "spoke-2"),
		replace(hub, otherHub))
	s.awaitReady(second.namespace)
	second.runDocumented("docs/several-clusters.md", `(spokedns takeover .*)`,
		replace("--from-owner=OLD", "--from-owner=spoke-1 --yes"))
	s.awaitAddress(moved, otherHub)

	// The first installation keeps its name and its heartbeat.
	s.awaitTXT("_owner-a."+www, "owner=spoke-1")
	s.awaitHeartbeat()
}

// ownRegistry returns the replacements for commands that use the reader's registry.
func (h *suite) ownRegistry() []replacement {
	chartURL := h.Args("install", release.Scenario{})[2] // after the verb and the release's name
	registry := strings.TrimSuffix(chartURL, "/charts/spokedns")
	return []replacement{
		replace("1.2.3", h.Package.Version+" --plain-http"),
		replace("oci://REGISTRY", registry),
	}
}

// upgradesAndRollsBack runs the commands of docs/upgrading.md with one version. TestUpgrade changes the version.
func (s *spoke) upgradesAndRollsBack() {
	s.install()
	www := s.publish("www")
	client := s.startQuerying(s.bind.Addr, www)
	defer client.stopAndExpectNoFailures()

	// The page's two commands build the chart and try the upgrade as a dry run.
	s.runDocumented(upgradingPage, `(helm dependency build .*\n.*)`, replace("--dry-run=server", "--dry-run=server >/dev/null"))
	s.upgrade(replace(hub, otherHub))
	s.awaitAddress(www, otherHub)
	s.runDocumented(upgradingPage, `(helm test .*)`)
	s.runDocumented(upgradingPage, `(helm rollback .*)`)
	s.awaitAddress(www, hub)
	// The values keep the image, because a release for the example registry has no default for it.
	s.runDocumented(upgradingPage, `(helm upgrade dns oci:.*)`, s.ownRegistry()...)
	s.awaitAddress(www, otherHub)
}

// revertsAnEdit rolls back a rule that selects no object. The existing name resolves throughout.
func (s *spoke) revertsAnEdit() {
	s.install()
	www := s.publish("www")
	client := s.startQuerying(s.bind.Addr, www)
	defer client.stopAndExpectNoFailures()
	s.upgrade(replace("[public]", "[publik]")) // a typo in the Ingress class
	s.awaitOutput("EditSelectsNothing", "get", "events")
	s.runDocumented(upgradingPage, `(helm rollback .*)`)
	s.publish("after")
}

// raisesDeletionLimit deletes 30 of 31 names, twice. The webhook refuses that until it is confirmed, or the limit is raised.
func (s *spoke) raisesDeletionLimit() {
	const runbook = "docs/runbooks/SpokednsDeletionsRefused.md"
	s.install()
	www := s.publish("www")
	client := s.startQuerying(s.bind.Addr, www)
	defer client.stopAndExpectNoFailures()
	s.run("kubectl -n dns create ingress many --class=public --rule=n{1..30}.example.org/=web:80")
	s.awaitAddress("n30.example.org", hub)
	const loseHosts = `--patch={"spec": {"rules": [{"host": "www.example.org"}]}}` // a deletion would make the names short-lived
	s.kubectlInNamespace("patch", "ingress/many", loseHosts)
	s.awaitOutput("DeletionsRefused", "get", "events")
	s.runDocumented(runbook, `\$ (kubectl .* logs .*)`)
	s.expectAnswer(s.bind.Addr, "n30.example.org", hub)

	confirm := s.documented("docs/incidents.md", `\$ (spokedns confirm --from-namespace=)`)
	s.expectContains(s.runSpokedns(confirm+s.namespace+" -n "+s.namespace), "n30.example.org", "has released", "exit status 0")
	s.awaitDeleted("n30.example.org")

	s.run("kubectl -n dns create ingress more --class=public --rule=n{1..30}.example.org/=web:80")
	s.awaitAddress("n30.example.org", hub)
	s.kubectlInNamespace("patch", "ingress/more", loseHosts)
	limitSetting := s.documented(runbook, "set `rails.(\\w+)` to `1`") // maxDeleteShare
	s.upgrade(replace("rails: {", "rails: {"+limitSetting+": 1, "))
	s.awaitDeleted("n30.example.org")
}

// appliesOverlays applies the overlay for development, and then that for production, which publishes names.
func (h *suite) appliesOverlays() {
	const page = "charts/kustomize/README.md"
	const overlays = "charts/kustomize/overlays/"
	s := &spoke{terminal: h.newTerminal("dns"), bind: h.newBIND("public")}
	s.write("secret", s.bind.Key.Secret)
	s.edit(overlays+"development/config.yaml",
		replace("192.0.2.53:53", s.bind.Addr),
		replace("dev.example.org", "example.org"))
	s.edit(overlays+"production/config.yaml", replace("192.0.2.53:53", s.bind.Addr))
	defer s.remove()

	// The page's three commands create the namespace and the Secret, and apply the overlay for development.
	s.runDocumented(page, `(kubectl create namespace .*\n.*\n.*)`)
	www := s.createIngress("www")
	s.await("condition=Available", "deploy/spokedns-webhook")
	s.awaitOutput(www, "logs", "deploy/spokedns-webhook", "--container=webhook")
	s.expectNoAddress(s.bind.Addr, www) // no address, because of the dry run

	s.runDocumented(page, `(kubectl apply .*)`, replace("development", "production"))
	s.awaitAddress(www, hub)
	s.awaitOutput("ipcontroller", "get", "lease/spokedns-ipcontroller", "--output=jsonpath={.spec.holderIdentity}")
}
