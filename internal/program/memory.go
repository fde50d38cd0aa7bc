package program

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/spokedns/spokedns/internal/grant"
)

// Frugal tunes the garbage collector to the container's memory limit until ctx ends. It does nothing if GOMEMLIMIT is set.
//
// The heap may use 70 % of the limit, or the given number of bytes if there is no limit. While more memory is in use, Frugal raises the
// heap limit, so that the collector does not run permanently.
//
// A burst of work leaves much unused memory, which the runtime would only collect after the next burst. Frugal returns that memory to the
// system, but only after a few idle seconds, because the next burst has to request it again page by page.
func Frugal(ctx context.Context, bytes uint64) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}

	const idleTicksToFree = 3
	tick := time.NewTicker(2 * time.Second)
	defer tick.Stop()
	previous := measure()
	idleTicks := 0
	debug.SetMemoryLimit(memoryLimit(bytes, grant.Memory(), previous.live))
	for ticks := 1; ; ticks++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}

		current := measure()
		debug.SetMemoryLimit(memoryLimit(bytes, grant.Memory(), current.live))
		if current.hasIdleMemory(previous) {
			idleTicks++
		} else {
			idleTicks = 0
		}
		afterStartup := ticks == 1
		if afterStartup || idleTicks == idleTicksToFree {
			idleTicks = 0
			debug.FreeOSMemory()
		}
		previous = current
	}
}

// memoryLimit returns the heap limit. live is the number of bytes in use. minimum only applies without a containerLimit, which is then 0.
func memoryLimit(minimum, containerLimit, live uint64) int64 {
	needed := live + live/3 // a third more, for garbage between collections
	if containerLimit == 0 {
		return int64(max(minimum, needed))
	}
	preferred := max(containerLimit*7/10, needed)
	ceiling := containerLimit / 16 * 15 // the rest is for the program file and the kernel
	return int64(min(preferred, ceiling))
}

// memory has the runtime's memory statistics, in bytes.
type memory struct {
	live      uint64 // in use after the last collection
	held      uint64 // requested from the system, and not returned
	allocated uint64 // total since the start
}

func measure() memory {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/gc/heap/allocs:bytes"},
	}
	metrics.Read(samples)

	live := samples[0].Value.Uint64()
	total := samples[1].Value.Uint64()
	released := samples[2].Value.Uint64()
	allocated := samples[3].Value.Uint64()
	return memory{live: live, held: total - released, allocated: allocated}
}

// hasIdleMemory reports whether the runtime has much more memory than is in use, and little was allocated since the previous measurement.
// The runtime always keeps some megabytes after a collection, which are not worth another collection.
func (m memory) hasIdleMemory(previous memory) bool {
	const maxAllocated, minUnused = 2 << 20, 16 << 20
	isIdle := m.allocated-previous.allocated < maxAllocated
	expected := m.live + m.live/4 // a quarter more, for fragmentation
	hasUnused := m.held > expected+minUnused
	return isIdle && hasUnused
}
