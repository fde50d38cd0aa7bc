// Package cluster runs a single-node Kubernetes cluster with pods, for tests and for manual use. Its
// control plane, kubelet, kube-proxy, containerd and cluster DNS run in their own Linux namespaces on this
// machine, and are removed completely when the cluster is closed.
//
// Several clusters run side by side; each takes about 0.9 GB of memory. Nothing is fetched: images are
// made of programs of this machine (Scratch). A pod reaches its own cluster, and servers that listen on HostIP;
// there is no route to anything else.
//
//	image, err := cluster.Scratch("localhost/webhook:1", map[string]string{"/webhook": "../bin/webhook"},
//		[]string{"/webhook"}, "65532:65532")
//	c := cluster.Start(t, cluster.Options{Images: []cluster.Image{image}})
//	_, err = c.Kubectl(ctx, manifest, "apply", "--filename", "-")
//
// Kubernetes is configured as by kubeadm, with three exceptions: kube-proxy uses nftables, the kubelet updates mounted ConfigMaps within
// ten seconds instead of sixty, and the kubelet deletes nothing when the disk is full. As in any cluster, a Service responds a moment
// after its pods are ready, so clients must retry.
//
// Network policies are not enforced. There is no IPv6, no load balancer and no aggregated API. The only storage is the node's disk, see
// Options.Volumes.
package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Domain is the domain of every cluster's Services.
const Domain = "cluster.local"

// Options configure a cluster. The zero value is valid.
type Options struct {
	Name     string   // of the node and of the kubeconfig's context, a DNS label; "node" when empty
	Images   []Image  // imported before the first pod starts; Import adds more later
	Archives []string // like Images, but OCI archives such as those of `make images`
	Volumes  int      // number of local 8Gi PersistentVolumes; there is no provisioner
	Detached bool     // outlive the process that started it, until Down
}

// Cluster is a running cluster.
type Cluster struct {
	Name        string
	Dir         string       // its working directory: logs, keys, what containerd and etcd store
	Kubeconfig  string       // path of the administrator's kubeconfig file, for use on this machine
	Config      *rest.Config // the same, without client-side throttling
	HostIP      netip.Addr   // this machine as the node and the pods see it: test servers listen here
	NodeIP      netip.Addr   // the node as this machine and the pods see it: NodePorts are here
	PodCIDR     netip.Prefix // the same in every cluster, as are the next two
	ServiceCIDR netip.Prefix // its first address is the API server's
	DNSIP       netip.Addr   // of the Service kube-dns
	Steps       []Step       // timings of the startup

	node *node

	mu      sync.Mutex
	daemons map[Component]*daemon
}

// Step is a stage of the startup, with the time that had elapsed when it was reached.
type Step struct {
	Name  string
	After time.Duration
}

