package stack

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// MemoryGroup is a control group with a memory limit.
type MemoryGroup struct {
	dir     string
	Program string // script that runs a program in the group
}

// NewMemoryGroup creates a control group for the program, which the kernel kills if it needs more than limit bytes.
func NewMemoryGroup(dir, name, program string, limit int64) (*MemoryGroup, error) {
	parent, limitFile, err := cgroupParent()
	if err != nil {
		return nil, err
	}
	groupName := fmt.Sprintf("spokedns-memory-%d-%s", os.Getpid(), name)
	c := &MemoryGroup{dir: filepath.Join(parent, groupName), Program: filepath.Join(dir, name+".sh")}
	if err := os.Mkdir(c.dir, 0o755); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(c.dir, limitFile), []byte(strconv.FormatInt(limit, 10)), 0o644); err != nil {
		c.Remove()
		return nil, err
	}
	script := fmt.Sprintf("#!/bin/sh\necho $$ >%s/cgroup.procs && exec %s \"$@\"\n", c.dir, program)
	return c, os.WriteFile(c.Program, []byte(script), 0o700)
}

// cgroupParent returns the directory for new control groups, and the name of the file with the memory limit. With cgroup v1, that is the
// group of this process. With v2 it is the root, because a group that contains processes cannot have children with limits.
func cgroupParent() (dir, limitFile string, err error) {
	const root = "/sys/fs/cgroup"
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", "", err
	}
	for line := range strings.Lines(string(own)) {
		if _, path, ok := strings.Cut(strings.TrimSpace(line), ":memory:"); ok {
			return filepath.Join(root, "memory", path), "memory.limit_in_bytes", nil
		}
	}
	return root, "memory.max", os.WriteFile(filepath.Join(root, "cgroup.subtree_control"), []byte("+memory"), 0o644)
}

// Remove removes the group as soon as its process has exited.
func (c *MemoryGroup) Remove() {
	const maxAttempts = 100
	for range maxAttempts {
		if err := os.Remove(c.dir); err == nil || errors.Is(err, os.ErrNotExist) {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
}
