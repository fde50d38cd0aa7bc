package gitops_test

import (
	"os"
	"regexp"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
)

// landscape has two clusters: the center's own, which joins with a kubeconfig, and one that is offline.
func (j *journey) landscape() {
	const (
		host    = "portal.platform.openmcp.cluster"
		address = "172.18.200.7"
		changed = `centralDNS.landscape.zones=["openmcp.cluster","second.cluster"]`
	)
	j.values = []string{`corednsconfig.discover="2s"`, `corednsconfig.extraArgs=["--converge=60s"]`, `centralDNS.etcd.replicas=1`}
	kubeconfig, err := os.ReadFile(j.Cluster.Kubeconfig)
	j.must(err)
	j.addCluster("platform", kubeconfig)
	j.addCluster("offline", regexp.MustCompile(`(server: https://.*):\d+`).ReplaceAll(kubeconfig, []byte("$1:9")))
	j.ingress(host, address)
	lookUp := j.addressesAt("dns-central-dns")
	expectJoined := func() (credential string) {
		j.Helper()
		j.awaitAddresses(lookUp, host, address)
		j.awaitOutput("1/2", "get", "dnsforwarding/landscape", "--output=jsonpath={.status.ready}")
		credential, err := j.Kubectl(j.Context(), "get", "secret/etcd-client", "--namespace="+joinNamespace, "--output=jsonpath={.data}")
		j.must(err)
		return credential
	}

	j.apply("the installation")
	credential := expectJoined()
	expectUnharmed := func() {
		j.Helper()
		if expectJoined() != credential || !j.isForwarded() {
			j.Fatal("the cluster has lost its certificate or its rule")
		}
	}
	j.apply("the change", changed)
	j.values = append(j.values, changed)
	j.refuse("the bad change", "DNSForwarding",
		`corednsconfig.joinForwarding.rules=[{"zones":["openmcp.cluster"],"upstreams":["192.0.2.99"]}]`)
	j.apply("the revert")
	if events, err := j.Kubectl(j.Context(), "get", "events", "--field-selector=reason=ChangeFailed"); !strings.Contains(events, "platform") {
		j.Errorf("no Event names the cluster that has failed: %s, %v", events, err)
	}
	expectUnharmed()

	j.must(j.tool.forget(j.Context()))
	j.fail("the failed restore", failingAfter, "dns-central-dns", `centralDNS.coredns.nodeSelector={"no":"node"}`)
	j.apply("the restore")
	expectUnharmed()

	j.apply("turning it off", `install.corednsconfig=false`)
	j.expectEmptied()
	j.awaitAddresses(lookUp, host)
	j.apply("turning it on", `corednsconfig.joinForwarding.orphanAfter="30s"`) // the removal would wait five minutes for one cluster
	expectJoined()
	j.remove()
	j.expectEmptied()
}

// joinNamespace is that value of the example.
const joinNamespace = "spokedns-external-dns"

func (j *journey) addCluster(name string, kubeconfig []byte) {
	j.must(j.Secret(j.Context(), j.example, name, map[string][]byte{"kubeconfig": kubeconfig}))
	j.kubectl("label", "secret", name, "dns.spokedns.io/kubeconfig=true")
}

func (j *journey) isForwarded() bool {
	corefile, err := j.Kubectl(j.Context(), "get", "configmap/coredns", "--namespace=kube-system", "--output=jsonpath={.data.Corefile}")
	j.must(err)
	return strings.Contains(corefile, release.CentralAddress)
}

// expectEmptied expects that the reachable cluster has left the landscape, and that nothing of corednsconfig's hooks is left.
func (j *journey) expectEmptied() {
	j.Helper()
	j.awaitOutput("", "get", "dnsforwardings", "--output=name")
	j.awaitOutput("", "get", "configmaps,jobs", "--selector=app.kubernetes.io/name=spokedns-corednsconfig", "--output=name")
	deployments, err := j.Kubectl(j.Context(), "get", "deployments", "--namespace="+joinNamespace, "--output=name")
	j.must(err)
	if deployments != "" || j.isForwarded() {
		j.Errorf("the cluster still has its rule, or %s", deployments)
	}
}
