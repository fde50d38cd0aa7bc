package server

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"

	"github.com/spokedns/spokedns/internal/election"
)

// leaseServer is an API server with one Lease.
type leaseServer struct {
	mu    sync.Mutex
	lease *coordinationv1.Lease
}

// leaseClient is the connection of one replica to a leaseServer.
type leaseClient struct {
	coordinationclient.LeaseInterface
	*leaseServer
	disconnected atomic.Bool
}

func (l *leaseClient) Get(ctx context.Context, name string, _ metav1.GetOptions) (*coordinationv1.Lease, error) {
	return l.do(ctx, func() error {
		if l.lease == nil {
			return apierrors.NewNotFound(schema.GroupResource{Resource: "leases"}, name)
		}
		return nil
	})
}

func (l *leaseClient) Create(ctx context.Context, lease *coordinationv1.Lease, _ metav1.CreateOptions) (*coordinationv1.Lease, error) {
	return l.do(ctx, func() error {
		if l.lease != nil {
			return apierrors.NewAlreadyExists(schema.GroupResource{Resource: "leases"}, lease.Name)
		}
		l.lease = lease.DeepCopy()
		l.lease.ResourceVersion = "1"
		return nil
	})
}

func (l *leaseClient) Update(ctx context.Context, lease *coordinationv1.Lease, _ metav1.UpdateOptions) (*coordinationv1.Lease, error) {
	return l.do(ctx, func() error {
		if l.lease.ResourceVersion != lease.ResourceVersion {
			return apierrors.NewConflict(schema.GroupResource{Resource: "leases"}, lease.Name, errors.New("changed since"))
		}
		version, _ := strconv.Atoi(lease.ResourceVersion)
		l.lease = lease.DeepCopy()
		l.lease.ResourceVersion = strconv.Itoa(version + 1)
		return nil
	})
}

// do makes a request, and returns the Lease after it. While the client is disconnected, it only returns when ctx ends.
func (l *leaseClient) do(ctx context.Context, request func() error) (*coordinationv1.Lease, error) {
	if l.disconnected.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := request(); err != nil {
		return nil, err
	}
	return l.lease.DeepCopy(), nil
}

// replica takes part in an election until stop is called.
type replica struct {
	leadership
	*leaseClient
	prepared, ended int // number of terms
	stop            func()
}

func (l *leaseServer) replica(ctx context.Context, name string, options ...func(*election.Config)) *replica {
	r := &replica{leaseClient: &leaseClient{leaseServer: l}}
	config := election.Config{Leases: r.leaseClient, Name: "external-dns", Identity: name, Log: slog.New(slog.DiscardHandler)}
	for _, option := range options {
		option(&config)
	}
	prepare := func(context.Context) error {
		r.prepared++
		return nil
	}
	r.useElection(config, prepare, func() { r.ended++ })

	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { r.election.Run(ctx) })
	r.stop = func() {
		cancel()
		running.Wait()
	}
	return r
}

// write is a call that takes as long as duration. If its context ends before, it takes another second.
func (r *replica) write(t *testing.T, duration time.Duration) error {
	ctx, done, err := r.begin(t.Context())
	if err != nil {
		return err
	}
	defer done()
	select {
	case <-ctx.Done():
		time.Sleep(time.Second)
		return context.Cause(ctx)
	case <-time.After(duration):
		return nil
	}
}

