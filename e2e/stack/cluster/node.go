package cluster

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

//go:embed node.sh
var nodeScript string

// node is the sandbox of one cluster: network, mount, PID, UTS and IPC namespaces that one process owns. When that process exits, the
// kernel kills every process in the node, and removes its mounts, network devices and packet filter rules.
type node struct {
	PID     int    // of the owner
	Started uint64 // the owner's start time in clock ticks since boot, to detect a reused PID
	Link    string // the network device on the machine's side
	Cgroup  string // name of its control groups

	dir string
	cg  *cgroups
	cmd *exec.Cmd // nil when another process started it
}

// recordFile describes the node in its working directory, so that another process can remove it.
const recordFile = "node.json"

// newNode starts a node in dir whose first process is the program init. A detached one outlives this process.
func newNode(ctx context.Context, dir, name, init string, detached bool) (_ *node, err error) {
	if err := prepareDir(dir); err != nil {
		return nil, err
	}
	n := &node{dir: dir}
	// Not bound to the context: the node ends with Close, or with this process.
	n.cmd = exec.CommandContext(context.WithoutCancel(ctx), "/bin/sh", "-c", nodeScript, "node.sh", dir, name, init)
	n.cmd.Env = []string{"PATH=" + nodePath}
	n.cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC,
		Setsid:     true,
	}
	if !detached {
		n.cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	}

	stdout, err := n.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	stderr, err := n.cmd.StderrPipe()
	if err != nil {
		return nil, err
	}
	if err := n.cmd.Start(); err != nil {
		return nil, fmt.Errorf("make the node's namespaces: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.remove())
		}
	}()
	n.PID = n.cmd.Process.Pid

	// The script prints "ready", and closes both pipes as it executes init. If it fails before, the pipes end without that word.
	ready, _ := io.ReadAll(stdout)
	errorOutput, _ := io.ReadAll(stderr)
	if string(ready) != "ready\n" {
		return nil, fmt.Errorf("prepare the node's mounts: %s", bytes.TrimSpace(errorOutput))
	}

	if n.Started, err = startTime(n.PID); err != nil {
		return nil, err
	}
	if n.cg, err = newCgroups(n.PID); err != nil {
		return nil, err
	}
	n.Cgroup = n.cg.name
	return n, n.record()
}

// prepareDir creates the files and directories that the node's init mounts.
func prepareDir(dir string) error {
	if err := checkWorkingDir(dir); err != nil {
		return err
	}
	for _, sub := range []string{"varlib", "varlog", "cgroup", "sysctl", "log", "cni", "pki", "kubeconfig"} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o755); err != nil {
			return err
		}
	}
	// The kernel settings that the kubelet expects. The node mounts these files over /proc/sys, so that the machine's are not changed.
	for name, value := range map[string]string{
		"vm.overcommit_memory": "1", "vm.panic_on_oom": "0", "kernel.panic": "10", "kernel.panic_on_oops": "1",
		"kernel.keys.root_maxkeys": "1000000", "kernel.keys.root_maxbytes": "25000000",
	} {
		if err := os.WriteFile(filepath.Join(dir, "sysctl", name), []byte(value+"\n"), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// checkWorkingDir rejects a directory that one of the node's own mounts would hide, or that is on an overlayfs.
func checkWorkingDir(dir string) error {
	for _, mountPoint := range []string{"/run", "/var/run", "/var/lib", "/var/log", "/proc", "/sys"} {
		rel, err := filepath.Rel(mountPoint, dir)
		isBelowMountPoint := err == nil && rel != ".." && !strings.HasPrefix(rel, "../")
		if isBelowMountPoint {
			return fmt.Errorf("working directory %s: the node has a %s of its own, want a directory elsewhere (TMPDIR decides)", dir, mountPoint)
		}
	}

	var fs syscall.Statfs_t
	const overlayfs = 0x794c7630 // statfs(2)
	if err := syscall.Statfs(dir, &fs); err != nil || fs.Type == overlayfs {
		return errors.Join(err, fmt.Errorf("working directory %s: containers' root filesystems need a disk of the machine below them, "+
			"not another container's; want a directory on a volume (TMPDIR decides)", dir))
	}
	return nil
}

// record writes the recordFile.
func (n *node) record() error {
	content, err := json.Marshal(n)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(n.dir, recordFile), content, 0o600)
}

// recordedNode reads the node another process left in dir.
func recordedNode(dir string) (*node, error) {
	content, err := os.ReadFile(filepath.Join(dir, recordFile))
	if err != nil {
		return nil, err
	}
	n := &node{dir: dir}
	if err := json.Unmarshal(content, n); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, recordFile), err)
	}
	hierarchies, _, err := cgroupHierarchies()
	if err != nil {
		return nil, err
	}
	n.cg = &cgroups{name: n.Cgroup}
	for _, h := range hierarchies {
		n.cg.dirs = append(n.cg.dirs, filepath.Join(h, n.Cgroup))
	}
	return n, nil
}

// alive reports whether the owner is still running.
func (n *node) alive() bool {
	started, err := startTime(n.PID)
	if err != nil {
		return false
	}
	startUnknown := n.Started == 0 // newNode has failed before it could read the time
	return startUnknown || n.Started == started
}

// remove kills the owner, waits until it has exited, and deletes the network device and the control groups.
func (n *node) remove() error {
	if n.alive() {
		if err := syscall.Kill(n.PID, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
			return fmt.Errorf("kill the node, process %d: %w", n.PID, err)
		}
	}
	if n.cmd != nil {
		_ = n.cmd.Wait() // it was killed
	}

	const maxPolls = 200
	for range maxPolls {
		if !n.alive() {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	if n.alive() {
		return fmt.Errorf("the node, process %d, does not end", n.PID)
	}

	var err error
	if n.Link != "" {
		err = removeLink(n.Link)
	}
	if n.cg != nil {
		err = errors.Join(err, n.cg.remove())
	}
	return err
}

func startTime(pid int) (uint64, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return 0, err
	}
	stat, err := p.Stat()
	return stat.Starttime, err
}

// enter is a command line that runs another one in the node.
func (n *node) enter(argv []string) []string {
	return append([]string{"nsenter", "--target", strconv.Itoa(n.PID), "--net", "--mount", "--pid", "--uts", "--ipc", "--"}, argv...)
}

// command prepares a command that runs in the node's namespaces.
func (n *node) command(ctx context.Context, argv ...string) *exec.Cmd {
	entered := n.enter(argv)
	cmd := exec.CommandContext(ctx, entered[0], entered[1:]...)
	cmd.Env = []string{"PATH=" + nodePath}
	// The command is a child of nsenter, and would outlive it. The negative PID kills the process group of both.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// output runs the command and returns its standard output; an error holds its standard error.
func output(cmd *exec.Cmd) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%w: %s", err, strings.TrimSpace(stderr.String()))
	}
	return stdout.String(), nil
}
