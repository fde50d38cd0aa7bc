package cluster

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The default ports on which the daemons serve /healthz.
const (
	controllerManagerPort = "10257"
	schedulerPort         = "10259"
	kubeletHealthPort     = "10248"
	kubeProxyHealthPort   = "10256"
)

// pki is the path of one of the files writePKI wrote.
func (c *Cluster) pki(file string) string { return filepath.Join(c.Dir, "pki", file) }

// writeConfig writes a daemon's configuration file and returns its path.
func (c *Cluster) writeConfig(name, content string) (string, error) {
	path := filepath.Join(c.Dir, name)
	return path, os.WriteFile(path, []byte(content), 0o644)
}

// startTool starts a daemon that `make tools` built.
func (c *Cluster) startTool(ctx context.Context, name Component, ready func(context.Context) error, flags ...string) error {
	program, err := stack.Tool(string(name))
	if err != nil {
		return err
	}
	return c.startDaemon(ctx, name, ready, append([]string{program}, flags...)...)
}

func (c *Cluster) startEtcd(ctx context.Context) error {
	const client, peer = "http://127.0.0.1:2379", "http://127.0.0.1:2380"
	metrics := "http://" + net.JoinHostPort(c.NodeIP.String(), "2381")
	return c.startTool(ctx, Etcd, stack.AnswersOK(http.DefaultClient, metrics+"/health"),
		"--data-dir", "/var/lib/etcd", "--log-level", "warn",
		"--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer,
		"--listen-metrics-urls", metrics,
		"--unsafe-no-fsync") // nothing outlives the cluster
}

func (c *Cluster) startAPIServer(ctx context.Context) error {
	return c.startTool(ctx, APIServer, c.apiServerReady,
		"--etcd-servers=http://127.0.0.1:2379",
		"--bind-address=0.0.0.0", "--advertise-address="+c.NodeIP.String(), "--secure-port=6443",
		"--tls-cert-file="+c.pki("apiserver.crt"), "--tls-private-key-file="+c.pki("apiserver.key"),
		"--client-ca-file="+c.pki("ca.crt"), "--cert-dir="+c.pki(""),
		"--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction",
		"--service-cluster-ip-range="+c.ServiceCIDR.String(), "--allow-privileged=true",
		"--service-account-issuer=https://kubernetes.default.svc."+Domain,
		"--service-account-key-file="+c.pki("sa.pub"), "--service-account-signing-key-file="+c.pki("sa.key"),
		"--kubelet-client-certificate="+c.pki("kubelet-client.crt"), "--kubelet-client-key="+c.pki("kubelet-client.key"),
		"--kubelet-preferred-address-types=InternalIP")
}

func (c *Cluster) startControllerManager(ctx context.Context) error {
	return c.startTool(ctx, ControllerManager, c.healthy("https", controllerManagerPort),
		"--kubeconfig="+c.kubeconfig(string(ControllerManager)), "--use-service-account-credentials",
		"--service-account-private-key-file="+c.pki("sa.key"), "--root-ca-file="+c.pki("ca.crt"),
		"--cluster-signing-cert-file="+c.pki("ca.crt"), "--cluster-signing-key-file="+c.pki("ca.key"),
		"--leader-elect=false", "--bind-address="+c.NodeIP.String(), "--cert-dir="+c.pki(""))
}

func (c *Cluster) startScheduler(ctx context.Context) error {
	return c.startTool(ctx, Scheduler, c.healthy("https", schedulerPort),
		"--kubeconfig="+c.kubeconfig(string(Scheduler)), "--leader-elect=false", "--bind-address="+c.NodeIP.String(), "--cert-dir="+c.pki(""))
}

