package ipcontroller_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// The API server is down for a minute, and the address changes meanwhile. No replica exits, the leader steps down, /raw still shows the
// last address, and the change is written when the server is back.
func TestReplicasSurviveAnAPIServerOutage(t *testing.T) {
	t.Parallel()
	env := shared(t)
	own := stack.ForTest(t)
	ownCluster, err := startCluster(t.Context(), own)
	if err != nil {
		t.Fatal(err)
	}
	h := newHarnessIn(t, ownCluster, env.program, stack.SiteConfig{})
	replicas := []*stack.IPController{h.startReplica("a")}
	h.awaitPublished(first)
	replicas = append(replicas, h.startReplica("b"))
	h.awaitRaw(replicas[1], func(raw stack.Raw) bool { return raw.IPv4.IP == first.String() })
	before := h.state()
	noLeader := alerttest.Watch(t, "ipcontroller", "SpokednsWANLeaderAbsent", replicas[0].URL, replicas[1].URL)
	noLeader.Silent()

	h.api.Kill()
	died := time.Now()
	h.site.Set(second)
	h.awaitMetric(replicas[0], is(0), "spokedns_wan_ip_leader")
	t.Logf("the leader stopped to lead %.1f s after the API server died", time.Since(died).Seconds())
	noLeader.Fires()
	for time.Since(died) < time.Minute {
		for _, r := range replicas {
			raw, err := r.Raw(h.ctx)
			if err != nil || !raw.IPv4.Usable || raw.IPv4.IP != first.String() {
				t.Fatalf("%s shows %+v, %v", r.Name, raw, err)
			}
			select {
			case <-r.Done():
				t.Fatalf("%s has exited", r.Name)
			default:
			}
		}
		time.Sleep(500 * time.Millisecond)
	}
	h.awaitRaw(replicas[0], func(raw stack.Raw) bool { return raw.Problem != "" })

	h.must(h.api.Restart(h.ctx, own))
	back := time.Now()
	h.record() // the old watch has ended
	h.awaitPublished(second)
	t.Logf("the change was written %.1f s after the API server was back", time.Since(back).Seconds())
	after := h.state()
	if after.Epoch <= before.Epoch || after.Sequence <= before.Sequence {
		t.Errorf("epoch %d after %d, sequence %d after %d", after.Epoch, before.Epoch, after.Sequence, before.Sequence)
	}
	hasBothAddresses := len(after.History) == 2 && after.History[0].Addr == first && after.History[1].Addr == second
	if !hasBothAddresses {
		t.Errorf("history %+v", after.History)
	}
	for _, r := range replicas {
		h.awaitRaw(r, func(raw stack.Raw) bool {
			return raw.IPv4.Usable && raw.IPv4.IP == second.String() && raw.Problem == ""
		})
		select {
		case <-r.Done():
			t.Errorf("%s has exited", r.Name)
		default:
		}
	}
	h.checkOnlyPublished(wanip.IPv4, first, second)
}

func TestReplicaIsUnreadyUntilTheAPIServerIsUp(t *testing.T) {
	t.Parallel()
	env := shared(t)
	own := stack.ForTest(t)
	ownCluster, err := startCluster(t.Context(), own)
	if err != nil {
		t.Fatal(err)
	}
	h := newHarnessIn(t, ownCluster, env.program, stack.SiteConfig{})
	h.api.Kill()
	a := h.start(stack.IPControllerConfig{Name: "a", Args: fastArgs(), Unready: true})
	h.until("the replica reports the problem", func() error {
		if a.Ready(h.ctx) == nil {
			return errorText("the replica is ready without an API server")
		}
		raw, err := a.Raw(h.ctx)
		if err != nil {
			return err
		}
		if raw.IPv4.Usable || raw.Problem == "" {
			return fmt.Errorf("%+v", raw)
		}
		return nil
	})
	h.must(h.api.Restart(h.ctx, own))
	h.awaitPublished(first)
	h.must(stack.Eventually(h.ctx, waitTimeout, func(ctx context.Context) error { return a.Ready(ctx) }))
}
