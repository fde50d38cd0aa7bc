package main

import (
	"errors"
	"fmt"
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
