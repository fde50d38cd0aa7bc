package ipcontroller_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

const leaseName = "spokedns-ipcontroller"

// The time within which a new leader must have written the ConfigMap.
const (
	afterKill = 20 * time.Second
	afterStop = 3 * time.Second
)

// checkLeaderHandover terminates the leader three times, and measures the time until its successor writes.
// terminate returns the moment from which the time is measured.
func checkLeaderHandover(t *testing.T, terminate func(*stack.IPController) time.Time, within time.Duration) {
	h := newHarness(t, stack.SiteConfig{})
	leader := h.startReplica("r0")
	h.awaitPublished(first)
	epoch := h.state().Epoch

	var durations []time.Duration
	for i := range 3 {
		name := fmt.Sprintf("r%d", i+1)
		next := h.startReplica(name)
		h.awaitRaw(next, func(raw stack.Raw) bool { return raw.Leader == leader.Name })
		time.Sleep(time.Duration(700*i) * time.Millisecond) // vary the moment within the renewal period

		ended := terminate(leader)
		h.awaitWriter(name)
		took := time.Since(ended)
		t.Logf("the new leader had written after %.1f s", took.Seconds())
		durations = append(durations, took)
		s := h.state()
		if s.Epoch <= epoch || s.IPv4.Addr != first {
			t.Errorf("epoch %d after %d, address %s", s.Epoch, epoch, s.IPv4.Addr)
		}
		leader = next
		epoch = s.Epoch
	}

	slices.Sort(durations)
	if durations[1] > within { // the median, because a busy machine may have delayed one run
		t.Errorf("the handovers took %v, want a median of at most %s", durations, within)
	}

	h.site.Set(second)
	h.awaitPublished(second)
	h.checkOnlyPublished(wanip.IPv4, first, second)
	if n := len(h.state().History); n != 2 {
		t.Errorf("%d changes in the history, want 2", n)
	}
}

func TestKilledLeaderIsReplacedInTime(t *testing.T) {
	t.Parallel()
	checkLeaderHandover(t, func(p *stack.IPController) time.Time {
		p.Kill()
		return time.Now()
	}, afterKill)
}

func TestStoppedLeaderIsReplacedInTime(t *testing.T) {
	t.Parallel()
	checkLeaderHandover(t, func(p *stack.IPController) time.Time {
		now := time.Now()
		p.Stop()
		return now
	}, afterStop)
}

// The leader loses its link to the API server, but not to the Internet. It steps down by itself, writes nothing when the link is restored,
// and leads again when its successor stops.
func TestDisconnectedLeaderIsReplaced(t *testing.T) {
	t.Parallel()
	p := shared(t)

	// Replica a runs in a network of its own, whose link to the API server can be cut.
	own := stack.ForTest(t)
	network, err := own.Network(t.Context(), p.api)
	if err != nil {
		t.Fatal(err)
	}
	h := newHarness(t, stack.SiteConfig{Host: network.Outside})
	kubeconfigInNetwork, err := network.Kubeconfig(h.account)
	h.must(err)
	args := append(fastArgs(), "--open-pages") // the test does not reach /raw over loopback
	a := h.start(stack.IPControllerConfig{Name: "a", Kubeconfig: kubeconfigInNetwork, Network: network, Args: args})
	h.awaitPublished(first)
	b := h.startReplica("b")
	h.awaitMetric(b, is(0), "spokedns_wan_ip_leader")
	epoch := h.state().Epoch

	cut := time.Now()
	h.must(network.Cut())
	h.site.Set(second) // both replicas detect the change, but a cannot write it
	h.awaitWriter("b")
	t.Logf("the other one had written %.1f s after the cut", time.Since(cut).Seconds())
	h.awaitPublished(second)
	h.awaitMetric(a, is(0), "spokedns_wan_ip_leader") // a steps down while it is still disconnected
	afterTakeover := h.state()
	if afterTakeover.Epoch <= epoch {
		t.Errorf("epoch %d after %d", afterTakeover.Epoch, epoch)
	}

	h.must(network.Mend())
	h.site.Set(third)
	h.awaitPublished(third)
	h.awaitRaw(a, func(raw stack.Raw) bool { return raw.Leader == "b" && raw.IPv4.IP == third.String() })
	if s := h.state(); s.Holder != "b" || s.Epoch != afterTakeover.Epoch {
		t.Errorf("%s has written with epoch %d, after b's %d", s.Holder, s.Epoch, afterTakeover.Epoch)
	}

	b.Stop()
	h.awaitWriter("a")
	h.site.Set(first)
	h.awaitPublished(first)

	if writers := strings.Join(h.successiveWriters(), ""); writers != "aba" {
		t.Errorf("%s have written, want a, b, a", writers)
	}
	h.checkOnlyPublished(wanip.IPv4, first, second, third)
}

// successiveWriters returns the replicas that have written valid versions of the ConfigMap, with one entry for each change of the writer.
func (h *harness) successiveWriters() []string {
	var writers []string
	for _, cm := range h.recordedVersions() {
		if s, err := wanip.Decode(cm); err == nil {
			writers = append(writers, s.Holder)
		}
	}
	return slices.Compact(writers)
}

// putLease writes the Lease by hand.
func (h *harness) putLease(spec coordinationv1.LeaseSpec) {
	h.Helper()
	h.must(h.api.Apply(h.ctx, &coordinationv1.Lease{
		TypeMeta:   metav1.TypeMeta{APIVersion: "coordination.k8s.io/v1", Kind: "Lease"},
		ObjectMeta: metav1.ObjectMeta{Name: leaseName, Namespace: h.ns},
		Spec:       spec,
	}))
}

