package view_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
)

// listedOnDemand is a backend that only reads its zone after a write or a Refresh.
type listedOnDemand struct {
	backend.Backend
	listed []backend.RRset
}

func (b *listedOnDemand) List(context.Context, string) ([]backend.RRset, error) { return b.listed, nil }

func (b *listedOnDemand) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	defer func() { _ = b.Refresh(ctx, zone, nil) }()
	return b.Backend.Apply(ctx, zone, changes)
}

func (b *listedOnDemand) Refresh(ctx context.Context, zone string, _ []backend.Key) (err error) {
	b.listed, err = b.Backend.List(ctx, zone)
	return err
}

func (*listedOnDemand) UsesCache() bool { return true }

// green's cache lacks the last heartbeat of blue each time, so green's first attempt to write its own always has a conflict.
func TestAClusterWithACacheWritesEachHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		blue, green := &all[0], &all[1]
		cache := &listedOnDemand{Backend: blue.zones["public"]}
		green.zones = map[string]backend.Backend{"public": cache}
		green.setShare(t, &policy.Share{Mode: policy.ShareAll}) // configures green again, now with the cache
		for i := range all {
			all[i].setObjects([]object{all[i].ingress("www", "www.example.org", "203.0.113.1")})
			all[i].runCycle(t)
		}
		for range 3 {
			time.Sleep(80 * time.Second) // until the next heartbeat is due
			for i := range all {
				if err := all[i].webhook.UpdateSharedNames(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			var values []string
			for _, r := range cache.listed {
				values = append(values, r.Values...)
			}
			want := fmt.Sprintf(`"green","at":%q`, time.Now().UTC().Format(time.RFC3339))
			if !strings.Contains(fmt.Sprint(values), want) {
				t.Fatalf("the zone has %s, want %s", values, want)
			}
		}
	})
}
