package release_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	ownServersPage    = "docs/zones/own-servers.md"
	zoneImportPage    = "docs/zones/records.md"
	zoneBackupPage    = "docs/zones/backup.md"
	zoneUninstallPage = "docs/zones/changes.md"
	nameserverPage    = "charts/nameserver/README.md"
	recordAddress     = "10.5.0.1"
	primaryPod        = "bind-nameserver-0"
)

func zoneProcedures() []procedure {
	return []procedure{
		{"move-zone", withZone((*zoneTest).moves)},
		{"restore-objects", withZone((*zoneTest).restoresObjects)},
		{"import-zone", withZone((*zoneTest).imports)},
		{"rotate-control-key", withZone((*zoneTest).rotatesControlKey)},
		{"crds-from-oci", withZone((*zoneTest).updatesCRDsFromRegistry)},
		{"enlarge-bind-volumes", withZone((*zoneTest).enlargesVolumes)},
		{"uninstall-nameserver", withZone((*zoneTest).uninstallsNameServer)},
		{"restore-dnssec-keys", withZone((*zoneTest).restoresDNSSECKeys)},
		{"retire", withZone((*zoneTest).retiresController)},
		{"delete-dnszones", withZone((*zoneTest).deletesZones)},
	}
}

// zoneTest is the installation of ownServersPage, with a zone that is named after the procedure.
type zoneTest struct {
	*terminal
	zone       string
	zoneObject string // the DNSZone, as an argument of kubectl
	www        string // the example's host
	server     string // the address that clients query, at first that of release bind
}

// withZone runs a procedure once both servers of release bind have the zone, with the hosts www and "before".
func withZone(do func(*zoneTest)) func(*suite) {
	return func(h *suite) {
		zone := h.procedureName() + ".example"
		z := &zoneTest{terminal: h.newTerminal("zones"), zone: zone, zoneObject: "dnszone/" + zone, www: "www." + zone}
		z.installController()
		defer z.kubectlInNamespace("delete", "dnszones,dnsrecords", "--all", "--wait=false")
		defer h.describeFailure(z.namespace)
		if !h.isInstalled(z.namespace, "bind") {
			z.runDocumented(ownServersPage, `(helm install bind .*)`)
			h.must(h.Address(h.Context(), z.namespace, "service/bind-nameserver", "203.0.113.53"))
		}
		z.server = h.serviceAddr(z.namespace, "bind-nameserver")
		z.applyExample()
		z.awaitServers("2/2")
		z.await("condition=Ready", "pod/"+primaryPod, "pod/bind-nameserver-1")
		z.publish("before")
		do(z)
	}
}

func (z *zoneTest) installController() {
	if !z.isInstalled(z.namespace, "zones") {
		z.runDocumented(ownServersPage, `(helm install zones .*\n.*)`, replace("--set ", "--set replicas=1,"))
	}
}

func (z *zoneTest) applyExample() {
	z.apply(z.example("docs/examples/zones/zone.yaml",
		replace("namespace: dns", "namespace: "+z.namespace),
		replace("example.org", z.zone)))
}

func (z *zoneTest) awaitServers(ready string) {
	z.Helper()
	z.await("jsonpath={.status.ready}="+ready, z.zoneObject)
}

func (z *zoneTest) patchSpec(object, spec string) {
	z.Helper()
	z.kubectlInNamespace("patch", object, "--type=merge", "--patch=spec: "+spec)
}

// publish creates a DNSRecord, and waits for its name.
func (z *zoneTest) publish(label string) {
	z.Helper()
	z.apply(fmt.Sprintf(`apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata: {name: %s}
spec:
  zone: {name: %s}
  name: %s
  type: A
  values: [%s]`, label, z.zone, label, recordAddress))
	z.requireAnswer(z.server, label+"."+z.zone, "A", recordAddress)
}

// dig queries a pod of a name server.
func (z *zoneTest) dig(pod string, args ...string) string {
	z.Helper()
	address := z.awaitOutput(`.+`, "get", "pod", pod, "--output=jsonpath={.status.podIP}")
	out, err := z.Cluster.Exec(z.Context(), append([]string{"dig", "-p", "5353", "@" + address}, args...)...)
	z.must(err)
	return out
}

// awaitInDigOutput waits until both servers of release bind answer with a text.
func (z *zoneTest) awaitInDigOutput(want string, args ...string) {
	z.Helper()
	for _, pod := range []string{primaryPod, "bind-nameserver-1"} {
		z.eventually(func(context.Context) error {
			if got := z.dig(pod, args...); !strings.Contains(got, want) {
				return fmt.Errorf("%s answers %q, want %q", pod, got, want)
			}
			return nil
		})
	}
}

