package plan

import (
	"os"
	"runtime/debug"

	"github.com/spokedns/spokedns/internal/grant"
)

// collectLessOften lets the heap grow further between garbage collections, which otherwise take a sixth of a plan's processor time. It does
// nothing if memory is limited, as in the webhook's pod, or if the user has tuned the collector.
func collectLessOften() (restore func()) {
	if grant.Memory() > 0 || os.Getenv("GOGC") != "" {
		return func() {}
	}
	const heapGrowthPercent = 200 // the default is 100
	previous := debug.SetGCPercent(heapGrowthPercent)
	return func() { debug.SetGCPercent(previous) }
}
