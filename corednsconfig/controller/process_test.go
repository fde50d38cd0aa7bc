package controller_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/sampletest"
)

func TestNoClusterIsChangedBeforeTheStatusIsWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(2)...)
		statusWritesFail := true
		w.funcs.SubResourcePatch = func(
			ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption,
		) error {
			w.mu.Lock()
			defer w.mu.Unlock()
			if statusWritesFail {
				return errors.New("etcdserver: request timed out")
			}
			return c.SubResource(sub).Patch(ctx, o, p, opts...)
		}
		w.start(forwarding("landscape", zone))
		time.Sleep(time.Hour)
		if actions := w.takeActions(); len(actions) > 0 {
			t.Errorf("%v", actions)
		}

		w.mu.Lock()
		statusWritesFail = false
		w.mu.Unlock()
		time.Sleep(20 * time.Minute)
		w.wantStates("landscape", "c000=Ready c001=Ready")
	})
}

// The controller restarts at various moments of a rollout, which has three steps of about a minute each.
func TestRolloutResumesAfterARestart(t *testing.T) {
	for after := time.Second; after < 4*time.Minute; after += 41 * time.Second {
		t.Run(after.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t, numbered(12)...)
				w.start(forwarding("landscape", zone))
				time.Sleep(after)
				startedBefore, finishedBefore := len(w.takeActions()), w.configured()
				w.restart()
				time.Sleep(20 * time.Second) // enough to start a step, but not to finish it
				startedAfter := len(w.takeActions())
				const canaries, secondStep = 1, 2 // the second step is 10% of 12 clusters, rounded up
				// The new controller may repeat an interrupted step, but must not start more clusters than that step has.
				wasInterrupted := finishedBefore < startedBefore
				mayStart := math.MaxInt // the last step has no limit
				switch {
				case startedBefore <= canaries:
					mayStart = canaries
				case startedBefore <= canaries+secondStep:
					mayStart = secondStep
				}
				if wasInterrupted && startedAfter > mayStart {
					t.Errorf("%d were started before, of which %d had finished, and %d after", startedBefore, finishedBefore, startedAfter)
				}
				time.Sleep(20 * time.Minute)
				if s := w.get("landscape").Status; s.Ready != "12/12" || s.Stage != v1alpha1.StageDone {
					t.Errorf("%s, ready %s", s.Stage, s.Ready)
				}
			})
		})
	}
}

func TestRolloutStaysHaltedAfterARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(3)...)
		w.clusters["kubeconfig/dns/c000"].behavior = "rollback"
		w.clusters["kubeconfig/dns/c000"].Labels["dns.spokedns.io/canary"] = "true"
		w.start(forwarding("landscape", zone))
		time.Sleep(10 * time.Minute)
		w.takeActions() // forget the actions so far
		w.restart()
		time.Sleep(time.Hour)
		if actions := w.takeActions(); len(actions) > 0 || w.get("landscape").Status.Stage != v1alpha1.StageHalted {
			t.Errorf("%v, at %s", actions, w.get("landscape").Status.Stage)
		}
	})
}

func TestHangingClusterDoesNotDelayOthers(t *testing.T) {
	n := sampletest.Size(200)
	took := func(behavior string) (d time.Duration) {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t, numbered(n)...)
			w.clusters[fmt.Sprintf("kubeconfig/dns/c%03d", n/2)].behavior = behavior
			start := time.Now()
			w.start(forwarding("landscape", zone))
			want := fmt.Sprintf("%d/%d", n, n)
			if behavior != "" {
				want = fmt.Sprintf("%d/%d", n-1, n)
			}
			for w.get("landscape").Status.Ready != want && time.Since(start) < time.Hour {
				time.Sleep(5 * time.Second)
			}
			d = time.Since(start)
			if got := w.configured(); got < n-1 {
				t.Errorf("%d clusters have it after %s", got, d)
			}
		})
		return d
	}

	withoutHanging, withHanging := took(""), took("hang")
	t.Logf("%d clusters, an Apply takes 1 min in each, 50 at a time: %s; beside a hung one: %s", n, withoutHanging, withHanging)
	if withHanging > withoutHanging+10*time.Second {
		t.Errorf("with a hung cluster the others take %s, without %s", withHanging, withoutHanging)
	}
}

func TestControllerDoesNotBusyLoop(t *testing.T) {
	for _, behavior := range []string{"", "refuse", "rollback", "hang", "unresolved"} {
		t.Run(behavior, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t, numbered(3)...)
				w.clusters["kubeconfig/dns/c001"].behavior = behavior
				w.start(forwarding("landscape", zone))
				time.Sleep(time.Hour)
				w.mu.Lock()
				before := w.rounds
				w.mu.Unlock()
				time.Sleep(time.Hour)
				w.mu.Lock()
				defer w.mu.Unlock()
				const maxPerHour = 600
				if n := w.rounds - before; n > maxPerHour {
					t.Errorf("reconciled %d times in an hour", n)
				}
			})
		})
	}
}

func TestDriftIsRepairedWithinMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(3)...)
		w.start(forwarding("landscape", zone))
		time.Sleep(9 * time.Minute)
		w.takeActions() // forget the actions so far
		w.mu.Lock()
		w.clusters["kubeconfig/dns/c002"].rules = nil
		w.mu.Unlock()
		time.Sleep(61*time.Second + time.Minute + 5*time.Second) // a quick check, an Apply, and the controller's delays
		if diff := cmp.Diff([]string{"apply kubeconfig/dns/c002"}, w.takeActions()); diff != "" {
			t.Errorf("-want +got\n%s", diff)
		}
		w.wantStates("landscape", "c000=Ready c001=Ready c002=Ready")
		if got := w.configured(); got != 3 {
			t.Error(w.contents())
		}
	})
}