// sign turns on DNSSEC, and returns the DS record.
func (z *zoneTest) sign() string {
	z.patchSpec(z.zoneObject, "{dnssecPolicy: default, ttl: 5}")
	return z.awaitOutput(`.+`, "get", z.zoneObject, "--output=jsonpath={.status.dsRecords[0]}")
}

// selectServers puts the zone on the servers whose label has one of these values.
func (z *zoneTest) selectServers(labelValues ...string) {
	z.Helper()
	z.patchSpec(z.zoneObject, fmt.Sprintf(`
  serverSelector:
    matchLabels: null
    matchExpressions:
      - key: dns.spokedns.io/nameserver
        operator: In
        values: [%s]`, strings.Join(labelValues, ", ")))
}

// addForeignRecord writes an A record directly to the primary, as another program would.
func (z *zoneTest) addForeignRecord(host string) {
	z.kubectlInNamespace("patch", "service/bind-nameserver-primary", "--patch=spec: {type: NodePort}")
	primary := z.serviceAddr(z.namespace, "bind-nameserver-primary")
	z.requireAnswer(primary, "before."+z.zone, "A", recordAddress) // the new port works
	z.write("tsig.key", string(z.secretFiles(z.namespace, "bind-nameserver-tsig")["key"]))
	z.nsupdate(primary, z.zone, "add "+host+" 60 A "+recordAddress)
	z.awaitInDigOutput(recordAddress, host)
}

// moves moves a signed zone, with a record of another program, from the servers of release bind to that of release next.
func (z *zoneTest) moves() {
	foreign := "dhcp." + z.zone
	oldDS := z.sign()
	z.addForeignRecord(foreign)
	clientOfOldServers := z.startQuerying(z.server, z.www, foreign)

	// The new server joins the old ones, and the NS records point to it.
	z.run("helm install next charts/nameserver -n dns --set replicas=1")
	z.selectServers("bind-nameserver", "next-nameserver")
	z.awaitServers("3/3")
	z.server = z.serviceAddr(z.namespace, "next-nameserver")
	z.patchSpec(z.zoneObject, "{nameServers: [{hostname: next.example.net}]}")
	z.awaitInDigOutput("next.example.net.", z.zone, "NS")
	z.requireAnswer(z.server, foreign, "A", recordAddress)
	clientOfOldServers.stopAndExpectNoFailures()

	// Clients now query the new server, and the old ones give up the zone.
	client := z.startQuerying(z.server, z.www, foreign)
	defer client.stopAndExpectNoFailures()
	z.selectServers("next-nameserver")
	z.awaitInDigOutput("REFUSED", z.www)
	z.eventually(func(context.Context) error {
		if ds := z.kubectlInNamespace("get", z.zoneObject, "--output=jsonpath={.status.dsRecords}"); ds == "" || strings.Contains(ds, oldDS) {
			return fmt.Errorf("the DS records are %q, want only those of the new primary", ds)
		}
		return nil
	})
	z.publish("after")
}

// backup returns objects without their UIDs and statuses.
func (z *zoneTest) backup(args ...string) string {
	objects := z.kubectlInNamespace(append([]string{"get", "--output=json"}, args...)...)
	var list unstructured.UnstructuredList
	z.must(json.Unmarshal([]byte(objects), &list))
	for i := range list.Items {
		list.Items[i].SetUID("")
		list.Items[i].SetResourceVersion("")
		delete(list.Items[i].Object, "status")
	}
	text, err := json.Marshal(&list)
	z.must(err)
	return string(text)
}

