package release_test

import (
	"fmt"

	"github.com/spokedns/spokedns/e2e/release"
)

// One release deletes two DNSZones, and another one gets them again. One zone stays on its servers, and the other is archived.

const zonesToDelete = `apiVersion: dns.spokedns.io/v1alpha1
kind: DNSZone
metadata: {name: %[1]s, namespace: %[2]s}
spec:
  zoneName: %[1]s.example
  deletionPolicy: %[3]s
  soa: {primaryNS: ns1.example.org, adminEmail: hostmaster@example.org}
  nameServers: [{hostname: ns1.example.org}]
  serverSelector: {matchLabels: {dns.spokedns.io/nameserver: public-dns}}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata: {name: %[1]s, namespace: %[2]s}
spec: {zone: {name: %[1]s}, name: www, type: A, values: [%[4]s]}
`

// applyZonesToDelete applies both zones, and waits until www has an address in them.
func (h *suite) applyZonesToDelete(address string) {
	h.Helper()
	for name, policy := range map[string]string{"retained": "Retain", "archived": "Delete"} {
		h.must(h.Apply(h.Context(), fmt.Sprintf(zonesToDelete, name, release.NothingYet, policy, address)))
	}
	h.kubectlInNothingYet("wait", "--for=condition=Ready", "dnsrecord/retained", "dnsrecord/archived", "--timeout=2m")
	for _, name := range []string{"retained", "archived"} {
		h.awaitAnswer(h.serviceAddr(release.NothingYet, "public-dns"), "www."+name+".example", "A", address)
	}
}

func (h *suite) addForeignRecordToArchive() {
	h.Helper()
	h.kubectlInNothingYet("patch", "service/public-dns-primary", "--patch=spec: {type: NodePort}")
	primary := h.serviceAddr(release.NothingYet, "public-dns-primary")
	h.awaitAnswer(primary, "www.archived.example", "A", "10.4.0.1") // the new port works
	t := h.newTerminal(release.NothingYet)
	t.write("tsig.key", string(h.secretFiles(release.NothingYet, "public-dns-tsig")["key"]))
	t.nsupdate(primary, "archived.example", "add dhcp.archived.example 60 A "+recordAddress)
	h.kubectlInNothingYet("patch", "service/public-dns-primary", "--patch=spec: {type: ClusterIP}")
}

func (h *suite) deleteZones() {
	h.Helper()
	h.kubectlInNothingYet("delete", "dnszone", "retained", "archived", "--timeout=2m")
	h.kubectlInNothingYet("delete", "dnsrecord", "retained", "archived")
}

// expectZonesReturn checks that the controller still owns the retained record, which gets another address, and restores the archived one.
func (h *suite) expectZonesReturn(address string) {
	h.Helper()
	h.applyZonesToDelete(address)
	h.awaitAnswer(h.serviceAddr(release.NothingYet, "public-dns"), "dhcp.archived.example", "A", recordAddress)
}
