// Package release provides an environment in which tests install the charts as a user does: a Kubernetes cluster with running pods, our
// images, helm, and the DNS servers that the scenarios write to.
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
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
	"github.com/spokedns/spokedns/internal/pki"
	"github.com/spokedns/spokedns/release/dist"
	"github.com/spokedns/spokedns/release/images"
)

// Environment is a cluster with external DNS servers. To start it, call Build, StartCluster and StartServers in this order.
type Environment struct {
	*stack.Stack
	Cluster *cluster.Cluster
	// Public is the BIND of the scenario split-horizon, OnPremises that of bind-on-premises. Both serve example.org on the cluster's HostIP.
	Public, OnPremises *stack.Named
	PowerDNS           *stack.PowerDNS // of the scenario powerdns, with the same zone
	// Package is the chart that is installed next.
	Package Package
	// Examples is the directory of the scenarios' values; "": that of Package. Users keep their copies in an upgrade.
	Examples string

	built       []built
	registry    *http.Server
	chartPrefix string          // prefix of the charts' references in the registry
	thirdParty  []cluster.Image // third-party images that the charts use
	authority   *pki.Authority  // of the central etcd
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

// New returns an environment that is not started yet. The working directory dir must be on a disk.
func New(dir string) *Environment { return &Environment{Stack: stack.New(dir)} }

// Close stops the servers, the registry and the cluster.
func (e *Environment) Close() {
	e.Stack.Close()
	if e.registry != nil {
		_ = e.registry.Close()
	}
	if e.Cluster != nil {
		_ = e.Cluster.Close() // package cluster tests its own cleanup
	}
}

// Build makes a release for this machine, as `make dist` does, and unpacks the umbrella chart's package.
func (e *Environment) Build(ctx context.Context) error {
	source, err := images.SourceOf(ctx, stack.Root(), os.Getenv)
	if err != nil {
		return err
	}
	return e.build(ctx, stack.Root(), source)
}

// BuildCommit is like Build, for an earlier commit. The images of other builds remain available.
func (e *Environment) BuildCommit(ctx context.Context, commit string) error {
	root, err := os.MkdirTemp(e.Dir, "checkout-")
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
	return e.build(ctx, root, source)
}

func (e *Environment) build(ctx context.Context, root string, source images.Source) error {
	dir := filepath.Join(e.Dir, "dist-"+source.Release)
	made, err := dist.Make(ctx, dist.Options{
		Root: root, Dir: dir, Platforms: []string{"linux/" + runtime.GOARCH}, Registry: images.Registry, Source: source,
	})
	if err != nil {
		return err
	}
	thirdParty, err := cluster.ChartImages(ctx, root)
	if err != nil {
		return err
	}
	e.built = append(e.built, built{dir: dir, images: made, source: source})
	e.thirdParty = append(e.thirdParty, thirdParty...)

	unpacked := filepath.Join(dir, "unpacked")
	e.Package = Package{Dir: filepath.Join(unpacked, "spokedns"), Version: source.Release}
	if err := os.Mkdir(unpacked, 0o755); err != nil {
		return err
	}
	umbrella := filepath.Join(dir, "charts", "spokedns-"+source.Release+".tgz")
	if out, err := exec.CommandContext(ctx, "tar", "-xzf", umbrella, "-C", unpacked).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", umbrella, err, out)
	}
	return nil
}

// StartCluster starts the cluster with the charts' third-party images and the given ones. The node pulls our images from a local registry,
// which has what `make dist PUSH=1` pushes.
func (e *Environment) StartCluster(ctx context.Context, more ...cluster.Image) error {
	dir := filepath.Join(e.Dir, "cluster")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	// The tests install the name servers twice: as a scenario, and with the README's commands.
	const spareVolumes = 2
	const volumes = etcdMembers + 2*nameServers + spareVolumes
	var err error
	e.Cluster, err = cluster.Up(ctx, dir, cluster.Options{
		Name: "release", Images: append(e.thirdParty, more...), Volumes: volumes,
	})
	if err != nil {
		return err
	}
	return e.publish(ctx)
}

// ManyNamesZone is a zone that only PowerDNS has.
const ManyNamesZone = "many.example"

