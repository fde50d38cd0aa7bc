package rollout

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

const (
	otherWriters    = 8
	fastEdits       = 125 // of each other writer
	maxSlowEdits    = 60  // of each other writer, after the fast ones
	minEngineWrites = 5   // with fewer, the test proves too little
)

// engineCounts counts the results of the engine's calls.
type engineCounts struct{ written, conflicts atomic.Int64 }

// Other writers make a thousand edits while the engine repeatedly adds and removes its block. On a busy machine the engine rarely wins, so
// the others then continue more slowly until it has written often enough.
func TestConcurrentEditsAreNotLost(t *testing.T) {
	l := newLocalCluster(t)
	stop := make(chan struct{})
	var engineLoop sync.WaitGroup
	var counts engineCounts
	engineLoop.Go(func() { l.addAndRemoveBlock(t, stop, &counts) })

	var g errgroup.Group
	var made [otherWriters]int
	for writer := range otherWriters {
		g.Go(func() (err error) {
			made[writer], err = l.editAsOtherWriter(t.Context(), writer, &counts)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		t.Fatal(err)
	}
	close(stop)
	engineLoop.Wait()

	// The race may have ended with or without our block. After one more Apply and Remove, only the edits of the others may remain.
	e := l.engine(t, rollout.Options{})
	l.apply(t, e, l.desired())
	text := l.corefile(t)
	if n := strings.Count(text, "openmcp.cluster:"); n != 1 {
		t.Errorf("want one block of ours, got %d", n)
	}
	if _, err := e.Remove(t.Context(), l.cluster()); err != nil {
		t.Fatal(err)
	}

	afterRemoval := l.corefile(t)
	lost, all := countLostEdits(afterRemoval, made[:])
	rest := withoutEdits(afterRemoval)
	t.Logf("%d edits of others beside %d of ours (%d given up after five tries): %d lost",
		all, counts.written.Load(), counts.conflicts.Load(), lost)
	if lost != 0 || rest != l.original {
		t.Errorf("%d edits lost; the Corefile without the edits is:\n%s", lost, rest)
	}
	if written := counts.written.Load(); written < minEngineWrites {
		t.Errorf("the engine wrote only %d times, too few for a race", written)
	}
}

// addAndRemoveBlock makes the engine add and remove its block in turn, until stop is closed. A call that wrote nothing is repeated.
func (l *localCluster) addAndRemoveBlock(t *testing.T, stop <-chan struct{}, counts *engineCounts) {
	addNext := true
	for {
		select {
		case <-stop:
			return
		default:
		}

		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		e := l.engine(t, rollout.Options{Notify: onWritten(cancel)}) // do not wait for the reload
		var r rollout.Report
		var err error
		if addNext {
			r, err = e.Apply(ctx, l.cluster(), l.desired())
		} else {
			r, err = e.Remove(ctx, l.cluster())
		}

		switch {
		case r.Changed:
			counts.written.Add(1)
			addNext = !addNext
		case apierrors.IsConflict(err):
			counts.conflicts.Add(1)
		case err != nil && ctx.Err() == nil:
			t.Errorf("%v\n%s", err, show(r))
		}
		cancel()
	}
}

// editAsOtherWriter adds numbered comments to the Corefile, and returns how many.
func (l *localCluster) editAsOtherWriter(ctx context.Context, writer int, counts *engineCounts) (made int, err error) {
	for made < fastEdits+maxSlowEdits {
		maxPause := 120 * time.Millisecond
		if made >= fastEdits {
			if counts.written.Load() >= minEngineWrites {
				break
			}
			maxPause = 2 * time.Second
		}
		if err := l.addLine(ctx, fmt.Sprintf("# edit %d of writer %d", made, writer)); err != nil {
			return made, err
		}
		made++
		time.Sleep(rand.N(maxPause))
	}
	return made, nil
}

// countLostEdits counts the edits that the Corefile does not have exactly once. made is the number of edits of each writer.
func countLostEdits(text string, made []int) (lost, all int) {
	for writer, edits := range made {
		all += edits
		for i := range edits {
			if strings.Count(text, fmt.Sprintf("# edit %d of writer %d\n", i, writer)) != 1 {
				lost++
			}
		}
	}
	return lost, all
}

// addLine prepends a line to the Corefile, and retries on conflicts.
func (l *localCluster) addLine(ctx context.Context, line string) error {
	configMaps := l.api.CoreV1().ConfigMaps("kube-system")
	for {
		cm, err := configMaps.Get(ctx, "coredns", metav1.GetOptions{})
		if err != nil {
			return err
		}
		cm.Data["Corefile"] = line + "\n" + cm.Data["Corefile"]
		_, err = configMaps.Update(ctx, cm, metav1.UpdateOptions{})
		if !apierrors.IsConflict(err) {
			return err
		}
	}
}

func withoutEdits(text string) string {
	var kept []string
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, "# edit ") {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept, "")
}

// The API server accepts connections but never responds.
func TestCallsToAHungClusterTimeOut(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			defer conn.Close() // stays open until the listener is closed
		}
	}()

	e := newEngine(t, rollout.Options{Call: time.Second})
	c := rollout.Cluster{Name: "hung", Config: &rest.Config{Host: "http://" + listener.Addr().String()}}
	for name, call := range map[string]func(context.Context) (rollout.Report, error){
		"Plan": func(ctx context.Context) (rollout.Report, error) {
			p, err := e.Plan(ctx, c, rollout.Wish{Forwards: nil})
			return p.Report, err
		},
		"Apply":  func(ctx context.Context) (rollout.Report, error) { return e.Apply(ctx, c, anyDesired()) },
		"Check":  func(ctx context.Context) (rollout.Report, error) { return e.Check(ctx, c, anyDesired()) },
		"Remove": func(ctx context.Context) (rollout.Report, error) { return e.Remove(ctx, c) },
	} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		r, err := call(ctx)
		if err == nil || ctx.Err() != nil {
			t.Errorf("%s: want the engine's own timeout, got %v", name, err)
		}
		checkConditions(t, r, map[string]string{rollout.Detected: "Unknown/Unreachable"})
		cancel()
	}
}

// anyDesired returns forwarding rules for a call that fails before their content matters.
func anyDesired() rollout.Wish {
	return (&localCluster{upstream: &upstream{}}).desired()
}
