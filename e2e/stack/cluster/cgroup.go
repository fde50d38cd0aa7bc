package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	cgroupRoot   = "/sys/fs/cgroup"
	cgroupPrefix = "spokedns-" // then the process id of the node's first process
)

// cgroups are the control groups of one node: a directory in each hierarchy, of which cgroup v2 has only one. The daemons run in the child
// group "system", and the kubelet creates the groups of the pods next to it.
type cgroups struct {
	name string   // relative to the root of a hierarchy
	dirs []string // one per hierarchy
}

// newCgroups makes the control groups of the node whose first process is pid.
func newCgroups(pid int) (*cgroups, error) {
	g := &cgroups{name: cgroupPrefix + strconv.Itoa(pid)}
	hierarchies, isVersion2, err := cgroupHierarchies()
	if err != nil {
		return nil, err
	}
	for _, hierarchy := range hierarchies {
		dir := filepath.Join(hierarchy, g.name)
		if err := os.Mkdir(dir, 0o755); err != nil {
			return nil, errors.Join(g.remove(), withPrivilegeHint(err))
		}
		g.dirs = append(g.dirs, dir)
		if err := setUpNodeGroup(hierarchy, dir, isVersion2); err != nil {
			return nil, errors.Join(g.remove(), withPrivilegeHint(err))
		}
	}
	return g, nil
}

// setUpNodeGroup configures a node's new group at dir, and creates its child group "system".
func setUpNodeGroup(hierarchy, dir string, isVersion2 bool) error {
	system := filepath.Join(dir, "system")
	var err error
	if isVersion2 {
		// A group can only pass on the controllers that its parent has passed to it.
		err = errors.Join(delegate(hierarchy), delegate(dir), os.Mkdir(system, 0o755))
	} else {
		// Each new group needs the CPUs of its parent.
		err = errors.Join(inheritCPUs(hierarchy, dir), os.Mkdir(system, 0o755), inheritCPUs(dir, system))
	}
	return errors.Join(err, raiseCPUWeight(dir), raiseCPUWeight(system))
}

// raiseCPUWeight gives a group ten times the default CPU weight. By default a whole node gets as much as one compiler process, and its
// daemons a third of that. On a busy machine, the API server then times out.
func raiseCPUWeight(dir string) error {
	for file, weight := range map[string]string{"cpu.shares": "10240", "cpu.weight": "1000"} {
		file = filepath.Join(dir, file)
		if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
			continue // a file of the other cgroup version, or a hierarchy without the cpu controller
		}
		if err := os.WriteFile(file, []byte(weight), 0o644); err != nil {
			return err
		}
	}
	return nil
}

func withPrivilegeHint(err error) error {
	return fmt.Errorf("control groups: %w (in a container the cluster needs it privileged and with the host's cgroup namespace)", err)
}

// cgroupHierarchies returns the root of cgroup v2, or all hierarchies of v1. The latter include the v2 hierarchy without controllers, which
// runc also uses.
func cgroupHierarchies() (dirs []string, isVersion2 bool, err error) {
	if _, err := os.Stat(filepath.Join(cgroupRoot, "cgroup.controllers")); err == nil {
		return []string{cgroupRoot}, true, nil
	}
	entries, err := os.ReadDir(cgroupRoot)
	if err != nil {
		return nil, false, err
	}
	for _, e := range entries {
		dir := filepath.Join(cgroupRoot, e.Name())
		// Two controllers may share one hierarchy; the second name is a symbolic link and no directory.
		if _, err := os.Stat(filepath.Join(dir, "cgroup.procs")); e.IsDir() && err == nil {
			dirs = append(dirs, dir)
		}
	}
	if len(dirs) == 0 {
		return nil, false, errors.New("no control group hierarchy is mounted below " + cgroupRoot)
	}
	return dirs, false, nil
}

// delegate enables the controllers that the kubelet needs for the children of dir (cgroup v2).
func delegate(dir string) error {
	available, err := os.ReadFile(filepath.Join(dir, "cgroup.controllers"))
	if err != nil {
		return err
	}
	enabled, err := os.ReadFile(filepath.Join(dir, "cgroup.subtree_control"))
	if err != nil {
		return err
	}
	for _, controller := range []string{"cpu", "cpuset", "io", "memory", "pids"} {
		isEnabled := slices.Contains(strings.Fields(string(enabled)), controller)
		isAvailable := slices.Contains(strings.Fields(string(available)), controller)
		if isEnabled || !isAvailable {
			continue // the kubelet reports missing controllers itself
		}
		if err := os.WriteFile(filepath.Join(dir, "cgroup.subtree_control"), []byte("+"+controller), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// inheritCPUs copies the parent's CPUs and memory nodes to a new cpuset group. cgroup v1 creates it with none, so no process could join it.
func inheritCPUs(parent, dir string) error {
	for _, file := range []string{"cpuset.cpus", "cpuset.mems"} {
		value, err := os.ReadFile(filepath.Join(parent, file))
		if errors.Is(err, fs.ErrNotExist) {
			continue // not the hierarchy of the cpuset controller
		}
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, file), value, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// procsFiles are the files a daemon writes its process id to.
func (g *cgroups) procsFiles() []string {
	var files []string
	for _, dir := range g.dirs {
		files = append(files, filepath.Join(dir, "system", "cgroup.procs"))
	}
	return files
}

// remove deletes the groups. It retries while their killed processes are still exiting.
func (g *cgroups) remove() error {
	var err error
	const maxAttempts = 100
	for range maxAttempts {
		err = nil
		for _, dir := range g.dirs {
			err = errors.Join(err, removeCgroup(dir))
		}
		if err == nil {
			return nil
		}
		time.Sleep(50 * time.Millisecond)
	}
	return fmt.Errorf("control groups: %w", err)
}

// removeCgroup removes a group and its descendants. A missing group is not an error.
func removeCgroup(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if e.IsDir() {
			err = errors.Join(err, removeCgroup(filepath.Join(dir, e.Name())))
		}
	}
	if removeErr := os.Remove(dir); removeErr != nil && !errors.Is(removeErr, fs.ErrNotExist) {
		err = errors.Join(err, removeErr)
	}
	return err
}

// sweepCgroups removes the empty groups of nodes that were killed without cleanup.
func sweepCgroups() error {
	hierarchies, _, err := cgroupHierarchies()
	if err != nil {
		return err
	}
	for _, hierarchy := range hierarchies {
		groups, err := filepath.Glob(filepath.Join(hierarchy, cgroupPrefix+"*"))
		if err != nil {
			return err
		}
		for _, dir := range groups {
			pid := strings.TrimPrefix(filepath.Base(dir), cgroupPrefix)
			if _, err := os.Stat(filepath.Join("/proc", pid)); errors.Is(err, fs.ErrNotExist) {
				_ = removeCgroup(dir) // fails if the group is still in use
			}
		}
	}
	return nil
}
