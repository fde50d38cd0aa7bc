package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// usage is the CPU time that a process has used since its start.
type usage struct {
	pid int
	cpu time.Duration
}

func usageOf(pid int) (usage, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return usage{}, err
	}
	stat, err := p.Stat()
	return usage{pid, time.Duration(stat.CPUTime() * float64(time.Second))}, err
}

// cpuDuring returns the CPU time of each process during the work, and its duration.
func cpuDuring(pids []int, work func() error) (cpu []time.Duration, took time.Duration, err error) {
	sinceStart := func() (all []time.Duration) {
		for _, pid := range pids {
			used, usageErr := usageOf(pid)
			all, err = append(all, used.cpu), errors.Join(err, usageErr)
		}
		return all
	}
	before := sinceStart()
	took, workErr := elapsed(work)
	cpu = sinceStart()
	for i := range cpu {
		cpu[i] -= before[i]
	}
	return cpu, took, errors.Join(workErr, err)
}

// memory is the resident memory of a process, in MB.
type memory struct {
	resident, peak float64
	file           float64 // resident pages of the program file, which the kernel can drop
}

func memoryOf(pid int) (memory, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return memory{}, err
	}
	status, err := p.NewStatus()
	return memory{
		resident: float64(status.VmRSS) / 1e6,
		peak:     float64(status.VmHWM) / 1e6,
		file:     float64(status.RssFile) / 1e6,
	}, err
}

func (m memory) String() string {
	return fmt.Sprintf("%.0f MB (%.0f of them program file)", m.resident, m.file)
}

var errNoCgroup = errors.New("no control group with a memory limit can be created")

// cgroup is a control group with a memory limit.
type cgroup struct {
	dir     string
	program string // script that runs a program in the group
}

// newCgroup creates a control group for the program, which the kernel kills if it needs more than limit bytes.
func newCgroup(dir, name, program string, limit int64) (*cgroup, error) {
	parent, limitFile, err := cgroupParent()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoCgroup, err)
	}
	groupName := fmt.Sprintf("spokedns-bench-%d-%s", os.Getpid(), name)
	c := &cgroup{dir: filepath.Join(parent, groupName), program: filepath.Join(dir, name+".sh")}
	if err := os.Mkdir(c.dir, 0o755); err != nil {
		return nil, fmt.Errorf("%w: %w", errNoCgroup, err)
	}
	if err := os.WriteFile(filepath.Join(c.dir, limitFile), []byte(strconv.FormatInt(limit, 10)), 0o644); err != nil {
		c.remove()
		return nil, fmt.Errorf("%w: %w", errNoCgroup, err)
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
