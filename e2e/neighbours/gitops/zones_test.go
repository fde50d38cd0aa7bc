package gitops_test

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
)

// zonesAsObjects has one zone in its values, and one of the user. No step may take a zone from a server, or replace a key.
func (j *journey) zonesAsObjects() {
	const (
		zone    = `publicDNS.zones={"example.net":{"nameServers":[{"hostname":"ns1.example.net","ipv4Addresses":["203.0.113.53"]}]}}`
		broken  = `publicDNS.zones.broken={"nameServers":[{"hostname":"ns.example"}],"serverSelector":{"matchLabels":{"no":"server"}}}`
		off     = `install={"webhook":false,"zonecontroller":false,"publicDNS":false}`
		ownKind = "dnsservers,dnszones"
	)
	lookUp := j.addressesAt("dns-public-dns")
	keys := func() string {
		return j.kubectl("get", "secrets", "dns-public-dns-tsig", "dns-public-dns-control", "--output=jsonpath={.items[*].data}")
	}
	j.apply("the installation")
	objects, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "examples", "zones", "first.yaml"))
	j.must(err)
	j.must(j.Apply(j.Context(), strings.ReplaceAll(string(objects), "namespace: dns", "namespace: "+j.example)))
	j.awaitAddresses(lookUp, "www.example.com", "203.0.113.80")
	firstKeys := keys()
	expectAll := func() {
		j.Helper()
		j.awaitAddresses(lookUp, "www.example.com", "203.0.113.80")
		j.awaitAddresses(lookUp, "ns1.example.net", "203.0.113.53")
		if events := j.kubectl("get", "events", "--field-selector=reason=Left", "--output=name"); events != "" || keys() != firstKeys {
			j.Fatalf("a key has changed, or a zone has left a server:\n%s", j.kubectl("get", "events", "--field-selector=reason=Left"))
		}
	}

	j.values = []string{zone}
	j.apply("the change")
	expectAll()
	j.fail("the bad change", failingAfter, "", broken)
	j.apply("the revert")
	log := j.kubectl("logs", "--selector=app.kubernetes.io/name=spokedns-zonecontroller", "--tail=-1")
	if !strings.Contains(log, "NoServers") {
		j.Errorf("the controller's log lacks the reason:\n%s", log)
	}
	expectAll()

	servers := func() string {
		return j.kubectl("get", "pods", "dns-public-dns-0", "dns-public-dns-1", "--output=jsonpath={.items[*].metadata.uid}")
	}
	firstServers := servers()
	j.refuse("the wrong option", "dns-public-dns-check", `publicDNS.options="no-such-option yes;"`)
	j.fail("the server without a node", failingAfter/4, "dns-public-dns-check", `publicDNS.nodeSelector={"no":"node"}`)
	j.apply("the revert of the servers")
	if servers() != firstServers {
		j.Error("a server was stopped for one that cannot start")
	}

	j.must(j.tool.forget(j.Context()))
	j.fail("the failed restore", failingAfter, "", broken)
	j.apply("the restore")
	expectAll()

	j.apply("turning it off", off)
	j.awaitOutput("example.com", "get", ownKind, "--output=jsonpath={.items[*].metadata['name','finalizers']}")
	j.fail("turning it on with a mistake", failingAfter, "", broken)
	j.apply("turning it off again", off)
	j.apply("turning it on")
	expectAll()

	j.remove()
	j.awaitOutput("example.com", "get", ownKind, "--output=jsonpath={.items[*].metadata['name','finalizers']}")
}
