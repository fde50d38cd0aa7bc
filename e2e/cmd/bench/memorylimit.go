package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// withChartMemory returns a script that runs a webhook with the chart's memory limit, on which its garbage collection depends.
func (b *bench) withChartMemory(program string) (string, error) {
	limit, err := chartMaxMemory()
	if err != nil {
		return "", err
	}
	group, err := newCgroup(b.stack.Dir, b.partName("limited"), program, limit)
	if err != nil {
		return "", fmt.Errorf("create a control group with a memory limit, which needs root: %w", err)
	}
	b.groups = append(b.groups, group)
	return group.program, nil
}

// chartMaxMemory returns how much memory the chart allows the webhook's container, in bytes.
func chartMaxMemory() (int64, error) {
	content, err := os.ReadFile(filepath.Join(stack.Root(), "charts", "webhook", "values.yaml"))
	if err != nil {
		return 0, err
	}
	var values struct {
		Webhook struct {
			Resources struct {
				Limits struct{ Memory resource.Quantity }
			}
		}
	}
	if err := yaml.Unmarshal(content, &values); err != nil {
		return 0, err
	}
	return values.Webhook.Resources.Limits.Memory.Value(), nil
}

// cgroup is a control group with a memory limit.
type cgroup struct {
	dir     string
	program string // script that runs a program in the group
}

// newCgroup creates a control group for the program, which the kernel kills if it needs more than limit bytes.
func newCgroup(dir, name, program string, limit int64) (*cgroup, error) {
	parent, limitFile, err := cgroupParent()
	if err != nil {
		return nil, err
	}
	groupName := fmt.Sprintf("spokedns-bench-%d-%s", os.Getpid(), name)
	c := &cgroup{dir: filepath.Join(parent, groupName), program: filepath.Join(dir, name+".sh")}
	if err := os.Mkdir(c.dir, 0o755); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(c.dir, limitFile), []byte(strconv.FormatInt(limit, 10)), 0o644); err != nil {
		c.remove()
		return nil, err
	}
	script := fmt.Sprintf("#!/bin/sh\necho $$ >%s/cgroup.procs && exec %s \"$@\"\n", c.dir, program)
	return c, os.WriteFile(c.program, []byte(script), 0o700)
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

// remove removes the group as soon as its process has exited.
func (c *cgroup) remove() {
	const maxAttempts = 100
	for range maxAttempts {
		if err := os.Remove(c.dir); err == nil || errors.Is(err, os.ErrNotExist) {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
}
