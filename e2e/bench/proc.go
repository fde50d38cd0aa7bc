package main

import (
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// usage is the CPU time that a process has used since its start.
type usage struct {
	pid  int
	time time.Time // of the measurement
	cpu  time.Duration
}

func usageOf(pid int) (usage, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return usage{}, err
	}
	stat, err := p.Stat()
	return usage{pid, time.Now(), time.Duration(stat.CPUTime() * float64(time.Second))}, err
}

// share returns how much of one core the process has used since the measurement: "12 %".
func (u usage) share() string {
	percent, err := u.percent()
	if err != nil {
		return "unknown"
	}
	return fmt.Sprintf("%.0f %%", percent)
}

func (u usage) percent() (float64, error) {
	current, err := usageOf(u.pid)
	return 100 * (current.cpu - u.cpu).Seconds() / current.time.Sub(u.time).Seconds(), err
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
	return memory{float64(status.VmRSS) / 1e6, float64(status.VmHWM) / 1e6, float64(status.RssFile) / 1e6}, err
}

func (m memory) String() string {
	return fmt.Sprintf("%.0f MB (%.0f of them program file)", m.resident, m.file)
}
