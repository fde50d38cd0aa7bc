package release_test

import (
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
)

const etcdPage = "docs/backends/etcd.md"

// centralTerminal returns a terminal for the central DNS, with the runbooks' etcdctl.
func (h *suite) centralTerminal() *terminal {
	t := h.newTerminal(release.Center)
	etcdctlInPod := h.documented("docs/runbooks/README.md", "`etcdctl` is `(.*)`") // kubectl -n dns exec … -- etcdctl
	t.alias("etcdctl", h.replaced(etcdctlInPod, replace("-n dns", "-n "+release.Center)))
	return t
}

func (h *suite) upgradeCenter(flags string) {
	h.Helper()
	h.runAtCenter("helm upgrade dns charts/spokedns -n dns --reuse-values " + flags)
}

// lintsEtcd writes a malformed value, which makes the command lint-etcd of two runbooks fail.
func (h *suite) lintsEtcd() {
	const key = "/skydns/cluster/openmcp/workload01/broken/x"
	const lintPattern = `\$ (.* lint-etcd (?:.*\\\n)*.*)`
	t := h.centralTerminal()
	t.run("etcdctl put " + key + " text")
	defer t.run("etcdctl del " + key)
	h.expectContains(t.runExpectingFailure(h.documented(centralRunbook("DNSFails"), lintPattern)), "error: malformed", key)
	h.expectContains(t.runExpectingFailure(h.documented(centralRunbook("EtcdFull"), lintPattern)), " keys")
}

// grantsEtcdPermissions creates a user, with which a webhook publishes a name.
func (h *suite) grantsEtcdPermissions() {
	t := h.centralTerminal()

	// The page's commands create a role and a user for /skydns/org/example/. The password is a flag, because the prompt needs a terminal.
	t.runDocumented(etcdPage, "(?s)(etcdctl role add.*?)```",
		replace("user add spokedns", "user add spokedns --new-user-password=secret"))
	h.expectContains(t.runExpectingFailure("etcdctl --user=spokedns:secret put /skydns/org/examples/x {}"), "permission denied")

	// A webhook that reads only the Ingresses of its namespace logs in as that user.
	s := h.newSpoke(h.procedureName(), h.Public)
	defer s.remove()
	files := h.secretFiles(release.Workload, "etcd-client")
	files["password"] = []byte("secret")
	h.must(h.Secret(h.Context(), s.namespace, "etcd-client", files))
	const nextEtcdSetting = "\n            "
	const credentials = "username: spokedns" + nextEtcdSetting + "passwordFile: /etc/etcd-client/password"
	s.write(valuesFile, h.example("charts/spokedns/examples/landscape-cluster.yaml",
		replace("[ingress, service, gateway-httproute]", "[ingress]\n    namespace: "+s.namespace),
		replace(workloadZone, "example.org"),
		replace("etcd.dns.example.org", "dns-central-dns-etcd.center.svc"),
		replace("wildcardLabel:", credentials+nextEtcdSetting+"wildcardLabel:")))
	s.install()
	h.requireAnswer(h.centralAddr(), s.createIngress("www"), "A", ingressAddress)
}

// changesEtcdUsers changes the password of a cluster, and then removes the cluster.
func (h *suite) changesEtcdUsers() {
	const user = "skydns.cluster.spoke-1"
	const readAsUser = "etcdctl --user=skydns.cluster.spoke-1:changed get /skydns/org/example/x"
	t := h.centralTerminal()
	h.must(h.Secret(h.Context(), release.Center, "changed-passwords", map[string][]byte{user: []byte("changed")}))
	h.upgradeCenter("--set centralDNS.setup.passwordsSecret=changed-passwords")
	t.run(readAsUser)

	// The deferred upgrade restores the scenario's values. Until then, the landscape has only the other cluster.
	defer h.upgradeScenario(release.Center)
	h.upgradeCenter(`--set centralDNS.setup.passwordsSecret= ` +
		`--set-json 'centralDNS.landscape.clusters=[{"name":"workload01","zones":["` + workloadZone + `"]}]'`)
	h.expectContains(t.runExpectingFailure(readAsUser), "authentication failed")
}

// deletesGuards stops the webhook and deletes its guards: the keys that keep CoreDNS from answering with the records of subdomains.
func (h *suite) deletesGuards() {
	const listKeys = "etcdctl get --prefix --keys-only /skydns/"
	const guard = "/$\n" // how the key of a guard ends in the list
	t := h.centralTerminal()
	startWebhook := h.newTerminal(release.Workload).stop("webhook")
	defer startWebhook()
	h.expectContains(t.run(listKeys), guard)
	t.runDocumented(etcdPage, `(etcdctl get .* xargs .*)`) // pipes the guards to etcdctl del
	if strings.Contains(t.run(listKeys), guard) {
		h.Error("guards are left")
	}
	h.upgradeCenter("") // the setup restores the zones' own guards for later procedures
}

// rollsBackCorefile sets more upstreams than CoreDNS accepts.
func (h *suite) rollsBackCorefile() {
	const printCorefile = `\$ (kubectl .* get configmap .*)`
	t := h.centralTerminal()
	page := centralRunbook("DNSConfigurationRefused")
	before := t.runDocumented(page, printCorefile)
	var upstreams []string
	const maxUpstreams = 15
	for i := range maxUpstreams + 1 {
		upstreams = append(upstreams, fmt.Sprintf("127.0.1.%d", i+1))
	}
	h.upgradeCenter("--no-hooks --set 'centralDNS.server.upstreams={" + strings.Join(upstreams, ",") + "}'")
	func() { // a function, so that the rollback also runs after a failure
		defer t.runDocumented(page, "`(helm rollback.*?)`")
		t.awaitOutput("reload failed", "logs", "--selector=app.kubernetes.io/component=coredns")
		h.expectContains(t.runDocumented(page, `\$ (kubectl .* logs (?:.*\\\n)*.*)`), "reload failed")
	}()
	if t.runDocumented(page, printCorefile) != before {
		h.Error("the Corefile is not restored")
	}
	h.awaitReady(release.Center)
}

// replacesEtcdMemberManually replaces a member that has lost its volume and cannot join by itself.
func (h *suite) replacesEtcdMemberManually() {
	t := h.centralTerminal()
	page := centralRunbook("EtcdMemberDown")
	h.upgradeCenter("--set centralDNS.etcd.rejoin=Never --wait")
	defer h.upgradeCenter("--set centralDNS.etcd.rejoin=Auto --wait")
	t.runDocumented(page, "`(kubectl .* delete .*?)`") // deletes the volume and the pod of member 2
	const notZero = "[1-9]"
	t.awaitOutput(notZero, "get", "pod/dns-central-dns-etcd-2", "--output=jsonpath={.status.containerStatuses[0].restartCount}")

	// The runbook's block of commands creates the ConfigMap for joining, removes the member, and adds it again with an empty volume.
	t.runDocumented(page, `(kubectl .* create configmap .*(?:\n\w.*)+)`)
	h.awaitReady(release.Center)
	t.kubectlInNamespace("delete", "configmap", "dns-central-dns-etcd-join")
	if strings.Count(t.run("etcdctl member list"), ", started,") != 3 {
		h.Error("want three started members")
	}
}