// restoresObjects loses and restores all objects. The controller must still own the records: it changes one and deletes another.
func (z *zoneTest) restoresObjects() {
	const kinds = "dnsservers,dnszones,dnsrecords"
	client := z.startQuerying(z.server, z.www)
	defer client.stopAndExpectNoFailures()
	ledgers := "--selector=" + z.documented(zoneBackupPage, "ConfigMaps with the label `(.*?)`")
	z.await("condition=Ready", "dnsrecords", "--all")
	backups := []string{z.backup(kinds), z.backup("configmaps", ledgers)}

	// The controller, its objects and its ledgers are lost.
	z.runDocumented(zoneUninstallPage, `(helm uninstall zones .*)`, replace("zones", "zones "+untilPodsAreGone))
	z.kubectlInNamespace("delete", kinds, "--all")
	z.runDocumented(zoneUninstallPage, `(kubectl .* delete configmaps .*)`)

	// The objects are restored and edited before the controller returns.
	for _, backup := range backups {
		z.apply(backup)
	}
	z.patchSpec("dnsrecord/www", "{values: ["+recordAddress+"]}")
	z.kubectlInNamespace("delete", "dnsrecord/before")
	z.installController()
	z.requireAnswer(z.server, z.www, "A", recordAddress)

	// The controller waits for the missing DNSRecord, until it has seen its deletion.
	z.await("condition=Degraded", z.zoneObject)
	z.requireAnswer(z.server, "before."+z.zone, "A", recordAddress)
	z.publish("before")
	z.await("condition=Degraded=False", z.zoneObject)
	z.kubectlInNamespace("delete", "dnsrecord/before")
	z.requireNoRecords(z.server, "before."+z.zone, "A")
}

// imports imports a zone of a server outside the cluster, changes a record, and imports the exported file.
func (z *zoneTest) imports() {
	const exampleServer = "10.0.0.53"
	const host = "imported.example.org"
	bind := z.OnPremises // it outlives the test, so that the zone's deletion can finish
	z.addProgram("zonecontroller", "zonecontroller")
	z.useKey(bind.Key)
	z.nsupdate(bind.Addr, "example.org", "add "+host+" 60 A 10.5.0.2")
	client := z.startQuerying(bind.Addr, host)
	defer client.stopAndExpectNoFailures()

	// The page's Secret and DNSServer describe that server.
	z.runDocumented(ownServersPage, `(kubectl .* hub-tsig .*)`)
	serverWithoutControl := z.documented(ownServersPage, `(?s)(apiVersion: \S+\nkind: DNSServer.*?)  control:`)
	z.apply(z.replaced(serverWithoutControl,
		replace(exampleServer, bind.Addr),
		replace("namespace: dns", "namespace: "+z.namespace)))

	// import writes the zone's objects to zone.yaml.
	z.runDocumented(zoneImportPage, `(zonecontroller import --server.*)`, replace(exampleServer, bind.Addr))
	z.runDocumented(zoneImportPage, `(kubectl apply -f zone.yaml)`)
	z.await("condition=Ready", "--filename="+z.dir+"/zone.yaml")

	// export writes example.org.db. The edited file is imported and applied.
	z.runDocumented(zoneImportPage, `(zonecontroller export .*)`, replace("=kubeconfig", "=$KUBECONFIG"))
	z.edit("example.org.db", replace("10.5.0.2", recordAddress))
	z.runDocumented(zoneImportPage, `(zonecontroller import --file.*\n.*)`,
		replace("db.example.org", "example.org.db"),
		replace("/etc/bind", "."))
	z.requireAnswer(bind.Addr, host, "A", recordAddress)
}

// rotatesControlKey backdates the key. Afterwards, the controller must be able to reconfigure the zone.
func (z *zoneTest) rotatesControlKey() {
	const secret = "bind-nameserver-control"
	client := z.startQuerying(z.server, z.www)
	defer client.stopAndExpectNoFailures()
	keyFile := string(z.secretFiles(z.namespace, secret)["key"])
	old := strings.Split(keyFile, `"`)[3] // the second quoted text is the secret
	z.kubectlInNamespace("annotate", "secret", secret, "dns.spokedns.io/key-since=2020-01-01T00:00:00Z")
	z.run("helm upgrade zones charts/zonecontroller -n dns --reuse-values --set 'rotatedSecrets={" + secret + "}'")
	rotateAfter := z.documented(ownServersPage, "`rotateAfter: (.*?)`")
	z.run("helm upgrade bind charts/nameserver -n dns --reuse-values --set control.rotateAfter=" + rotateAfter)
	z.eventually(func(context.Context) error {
		if strings.Contains(fmt.Sprintf("%s", z.secretFiles(z.namespace, secret)), old) {
			return errors.New("the Secret still has the old key")
		}
		return nil
	})
	z.await("condition=KeyCurrent", "dnsserver/"+primaryPod, "dnsserver/bind-nameserver-1")
	z.sign() // reconfigures the zone
}

func (z *zoneTest) updatesCRDsFromRegistry() {
	client := z.startQuerying(z.server, z.www)
	defer client.stopAndExpectNoFailures()
	z.expectContains(z.runDocumented(upgradingPage, `(helm show crds .*)`, z.ownRegistry()...), "/dnsrecords.", "/dnsservers.", "/dnszones.")
	z.publish("after")
}

