package ipcontroller_test

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// The counters of the previous leader.
const (
	seededSequence = 70
	seededEpoch    = 40
)

// seedConfigMap creates the ConfigMap as a previous leader would have written it at the given time.
func (h *harness) seedConfigMap(at time.Time, epoch int64) {
	h.Helper()
	found := wanip.Finding{Status: wanip.Verified, Addr: first, DetectedAt: at, VerifiedAt: at, ChangedAt: at}
	cm, err := wanip.Encode(wanip.State{
		IPv4: found, WrittenAt: at, Sequence: seededSequence, Leader: wanip.Leader{Holder: "gone", Node: "node-of-gone", Epoch: epoch},
		History: []wanip.Change{{Sequence: 60, At: at, Family: wanip.IPv4, Addr: third}, {Sequence: 65, At: at, Family: wanip.IPv4, Addr: first}},
	})
	h.must(err)
	cm.Name, cm.Namespace = wanip.DefaultName, h.ns
	_, err = h.client.CoreV1().ConfigMaps(h.ns).Create(h.ctx, cm, metav1.CreateOptions{})
	h.must(err)
}

// The new leader keeps the previous leader's address and history, but not its timestamps. An epoch in the ConfigMap that is higher than
// that of the Lease must not block the new leader.
func TestNewLeaderRecoversFromWrongClock(t *testing.T) {
	t.Parallel()
	for name, offset := range map[string]time.Duration{"ahead": 48 * time.Hour, "behind": -40 * 365 * 24 * time.Hour, "right": 0} {
		for _, moved := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, moved %t", name, moved), func(t *testing.T) {
				t.Parallel()
				h := newHarness(t, stack.SiteConfig{})
				h.seedConfigMap(time.Now().Add(offset), seededEpoch)
				current := first
				if moved {
					current = second
					h.site.Set(current)
				}

				began := time.Now().Add(-time.Second)
				a := h.startReplica("a")
				h.awaitWriter("a")
				h.awaitPublished(current)
				h.until("new times", func() error {
					s := h.state()
					if d := s.IPv4.DetectedAt; d.Before(began) || d.After(time.Now().Add(time.Second)) {
						return fmt.Errorf("detected at %s", d)
					}
					return nil
				})

				s := h.state()
				h.checkSeededHistoryIsContinued(s, moved)
				if s.Sequence <= seededSequence || s.Epoch <= seededEpoch {
					t.Errorf("sequence %d after %d, epoch %d after %d", s.Sequence, seededSequence, s.Epoch, seededEpoch)
				}
				h.awaitRaw(a, func(raw stack.Raw) bool {
					isFromLastMinute := raw.IPv4.Age >= 0 && raw.IPv4.Age <= 60
					return raw.IPv4.Usable && raw.IPv4.IP == current.String() && isFromLastMinute
				})
				h.checkOnlyPublished(wanip.IPv4, first, current)
			})
		}
	}
}

// checkSeededHistoryIsContinued expects the two changes of seedConfigMap, and a third one if the site has moved to the second address.
func (h *harness) checkSeededHistoryIsContinued(s wanip.State, moved bool) {
	h.Helper()
	want := []wanip.Change{{Sequence: 60, Addr: third}, {Sequence: 65, Addr: first}}
	seeded := len(want)
	if moved {
		want = append(want, wanip.Change{Addr: second}) // with any sequence number
	}
	if len(s.History) != len(want) {
		h.Errorf("history %+v, want %d changes", s.History, len(want))
		return
	}
	for i, c := range s.History {
		wrongSequence := i < seeded && c.Sequence != want[i].Sequence
		if c.Addr != want[i].Addr || wrongSequence {
			h.Errorf("history %+v", s.History)
		}
	}
}

// The leader is paused for longer than the lease duration, like a frozen virtual machine, and then resumes.
func TestFrozenLeaderCannotWriteAfterResuming(t *testing.T) {
	t.Parallel()
	h := newHarness(t, stack.SiteConfig{})
	a := h.startReplica("a")
	h.awaitPublished(first)
	b := h.startReplica("b")
	h.must(a.Freeze())
	h.site.Set(second)
	h.awaitWriter("b")
	h.awaitPublished(second)
	afterTakeover := h.state()
	h.site.Set(third) // a will try to write this change when it resumes
	h.must(a.Signal(syscall.SIGCONT))
	h.awaitPublished(third)
	h.awaitMetric(a, is(0), "spokedns_wan_ip_leader")
	h.awaitRaw(a, func(raw stack.Raw) bool { return raw.Leader == "b" && raw.IPv4.IP == third.String() })
	if leading, err := b.Leading(h.ctx); !leading || err != nil {
		t.Errorf("b leads: %t, %v", leading, err)
	}

	// From b's first write on, every version of the ConfigMap must be b's.
	takenOver := false
	for _, cm := range h.recordedVersions() {
		s, err := wanip.Decode(cm)
		if err != nil {
			t.Errorf("%v", err)
		}
		takenOver = takenOver || s.Holder == "b"
		isFromNewLeader := s.Holder == "b" && s.Epoch == afterTakeover.Epoch
		if takenOver && !isFromNewLeader {
			t.Errorf("%s has written with epoch %d, after b's %d", s.Holder, s.Epoch, afterTakeover.Epoch)
		}
	}
	h.checkOnlyPublished(wanip.IPv4, first, second, third)
}
