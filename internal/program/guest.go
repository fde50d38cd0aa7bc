package program

import (
	"context"
	"os"
	"runtime/debug"
	"time"

	"github.com/spokedns/spokedns/internal/grant"
	"github.com/spokedns/spokedns/internal/sleep"
)

// AsGuest keeps a command within the memory that the other processes of its container leave free, because the kernel would kill them all.
// It returns when ctx ends, or when the container is almost full. The command must then exit at once.
func AsGuest(ctx context.Context) (isFull bool) {
	limit, used := grant.Container()
	if limit == 0 {
		return false
	}
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0) // for a kernel that only kills one process

	const interval = 5 * time.Millisecond // in which a program allocates a few megabytes at most
	for ctx.Err() == nil {
		own := measure()
		heapLimit, isFull := guestLimit(limit, used(), own.held, own.live)
		if isFull {
			return true
		}
		debug.SetMemoryLimit(int64(heapLimit))
		_ = sleep.For(ctx, interval)
	}
	return false
}

// guestLimit returns the heap limit of a guest that holds some of the used bytes of a container, and needs live bytes of them. The last
// eighth of the container is for the program file, and for what the other processes allocate at once.
func guestLimit(container, used, held, live uint64) (heapLimit uint64, isFull bool) {
	ceiling, ofOthers := container/8*7, used-min(held, used)
	free := ceiling - min(ofOthers, ceiling)
	heapLimit = free / 8 * 7 // the runtime exceeds its limit for a moment
	return heapLimit, used > ceiling || live > heapLimit
}
