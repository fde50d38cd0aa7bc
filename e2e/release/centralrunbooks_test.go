package release_test

import (
	"context"
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
)

const centralEtcdMembers = 3

// centralRunbook returns the path of the runbook of an alert about the central DNS.
func centralRunbook(alert string) string { return "docs/runbooks/SpokednsCentral" + alert + ".md" }

func (h *suite) replacesEtcdMember() {
	deleteVolumeAndPod := h.documented(centralRunbook("EtcdMemberDown"), "`(kubectl .* delete .*?)`")
	h.runAtCenter(deleteVolumeAndPod)
	h.awaitReady(release.Center)
	if members := h.runAtCenter("etcdctl member list"); strings.Count(members, ", started,") != centralEtcdMembers {
		h.Error("want three started members")
	}
}

// rebuildsEtcd deletes the data of all members. The users and the zones' own keys return as soon as the pod that watches etcd runs.
func (h *suite) rebuildsEtcd() {
	h.kubectl(release.Center, "scale", "deploy/dns-central-dns-watch", "--replicas=0")
	h.kubectl(release.Center, "wait", "--for=delete", "pod", "--selector=app.kubernetes.io/component=watch", "--timeout=5m")
	deleteAllVolumesAndPods := h.documented(centralRunbook("EtcdWithoutLeader"), "`(kubectl .* delete .*?)`")
	h.runAtCenter(deleteAllVolumesAndPods)
	h.awaitReady(release.Center)

	// The empty etcd has no users, which also shows in its metrics.
	page := centralRunbook("EtcdWithoutUsers")
	printAuthStatus := h.documented(page, `\$ (etcdctl .*)`)
	h.expectContains(h.runAtCenter(printAuthStatus), "Authentication Status: false")
	metrics := h.kubectl(release.Center, "get", "--raw", "/api/v1/namespaces/center/pods/dns-central-dns-etcd-0:2381/proxy/metrics")
	h.expectContains(metrics, "\netcd_debugging_auth_revision 1\n")

	h.kubectl(release.Center, "scale", "deploy/dns-central-dns-watch", "--replicas=1")
	h.awaitReady(release.Center)
	printLog := h.documented(page, `\$ (kubectl .* logs .*)`)
	h.eventually(func(context.Context) error {
		if log := h.runAtCenter(printLog); !strings.Contains(log, "authentication is on") {
			return fmt.Errorf("the setup is not repeated: %s", log)
		}
		return nil
	})
	h.expectContains(h.runAtCenter(printAuthStatus), "Authentication Status: true")
	h.awaitAnswer(h.centralAddr(), "ns.dns.openmcp.cluster", "A", release.CentralAddress)
	h.awaitAnswer(h.centralAddr(), frontHost, "A", frontAddress)
}

func (h *suite) defragmentsEtcd() {
	defragment := h.documented(centralRunbook("EtcdFull"), "`(etcdctl defrag.*?)`")
	out := h.runAtCenter(defragment)
	if strings.Count(out, "Finished defragmenting") != centralEtcdMembers {
		h.Error("want three defragmented members")
	}
}

// raisesEtcdQuota fills an etcd with a small quota, and makes it accept changes again.
func (h *suite) raisesEtcdQuota() {
	h.runAtCenter("helm upgrade dns charts/spokedns -n dns --reuse-values --set centralDNS.etcd.quotaBytes=1048576 --wait")
	h.eventually(func(ctx context.Context) error {
		_, err := h.KubectlWithInput(ctx, strings.Repeat("x", 400_000),
			"-n", release.Center, "exec", "-i", "dns-central-dns-etcd-0", "--", "etcdctl", "put", "filler")
		if got := fmt.Sprint(err); !strings.Contains(got, "database space exceeded") {
			return fmt.Errorf("etcd is not full: %s", got)
		}
		return nil
	})

	raiseQuota := h.documented(centralRunbook("EtcdFull"), "`(helm upgrade .*?)`")
	h.runAtCenter(raiseQuota)
	disarmAlarm := h.documented(centralRunbook("EtcdFull"), "`(etcdctl alarm .*?)`")
	h.expectContains(h.runAtCenter(disarmAlarm), "NOSPACE")
}

// restoresCorefile breaks the Corefile in its ConfigMap. An upgrade must restore it.
func (h *suite) restoresCorefile() {
	page := centralRunbook("DNSConfigurationRefused")
	printCorefile := h.documented(page, `\$ (kubectl .* get configmap .*)`)
	before := h.runAtCenter(printCorefile)
	h.kubectl(release.Center, "patch", "configmap", "dns-central-dns", `--patch={"data":{"Corefile":".:1053 {\n unknown\n}\n"}}`)

	upgrade := h.documented(page, "`(helm upgrade .*?)`")
	forceConflicts := h.documented(page, "Helm 4 needs `(.*?)`")
	h.runAtCenter(upgrade + " " + forceConflicts)
	if h.runAtCenter(printCorefile) != before {
		h.Error("the Corefile is not restored")
	}
}

// deletesKeysOfACluster deletes the names of a cluster that has stopped. They return when it starts again.
func (h *suite) deletesKeysOfACluster() {
	webhook := h.pod(release.Workload, "webhook")
	h.kubectl(release.Workload, "scale", "deploy/dns-webhook", "--replicas=0")
	h.kubectl(release.Workload, "wait", "--for=delete", "pod/"+webhook.Name, "--timeout=5m")
	deleteKeys := h.documented("docs/central-dns.md", "`(etcdctl del .*?)`")
	h.runAtCenter(deleteKeys)
	h.awaitNoAddress(h.centralAddr(), frontHost)
	h.expectAnswer(h.centralAddr(), "ns.dns.openmcp.cluster", release.CentralAddress)
	h.kubectl(release.Workload, "scale", "deploy/dns-webhook", "--replicas=1")
}

// reinstallsCentralDNS checks that the names survive an uninstallation, without a cluster that could publish them again.
func (h *suite) reinstallsCentralDNS() {
	for _, namespace := range []string{release.Workload, release.Center} {
		h.runInNamespace(namespace, h.documented("docs/upgrading.md", `(helm uninstall dns .*)`)+" "+untilPodsAreGone)
	}
	h.helm(h.Args("install", h.scenarios[release.Center])...)
	h.awaitAnswer(h.centralAddr(), frontHost, "A", frontAddress)
}
