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
	t.alias("etcdctl", h.replaced(h.documented("docs/runbooks/README.md", "`etcdctl` is `(.*)`"), "-n dns", "-n "+release.Center))
	return t
}

func (h *suite) upgradeCenter(flags string) {
	h.Helper()
	h.runAtCenter("helm upgrade dns charts/spokedns -n dns --reuse-values " + flags)
}

func (h *suite) lintsEtcd() {
	const key = "/skydns/cluster/openmcp/workload01/broken/x"
	const command = `\$ (.* lint-etcd .*)`
	t := h.centralTerminal()
	t.run("etcdctl put " + key + " text")
	defer t.run("etcdctl del " + key)
	// The command fails because of the finding, which the shell's "!" expects.
	h.contains(t.run("! "+h.documented(centralRunbook("DNSFails"), command)), "error: malformed", key)
	h.contains(t.run("! "+h.documented(centralRunbook("EtcdFull"), command)), " keys")
}

// grantsEtcdPermissions creates a user, with which a webhook publishes a name. The password is a flag, because the prompt needs a terminal.
func (h *suite) grantsEtcdPermissions() {
	t := h.centralTerminal()
	t.follow(etcdPage, "(?s)(etcdctl role add.*?)```", "user add spokedns", "user add spokedns --new-user-password=secret")
	h.contains(t.run("! etcdctl --user=spokedns:secret put /skydns/org/examples/x {}"), "permission denied")

	s := h.newSpoke(h.procedureName(), h.Public)
	defer s.remove()
	files := h.secretFiles(release.Workload, "etcd-client")
	files["password"] = []byte("secret")
	h.must(h.Secret(h.Context(), s.namespace, "etcd-client", files))
	s.write(valuesFile, h.example("charts/spokedns/examples/landscape-cluster.yaml",
		", service, gateway-httproute]", "]\n    namespace: "+s.namespace,
		workloadZone, "example.org",
		"etcd.dns.example.org", "dns-central-dns-etcd.center.svc",
		"wildcardLabel:", "username: spokedns\n            passwordFile: /etc/etcd-client/password\n            wildcardLabel:"))
	s.install()
	h.requireAnswer(h.centralAddr(), s.request("www"), "A", ingressAddress)
}

// changesEtcdUsers changes the password of a cluster, and then removes the cluster.
func (h *suite) changesEtcdUsers() {
	const user = "skydns.cluster.spoke-1"
	const read = "etcdctl --user=skydns.cluster.spoke-1:changed get /skydns/org/example/x"
	t := h.centralTerminal()
	h.must(h.Secret(h.Context(), release.Center, "changed-passwords", map[string][]byte{user: []byte("changed")}))
	h.upgradeCenter("--set centralDNS.setup.passwordsSecret=changed-passwords")
	t.run(read)
	defer h.helm(h.Args("upgrade", h.scenarios[release.Center])...)
	h.upgradeCenter(`--set centralDNS.setup.passwordsSecret= ` +
		`--set-json 'centralDNS.landscape.clusters=[{"name":"workload01","zones":["` + workloadZone + `"]}]'`)
	h.contains(t.run("! "+read), "authentication failed")
}

func (h *suite) deletesGuards() {
	const list = "etcdctl get --prefix --keys-only /skydns/"
	const guard = "/$\n" // how the key of a guard ends in the list
	t := h.centralTerminal()
	startWebhook := h.newTerminal(release.Workload).stop("webhook")
	defer startWebhook()
	h.contains(t.run(list), guard)
	t.follow(etcdPage, `(etcdctl get .* xargs .*)`)
	if strings.Contains(t.run(list), guard) {
		h.Error("guards are left")
	}
	h.upgradeCenter("") // the setup restores the zones' own guards for later procedures
}

// rollsBackCorefile sets more upstreams than CoreDNS accepts.
func (h *suite) rollsBackCorefile() {
	const show = `\$ (kubectl .* get configmap .*)`
	t := h.centralTerminal()
	page := centralRunbook("DNSConfigurationRefused")
	before := t.follow(page, show)
	var upstreams []string
	const maxUpstreams = 15
	for i := range maxUpstreams + 1 {
		upstreams = append(upstreams, fmt.Sprintf("127.0.1.%d", i+1))
	}
	h.upgradeCenter("--no-hooks --set 'centralDNS.server.upstreams={" + strings.Join(upstreams, ",") + "}'")
	func() { // a function, so that the rollback also runs after a failure
		defer t.follow(page, "`(helm rollback.*?)`")
		t.awaitOutput("reload failed", "logs", "--selector=app.kubernetes.io/component=coredns")
		h.contains(t.follow(page, `\$ (kubectl .* logs .*)`), "reload failed")
	}()
	if t.follow(page, show) != before {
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
	t.follow(page, "`(kubectl .* delete .*?)`")
	const notZero = "[1-9]"
	t.awaitOutput(notZero, "get", "pod/dns-central-dns-etcd-2", "--output=jsonpath={.status.containerStatuses[0].restartCount}")
	t.follow(page, `(kubectl .* create configmap .*(?:\n .*)+)`)
	h.awaitReady(release.Center)
	t.kube("delete", "configmap", "dns-central-dns-etcd-join")
	if strings.Count(t.run("etcdctl member list"), ", started,") != 3 {
		h.Error("want three started members")
	}
}
