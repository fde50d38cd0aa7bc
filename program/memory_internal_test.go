package program

import (
	"context"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"
)

func TestMemoryLimit(t *testing.T) {
	for _, row := range []struct{ granted, live, want uint64 }{ // in MiB
		{0, 0, 280}, {0, 100, 280}, {0, 300, 400}, {0, 3072, 4096},
		{512, 0, 384}, {512, 200, 384}, {512, 300, 400}, {512, 500, 480}, {128, 10, 96}, {4096, 300, 3072},
	} {
		if got := memoryLimit(280<<20, row.granted<<20, row.live<<20); got != int64(row.want<<20) {
			t.Errorf("with %d MiB in use of %d the limit is %d MiB, want %d", row.live, row.granted, got>>20, row.want)
		}
	}
}

func TestHasIdleMemory(t *testing.T) {
	const mb = 1 << 20
	for name, row := range map[string]struct {
		now  memory
		want bool
	}{
		"after a burst":          {memory{live: 20 * mb, held: 70 * mb, allocated: 501 * mb}, true},
		"in a burst":             {memory{live: 20 * mb, held: 70 * mb, allocated: 510 * mb}, false},
		"after collecting":       {memory{live: 20 * mb, held: 30 * mb, allocated: 500 * mb}, false},
		"large, fragmented heap": {memory{live: 400 * mb, held: 500 * mb, allocated: 500 * mb}, false},
	} {
		if got := row.now.hasIdleMemory(memory{allocated: 500 * mb}); got != row.want {
			t.Errorf("%s: %t, want %t", name, got, row.want)
		}
	}
}

func TestFrugalReturnsMemory(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		previousLimit := debug.SetMemoryLimit(-1)
		defer debug.SetMemoryLimit(previousLimit)
		go Frugal(ctx, 1<<30)
		time.Sleep(5 * time.Second) // the memory of the startup is returned

		burst := make([]byte, 100<<20)
		for i := range burst {
			burst[i] = 1
		}
		held := measure().held
		runtime.KeepAlive(burst)
		runtime.GC() // the runtime would do this after two minutes at the latest

		time.Sleep(8 * time.Second)
		cancel()
		synctest.Wait()
		if now := measure().held; now > held-90<<20 {
			t.Errorf("%d MB are kept after a burst of %d MB", now>>20, held>>20)
		}
	})
}
