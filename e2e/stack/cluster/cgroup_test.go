package cluster

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// childVariable is set for the child process of the test, which has its own mount namespace.
const childVariable = "SPOKEDNS_TEST_CGROUP_VERSION_2"

// TestControlGroupsVersion2 mounts cgroup v2 at the cgroup root, in a child process. On a cgroup v1 machine, that hierarchy has no
// controllers to delegate.
func TestControlGroupsVersion2(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		child := exec.Command(os.Args[0], "-test.run=^TestControlGroupsVersion2$", "-test.v")
		child.Env = append(os.Environ(), childVariable+"=1")
		child.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}

	if err := syscall.Mount("cgroup2", cgroupRoot, "cgroup2", 0, ""); err != nil {
		t.Fatal(err)
	}
	g, err := newCgroups(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := g.remove(); err != nil {
			t.Error(err)
		}
	}()
	procsFiles := g.procsFiles()
	if len(procsFiles) != 1 || procsFiles[0] != filepath.Join(cgroupRoot, g.name, "system", "cgroup.procs") {
		t.Fatalf("got %v", procsFiles)
	}

	// A daemon can join, the pods' groups can be created, and the groups of a running node are not swept.
	daemon := exec.Command("sh", "-c", "echo $$ >"+procsFiles[0]+" && cat /proc/$$/cgroup")
	out, err := daemon.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "/"+g.name+"/system\n") {
		t.Errorf("the daemon: %v, %s", err, out)
	}
	pods := filepath.Join(cgroupRoot, g.name, "kubepods", "burstable")
	if err := errors.Join(os.MkdirAll(pods, 0o755), sweepCgroups()); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(pods); err != nil {
		t.Error(err)
	}

	if err := g.remove(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(cgroupRoot, g.name)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want it to be gone", err)
	}
}

// This covers both cgroup versions, and a group without the cpu controller, which must not change.
func TestCPUWeightIsRaised(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{"cpu.shares": "10240", "cpu.weight": "1000", "cpu.stat": "as it was"} {
		dir := t.TempDir()
		path := filepath.Join(dir, file)
		err := errors.Join(os.WriteFile(path, []byte("as it was"), 0o600), raiseCPUWeight(dir))
		got, readErr := os.ReadFile(path)
		if errors.Join(err, readErr) != nil || string(got) != want {
			t.Errorf("%s is %q (%v, %v), want %q", file, got, err, readErr, want)
		}
	}
}

// The test uses regular files, so it sees only the last controller that was written.
func TestAvailableControllersAreDelegated(t *testing.T) {
	t.Parallel()
	for available, want := range map[string]string{
		"cpuset cpu io memory hugetlb pids rdma": "+pids",
		"cpu misc":                               "+cpu",
		"misc":                                   "misc", // nothing is written, so the initial content remains
	} {
		dir := t.TempDir()
		control := filepath.Join(dir, "cgroup.subtree_control")
		err := errors.Join(os.WriteFile(filepath.Join(dir, "cgroup.controllers"), []byte(available+"\n"), 0o600),
			os.WriteFile(control, []byte("misc"), 0o600), delegate(dir))
		got, readErr := os.ReadFile(control)
		if errors.Join(err, readErr) != nil || string(got) != want {
			t.Errorf("of %q the last written is %q (%v, %v), want %q", available, got, err, readErr, want)
		}
	}
	if err := delegate(t.TempDir()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want fs.ErrNotExist", err)
	}
}