// startContainerd configures CNI and starts containerd. Every pod has a veth pair to the node, so that all its traffic passes kube-proxy's
// rules in the node's packet filter.
func (c *Cluster) startContainerd(ctx context.Context) error {
	_, err := c.writeConfig("cni/10-pods.conflist", fmt.Sprintf(`{"cniVersion": "1.0.0", "name": "pods", "plugins": [
 {"type": "ptp", "ipMasq": true, "mtu": 1500,
  "ipam": {"type": "host-local", "ranges": [[{"subnet": %q}]], "routes": [{"dst": "0.0.0.0/0"}], "dataDir": "/var/lib/cni/networks"}},
 {"type": "portmap", "capabilities": {"portMappings": true}}
]}
`, c.PodCIDR))
	if err != nil {
		return err
	}
	// restrict_oom_score_adj: runc may not lower a score without CAP_SYS_RESOURCE, and dies trying.
	// disable_apparmor: loading a profile would change the machine.
	path, err := c.writeConfig("containerd.toml", fmt.Sprintf(`version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = %q
  enable_unprivileged_ports = true
  restrict_oom_score_adj = true
  disable_apparmor = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = %q
    conf_dir = %q
  [plugins."io.containerd.grpc.v1.cri".registry]
    config_path = %q
[plugins."io.containerd.internal.v1.opt"]
  path = "/var/lib/containerd/opt"
`, PauseRef, cniDir, filepath.Join(c.Dir, "cni"), c.registries()))
	if err != nil {
		return err
	}
	answers := func(ctx context.Context) error {
		_, err := c.Exec(ctx, "ctr", "--timeout", "2s", "version")
		return err
	}
	program, err := stack.System("containerd", "containerd")
	if err != nil {
		return err
	}
	return c.startDaemon(ctx, Containerd, answers, program, "--config", path)
}

// startKubelet starts the kubelet without disk eviction and image garbage collection, because deleted images could not be pulled again.
func (c *Cluster) startKubelet(ctx context.Context) error {
	resolvConf, err := c.writeConfig("resolv.conf", "nameserver "+c.HostIP.String()+"\n")
	if err != nil {
		return err
	}
	path, err := c.writeConfig("kubelet.yaml", fmt.Sprintf(`apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
cgroupDriver: cgroupfs
cgroupRoot: /%s
failSwapOn: false
oomScoreAdj: 0
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: {anonymous: {enabled: false}, webhook: {enabled: true}, x509: {clientCAFile: %q}}
authorization: {mode: Webhook}
healthzBindAddress: %s
clusterDNS: [%s]
clusterDomain: %s
resolvConf: %q
volumePluginDir: /var/lib/kubelet/volumeplugins
imageGCHighThresholdPercent: 100
imageGCLowThresholdPercent: 99
evictionHard: {memory.available: 100Mi, nodefs.available: 0%%, nodefs.inodesFree: 0%%, imagefs.available: 0%%, imagefs.inodesFree: 0%%}
syncFrequency: 10s # how soon a changed ConfigMap reaches a pod's files
fileCheckFrequency: 0s
`, c.node.Cgroup, c.pki("ca.crt"), c.NodeIP, c.DNSIP, Domain, resolvConf))
	if err != nil {
		return err
	}
	return c.startTool(ctx, Kubelet, c.healthy("http", kubeletHealthPort), "--config="+path, "--kubeconfig="+c.kubeconfig(string(Kubelet)),
		"--hostname-override="+c.Name, "--node-ip="+c.NodeIP.String(), "--root-dir=/var/lib/kubelet")
}

// startKubeProxy starts kube-proxy. It must not change the conntrack settings, which apply to the whole machine.
func (c *Cluster) startKubeProxy(ctx context.Context) error {
	path, err := c.writeConfig("kube-proxy.yaml", fmt.Sprintf(`apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: {kubeconfig: %q}
hostnameOverride: %s
mode: nftables
clusterCIDR: %s
bindAddress: %s
oomScoreAdj: 0
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
`, c.kubeconfig(string(KubeProxy)), c.Name, c.PodCIDR, c.NodeIP))
	if err != nil {
		return err
	}
	return c.startTool(ctx, KubeProxy, c.healthy("http", kubeProxyHealthPort), "--config="+path)
}

// healthy returns a check of a daemon's /healthz on the node's address. It skips TLS verification, because the certificate is self-signed
// and no secret is sent.
func (c *Cluster) healthy(scheme, port string) func(context.Context) error {
	client := &http.Client{Transport: &http.Transport{
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
		DisableKeepAlives: true,
	}}
	return stack.AnswersOK(client, scheme+"://"+net.JoinHostPort(c.NodeIP.String(), port)+"/healthz")
}
