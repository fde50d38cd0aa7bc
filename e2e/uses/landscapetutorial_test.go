package uses_test

import (
	"os"
	"path/filepath"
	"testing"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

// The tutorial works as it is written: without openMCP, with the default intervals, and with only the permissions that it grants.
func TestLandscapeTutorial(t *testing.T) {
	l := startLandscape(t)
	l.importDig("registry.k8s.io/e2e-test-images/agnhost:2.39")
	r := newReader(t, "landscape.md", l.kubeconfigWithBothContexts())
	l.must(os.CopyFS(filepath.Join(r.dir, "charts"), os.DirFS(filepath.Join(stack.Root(), "charts"))))
	r.write("my-values.yaml", r.read("charts/spokedns/examples/landscape-center.yaml"))
	program, err := stack.Program(t.Context(), "corednsconfig")
	l.must(err)

	r.follow("1. Install the center")
	l.setAddress("dns", "service/dns-central-dns", centralDNSAddress)
	l.setAddress("dns", "service/dns-central-dns-etcd", centralEtcdAddress)
	r.follow("2. Add a cluster", "bin/corednsconfig", program)
	r.follow("2. Add a cluster", "bin/corednsconfig", program, "cluster=workload01", "cluster=platform")
	r.follow("3. Wait until the clusters are ready")
	r.follow("4. Create an Ingress")
	l.setStatus(l.workload, "default", "ingress/shop", `{"status": {"loadBalancer": {"ingress": [{"ip": "172.18.201.1"}]}}}`)
	r.follow("5. Resolve the name from the other cluster")
}

// importDig gives the platform an image with this machine's dig. Its pods run until they are deleted.
func (l *landscape) importDig(reference string) {
	files, err := stack.SystemFiles(l.Context(), "dig", "bind9-dnsutils")
	l.must(err)
	files["/probe"], err = cluster.Program(l.Context(), l.TempDir(), "./stack/cluster/probe")
	l.must(err)
	l.must(l.platform.Import(l.Context(), cluster.Image{Ref: reference, Files: files, Entrypoint: []string{"/probe"}, User: "65532:65532"}))
}

// kubeconfigWithBothContexts returns a file with a context for each cluster, which has the cluster's name.
func (l *landscape) kubeconfigWithBothContexts() string {
	both := clientcmdapi.NewConfig()
	for _, c := range []*cluster.Cluster{l.platform, l.workload} {
		own, err := clientcmd.LoadFromFile(c.Kubeconfig)
		l.must(err)
		current := own.Contexts[own.CurrentContext]
		both.Clusters[c.Name], both.AuthInfos[c.Name] = own.Clusters[current.Cluster], own.AuthInfos[current.AuthInfo]
		both.Contexts[c.Name] = &clientcmdapi.Context{Cluster: c.Name, AuthInfo: c.Name}
	}
	file := filepath.Join(l.TempDir(), "kubeconfig")
	l.must(clientcmd.WriteToFile(*both, file))
	return file
}
