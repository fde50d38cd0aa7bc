package cluster

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Whether a node outlives the process that has started it.
const (
	detached = true
	attached = false
)

// ownerDir passes the working directory to the child process, which starts a node and is then killed.
const ownerDir = "SPOKEDNS_TEST_OWNER_DIR"

// TestNodeEndsWithItsOwner kills the process that started a node, as happens when a test run times out.
func TestNodeEndsWithItsOwner(t *testing.T) {
	if dir := os.Getenv(ownerDir); dir != "" {
		ownNode(t, dir)
		return
	}

	dir := t.TempDir()
	buildInit(t, dir)
	owner := exec.Command(os.Args[0], "-test.run=^TestNodeEndsWithItsOwner$")
	owner.Env = append(os.Environ(), ownerDir+"="+dir)
	owner.Stderr = os.Stderr
	stdout, err := owner.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := owner.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = owner.Process.Kill() }()

	line, err := bufio.NewReader(stdout).ReadString('\n')
	pid, parseErr := strconv.Atoi(strings.TrimSpace(line))
	if err != nil || parseErr != nil {
		t.Fatalf("the owner printed %q (%v)", line, err)
	}
	n, err := recordedNode(dir)
	if err != nil || n.PID != pid {
		t.Fatalf("recorded: %+v, %v; want process %d", n, err, pid)
	}

	_ = owner.Process.Kill()
	_ = owner.Wait()
	eventually(t, "the node's first process ends", func() error {
		if n.alive() {
			return fmt.Errorf("process %d is there", pid)
		}
		return nil
	})
	if left := leftovers(t, n); len(left) != 1 || !strings.HasPrefix(left[0], "control groups") {
		t.Errorf("left after the owner was killed: %v, want only empty control groups", left)
	}

	if err := sweepCgroups(); err != nil {
		t.Fatal(err)
	}
	if left := leftovers(t, n); len(left) > 0 {
		t.Errorf("left after the next start would have swept: %v", left)
	}
}

func ownNode(t *testing.T, dir string) {
	n, err := newNode(context.Background(), dir, "owned", filepath.Join(dir, "pause"), attached)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Println(n.PID)
	time.Sleep(time.Hour) // killed long before
}

func TestDownRemovesADetachedNode(t *testing.T) {
	dir := t.TempDir()
	n, err := newNode(t.Context(), dir, "left", buildInit(t, dir), detached)
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = n.cmd.Wait() }() // reap it, as init does with an orphan
	if err := Down(dir); err != nil {
		t.Fatal(err)
	}
	if left := leftovers(t, n); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
	if err := Down(t.TempDir()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want fs.ErrNotExist", err)
	}
}

// After a reboot, the recorded PID may belong to any process.
func TestAReusedPIDIsNotKilled(t *testing.T) {
	sleeper := exec.Command("sleep", "3600")
	if err := sleeper.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = sleeper.Process.Kill()
		_ = sleeper.Wait()
	}()
	const otherStartTime = 1 // one tick after boot, long before the sleeper's start
	n := &node{PID: sleeper.Process.Pid, Started: otherStartTime, dir: t.TempDir()}
	if err := n.remove(); err != nil {
		t.Fatal(err)
	}
	// Signal 0 only checks that the process exists.
	if err := sleeper.Process.Signal(syscall.Signal(0)); err != nil {
		t.Errorf("the unrelated process was killed: %v", err)
	}
}

func TestUnusableDirectoriesAreRejected(t *testing.T) {
	t.Parallel()
	for dir, want := range map[string]string{
		"/run/x":      "want a directory elsewhere",
		"/var/lib/y":  "want a directory elsewhere",
		"/var/log":    "want a directory elsewhere",
		"/etc/passwd": "not a directory",
		"/not/there":  "no such file",
	} {
		if err := prepareDir(dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", dir, err, want)
		}
	}
}

// Commands in the node are children of nsenter, not of the test.
func TestCommandsEndWithTheirContext(t *testing.T) {
	dir := t.TempDir()
	n, err := newNode(t.Context(), dir, "commands", buildInit(t, dir), attached)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := n.remove(); err != nil {
			t.Error(err)
		}
	}()

	ctx, cancel := context.WithCancel(t.Context())
	cmd := n.command(ctx, "sh", "-c", "echo here; hostname; exec sleep 3600")
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewReader(stdout)
	for _, want := range []string{"here\n", "commands\n"} {
		if got, err := lines.ReadString('\n'); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}

	cancel()
	_ = cmd.Wait()
	eventually(t, "the command in the node ends", func() error {
		out, err := output(n.command(t.Context(), "sh", "-c", "cat /proc/[0-9]*/cmdline"))
		if err == nil && strings.Contains(out, "sleep\x003600") { // NUL separates the arguments
			err = errors.New("sleep is still running")
		}
		return err
	})
}

func buildInit(t *testing.T, dir string) string {
	t.Helper()
	init, err := Program(t.Context(), dir, "./stack/cluster/pause")
	if err != nil {
		t.Fatal(err)
	}
	return init
}

// leftovers lists what is left of a node.
func leftovers(t *testing.T, n *node) []string {
	t.Helper()
	var left []string
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(mounts), n.dir) {
		left = append(left, "mounts of "+n.dir)
	}
	if n.Link != "" {
		if _, err := os.Stat(filepath.Join("/sys/class/net", n.Link)); err == nil {
			left = append(left, "network device "+n.Link)
		}
	}
	groups, err := filepath.Glob(filepath.Join(cgroupRoot, "*", n.Cgroup))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(cgroupRoot, n.Cgroup)); err == nil || len(groups) > 0 {
		left = append(left, "control groups "+n.Cgroup)
	}
	return append(left, processesOf(t, n)...)
}

// processesOf finds the processes in the node's control groups, in which all daemons and pods are, and
// those that have the node's directory or its process on their command line.
func processesOf(t *testing.T, n *node) []string {
	t.Helper()
	commandLines, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, file := range commandLines {
		words, err := os.ReadFile(file)
		if err != nil {
			continue // it has ended
		}
		groups, _ := os.ReadFile(filepath.Join(filepath.Dir(file), "cgroup"))
		target := fmt.Sprintf("--target\x00%d\x00", n.PID)
		namesNode := strings.Contains(string(words), n.dir) || strings.Contains(string(words), target)
		inNodeCgroup := strings.Contains(string(groups), "/"+n.Cgroup)
		if namesNode || inNodeCgroup {
			found = append(found, "process "+strings.ReplaceAll(string(words), "\x00", " "))
		}
	}
	return found
}

// eventually repeats the check until it succeeds.
func eventually(t *testing.T, what string, check func() error) {
	t.Helper()
	if err := stack.Eventually(t.Context(), stack.Patience, func(context.Context) error { return check() }); err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}