// However a term ends, the next leader only starts after all calls of the previous one have ended.
func TestOnlyLeaderWrites(t *testing.T) {
	for _, c := range []struct {
		name    string
		endTerm func(*replica)
		maxTime time.Duration // until the next leader writes
	}{
		{"shutdown", func(r *replica) { r.stop() }, 3 * time.Second},
		{"no connection to the API server", func(r *replica) { r.disconnected.Store(true) }, 15 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				api := &leaseServer{}
				a := api.replica(t.Context(), "a")
				a.await(t.Context())
				b := api.replica(t.Context(), "b")
				time.Sleep(time.Minute)
				var standby *standbyError
				err := b.write(t, 0)
				namesLeader := errors.As(err, &standby) && standby.leader == "a"
				if !namesLeader || !alreadyLogged(err) {
					t.Fatalf("a write of b returned %v, want that a is the leader", err)
				}
				if err := a.write(t, time.Second); err != nil {
					t.Fatalf("the leader a cannot write: %v", err)
				}

				var writeEnded atomic.Bool
				result := make(chan error, 1)
				go func() {
					err := a.write(t, time.Hour)
					writeEnded.Store(true)
					result <- err
				}()
				synctest.Wait()
				start := time.Now()
				c.endTerm(a)
				b.await(t.Context())
				if took := time.Since(start); took > c.maxTime || !writeEnded.Load() {
					t.Errorf("b is the leader after %s, want within %s; the write of a has ended: %t", took, c.maxTime, writeEnded.Load())
				}
				if err := <-result; !errors.Is(err, errLeaseLost) {
					t.Errorf("the running write of a returned %v, want %v", err, errLeaseLost)
				}
				if err := b.write(t, 0); err != nil {
					t.Errorf("the leader b cannot write: %v", err)
				}
				if a.standby() == nil {
					t.Error("a may still write")
				}
				if a.ended != 1 || b.ended != 0 {
					t.Errorf("%d terms of a and %d of b have ended, want 1 and 0", a.ended, b.ended)
				}

				if wasDisconnected := a.disconnected.Swap(false); wasDisconnected {
					time.Sleep(time.Minute)
					b.stop()
					a.await(t.Context())
					if a.prepared != 2 {
						t.Errorf("a has prepared %d terms, want 2", a.prepared)
					}
				}
				a.stop()
				b.stop()
			})
		})
	}
}

// With Sole, the leader continues without the API server until another replica has taken the Lease.
func TestSingleReplicaWritesWithoutAPIServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := &leaseServer{}
		a := api.replica(t.Context(), "a", func(c *election.Config) { c.Sole = true })
		a.await(t.Context())
		a.disconnected.Store(true)
		time.Sleep(time.Hour)
		if err := a.write(t, time.Second); err != nil {
			t.Errorf("a cannot write without the API server: %v", err)
		}

		b := api.replica(t.Context(), "b") // for example on another node, which can reach the API server
		b.await(t.Context())
		a.disconnected.Store(false)
		time.Sleep(time.Minute)
		if err := a.write(t, 0); err == nil {
			t.Error("a writes although b has the Lease")
		}
		a.stop()
		b.stop()
	})
}

// A replica whose external-dns has never synchronized lets others become the leader for a minute.
func TestReplicaWithoutExternalDNSHesitates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := &leaseServer{}
		a := api.replica(t.Context(), "a")
		a.await(t.Context())
		hesitant := api.replica(t.Context(), "hesitant", func(c *election.Config) { c.Hesitate = new(readyzHandler).extraLeaseDelay })
		time.Sleep(time.Minute)
		a.stop()
		time.Sleep(30 * time.Second)
		b := api.replica(t.Context(), "b")
		b.await(t.Context())
		if hesitant.standby() == nil {
			t.Error("the replica without external-dns is the leader")
		}

		b.stop()
		start := time.Now()
		hesitant.await(t.Context())
		if time.Since(start) < 50*time.Second {
			t.Errorf("the replica without external-dns is the leader after %s, want about a minute", time.Since(start))
		}
		hesitant.stop()
	})
}

func TestReplicaWithoutElectionWrites(t *testing.T) {
	var l leadership
	ctx, done, err := l.begin(t.Context())
	if err != nil || ctx != t.Context() || l.standby() != nil {
		t.Fatalf("got %v, want that the replica may write", err)
	}
	done()
	l.await(t.Context())
}
