// Package release owns the house in which our charts are installed as a user installs them: a real Kubernetes with
// running pods, our images, the real helm, and around it the servers that scenarios write to.
package release

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/e2e/cluster"
	"github.com/spokedns/spokedns/e2e/dist"
	"github.com/spokedns/spokedns/e2e/images"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/pki"
)

// House is a cluster and what is around it. Build, StartCluster and StartServers bring it up, in this order.
type House struct {
	*stack.Stack
	Cluster *cluster.Cluster
	// Public is the BIND of the scenario split-horizon, OnPremises that of bind-on-premises. Both hold example.org, on
	// this machine's end of the cable to the cluster.
	Public, OnPremises *stack.Named
	PowerDNS           *stack.PowerDNS // of the scenario powerdns, with the same zone
	// Package is the chart that is installed next.
	Package Package

	built     []built
	registry  *http.Server
	charts    string          // what stands before a chart's name in the registry
	others    []cluster.Image // that the charts run besides
	authority *pki.Authority  // of the central etcd
}

// Package is the umbrella chart of a release.
type Package struct {
	Dir     string // in which it is unpacked, with its examples
	Version string // in the registry
}

// built is a release that Build made.
type built struct {
	dir    string
	images []images.Image
	source images.Source
}

// New returns a house of which nothing stands yet. It works in dir, on a disk.
func New(dir string) *House { return &House{Stack: stack.New(dir)} }

// Close ends everything.
func (h *House) Close() {
	h.Stack.Close()
	if h.registry != nil {
		_ = h.registry.Close()
	}
	if h.Cluster != nil {
		_ = h.Cluster.Close() // its processes are gone or it says so in its own tests
	}
}

// Build makes a release for this machine, as `make dist` does, and unpacks the umbrella chart's package.
func (h *House) Build(ctx context.Context) error {
	source, err := images.SourceOf(ctx, stack.Root(), os.Getenv)
	if err != nil {
		return err
	}
	return h.build(ctx, stack.Root(), source)
}

// BuildCommit is Build of an earlier commit. Its images stay beside those of another Build.
func (h *House) BuildCommit(ctx context.Context, commit string) error {
	root, err := os.MkdirTemp(h.Dir, "checkout-")
	if err != nil {
		return err
	}
	if err := dist.Checkout(ctx, stack.Root(), commit, root); err != nil {
		return err
	}
	source, err := images.SourceOf(ctx, root, func(name string) string {
		return map[string]string{"REVISION": commit, "SOURCE_DATE_EPOCH": "0"}[name]
	})
	if err != nil {
		return err
	}
	return h.build(ctx, root, source)
}

func (h *House) build(ctx context.Context, root string, source images.Source) error {
	dir := filepath.Join(h.Dir, "dist-"+source.Release)
	made, err := dist.Make(ctx, dist.Options{
		Root: root, Dir: dir, Platforms: []string{"linux/" + runtime.GOARCH}, Registry: images.Registry, Source: source,
	})
	if err != nil {
		return err
	}
	others, err := cluster.ChartImages(ctx, root)
	if err != nil {
		return err
	}
	h.built, h.others = append(h.built, built{dir, made, source}), append(h.others, others...)
	unpacked := filepath.Join(dir, "unpacked")
	h.Package = Package{Dir: filepath.Join(unpacked, "spokedns"), Version: source.Release}
	if err := os.Mkdir(unpacked, 0o755); err != nil {
		return err
	}
	umbrella := filepath.Join(dir, "charts", "spokedns-"+source.Release+".tgz")
	if out, err := exec.CommandContext(ctx, "tar", "-xzf", umbrella, "-C", unpacked).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", umbrella, err, out)
	}
	return nil
}

