package clusters_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/view/clusters"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
	"github.com/spokedns/spokedns/webhook/view/zonestest"
)

// cluster is one cluster that writes to a zone. It is its own clusters.Writer, write.Policies and clusters.Objects.
type cluster struct {
	zones    *zones.Lister
	policies map[string]share.Policy
	refusal  error  // the result of all writes, if it is not nil
	domain   string // if it is set, writes outside of it are denied
	writes   int
	warnings strings.Builder // the log
}

func newZone(t *testing.T) *memory.Backend {
	t.Helper()
	service, err := memory.New(memory.Config{Zones: []string{zonestest.Zone}})
	if err != nil {
		t.Fatal(err)
	}
	return service
}

// zoneWith returns a zone in which the owner "me" has hosts.
func zoneWith(t *testing.T, hosts ...string) *memory.Backend {
	t.Helper()
	zone := newZone(t)
	for _, host := range hosts {
		name := host + "." + zonestest.Zone
		zone.Put(zonestest.Zone, backend.RRset{Key: backend.Key{Name: name, Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1"}})
		zone.Put(zonestest.Zone, backend.RRset{
			Key: backend.Key{Name: "a-" + name, Type: "TXT"}, TTL: time.Minute, Values: []string{"heritage=external-dns,external-dns/owner=me"},
		})
	}
	return zone
}

func newCluster(t *testing.T, service backend.Backend) *cluster {
	t.Helper()
	return &cluster{zones: zonestest.NewLister(t, service, "me")}
}

func (c *cluster) WriteShared(
	ctx context.Context, at zones.ViewZone, changes []backend.Change, _ *zones.Snapshot,
) (write.SharedResult, error) {
	c.writes++
	if c.refusal != nil {
		return write.SharedRefused, c.refusal
	}
	if c.domain != "" && !backend.InZone(changes[0].Key().Name, c.domain) {
		return write.SharedDenied, errors.New("denied")
	}
	defer c.zones.Writing()()
	return write.SharedSent, at.View.Backend.Apply(ctx, at.Zone, changes)
}

func (c *cluster) SharePolicies(*zones.View) map[string]share.Policy { return c.policies }

func (c *cluster) AwaitsObjects() bool { return false }

func (c *cluster) UnwantedIn(context.Context, *zones.Content, *zones.Snapshot, bool) func(string, []backend.RRset) bool {
	return nil
}

func (c *cluster) heartbeats(id string) *clusters.Heartbeats {
	return &clusters.Heartbeats{
		Zones: c.zones, Writer: c, Memory: clusters.NewHeartbeatMemory(), Enabled: true, Owner: "me", Version: "1",
		Log:       slog.New(slog.NewTextHandler(&c.warnings, &slog.HandlerOptions{Level: slog.LevelWarn})),
		Cluster:   func(context.Context) (string, error) { return id, nil },
		IsRemoved: func() bool { return false },
	}
}

// run calls update, and then lists the zone.
func (c *cluster) run(t *testing.T, update func(context.Context) error) *zones.Content {
	t.Helper()
	updateErr := update(t.Context())
	snapshot, err := c.zones.Begin(t.Context())
	if err := errors.Join(updateErr, err); err != nil {
		t.Fatal(err)
	}
	return &snapshot.Contents[0]
}

func TestAHeartbeatExistsUntilTheClusterIsRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, zoneWith(t, "www"))
		h := c.heartbeats("one")
		c.run(t, h.Update)
		time.Sleep(2 * time.Minute)
		if c.run(t, h.Update); !h.Exist() || c.writes != 1 {
			t.Errorf("the heartbeat exists: %t, after %d writes", h.Exist(), c.writes)
		}
		h.IsRemoved = func() bool { return true }
		if c.run(t, h.Update); h.Exist() {
			t.Error("the heartbeat still exists")
		}
	})
}