// StartServers starts the DNS servers outside the cluster.
func (e *Environment) StartServers(ctx context.Context) (err error) {
	host := e.Cluster.HostIP.String()
	if e.Public, err = e.Named(ctx, stack.NamedConfig{Name: "public", Zones: []string{"example.org", AddedZone}, Host: host}); err != nil {
		return err
	}
	e.OnPremises, err = e.Named(ctx, stack.NamedConfig{Name: "on-premises", Zones: []string{"example.org"}, Host: host, TLS: true})
	if err != nil {
		return err
	}
	e.PowerDNS, err = e.Stack.PowerDNS(ctx, host, "example.org", ManyNamesZone)
	return err
}

// commandTimeout is enough for make deploy on a new machine, which compiles first. Commands that wait report their own error earlier.
const commandTimeout = 15 * time.Minute

// Bounded runs a command with a deadline, so that one that waits forever fails its test long before the timeout of go test.
func Bounded(ctx context.Context, run func(context.Context) (string, error)) (string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, commandTimeout, fmt.Errorf("still running after %s", commandTimeout))
	defer cancel()
	out, err := run(ctx)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", context.Cause(ctx), err)
	}
	return out, err
}

// Helm runs helm with its own home directory, against the cluster if that is started. It returns stdout and stderr.
func (e *Environment) Helm(ctx context.Context, args ...string) (string, error) {
	return Bounded(ctx, func(ctx context.Context) (string, error) { return e.helm(ctx, args) })
}

func (e *Environment) helm(ctx context.Context, args []string) (string, error) {
	program, err := stack.Tool("helm")
	if err != nil {
		return "", err
	}
	home := filepath.Join(e.Dir, "helm")
	kubeconfig := ""
	if e.Cluster != nil {
		kubeconfig = e.Cluster.Kubeconfig
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home, "KUBECONFIG="+kubeconfig)
	cmd.Env = append(cmd.Env, stack.RareGC)
	var out, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &stderr
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("helm %s: %w: %s", strings.Join(args, " "), err, stderr.String())
	}
	return out.String() + stderr.String(), nil
}

// Kubectl runs kubectl as the administrator.
func (e *Environment) Kubectl(ctx context.Context, args ...string) (string, error) {
	return e.KubectlWithInput(ctx, "", args...)
}

// KubectlWithInput is like Kubectl, with a standard input.
func (e *Environment) KubectlWithInput(ctx context.Context, stdin string, args ...string) (string, error) {
	return Bounded(ctx, func(ctx context.Context) (string, error) { return e.Cluster.Kubectl(ctx, stdin, args...) })
}

// Apply applies a manifest.
func (e *Environment) Apply(ctx context.Context, manifest string) error {
	_, err := e.KubectlWithInput(ctx, manifest, "apply", "--server-side", "--force-conflicts", "--filename", "-")
	return err
}

// Namespace makes a namespace that admits restricted pods only.
func (e *Environment) Namespace(ctx context.Context, name string) error {
	return e.Apply(ctx, fmt.Sprintf(`apiVersion: v1
kind: Namespace
metadata:
  name: %s
  labels: {pod-security.kubernetes.io/enforce: restricted, pod-security.kubernetes.io/enforce-version: latest}
`, name))
}

// Secret makes a Secret of the given files.
func (e *Environment) Secret(ctx context.Context, namespace, name string, files map[string][]byte) error {
	var data strings.Builder
	for _, key := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(&data, "  %q: %s\n", key, base64.StdEncoding.EncodeToString(files[key]))
	}
	return e.Apply(ctx, fmt.Sprintf("apiVersion: v1\nkind: Secret\nmetadata: {name: %s, namespace: %s}\ndata:\n%s",
		name, namespace, data.String()))
}

// Address gives an Ingress or a LoadBalancer Service an address, as a cloud would: object is "ingress/shop".
func (e *Environment) Address(ctx context.Context, namespace, object, address string) error {
	_, err := e.Kubectl(ctx, "--namespace", namespace, "patch", object, "--subresource=status", "--type=merge",
		fmt.Sprintf(`--patch={"status":{"loadBalancer":{"ingress":[{"ip":%q}]}}}`, address))
	return err
}

// Addr returns the NodePort address (host:port) of a DNS Service.
func (e *Environment) Addr(ctx context.Context, namespace, service string) (string, error) {
	port, err := e.Kubectl(ctx, "get", "service", service, "--namespace", namespace, "--output=jsonpath={.spec.ports[0].nodePort}")
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(e.Cluster.NodeIP.String(), port), nil
}
