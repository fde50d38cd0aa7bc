package view_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/policy"
)

// besideAFlakyView starts a cluster that shares www.example.org in two views. internal is the service of the first one. damage removes the
// address from both zones, so that the next update has to repair it.
func besideAFlakyView(t *testing.T) (blue *instance, internal *flaky, damage func()) {
	blue = &sharingClusters(t, "blue")[0]
	internalZone, err := memory.New(memory.Config{Zones: []string{"example.org"}})
	if err != nil {
		t.Fatal(err)
	}
	internal = &flaky{Backend: internalZone}
	blue.zones["internal"] = hangingWrites{internal}
	rules := []policy.Rule{{Action: policy.Keep, Share: &policy.Share{Mode: policy.ShareAll}}}
	s := one()
	s.views = []policy.View{
		{Name: "internal", Zones: []string{"example.org"}, Rules: rules},
		{Name: "public", Zones: []string{"example.org"}, Rules: rules},
	}
	blue.configure(t, s)
	blue.setObjects([]object{blue.ingress("www", "www.example.org", "203.0.113.1")})
	for range 3 {
		blue.runCycle(t)
	}
	time.Sleep(time.Minute)
	return blue, internal, func() {
		address := backend.Key{Name: "www.example.org", Type: "A"}
		internalZone.Remove("example.org", address)
		blue.zones["public"].(*memory.Backend).Remove("example.org", address)
	}
}

// While the internal zone fails, each update still repairs the address in the public zone.
func TestSharedNamesAreUpdatedBesideAZoneInTrouble(t *testing.T) {
	refused := errors.New("refused")
	for name, c := range map[string]struct {
		list, apply error
		failures    int // of three updates; a zone that refuses a write is paused
	}{
		"the listing is refused": {list: refused, failures: 3},
		"the write is refused":   {apply: refused, failures: 1},
		"the write hangs":        {apply: context.DeadlineExceeded, failures: 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			blue, internal, damage := besideAFlakyView(t)
			internal.set(c.list, c.apply)
			failures := 0
			for update := range 3 {
				damage()
				ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
				if blue.webhook.UpdateSharedNames(ctx) != nil {
					failures++
				}
				cancel()
				if got := blue.answers(t, "www.example.org"); got != "203.0.113.1" {
					t.Errorf("%s, update %d: the public answer is %q, want the cluster's address", name, update, got)
				}
			}
			if failures != c.failures {
				t.Errorf("%s: %d updates have failed, want %d", name, failures, c.failures)
			}
		})
	}
}

// A server that has lost a zone can refuse a write before a listing shows the cause. The refusal pauses writes to the zone. If a
// listing then fails and a later one succeeds, the zone is back, and the pause ends early.
func TestPauseEndsWhenTheZoneIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		blue, internal, damage := besideAFlakyView(t)
		refused := errors.New("refused")
		internal.failApply(refused)
		damage()
		if blue.webhook.UpdateSharedNames(t.Context()) == nil {
			t.Fatal("the update reports no error")
		}

		// The zone is lost, and returns. Writes are still refused, so that an error proves a new attempt.
		for _, listErr := range []error{refused, nil} {
			time.Sleep(time.Second)
			internal.set(listErr, refused)
			blue.rig.records(t)
		}
		if blue.webhook.UpdateSharedNames(t.Context()) == nil {
			t.Error("the write is not tried again")
		}
	})
}