func TestAHeartbeatNeedsNoPermissionBeyondTheNames(t *testing.T) {
	for name, c := range map[string]struct {
		hosts         []string
		allowed, want string // where the cluster may write, and where its heartbeat is
		writes        int
	}{
		"no names":       {nil, "example.org", "", 0},
		"the whole zone": {[]string{"shop.apps"}, "example.org", "example.org", 1},
		"a subdomain":    {[]string{"shop.apps"}, "apps.example.org", "apps.example.org", 2},
		"deeper names":   {[]string{"shop.eu.apps", "blog.apps"}, "apps.example.org", "apps.example.org", 2},
		"single names":   {[]string{"shop", "blog"}, "shop.example.org", "", 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				spoke := newCluster(t, zoneWith(t, c.hosts...))
				spoke.domain = c.allowed
				h := spoke.heartbeats("one")
				got := ""
				for range 10 {
					if own, exists := spoke.run(t, h.Update).Shared.OwnInstallation(); exists {
						got = strings.SplitN(own.Record().Name, ".", 3)[2]
					}
					time.Sleep(time.Minute)
				}
				if got != c.want || spoke.writes != c.writes || spoke.warnings.Len() > 0 {
					t.Errorf("the heartbeat is in %q after %d writes and the warnings %q, want %q after %d",
						got, spoke.writes, spoke.warnings.String(), c.want, c.writes)
				}
			})
		})
	}
}

func TestASecondClusterWithTheSameOwnerIDIsWarnedOnce(t *testing.T) {
	zone := zoneWith(t, "www")
	first := newCluster(t, zone)
	first.run(t, first.heartbeats("one").Update)

	second := newCluster(t, zone)
	h := second.heartbeats("two")
	second.run(t, h.Update)
	why := h.WhyOwnerIDIsInUse(t.Context(), second.run(t, h.Update), "")
	if !strings.Contains(why, "the same owner ID") || second.writes != 1 || strings.Count(second.warnings.String(), "level=WARN") != 1 {
		t.Errorf("got %q, %d writes, and the warnings %q", why, second.writes, second.warnings.String())
	}
	if all := h.Memory.Problems(); len(all) != 1 || all[0].Kind != problem.OwnerIDInUse {
		t.Errorf("got the problems %v", all)
	}
	ofFirst := first.heartbeats("one")
	snapshot := first.run(t, func(ctx context.Context) error { _, err := ofFirst.Zones.ListBeforeWrite(ctx); return err })
	if ofFirst.WhyOwnerIDIsInUse(t.Context(), snapshot, "") != "" || ofFirst.WhyCopyMayRun(t.Context(), ofFirst.Zones.Last()) == "" {
		t.Error("the first cluster must keep its heartbeat, and find that of the copy")
	}
}

func TestAFailedHeartbeatIsNotedUntilOneSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, zoneWith(t, "www"))
		c.refusal = errors.New("no permission")
		h := c.heartbeats("one")
		if c.run(t, h.Update); !strings.Contains(strings.Join(problem.Notes(h.Memory.Problems()), ""), "no permission") {
			t.Errorf("got the notes %q", problem.Notes(h.Memory.Problems()))
		}
		c.refusal = nil
		time.Sleep(2 * time.Minute)
		if c.run(t, h.Update); len(problem.Notes(h.Memory.Problems())) > 0 {
			t.Errorf("got the notes %q", problem.Notes(h.Memory.Problems()))
		}
	})
}

func TestARefusedUpdateOfSharedNamesPausesTheZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		zone := newZone(t)
		zone.Put(zonestest.Zone, backend.RRset{
			Key: backend.Key{Name: "www.example.org", Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1"},
		})
		zone.Put(zonestest.Zone, backend.RRset{
			Key: backend.Key{Name: "a-www.example.org", Type: "TXT"}, TTL: time.Minute,
			Values: []string{"heritage=external-dns,external-dns/owner=me"},
		})
		c := newCluster(t, zone)
		s := &clusters.SharedNames{Zones: c.zones, Writer: c, Policies: c, Monitors: share.NewHeartbeatMonitors(), Objects: c, Log: c.zones.Log}
		if c.run(t, s.Update); c.writes != 0 {
			t.Errorf("%d writes without a shared name", c.writes)
		}

		c.policies = map[string]share.Policy{"www.example.org": {Share: true}}
		c.refusal = errors.New("no permission")
		if err := s.Update(t.Context()); !errors.Is(err, c.refusal) {
			t.Errorf("got the error %v", err)
		}
		c.refusal = nil
		if c.run(t, s.Update); c.writes != 1 {
			t.Errorf("%d writes, want only the refused one", c.writes)
		}
		time.Sleep(time.Minute)
		if content := c.run(t, s.Update); content.Shared.Names["www.example.org"] == nil {
			t.Error("the name is not shared after the pause")
		}
	})
}
