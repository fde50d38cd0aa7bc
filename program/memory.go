package program

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/spokedns/spokedns/program/grant"
)

// Frugal tunes the garbage collector to the container's memory limit until ctx ends. It does nothing if GOMEMLIMIT is set.
//
// The heap may use three quarters of the limit, or the given number of bytes if there is no limit. While more memory is in use, Frugal
// raises the heap limit, so that the collector does not run permanently.
//
// A burst of work leaves much unused memory, which the runtime would only collect after the next burst. Frugal returns that memory to the
// system, but only after a few idle seconds, because the next burst has to request it again page by page.
func Frugal(ctx context.Context, bytes uint64) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	tick := time.NewTicker(2 * time.Second)
	defer tick.Stop()
	previous, idleTicks := measure(), 0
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
		if ticks == 1 || idleTicks == 3 {
			idleTicks = 0
			debug.FreeOSMemory()
		}
		previous = current
	}
}

// memoryLimit returns the heap limit. live is the number of bytes in use. granted is the container's memory limit, or 0 if it has no limit.
func memoryLimit(minimum, granted, live uint64) int64 {
	if granted == 0 {
		return int64(max(minimum, live+live/3))
	}
	return int64(min(max(granted/4*3, live+live/3), granted/16*15)) // the rest is for the program file and the kernel
}

// memory has the runtime's memory statistics, in bytes.
type memory struct {
	live      uint64 // in use after the last collection
	held      uint64 // requested from the system, and not returned
	allocated uint64 // total since the start
}

func measure() memory {
	s := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
		{Name: "/gc/heap/allocs:bytes"},
	}
	metrics.Read(s)
	return memory{live: s[0].Value.Uint64(), held: s[1].Value.Uint64() - s[2].Value.Uint64(), allocated: s[3].Value.Uint64()}
}

// hasIdleMemory reports whether the runtime has much more memory than is in use, and little was allocated since the previous measurement.
// The runtime always keeps some megabytes after a collection, which are not worth another collection.
func (m memory) hasIdleMemory(previous memory) bool {
	const maxAllocated, minUnused = 2 << 20, 16 << 20
	return m.allocated-previous.allocated < maxAllocated && m.held > m.live+m.live/4+minUnused
}