// Start starts a cluster that is closed when the test ends. If the test fails, it prints the end of every component's log.
func Start(t testing.TB, opts Options) *Cluster {
	t.Helper()
	dir := t.TempDir()
	t.Cleanup(func() {
		if t.Failed() {
			var b strings.Builder
			PrintLogs(&b, dir, 30)
			t.Log(b.String())
		}
	})
	c, err := Up(t.Context(), dir, opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	t.Log(c.Summary())
	return c
}

// Up starts a cluster, and waits until the node is ready and the cluster DNS answers. dir must be an empty directory on a disk that
// supports overlayfs. The caller must close the cluster and remove the directory. If Up fails, it leaves no process running, and the logs
// are in <dir>/log.
func Up(ctx context.Context, dir string, opts Options) (*Cluster, error) {
	opts.Name = cmp.Or(opts.Name, "node")
	if !regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`).MatchString(opts.Name) {
		return nil, fmt.Errorf("cluster name %q: want a DNS label: lower-case letters, digits and hyphens", opts.Name)
	}
	if err := requirements(thisMachine()); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	c := &Cluster{
		Name: opts.Name, Dir: dir,
		PodCIDR:     netip.MustParsePrefix("10.244.0.0/24"),
		ServiceCIDR: netip.MustParsePrefix("10.96.0.0/16"),
		DNSIP:       netip.MustParseAddr("10.96.0.10"),
		daemons:     map[Component]*daemon{},
	}
	if err := c.up(ctx, opts); err != nil {
		return nil, errors.Join(fmt.Errorf("cluster %s: %w", c.Name, err), c.Close())
	}
	return c, nil
}

// up starts the node, and then each component as soon as the components that it needs are ready.
func (c *Cluster) up(ctx context.Context, opts Options) error {
	begin := time.Now()
	reached := func(name string) { c.Steps = append(c.Steps, Step{Name: name, After: time.Since(begin)}) }
	initProgram, err := Program(ctx, c.Dir, "./stack/cluster/pause")
	if err != nil {
		return err
	}
	images, err := systemImages(initProgram)
	if err != nil {
		return err
	}
	images = append(images, opts.Images...)

	if err := c.createNode(ctx, initProgram, opts.Detached); err != nil {
		return err
	}
	if err := c.writePKI(); err != nil {
		return err
	}
	reached("node sandbox")

	// The container runtime and the control plane start side by side.
	var controlPlane, runtime, remaining errgroup.Group
	defer func() { // leave no goroutine running after an error
		_ = runtime.Wait()
		_ = remaining.Wait()
	}()
	runtime.Go(func() error {
		if err := c.startContainerd(ctx); err != nil {
			return err
		}
		return errors.Join(c.Import(ctx, images...), c.ImportArchives(ctx, opts.Archives...))
	})
	controlPlane.Go(func() error { return c.startEtcd(ctx) })
	controlPlane.Go(func() error { return c.startAPIServer(ctx) })
	if err := controlPlane.Wait(); err != nil {
		return err
	}
	reached("API server ready")

	// These steps need only the API server.
	remaining.Go(func() error { return c.startControllerManager(ctx) })
	remaining.Go(func() error { return c.startScheduler(ctx) })
	remaining.Go(func() error { return c.applyDNS(ctx) })
	remaining.Go(func() error { return c.addVolumes(ctx, opts.Volumes) })
	if err := runtime.Wait(); err != nil {
		return err
	}
	reached("images imported")

	// The kubelet also needs the container runtime.
	remaining.Go(func() error { return c.startKubelet(ctx) })
	remaining.Go(func() error { return c.startKubeProxy(ctx) })
	if err := errors.Join(c.awaitNodeReady(ctx), remaining.Wait()); err != nil {
		return err
	}
	reached("node ready")

	if err := c.dnsReady(ctx); err != nil {
		return err
	}
	reached("cluster DNS ready")
	return nil
}

// createNode removes the control groups that killed nodes have left, starts the node's sandbox, and connects it to this machine.
func (c *Cluster) createNode(ctx context.Context, initProgram string, isDetached bool) (err error) {
	if err := sweepCgroups(); err != nil {
		return err
	}
	if c.node, err = newNode(ctx, c.Dir, c.Name, initProgram, isDetached); err != nil {
		return err
	}
	c.HostIP, c.NodeIP, err = c.node.connectToHost(ctx, c.ServiceCIDR)
	return err
}

func (c *Cluster) awaitNodeReady(ctx context.Context) error {
	for _, condition := range []string{"create", "condition=Ready"} {
		if _, err := c.Kubectl(ctx, "", "wait", "--for="+condition, "node/"+c.Name, "--timeout=60s"); err != nil {
			return err
		}
	}
	return nil
}

// Summary returns the timings of the startup in one line.
func (c *Cluster) Summary() string {
	var b strings.Builder
	fmt.Fprintf(&b, "cluster %s (%s) up:", c.Name, c.NodeIP)
	for _, s := range c.Steps {
		fmt.Fprintf(&b, " %s %.1fs;", s.Name, s.After.Seconds())
	}
	return strings.TrimSuffix(b.String(), ";")
}

// Close stops the cluster, and waits until its processes, mounts, network devices and control groups are removed. It keeps the files in
// Dir, and may be called twice.
func (c *Cluster) Close() error {
	if c.node == nil {
		return nil
	}
	err := c.node.remove()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, d := range c.daemons {
		if d.done != nil {
			<-d.done // its nsenter process runs outside the node
		}
	}
	return err
}

// Down stops the detached cluster in dir, which another process may have started.
func Down(dir string) error {
	n, err := recordedNode(dir)
	if err != nil {
		return fmt.Errorf("no cluster in %s: %w", dir, err)
	}
	return n.remove()
}

// Command prepares a command to run in the node: in its network and among its processes, with this
// machine's programs.
func (c *Cluster) Command(ctx context.Context, argv ...string) *exec.Cmd {
	return c.node.command(ctx, argv...)
}

// Exec runs a command in the node, such as dig, and returns what it wrote to standard output. An error
// holds what it wrote to standard error.
func (c *Cluster) Exec(ctx context.Context, argv ...string) (string, error) {
	out, err := output(c.Command(ctx, argv...))
	if err != nil {
		return out, fmt.Errorf("in %s: %s: %w", c.Name, strings.Join(argv, " "), err)
	}
	return out, nil
}

// PrintLogs writes the last n log lines of every component of the cluster in dir, even if the cluster has stopped.
func PrintLogs(w io.Writer, dir string, n int) {
	files, _ := filepath.Glob(filepath.Join(dir, "log", "*.log"))
	for _, file := range files {
		fmt.Fprintf(w, "--- %s\n%s\n", strings.TrimSuffix(filepath.Base(file), ".log"), stack.LastLines(file, n))
	}
}
