package uses_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
	"github.com/spokedns/spokedns/release/images"
)

// The addresses in the examples of the center. They exist only in the nodes' network namespaces.
const (
	centralDNSAddress  = "192.0.2.53"
	centralEtcdAddress = "192.0.2.54"
)

const landscapeProbeImage = "localhost/probe:1"

const landscapeRoute = `apiVersion: gateway.networking.k8s.io/v1beta1
kind: Gateway
metadata: {name: edge, namespace: default}
spec: {gatewayClassName: openmcp, listeners: [{name: http, protocol: HTTP, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: HTTPRoute
metadata: {name: shop, namespace: default}
spec: {parentRefs: [{name: edge}], hostnames: [shop.workload01.openmcp.cluster]}
`

const landscapeRouteStatus = `{"status": {"parents": [{"parentRef": {"name": "edge"}, "controllerName": "example.org/gateway",
"conditions": [{"type": "Accepted", "status": "True", "reason": "Accepted", "message": "", "observedGeneration": 1,
"lastTransitionTime": "2026-01-01T00:00:00Z"}]}]}}`

const landscapeCluster = `apiVersion: clusters.openmcp.cloud/v1alpha1
kind: Cluster
metadata: {name: workload01, namespace: default}
spec: {profile: kind, purposes: [workload], tenancy: Shared}
`

// landscape is two clusters with pods. platform has the center.
type landscape struct {
	*testing.T
	platform, workload *cluster.Cluster
	env                *release.Environment // of platform
	chart              string               // the directory of a copy of chart spokedns
}

// The center is installed from the example for openMCP. One cluster joins with an openMCP Cluster, the other with a kubeconfig Secret.
func TestClustersJoinALandscape(t *testing.T) {
	const route, ingress = "shop.workload01.openmcp.cluster", "portal.platform.openmcp.cluster"
	l := startLandscape(t)
	l.installCenter()

	l.addKubeconfig("dns", "platform", l.platform)
	l.kubectl(l.platform, "", "label", "secret/platform", "--namespace=dns", "dns.spokedns.io/kubeconfig=true")
	l.kubectl(l.platform, landscapeCluster, "apply", "--filename=-")
	l.grantAccess()
	l.kubectl(l.platform, "", "create", "ingress", "portal", "--rule="+ingress+"/=portal:80")
	l.setAddress("default", "ingress/portal", "172.18.200.7")
	l.awaitDig(l.workload, ingress, "172.18.200.7")
	l.await("cluster.clusters.openmcp.cloud/workload01", `{.metadata.annotations.dns\.openmcp\.cloud/base-domain}`, "openmcp.cluster")
	l.await("dnsforwarding/landscape", `{.status.conditions[?(@.type=="ExternalDNS")].status}`, "True")
	t.Log("both clusters have joined")

	l.addGatewayAPIAndRoute()
	l.awaitDig(l.platform, route, "172.18.201.1")
	l.awaitDig(l.workload, route, "172.18.201.1")
	l.awaitLookupInPod(route, "172.18.201.1")
	t.Log("a pod resolves the route of the other cluster, which got the Gateway API after it had joined")

	// The upgrade also repeats the Jobs for the CA and for etcd's users.
	l.helm("upgrade", "dns", l.chart, "--reuse-values", "--set=corednsconfig.joinForwarding.clusterSelector.sources={Kubeconfig}")
	l.awaitDig(l.platform, route, "")
	l.eventually(func(ctx context.Context) error {
		members, err := l.platform.Kubectl(ctx, "", "get", "configmap/spokedns-corednsconfig-subdomains", "-n", "dns", "-o=jsonpath={.data}")
		if err == nil && strings.Contains(members, "workload01") {
			err = fmt.Errorf("workload01 has not left: %s", members)
		}
		return err
	})
	if events := l.kubectl(l.platform, "", "get", "events"); strings.Contains(events, "RecordsLeft") {
		t.Errorf("external-dns has not withdrawn its records:\n%s", events)
	}
	l.setAddress("default", "ingress/portal", "172.18.200.8")
	l.awaitDig(l.platform, ingress, "172.18.200.8")
}

