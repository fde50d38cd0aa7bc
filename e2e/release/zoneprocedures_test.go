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
	zonesPage      = "docs/zones.md"
	nameserverPage = "charts/nameserver/README.md"
	recordAddress  = "10.5.0.1"
	primaryPod     = "bind-nameserver-0"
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

// zoneTest is the quickstart of docs/zones.md, with a zone that is named after the procedure.
type zoneTest struct {
	*terminal
	zone   string
	object string // the DNSZone, as an argument of kubectl
	www    string // the example's host
	server string // the address that clients query, at first that of release bind
}

func withZone(do func(*zoneTest)) func(*suite) {
	return func(h *suite) {
		zone := h.procedureName() + ".example"
		z := &zoneTest{terminal: h.newTerminal("zones"), zone: zone, object: "dnszone/" + zone, www: "www." + zone}
		z.installController()
		defer z.kube("delete", "dnszones,dnsrecords", "--all", "--wait=false")
		defer h.describeFailure(z.namespace)
		if !h.isInstalled(z.namespace, "bind") {
			z.follow(zonesPage, `(helm install bind .*)`)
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
		z.follow(zonesPage, `(helm install zones .*\n.*)`, "--set ", "--set replicas=1,")
	}
}

func (z *zoneTest) applyExample() {
	z.apply(z.example("docs/examples/zones/zone.yaml", "namespace: dns", "namespace: "+z.namespace, "example.org", z.zone))
}

func (z *zoneTest) awaitServers(ready string) {
	z.Helper()
	z.await("jsonpath={.status.ready}="+ready, z.object)
}

func (z *zoneTest) patchSpec(object, spec string) {
	z.Helper()
	z.kube("patch", object, "--type=merge", "--patch=spec: "+spec)
}

// publish creates a DNSRecord, and waits for its name.
func (z *zoneTest) publish(label string) {
	z.Helper()
	z.apply(fmt.Sprintf("apiVersion: dns.spokedns.io/v1alpha1\nkind: DNSRecord\nmetadata: {name: %s}\n"+
		"spec: {zone: {name: %s}, name: %[1]s, type: A, values: [%[3]s]}", label, z.zone, recordAddress))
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

// awaitDig waits until both servers of release bind answer with a text.
func (z *zoneTest) awaitDig(want string, args ...string) {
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
	z.patchSpec(z.object, "{dnssecPolicy: default, ttl: 5}")
	return z.awaitOutput(`.+`, "get", z.object, "--output=jsonpath={.status.dsRecords[0]}")
}

// moves moves a signed zone with a record of another program. The client changes servers with the NS records.
func (z *zoneTest) moves() {
	const selector = "{serverSelector: {matchLabels: null, matchExpressions: [{key: dns.spokedns.io/nameserver, operator: In, values: [%s]}]}}"
	foreign := "dhcp." + z.zone
	oldDS := z.sign()
	z.kube("patch", "service/bind-nameserver-primary", "--patch=spec: {type: NodePort}")
	primary := z.serviceAddr(z.namespace, "bind-nameserver-primary")
	z.requireAnswer(primary, "before."+z.zone, "A", recordAddress)
	z.write("tsig.key", string(z.secretFiles(z.namespace, "bind-nameserver-tsig")["key"]))
	z.nsupdate(primary, z.zone, "add "+foreign+" 60 A "+recordAddress)
	z.awaitDig(recordAddress, foreign)
	stop := z.keepsAnswering(z.server, z.www, foreign)

	z.run("helm install next charts/nameserver -n dns --set replicas=1")
	z.patchSpec(z.object, fmt.Sprintf(selector, "bind-nameserver, next-nameserver"))
	z.awaitServers("3/3")
	z.server = z.serviceAddr(z.namespace, "next-nameserver")
	z.patchSpec(z.object, "{nameServers: [{hostname: next.example.net}]}")
	z.awaitDig("next.example.net.", z.zone, "NS")
	z.requireAnswer(z.server, foreign, "A", recordAddress)
	stop()

	defer z.keepsAnswering(z.server, z.www, foreign)()
	z.patchSpec(z.object, fmt.Sprintf(selector, "next-nameserver"))
	z.awaitDig("REFUSED", z.www)
	z.eventually(func(context.Context) error {
		if ds := z.kube("get", z.object, "--output=jsonpath={.status.dsRecords}"); ds == "" || strings.Contains(ds, oldDS) {
			return fmt.Errorf("the DS records are %q, want only those of the new primary", ds)
		}
		return nil
	})
	z.publish("after")
}

// backup returns objects without their UIDs and statuses.
func (z *zoneTest) backup(args ...string) string {
	objects := z.kube(append([]string{"get", "--output=json"}, args...)...)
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
	defer z.keepsAnswering(z.server, z.www)()
	ledgers := "--selector=" + z.documented(zonesPage, "ConfigMaps with the label `(.*?)`")
	z.await("condition=Ready", "dnsrecords", "--all")
	backups := []string{z.backup(kinds), z.backup("configmaps", ledgers)}
	z.follow(zonesPage, `(helm uninstall zones .*)`, "zones", "zones --wait --cascade=foreground")
	z.kube("delete", kinds, "--all")
	z.follow(zonesPage, "`(kubectl .* delete configmaps .*?)`")

	for _, backup := range backups {
		z.apply(backup)
	}
	z.patchSpec("dnsrecord/www", "{values: ["+recordAddress+"]}")
	z.kube("delete", "dnsrecord/before")
	z.installController()
	z.requireAnswer(z.server, z.www, "A", recordAddress)
	z.requireAnswer(z.server, "before."+z.zone, "A")
	z.await("condition=Degraded=False", z.object)
}

// imports imports a zone of a server outside the cluster, changes a record, and imports the exported file.
func (z *zoneTest) imports() {
	const host = "imported.example.org"
	bind := z.OnPremises // it outlives the test, so that the zone's deletion can finish
	z.addProgram("zonecontroller", "zonecontroller")
	z.useKey(bind.Key)
	z.nsupdate(bind.Addr, "example.org", "add "+host+" 60 A 10.5.0.2")
	defer z.keepsAnswering(bind.Addr, host)()
	z.follow(zonesPage, `(kubectl .* hub-tsig .*)`)
	z.apply(z.replaced(z.documented(zonesPage, `(?s)(apiVersion: \S+\nkind: DNSServer.*?)  control:`),
		"10.0.0.53", bind.Addr, "namespace: dns", "namespace: "+z.namespace))

	z.follow(zonesPage, `(zonecontroller import --server.*)`, "10.0.0.53", bind.Addr)
	z.follow(zonesPage, `(kubectl apply -f zone.yaml)`)
	z.await("condition=Ready", "--filename="+z.dir+"/zone.yaml")

	z.follow(zonesPage, `(zonecontroller export .*)`, "=kubeconfig", "=$KUBECONFIG")
	z.edit("example.org.db", "10.5.0.2", recordAddress)
	z.follow(zonesPage, `(zonecontroller import --file.*\n.*)`, "db.example.org", "example.org.db", "/etc/bind", ".")
	z.requireAnswer(bind.Addr, host, "A", recordAddress)
}

// rotatesControlKey backdates the key. Afterwards, the controller must be able to reconfigure the zone.
func (z *zoneTest) rotatesControlKey() {
	const secret = "bind-nameserver-control"
	defer z.keepsAnswering(z.server, z.www)()
	keyFile := string(z.secretFiles(z.namespace, secret)["key"])
	old := strings.Split(keyFile, `"`)[3] // the second quoted text is the secret
	z.kube("annotate", "secret", secret, "dns.spokedns.io/key-since=2020-01-01T00:00:00Z")
	z.run("helm upgrade zones charts/zonecontroller -n dns --reuse-values --set 'rotatedSecrets={" + secret + "}'")
	z.run("helm upgrade bind charts/nameserver -n dns --reuse-values --set control.rotateAfter=" +
		z.documented(zonesPage, "`rotateAfter: (.*?)`"))
	z.eventually(func(context.Context) error {
		if strings.Contains(fmt.Sprintf("%s", z.secretFiles(z.namespace, secret)), old) {
			return errors.New("the Secret still has the old key")
		}
		return nil
	})
	z.await("condition=KeyCurrent", "dnsserver/"+primaryPod, "dnsserver/bind-nameserver-1")
	z.sign()
}

func (z *zoneTest) updatesCRDsFromRegistry() {
	defer z.keepsAnswering(z.server, z.www)()
	z.contains(z.follow(upgradingPage, `(helm show crds .*)`, z.ownRegistry()...), "/dnsrecords.", "/dnsservers.", "/dnszones.")
	z.publish("after")
}

// uninstallsNameServer checks that no object waits for the removed servers.
func (z *zoneTest) uninstallsNameServer() {
	defer z.keepsAnswering(z.server, z.www)()
	z.write(valuesFile, z.documented(nameserverPage, "(?s)```yaml chart nameserver\n(.*?)```"))
	z.follow(nameserverPage, `(helm install public .*)`)
	z.await("jsonpath={.status.ready}=2/2", "dnszone/public-nameserver-example.org")
	deleteZones := z.documented(nameserverPage, "`(kubectl .* delete dnszones[^`]*)`")
	z.run(strings.Join(strings.Fields(deleteZones), " "))
	z.run("helm uninstall public -n dns")
	z.await("delete", "dnsserver/public-nameserver-0", "dnsserver/public-nameserver-1")
}

// restoresDNSSECKeys restores the keys after the controller has created a lost zone with new ones.
func (z *zoneTest) restoresDNSSECKeys() {
	defer z.keepsAnswering(z.server, z.www)()
	ds := z.sign()
	key := z.dig(primaryPod, "+short", z.zone, "DNSKEY")
	const keySigningKey = "257 3 " // flags and protocol of the DNSKEY record
	z.contains(key, keySigningKey)
	z.awaitDig(key, "+short", z.zone, "DNSKEY")
	pattern := z.documented(zonesPage, "a new volume at `(.*?)`") + "/K" + z.zone + "*"
	files := map[string]string{}
	for file := range strings.FieldsSeq(z.kube("exec", primaryPod, "--", "sh", "-c", "echo "+pattern)) {
		files[file] = z.kube("exec", primaryPod, "--", "cat", file)
	}
	z.kube("delete", "pvc/zones-"+primaryPod, "pod/"+primaryPod)
	z.awaitOutput("NewKeys", "get", "events", "--field-selector=involvedObject.name="+z.zone)
	z.awaitServers("2/2")

	func() { // a function, so that the controller also starts again after a failure
		startController := z.stop("zonecontroller")
		defer startController()
		z.kube("delete", "pvc/zones-"+primaryPod, "pod/"+primaryPod)
		z.awaitOutput("Running", "get", "pod", primaryPod)
		for file, text := range files {
			_, err := z.Cluster.Kubectl(z.Context(), text+"\n", "-n", z.namespace, "exec", "-i", primaryPod, "--", "sh", "-c", "cat >"+file)
			z.must(err)
		}
	}()
	z.await("jsonpath={.status.dsRecords[0]}="+ds, z.object)
	z.awaitDig(key, "+short", z.zone, "DNSKEY")
	z.publish("after")
}

// retiresController uninstalls without hooks. The DNSZone can then be deleted, and a later controller continues with a new one.
func (z *zoneTest) retiresController() {
	defer z.keepsAnswering(z.server, z.www)()
	z.addProgram("zonecontroller", "zonecontroller")
	z.follow(zonesPage, "`(zonecontroller retire .*?)`", "=kubeconfig", "=$KUBECONFIG")
	z.follow(zonesPage, `(helm uninstall zones .*)`, "zones", "zones --no-hooks")
	z.kube("delete", z.object, "--timeout="+waitTimeout.String())
	z.applyExample()
	z.installController()
	z.publish("after")
}

func (z *zoneTest) deletesZones() {
	z.follow(zonesPage, `(kubectl delete dnszones .*)`, "delete", "delete --timeout="+waitTimeout.String())
	z.awaitDig("REFUSED", z.www)
}
