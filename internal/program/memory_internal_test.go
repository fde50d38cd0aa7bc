package program

import (
	"context"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"
)

const mb = 1 << 20

// The heap limit is 7/10 of the container's limit (granted), or a fixed minimum without one. It rises to 4/3 of the memory in use (live),
// but never above 15/16 of the container's limit.
func TestMemoryLimit(t *testing.T) {
	const withoutGrant = 280
	for _, row := range []struct{ granted, live, want uint64 }{ // in MiB
		{granted: 0, live: 0, want: withoutGrant},
		{granted: 0, live: 100, want: withoutGrant},
		{granted: 0, live: 300, want: 400},
		{granted: 0, live: 3072, want: 4096},
		{granted: 500, live: 0, want: 350},
		{granted: 500, live: 200, want: 350},
		{granted: 512, live: 300, want: 400},
		{granted: 512, live: 500, want: 480},
		{granted: 130, live: 10, want: 91},
		{granted: 4000, live: 300, want: 2800},
	} {
		if got := memoryLimit(withoutGrant*mb, row.granted*mb, row.live*mb); got != int64(row.want*mb) {
			t.Errorf("with %d MiB in use of %d the limit is %d MiB, want %d", row.live, row.granted, got/mb, row.want)
		}
	}
}

// Memory is idle if the runtime holds much more than is in use, and less than 2 MiB were allocated since the previous measurement.
func TestHasIdleMemory(t *testing.T) {
	previous := memory{allocated: 500 * mb}
	for name, row := range map[string]struct {
		now  memory
		want bool
	}{
		"after a burst":          {memory{live: 20 * mb, held: 70 * mb, allocated: 501 * mb}, true},
		"in a burst":             {memory{live: 20 * mb, held: 70 * mb, allocated: 510 * mb}, false},
		"after collecting":       {memory{live: 20 * mb, held: 30 * mb, allocated: 500 * mb}, false},
		"large, fragmented heap": {memory{live: 400 * mb, held: 500 * mb, allocated: 500 * mb}, false},
	} {
		if got := row.now.hasIdleMemory(previous); got != row.want {
			t.Errorf("%s: %t, want %t", name, got, row.want)
		}
	}
}

func TestFrugalReturnsMemory(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		previousLimit := debug.SetMemoryLimit(-1) // a negative argument only reads the limit
		defer debug.SetMemoryLimit(previousLimit)
		go Frugal(ctx, 1<<30)
		time.Sleep(5 * time.Second) // the memory of the startup is returned

		burst := make([]byte, 100*mb)
		for i := range burst {
			burst[i] = 1
		}
		held := measure().held
		runtime.KeepAlive(burst)
		runtime.GC() // the runtime would do this after two minutes at the latest

		time.Sleep(8 * time.Second) // one measurement that sees the burst, and three idle ones
		cancel()
		synctest.Wait()
		if now := measure().held; now > held-90*mb {
			t.Errorf("%d MB are kept after a burst of %d MB", now/mb, held/mb)
		}
	})
}