func startLandscape(t *testing.T) *landscape {
	l := &landscape{T: t}
	all := l.images()
	var clusters errgroup.Group
	for name, started := range map[string]**cluster.Cluster{"platform": &l.platform, "workload01": &l.workload} {
		dir := t.TempDir()
		clusters.Go(func() (err error) {
			const etcdMembers = 3
			*started, err = cluster.Up(t.Context(), dir, cluster.Options{Name: name, Images: all, Volumes: etcdMembers})
			if err == nil {
				t.Cleanup(func() { l.close(*started) })
			}
			return err
		})
	}
	l.must(clusters.Wait())
	l.must(l.platform.Connect(t.Context(), l.workload, netip.MustParseAddr(centralDNSAddress), netip.MustParseAddr(centralEtcdAddress)))
	return l
}

// images returns ours by the names that the example gives them, those of the charts, and that of a pod that resolves names.
func (l *landscape) images() []cluster.Image {
	const user = "65532:65532"
	all, err := cluster.ChartImages(l.Context(), stack.Root())
	l.must(err)
	source, err := images.SourceOf(l.Context(), stack.Root(), os.Getenv)
	l.must(err)
	programs := map[string]string{}
	programs[landscapeProbeImage], err = cluster.Program(l.Context(), l.TempDir(), "./stack/cluster/probe")
	l.must(err)
	for _, name := range []string{"corednsconfig", "webhook"} {
		programs[images.Registry+"/"+name+":"+source.Release], err = stack.Program(l.Context(), name)
		l.must(err)
	}
	for reference, program := range programs {
		path := "/" + filepath.Base(program)
		image, err := cluster.Scratch(reference, map[string]string{path: program}, []string{path}, user)
		l.must(err)
		all = append(all, image)
	}
	return all
}

func (l *landscape) close(c *cluster.Cluster) {
	if l.Failed() {
		for _, command := range []string{
			"get pods --all-namespaces", "get dnsforwardings --output=jsonpath={..status}",
			"logs --namespace=dns --selector=app.kubernetes.io/name=spokedns-corednsconfig --tail=30",
			"logs --namespace=spokedns-external-dns deployment/external-dns-webhook --all-containers --tail=15",
		} {
			l.Log(c.Kubectl(context.WithoutCancel(l.Context()), "", strings.Fields(command)...))
		}
	}
	if err := c.Close(); err != nil {
		l.Error(err)
	}
}

// installCenter installs the example with a second source and shorter intervals, and gives its load balancers their addresses.
func (l *landscape) installCenter() {
	l.env = release.New(l.TempDir())
	l.env.Cluster = l.platform
	l.must(os.CopyFS(filepath.Join(l.env.Dir, "charts"), os.DirFS(filepath.Join(stack.Root(), "charts"))))
	l.chart = filepath.Join(l.env.Dir, "charts", "spokedns")
	l.helm("dependency", "build", "--skip-refresh", l.chart)
	l.must(l.env.Namespace(l.Context(), "dns"))
	l.kubectl(l.platform, "", "apply", "--filename", filepath.Join(stack.Root(), "e2e", "fleet", "testdata", "clusters.yaml"))
	l.helm("install", "dns", l.chart, "--values", filepath.Join(l.chart, "examples", "landscape-openmcp.yaml"),
		"--set=corednsconfig.sources={OpenMCP,Kubeconfig}",
		"--set=corednsconfig.discover=2s,corednsconfig.extraArgs={--drift=5s}")
	l.setAddress("dns", "service/dns-central-dns", centralDNSAddress)
	l.setAddress("dns", "service/dns-central-dns-etcd", centralEtcdAddress)
	l.kubectl(l.platform, "", "run", "probe", "--image="+landscapeProbeImage)
}

