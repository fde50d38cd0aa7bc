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

// Other writers make a thousand edits while the engine repeatedly adds and removes its block. On a busy machine the engine rarely wins, so
// the others then continue more slowly until it has written often enough.
func TestConcurrentEditsAreNotLost(t *testing.T) {
	l := newLocalCluster(t)
	const (
		writers    = 8
		edits      = 125
		extraEdits = 60
		minWrites  = 5
	)

	stop := make(chan struct{})
	var engineLoop sync.WaitGroup
	var written, conflicts atomic.Int64
	engineLoop.Go(func() {
		apply := true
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
			if apply {
				r, err = e.Apply(ctx, l.cluster(), l.desired())
			} else {
				r, err = e.Remove(ctx, l.cluster())
			}

			switch {
			case r.Changed:
				written.Add(1)
				apply = !apply
			case apierrors.IsConflict(err):
				conflicts.Add(1)
			case err != nil && ctx.Err() == nil:
				t.Errorf("%v\n%s", err, show(r))
			}
			cancel()
		}
	})

	needsExtraEdit := func(i int) bool { return i < edits+extraEdits && written.Load() < minWrites }
	var g errgroup.Group
	var made [writers]int
	for w := range writers {
		g.Go(func() error {
			for i := 0; i < edits || needsExtraEdit(i); i++ {
				if err := l.addLine(t.Context(), fmt.Sprintf("# edit %d of writer %d", i, w)); err != nil {
					return err
				}
				made[w]++
				pause := 120 * time.Millisecond
				if i >= edits {
					pause = 2 * time.Second
				}
				time.Sleep(rand.N(pause))
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		t.Fatal(err)
	}
	close(stop)
	engineLoop.Wait()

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
	t.Logf("%d edits of others beside %d of ours (%d given up after five tries): %d lost", all, written.Load(), conflicts.Load(), lost)
	if lost != 0 || rest != l.original {
		t.Errorf("%d edits lost; the Corefile without the edits is:\n%s", lost, rest)
	}
	if written.Load() < minWrites {
		t.Errorf("the engine wrote only %d times, too few for a race", written.Load())
	}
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
		want(t, r, map[string]string{rollout.Detected: "Unknown/Unreachable"})
		cancel()
	}
}

func anyDesired() rollout.Wish {
	return (&localCluster{upstream: &upstream{}}).desired()
}
