package backendtest

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/health"
	"github.com/spokedns/spokedns/webhook/internal/publishing/share"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// cluster is a writer that shares names with other clusters.
type cluster struct {
	backend.Backend
	registry  ownership.Registry
	published *backend.RRset
}

// publish sets the cluster's RRset, or withdraws it if want is nil. It retries after a conflict, as external-dns does.
func (c *cluster) publish(t *testing.T, zone string, want *backend.RRset) (err error) {
	const attempts = 5
	for range attempts {
		err = c.try(t, zone, want)
		if err == nil || backend.KindOf(err) != backend.Conflict {
			break
		}
	}
	c.published = want
	return err
}

func (c *cluster) try(t *testing.T, zone string, want *backend.RRset) error {
	listed, err := c.List(t.Context(), zone)
	if err != nil {
		return err
	}
	name := backend.Change{Old: c.published, New: want}.Key().Name
	text := backend.RRset{
		Key: backend.Key{Name: c.registry.TextName(name, "A"), Type: "TXT"}, TTL: c.Limits().Clamp(0),
		Values: []string{"heritage=external-dns,external-dns/owner=" + c.registry.Owner()},
	}
	changes := []backend.Change{{Old: c.published, New: want, Unit: name}}
	switch {
	case c.published == nil:
		changes = append(changes, backend.Change{New: &text, Unit: name})
	case want == nil:
		changes = append(changes, backend.Change{Old: &text, Unit: name})
	}
	sharing := map[string]share.Policy{name: {Share: true}}
	return share.ReadZone(zone, listed, c.registry, nil).Apply(t.Context(), slog.New(slog.DiscardHandler), c, changes, sharing)
}

// sharingScenarios test names that several clusters publish.
func sharingScenarios() []scenario {
	return []scenario{
		{"clusters that share a name keep each other's addresses", checkSharedAddressesAreKept},
		{"a cluster without ready pods withdraws its address", checkUnreadyClusterWithdraws},
	}
}

func checkSharedAddressesAreKept(t *testing.T, _ Harness, z *zone) {
	if why := z.limits.Unshared; why != "" {
		t.Logf("clusters cannot share names here: %s", why)
		return
	}

	var clusters []*cluster
	for i, b := range []backend.Backend{z.Backend, z.reopen(t), z.reopen(t)} {
		clusters = append(clusters, &cluster{
			Backend:  b,
			registry: ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: fmt.Sprint("cluster-", i)}),
		})
	}

	publishersByRound := [][]int{ // indexes of clusters
		{0, 1, 2}, // all join
		{0, 1, 2}, // all change their addresses
		{1, 2},    // the first leaves
		{0, 2},    // the first returns, and the second leaves
		{},        // all leave
	}
	for round, publishers := range publishersByRound {
		var all errgroup.Group
		want := backend.RRset{Key: backend.Key{Name: "www." + z.Zone, Type: "A"}, TTL: z.limits.Clamp(time.Hour)}
		for i, c := range clusters {
			var mine *backend.RRset
			if slices.Contains(publishers, i) {
				address := fmt.Sprintf("192.0.2.%d", 10*round+i) // differs for each round and cluster
				set := z.rrset(t, a("www", address).seconds(3600))
				mine = &set
				want.Values = append(want.Values, set.Values...)
			}
			if mine != nil || c.published != nil {
				all.Go(func() error { return c.publish(t, z.Zone, mine) })
			}
		}
		if err := all.Wait(); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}

		slices.Sort(want.Values)
		if got := z.list(t)[want.Key]; !slices.Equal(got.Values, want.Values) {
			t.Fatalf("round %d: the name has %q, want the addresses of all clusters: %q", round, got.Values, want.Values)
		}
		if z.Verify != nil {
			z.Verify(t, z.Zone, []backend.RRset{want})
		}
	}
	z.requireListed(t, "after the last cluster has left")
}

func checkUnreadyClusterWithdraws(t *testing.T, _ Harness, z *zone) {
	if why := z.limits.Unshared; why != "" {
		t.Logf("clusters cannot share names here: %s", why)
		return
	}
	name := "www." + z.Zone
	clusters := []*cluster{{Backend: z.Backend}, {Backend: z.reopen(t)}}
	for i, c := range clusters {
		c.registry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: fmt.Sprint("cluster-", i)})
		set := z.rrset(t, a("www", fmt.Sprintf("192.0.2.%d", i)).seconds(3600))
		if err := c.publish(t, z.Zone, &set); err != nil {
			t.Fatal(err)
		}
	}

	key := backend.Key{Name: name, Type: "A"}
	for _, now := range []struct {
		health.State
		want []string
	}{
		{health.Down, []string{"192.0.2.0"}},
		{health.Recovering, []string{"192.0.2.0"}},
		{health.Up, []string{"192.0.2.0", "192.0.2.1"}},
	} {
		state := now.State
		sharing := map[string]share.Policy{name: {Share: true, Ready: func(time.Duration) health.State { return state }}}
		listed, err := clusters[1].List(t.Context(), z.Zone)
		if err != nil {
			t.Fatal(err)
		}
		seen := share.ReadZone(z.Zone, listed, clusters[1].registry, nil)
		monitor := &share.HeartbeatMonitor{Timeout: share.DefaultTimeout}
		changes := monitor.Due(seen, sharing, time.Now())
		if conflict, err := seen.Write(t.Context(), slog.New(slog.DiscardHandler), clusters[1], changes); conflict || err != nil {
			t.Fatalf("write: conflict %v, error %v", conflict, err)
		}
		if got := z.list(t)[key]; !slices.Equal(got.Values, now.want) {
			t.Errorf("the second cluster's pods are %v, and the name has %q, want %q", state, got.Values, now.want)
		}
	}
}
