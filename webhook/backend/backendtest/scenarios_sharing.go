package backendtest

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// cluster is a writer that shares names with other clusters.
type cluster struct {
	backend.Backend
	registry  ownership.Registry
	published *backend.RRset // nil while the cluster does not publish the name
}

// newClusters returns a cluster for each backend, each with its own owner ID.
func newClusters(backends ...backend.Backend) []*cluster {
	clusters := make([]*cluster, len(backends))
	for i, b := range backends {
		registry := ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: fmt.Sprint("cluster-", i)})
		clusters[i] = &cluster{Backend: b, registry: registry}
	}
	return clusters
}

// publish sets the cluster's RRset, or withdraws it if want is nil. It retries after a conflict, as external-dns does.
func (c *cluster) publish(t *testing.T, zone string, want *backend.RRset) (err error) {
	const attempts = 5
	for attempt := range attempts {
		time.Sleep(time.Duration(attempt) * 100 * time.Millisecond) // another cluster may be between two requests of its change
		err = c.publishOnce(t, zone, want)
		if err == nil || backend.KindOf(err) != backend.Conflict {
			break
		}
	}
	c.published = want
	return err
}

func (c *cluster) withdraw(t *testing.T, zone string) error { return c.publish(t, zone, nil) }

// publishOnce makes the changes that external-dns would request. The ownership record is created and deleted with the RRset.
func (c *cluster) publishOnce(t *testing.T, zone string, want *backend.RRset) error {
	listed, err := c.List(t.Context(), zone)
	if err != nil {
		return err
	}
	name := backend.Change{Old: c.published, New: want}.Key().Name
	ownershipRecord := backend.RRset{
		Key: backend.Key{Name: c.registry.TextName(name, "A"), Type: "TXT"}, TTL: c.Limits().Clamp(0),
		Values: []string{"heritage=external-dns,external-dns/owner=" + c.registry.Owner()},
	}
	changes := []backend.Change{{Old: c.published, New: want, Unit: name}}
	switch {
	case c.published == nil:
		changes = append(changes, backend.Change{New: &ownershipRecord, Unit: name})
	case want == nil:
		changes = append(changes, backend.Change{Old: &ownershipRecord, Unit: name})
	}
	sharing := map[string]share.Policy{name: {Share: true}}
	return share.ReadZone(zone, listed, c.registry, nil).Apply(t.Context(), slog.New(slog.DiscardHandler), c, changes, sharing)
}

// reportReadiness writes the changes that are due for a shared name if the cluster's pods are in this state.
func (c *cluster) reportReadiness(t *testing.T, zone, name string, state health.State) {
	t.Helper()
	sharing := map[string]share.Policy{name: {Share: true, Ready: func(time.Duration) health.State { return state }}}
	listed, err := c.List(t.Context(), zone)
	if err != nil {
		t.Fatal(err)
	}
	seen := share.ReadZone(zone, listed, c.registry, nil)
	monitor := &share.HeartbeatMonitor{Timeout: share.DefaultTimeout}
	changes := monitor.Due(seen, sharing, time.Now())
	if conflict, err := seen.Write(t.Context(), slog.New(slog.DiscardHandler), c, changes); conflict || err != nil {
		t.Fatalf("write: conflict %v, error %v", conflict, err)
	}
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

	clusters := newClusters(z.Backend, z.reopen(t), z.reopen(t))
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
			switch {
			case slices.Contains(publishers, i):
				address := fmt.Sprintf("192.0.2.%d", 10*round+i) // differs for each round and cluster
				set := z.rrset(t, a("www", address).seconds(3600))
				want.Values = append(want.Values, set.Values...)
				all.Go(func() error { return c.publish(t, z.Zone, &set) })
			case c.published != nil:
				all.Go(func() error { return c.withdraw(t, z.Zone) })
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
	clusters := newClusters(z.Backend, z.reopen(t))
	for i, c := range clusters {
		set := z.rrset(t, a("www", fmt.Sprintf("192.0.2.%d", i)).seconds(3600))
		if err := c.publish(t, z.Zone, &set); err != nil {
			t.Fatal(err)
		}
	}

	key := backend.Key{Name: name, Type: "A"}
	for _, step := range []struct {
		pods health.State // of the second cluster, whose address is 192.0.2.1
		want []string
	}{
		{health.Down, []string{"192.0.2.0"}},
		{health.Recovering, []string{"192.0.2.0"}},
		{health.Up, []string{"192.0.2.0", "192.0.2.1"}},
	} {
		clusters[1].reportReadiness(t, z.Zone, name, step.pods)
		if got := z.list(t)[key]; !slices.Equal(got.Values, step.want) {
			t.Errorf("the second cluster's pods are %v, and the name has %q, want %q", step.pods, got.Values, step.want)
		}
	}
}
