package fleet

import (
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

// By default, the controller works on 50 clusters at a time. Here, each is a namespace of one API server.
func TestFiftyParallelInstallsFitInMemory(t *testing.T) {
	f := newInstallFixture(t)
	const atOnce = 50
	ended := make(chan struct{})
	used := func() uint64 {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapInuse + m.StackInuse
	}
	runtime.GC()
	before := used() // left over from earlier tests

	var peak uint64
	var watch sync.WaitGroup
	watch.Go(func() {
		for {
			select {
			case <-ended:
				return
			case <-time.After(20 * time.Millisecond):
				if now := used(); now > before {
					peak = max(peak, now-before)
				}
			}
		}
	})

	began := time.Now()
	var all sync.WaitGroup
	for i := range atOnce {
		w := desiredInstall(t, "west")
		w.Namespace = fmt.Sprintf("external-dns-%02d", i)
		w.Secrets = []v1alpha1.SecretCopy{{Source: "etcd-of-spokes", Target: "etcd"}}
		all.Go(func() {
			for _, want := range []install.Step{install.DoNothing, install.Install} { // the first step creates the namespace
				r, err := f.engine.Step(t.Context(), install.Cluster{Name: w.Namespace, Config: f.api.Config}, w)
				if err != nil || r.State != install.Installing || r.Did != want {
					t.Errorf("%s: %+v, %v", w.Namespace, r, err)
					return
				}
			}
		})
	}
	all.Wait()
	took := time.Since(began)
	close(ended)
	watch.Wait()

	t.Logf("%d installed at once within %s; peak of memory %d MiB", atOnce, took.Round(100*time.Millisecond), peak>>20)
	if peak > maxMemory {
		t.Errorf("peak memory is %d MiB, want at most %d", peak>>20, maxMemory>>20)
	}
}