// StartCluster starts the cluster with the images that the charts run besides ours, and the given ones. It takes ours from a registry
// beside it, which has what `make dist PUSH=1` pushes.
func (h *House) StartCluster(ctx context.Context, more ...cluster.Image) error {
	dir := filepath.Join(h.Dir, "cluster")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	var err error
	h.Cluster, err = cluster.Up(ctx, dir, cluster.Options{
		Name: "release", Images: append(h.others, more...), Volumes: etcdMembers + 2*nameServers + 2,
	})
	if err != nil {
		return err
	}
	return h.publish(ctx)
}

// ManyNamesZone is a zone that only PowerDNS has.
const ManyNamesZone = "many.example"

// StartServers starts the servers around the cluster.
func (h *House) StartServers(ctx context.Context) (err error) {
	host := h.Cluster.HostIP.String()
	if h.Public, err = h.Named(ctx, stack.NamedConfig{Name: "public", Zones: []string{"example.org", AddedZone}, Host: host}); err != nil {
		return err
	}
	h.OnPremises, err = h.Named(ctx, stack.NamedConfig{Name: "on-premises", Zones: []string{"example.org"}, Host: host, TLS: true})
	if err != nil {
		return err
	}
	h.PowerDNS, err = h.Stack.PowerDNS(ctx, host, "example.org", ManyNamesZone)
	return err
}

// Helm runs the real helm against the cluster, once there is one, with an empty home, and returns all that it says.
func (h *House) Helm(ctx context.Context, args ...string) (string, error) {
	program, err := stack.Tool("helm")
	if err != nil {
		return "", err
	}
	home := filepath.Join(h.Dir, "helm")
	kubeconfig := ""
	if h.Cluster != nil {
		kubeconfig = h.Cluster.Kubeconfig
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home, "KUBECONFIG="+kubeconfig)
	var out, complaint bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &complaint
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("helm %s: %w: %s", strings.Join(args, " "), err, complaint.String())
	}
	return out.String() + complaint.String(), nil
}

// Kubectl runs kubectl as the administrator.
func (h *House) Kubectl(ctx context.Context, args ...string) (string, error) {
	return h.Cluster.Kubectl(ctx, "", args...)
}

// Apply applies a manifest.
func (h *House) Apply(ctx context.Context, manifest string) error {
	_, err := h.Cluster.Kubectl(ctx, manifest, "apply", "--server-side", "--force-conflicts", "--filename", "-")
	return err
}

// Namespace makes a namespace that admits restricted pods only.
func (h *House) Namespace(ctx context.Context, name string) error {
	return h.Apply(ctx, fmt.Sprintf(`apiVersion: v1
kind: Namespace
metadata:
  name: %s
  labels: {pod-security.kubernetes.io/enforce: restricted, pod-security.kubernetes.io/enforce-version: latest}
`, name))
}

// Secret makes a Secret of the given files.
func (h *House) Secret(ctx context.Context, namespace, name string, files map[string][]byte) error {
	var data strings.Builder
	for _, key := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(&data, "  %q: %s\n", key, base64.StdEncoding.EncodeToString(files[key]))
	}
	return h.Apply(ctx, fmt.Sprintf("apiVersion: v1\nkind: Secret\nmetadata: {name: %s, namespace: %s}\ndata:\n%s",
		name, namespace, data.String()))
}

// Address gives an Ingress or a LoadBalancer Service an address, as a cloud would: object is "ingress/shop".
func (h *House) Address(ctx context.Context, namespace, object, address string) error {
	_, err := h.Kubectl(ctx, "--namespace", namespace, "patch", object, "--subresource=status", "--type=merge",
		fmt.Sprintf(`--patch={"status":{"loadBalancer":{"ingress":[{"ip":%q}]}}}`, address))
	return err
}

// Addr is where this machine asks the DNS behind a Service, host:port: the node hands on what comes to that port.
func (h *House) Addr(ctx context.Context, namespace, service string) (string, error) {
	port, err := h.Kubectl(ctx, "get", "service", service, "--namespace", namespace, "--output=jsonpath={.spec.ports[0].nodePort}")
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(h.Cluster.NodeIP.String(), port), nil
}
