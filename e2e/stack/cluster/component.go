package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Component names one of the daemons of a node.
type Component string

// The daemons of a node. CoreDNS is a Deployment, as in any cluster.
const (
	Containerd        Component = "containerd"
	Etcd              Component = "etcd"
	APIServer         Component = "kube-apiserver"
	ControllerManager Component = "kube-controller-manager"
	Scheduler         Component = "kube-scheduler"
	Kubelet           Component = "kubelet"
	KubeProxy         Component = "kube-proxy"
)

// daemon is one running component.
type daemon struct {
	argv  []string
	ready func(context.Context) error

	mu   sync.Mutex
	cmd  *exec.Cmd     // nsenter, whose child is the component; nil before the first start
	done chan struct{} // closed when the process has ended
}

// startDaemon starts a component for the first time and waits until it is ready.
func (c *Cluster) startDaemon(ctx context.Context, name Component, ready func(context.Context) error, argv ...string) error {
	c.mu.Lock()
	d := &daemon{argv: argv, ready: ready}
	c.daemons[name] = d
	c.mu.Unlock()
	return c.run(ctx, name, d)
}

// Restart kills a component if it is running, starts it with the same arguments, and waits until it is ready. Components are never
// restarted automatically, not even the kubelet, which exits if it starts without containerd.
func (c *Cluster) Restart(ctx context.Context, name Component) error {
	if err := c.Kill(name); err != nil {
		return err
	}
	d, err := c.daemon(name)
	if err != nil {
		return err
	}
	return c.run(ctx, name, d)
}

// Kill sends SIGKILL to a component, if it is running, and waits until it has exited. Pods keep running, even without containerd or the
// kubelet.
func (c *Cluster) Kill(name Component) error {
	d, err := c.daemon(name)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.cmd == nil {
		return nil
	}

	if err := killChildOf(d.cmd.Process.Pid); err != nil {
		return fmt.Errorf("kill %s: %w", name, err)
	}

	select {
	case <-d.done:
		return nil
	case <-time.After(10 * time.Second):
		return fmt.Errorf("%s does not end", name)
	}
}

func (c *Cluster) daemon(name Component) (*daemon, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, ok := c.daemons[name]
	if !ok {
		return nil, fmt.Errorf("cluster %s: no component %q was started by this process", c.Name, name)
	}
	return d, nil
}

// run starts the daemon in the node and its control group, its output appended to its log.
func (c *Cluster) run(ctx context.Context, name Component, d *daemon) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	log, err := os.OpenFile(c.logFile(name), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()

	d.cmd = c.daemonCommand(ctx, name, d.argv)
	d.cmd.Stdout, d.cmd.Stderr = log, log
	d.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := d.cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}

	d.done = make(chan struct{})
	go func(cmd *exec.Cmd, done chan struct{}) {
		_ = cmd.Wait()
		close(done)
	}(d.cmd, d.done)
	if err := stack.Await(ctx, stack.Patience, d.done, d.ready); err != nil {
		return fmt.Errorf("%s is not ready: %w; the end of its log:\n%s", name, err, stack.LastLines(c.logFile(name), 5))
	}
	return nil
}

// daemonCommand returns a command that runs argv in the node's namespaces and control groups.
func (c *Cluster) daemonCommand(ctx context.Context, name Component, argv []string) *exec.Cmd {
	// The shell joins the node's control groups, and then replaces itself with nsenter. The name becomes its $0.
	const enterGroups = `for file in $GROUPS_TO_ENTER; do echo $$ >"$file"; done; unset GROUPS_TO_ENTER; exec "$@"`
	shellArgs := append([]string{"-ec", enterGroups, string(name)}, c.node.enter(argv)...)
	// The daemon must outlive ctx, and exits with the node.
	cmd := exec.CommandContext(context.WithoutCancel(ctx), "/bin/sh", shellArgs...)
	// The cluster must not inherit the caller's environment, such as proxy settings.
	cmd.Env = []string{"PATH=" + nodePath, stack.RareGC, "GROUPS_TO_ENTER=" + strings.Join(c.node.cg.procsFiles(), " ")}
	return cmd
}

// killChildOf kills the only child of a process. It is not an error if either of them has exited already.
func killChildOf(parent int) error {
	child, err := childOf(parent)
	if hasChild := err == nil && child != 0; hasChild {
		err = syscall.Kill(child, syscall.SIGKILL)
	}
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
		return nil
	}
	return err
}

// childOf returns the only child of a process, or 0. Each daemon is the child of an nsenter process, which stays outside the node.
func childOf(pid int) (int, error) {
	id := strconv.Itoa(pid)
	children, err := os.ReadFile(filepath.Join("/proc", id, "task", id, "children"))
	if err != nil {
		return 0, err
	}
	first, _, _ := strings.Cut(strings.TrimSpace(string(children)), " ")
	if first == "" {
		return 0, nil
	}
	return strconv.Atoi(first)
}

func (c *Cluster) logFile(name Component) string {
	return filepath.Join(c.Dir, "log", string(name)+".log")
}

// Logs returns a component's output so far. Use Kubectl for the logs of pods.
func (c *Cluster) Logs(name Component) (string, error) {
	b, err := os.ReadFile(c.logFile(name))
	return string(b), err
}