// uninstallsNameServer checks that no object waits for the removed servers.
func (z *zoneTest) uninstallsNameServer() {
	client := z.startQuerying(z.server, z.www)
	defer client.stopAndExpectNoFailures()
	z.write(valuesFile, z.documented(nameserverPage, "(?s)```yaml chart nameserver\n(.*?)```"))
	z.runDocumented(nameserverPage, `(helm install public .*)`)
	z.await("jsonpath={.status.ready}=2/2", "dnszone/public-nameserver-example.org")
	z.runDocumented(nameserverPage, `(kubectl .* delete dnszones .*)`)
	z.runDocumented(nameserverPage, `(helm uninstall public .*)`)
	z.await("delete", "dnsserver/public-nameserver-0", "dnsserver/public-nameserver-1")
}

// restoresDNSSECKeys restores the keys after the primary has lost them.
func (z *zoneTest) restoresDNSSECKeys() {
	client := z.startQuerying(z.server, z.www)
	defer client.stopAndExpectNoFailures()
	ds := z.sign()
	key := z.dig(primaryPod, "+short", z.zone, "DNSKEY")
	const keySigningKey = "257 3 " // flags and protocol of the DNSKEY record
	z.expectContains(key, keySigningKey)
	z.awaitInDigOutput(key, "+short", z.zone, "DNSKEY")
	keyFiles := z.readKeyFiles()

	// The primary loses its volume, and only the secondary serves the zone.
	z.kubectlInNamespace("delete", "pvc/zones-"+primaryPod, "pod/"+primaryPod)
	z.awaitOutput("NewKeys", "get", "events", "--field-selector=involvedObject.name="+z.zone)
	z.awaitServers("1/2")
	z.expectContains(z.dig("bind-nameserver-1", "+short", z.zone, "DNSKEY"), key)

	z.restoreKeyFiles(keyFiles)
	z.awaitServers("2/2")
	z.await("jsonpath={.status.dsRecords[0]}="+ds, z.zoneObject)
	z.awaitInDigOutput(key, "+short", z.zone, "DNSKEY")
	z.publish("after")
}

// readKeyFiles returns the contents of the zone's DNSSEC key files on the primary, by path.
func (z *zoneTest) readKeyFiles() map[string]string {
	volumeDir := z.documented(zoneBackupPage, "a new volume at `(.*?)`")
	pattern := volumeDir + "/K" + z.zone + "*"
	files := map[string]string{}
	for file := range strings.FieldsSeq(z.kubectlInNamespace("exec", primaryPod, "--", "sh", "-c", "echo "+pattern)) {
		files[file] = z.kubectlInNamespace("exec", primaryPod, "--", "cat", file)
	}
	return files
}

// restoreKeyFiles gives the primary a new volume with the key files, while the controller is stopped.
func (z *zoneTest) restoreKeyFiles(files map[string]string) {
	startController := z.stop("zonecontroller")
	defer startController()
	z.kubectlInNamespace("delete", "pvc/zones-"+primaryPod, "pod/"+primaryPod)
	z.awaitOutput("Running", "get", "pod", primaryPod)
	for file, text := range files {
		_, err := z.KubectlWithInput(z.Context(), text+"\n", "-n", z.namespace, "exec", "-i", primaryPod, "--", "sh", "-c", "cat >"+file)
		z.must(err)
	}
}

// retiresController uninstalls without hooks. The DNSZone can then be deleted, and a later controller continues with a new one.
func (z *zoneTest) retiresController() {
	client := z.startQuerying(z.server, z.www)
	defer client.stopAndExpectNoFailures()
	z.addProgram("zonecontroller", "zonecontroller")
	z.runDocumented(zoneUninstallPage, `(zonecontroller retire .*)`, replace("=kubeconfig", "=$KUBECONFIG"))
	z.runDocumented(zoneUninstallPage, `(helm uninstall zones .*)`, replace("zones", "zones --no-hooks"))
	z.kubectlInNamespace("delete", z.zoneObject, "--timeout="+waitTimeout.String())
	z.applyExample()
	z.installController()
	z.publish("after")
}

func (z *zoneTest) deletesZones() {
	z.runDocumented(zoneUninstallPage, `(kubectl delete dnszones .*)`, replace("delete", "delete --timeout="+waitTimeout.String()))
	z.awaitInDigOutput("REFUSED", z.www)
}