// A wrong clock, a user or another program may have left any values in the Lease. A replica must still become the leader, and the epoch
// must keep increasing.
func TestUnusualLeaseIsTakenOver(t *testing.T) {
	t.Parallel()
	const transitions = 7
	at := func(d time.Duration) *metav1.MicroTime { return new(metav1.NewMicroTime(time.Now().Add(d))) }
	for name, spec := range map[string]coordinationv1.LeaseSpec{
		"in the future": {
			HolderIdentity:       new("gone"),
			LeaseDurationSeconds: new(int32(3)),
			LeaseTransitions:     new(int32(transitions)),
			RenewTime:            at(48 * time.Hour),
			AcquireTime:          at(48 * time.Hour),
		},
		"in the far past": {
			HolderIdentity:       new("gone"),
			LeaseDurationSeconds: new(int32(3)),
			LeaseTransitions:     new(int32(transitions)),
			RenewTime:            new(metav1.NewMicroTime(time.Unix(0, 0))),
			AcquireTime:          new(metav1.NewMicroTime(time.Unix(0, 0))),
		},
		"empty": {},
		"maximum counter": {
			HolderIdentity:       new("gone"),
			LeaseDurationSeconds: new(int32(3)),
			LeaseTransitions:     new(int32(1<<31 - 1)),
			RenewTime:            at(0),
		},
		"maximum duration": {
			HolderIdentity:       new("gone"),
			LeaseDurationSeconds: new(int32(1<<31 - 1)),
			LeaseTransitions:     new(int32(transitions)),
			RenewTime:            at(0),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t, stack.SiteConfig{})
			h.must(h.api.ApplyYAML(h.ctx, "apiVersion: v1\nkind: Namespace\nmetadata: {name: "+h.ns+"}"))
			h.putLease(spec)
			a := h.startReplica("a")
			if err := stack.Eventually(h.ctx, 2*waitTimeout, func(context.Context) error {
				if h.configMap().Data["ipv4"] != first.String() {
					return fmt.Errorf("no replica has written the address")
				}
				return nil
			}); err != nil {
				t.Fatal(err)
			}

			firstEpoch := h.state().Epoch
			mustContinueCount := spec.LeaseTransitions != nil && *spec.LeaseTransitions == transitions
			if mustContinueCount && firstEpoch <= transitions {
				t.Errorf("epoch %d after one of %d", firstEpoch, transitions)
			}

			a.Stop()
			h.startReplica("b")
			h.awaitWriter("b")
			if s := h.state(); s.Epoch <= firstEpoch {
				t.Errorf("epoch %d after %d", s.Epoch, firstEpoch)
			}
		})
	}
}

// The ipcontroller respects a Lease while client-go renews it. When the Lease expires, the ipcontroller takes it over and continues its
// count of transitions.
func TestLeaseIsCompatibleWithClientGo(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{})
	ctx, stop := context.WithCancel(h.ctx)
	defer stop()
	led, ended := make(chan struct{}), make(chan struct{})
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta:  metav1.ObjectMeta{Name: leaseName, Namespace: h.ns},
			Client:     h.client.CoordinationV1(),
			LockConfig: resourcelock.ResourceLockConfig{Identity: "client-go"},
		},
		LeaseDuration: 5 * time.Second, RenewDeadline: 3 * time.Second, RetryPeriod: time.Second,
		Callbacks: leaderelection.LeaderCallbacks{OnStartedLeading: func(context.Context) { close(led) }, OnStoppedLeading: func() {}},
	})
	h.must(err)
	go func() {
		defer close(ended)
		elector.Run(ctx)
	}()
	select {
	case <-led:
	case <-time.After(waitTimeout):
		t.Fatal("client-go does not become the leader")
	}

	a := h.startReplica("a")
	h.until("the replica logs the leader", func() error {
		if log := a.LogTail(100); !strings.Contains(log, "msg=following leader=client-go") {
			return errorText(log)
		}
		return nil
	})
	time.Sleep(7 * time.Second) // longer than the Lease lasts without being renewed
	if leading, err := a.Leading(h.ctx); leading || err != nil {
		t.Errorf("the replica leads while client-go holds the Lease: %t, %v", leading, err)
	}

	stop()
	<-ended
	h.awaitPublished(first)
	lease, err := h.client.CoordinationV1().Leases(h.ns).Get(h.ctx, leaseName, metav1.GetOptions{})
	h.must(err)
	isHeldByReplica := lease.Spec.HolderIdentity != nil && *lease.Spec.HolderIdentity == "a"
	if !isHeldByReplica || h.state().Epoch != int64(*lease.Spec.LeaseTransitions) {
		t.Errorf("%+v, epoch %d", lease.Spec, h.state().Epoch)
	}

	// client-go takes the Lease back when the replica stops. Its callback then closes the new channel in led.
	a.Stop()
	led, ended = make(chan struct{}), make(chan struct{})
	again, stopAgain := context.WithCancel(h.ctx)
	defer stopAgain()
	go func() {
		defer close(ended)
		elector.Run(again)
	}()
	select {
	case <-led:
	case <-time.After(waitTimeout):
		t.Error("client-go does not take over")
	}
	stopAgain()
	<-ended
}