// grantAccess grants the AccessRequest for workload01, as openMCP would. The suite joining tests the requested permissions.
func (l *landscape) grantAccess() {
	const request = "accessrequest/workload01.spokedns-corednsconfig"
	l.addKubeconfig("default", "granted", l.workload)
	l.await(request, "{.spec.clusterRef.name}", "workload01")
	l.setStatus(l.platform, "default", request, `{"status": {"phase": "Granted", "secretRef": {"name": "granted"}}}`)
}

func (l *landscape) addKubeconfig(namespace, name string, of *cluster.Cluster) {
	kubeconfig, err := os.ReadFile(of.Kubeconfig)
	l.must(err)
	l.kubectl(l.platform, fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: %s, namespace: %s}, data: {kubeconfig: %s}}",
		name, namespace, base64.StdEncoding.EncodeToString(kubeconfig)), "create", "--filename=-")
}

func (l *landscape) addGatewayAPIAndRoute() {
	crds, err := stack.GatewayAPICRDs("standard")
	l.must(err)
	l.kubectl(l.workload, "", "apply", "--server-side", "--filename", crds)
	l.eventually(func(ctx context.Context) error {
		_, err := l.workload.Kubectl(ctx, landscapeRoute, "apply", "--filename=-")
		return err
	})
	l.setStatus(l.workload, "default", "gateway/edge", `{"status": {"addresses": [{"type": "IPAddress", "value": "172.18.201.1"}]}}`)
	l.setStatus(l.workload, "default", "httproute/shop", landscapeRouteStatus)
}

func (l *landscape) setAddress(namespace, object, address string) {
	l.setStatus(l.platform, namespace, object, fmt.Sprintf(`{"status": {"loadBalancer": {"ingress": [{"ip": %q}]}}}`, address))
}

func (l *landscape) setStatus(c *cluster.Cluster, namespace, object, patch string) {
	l.Helper()
	l.kubectl(c, "", "patch", object, "--namespace", namespace, "--subresource=status", "--type=merge", "--patch", patch)
}

// awaitDig waits until the DNS of a cluster answers with this address, or with NXDOMAIN if it is empty.
func (l *landscape) awaitDig(c *cluster.Cluster, name, address string) {
	l.Helper()
	want := "\t" + address + "\n"
	if address == "" {
		want = "status: NXDOMAIN"
	}
	l.eventually(func(ctx context.Context) error {
		out, err := c.Exec(ctx, "dig", "+time=2", "+tries=1", "@"+c.DNSIP.String(), name)
		if err == nil && !strings.Contains(out, want) {
			err = fmt.Errorf("in %s, want %q:\n%s", c.Name, want, out)
		}
		return err
	})
}

func (l *landscape) awaitLookupInPod(name, address string) {
	l.Helper()
	l.awaitOutput(address, "get", "--raw", "/api/v1/namespaces/default/pods/probe:8080/proxy/lookup?host="+name)
}

// await waits until a field of an object in the platform has this value.
func (l *landscape) await(object, path, want string) {
	l.Helper()
	l.awaitOutput(want, "get", object, "--output=jsonpath="+path)
}

func (l *landscape) awaitOutput(want string, args ...string) {
	l.Helper()
	l.eventually(func(ctx context.Context) error {
		out, err := l.platform.Kubectl(ctx, "", args...)
		if err == nil && strings.TrimSpace(out) != want {
			err = fmt.Errorf("kubectl %s: %q, want %q", args, out, want)
		}
		time.Sleep(time.Second) // kubectl needs much CPU time
		return err
	})
}

func (l *landscape) helm(args ...string) {
	l.Helper()
	_, err := l.env.Helm(l.Context(), append(args, "--namespace=dns")...)
	l.must(err)
}

func (l *landscape) kubectl(c *cluster.Cluster, stdin string, args ...string) string {
	l.Helper()
	out, err := c.Kubectl(l.Context(), stdin, args...)
	l.must(err)
	return out
}

func (l *landscape) eventually(check func(context.Context) error) {
	l.Helper()
	l.must(stack.Eventually(l.Context(), 5*time.Minute, check))
}

func (l *landscape) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}
