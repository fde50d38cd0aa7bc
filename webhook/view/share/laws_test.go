package share

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/policy/health"
)

const zoneName = "example.org"

// world is a zone and the clusters that write it.
type world struct {
	*memory.Backend
	now          time.Time
	clusters     []*cluster
	beforeWrite  func() // runs once before the next write, to simulate a faster cluster
	loseResponse bool   // the next write is applied, but returns an error
}

// Apply implements backend.Backend. It panics if the write breaks an invariant of shared names.
func (w *world) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if hook := w.beforeWrite; hook != nil {
		w.beforeWrite = nil
		hook()
	}
	before := w.listed()
	err := w.Backend.Apply(ctx, zone, changes)
	w.checkNoGap(before)
	w.checkExcludedStayExcluded(before)
	if w.loseResponse {
		w.loseResponse = false
		return errors.New("the connection was closed")
	}
	return err
}

// cluster is an external-dns that requests an address for each of its hosts, and its webhook.
type cluster struct {
	*world
	registry ownership.Registry
	monitor  HeartbeatMonitor
	skew     time.Duration // how far its clock is ahead
	running  bool
	ranAt    time.Time         // when its external-dns and webhook ran last
	wants    map[string]string // address by host; "": none
	priority int
	unshared bool // its rules do not share names

	checksReadiness bool           // its rules have ready: true
	pods            health.Tracker // as its webhook has seen them
	started         time.Time      // when the webhook started
}

// The states of a cluster's pods.
const podsReady, podsNotReady = true, false

// cacheTime is how long resolvers cache the answers of these tests.
const cacheTime = time.Minute

// GoString returns the owner ID for messages of rapid.
func (c *cluster) GoString() string { return c.registry.Owner() }

// restart simulates a restart of the webhook, which then sees the pods for the first time.
func (c *cluster) restart(ready bool) {
	c.pods, c.started = health.Tracker{}, c.now
	c.pods.Record(ready, c.now)
}

// ready reports whether the cluster has ready pods behind its hosts.
func (c *cluster) ready() bool {
	var startedLongAgo time.Time
	return !c.checksReadiness || c.pods.State(c.now, startedLongAgo, cacheTime) != health.Down
}

// registryOf returns the registry of an external-dns with this owner ID.
func registryOf(owner string) ownership.Registry {
	return ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: owner})
}

// observerRegistry returns the registry for reading the zone from outside, as none of the clusters.
func observerRegistry() ownership.Registry { return ownership.Registry{} }

// zone returns the zone as the cluster with this registry sees it.
func (w *world) zone(registry ownership.Registry) *Zone {
	return ReadZone(zoneName, w.listed(), registry, nil)
}

// existing returns an existing record, or nil.
func (w *world) existing(host, typ string) *backend.RRset {
	return w.zone(observerRegistry()).existing(backend.Key{Name: host, Type: typ})
}

func (w *world) listed() []backend.RRset {
	listed, err := w.List(context.Background(), zoneName)
	if err != nil {
		panic(err)
	}
	return listed
}

// checkNoGap checks that a write removes no records of a cluster that still shares the name unchanged.
func (w *world) checkNoGap(listedBefore []backend.RRset) {
	zoneBefore := ReadZone(zoneName, listedBefore, observerRegistry(), nil)
	zoneAfter := w.zone(observerRegistry())
	same := func(a, b backend.RRset) bool { return a.Same(&b) }
	for host, before := range zoneBefore.Names {
		after := zoneAfter.Names[host]
		if after == nil {
			continue // no longer shared, which is checked at the end
		}
		for _, p := range before.Clusters {
			stays := slices.ContainsFunc(after.Clusters, func(o ClusterRecords) bool {
				return o.Cluster == p.Cluster && o.Excluded == p.Excluded && slices.EqualFunc(o.Records, p.Records, same)
			})
			if stays && after.InAnswer(p.Cluster) && !hasAddressesOf(zoneAfter, p) {
				panic(fmt.Sprintf("%s: the records of %s are missing from the answer after a write: %v", host, p.Cluster, w.listed()))
			}
		}
	}
}

// checkExcludedStayExcluded checks that the records of a cluster without ready pods, or without a running webhook, do not return
// to the answer while another cluster in the answer has a running webhook and keeps its records.
func (w *world) checkExcludedStayExcluded(listedBefore []backend.RRset) {
	zoneBefore := ReadZone(zoneName, listedBefore, observerRegistry(), nil)
	zoneAfter := w.zone(observerRegistry())
	for host, before := range zoneBefore.Names {
		after := zoneAfter.Names[host]
		if after == nil || !before.hasDistinctAddresses() || !after.hasDistinctAddresses() {
			continue
		}
		if !slices.ContainsFunc(w.clusters, func(c *cluster) bool { return c.keepsAnswering(before, after) }) {
			continue
		}
		for _, c := range w.clusters {
			owner := c.registry.Owner()
			hasReturned := before.recordsOf(owner).Excluded && !c.isInAnswer(before) && c.isInAnswer(after)
			_, hasJustFailed := c.monitor.failedHosts[host] // clusters that fail together may all be in the answer
			if !hasReturned || hasJustFailed {
				continue
			}
			if !c.running || !c.ready() {
				panic(fmt.Sprintf("%s: %s has no ready pods, but is in the answer again. The clusters' records were\n%s\nand are\n%s",
					host, owner, strings.Join(before.txt.Values, "\n"), strings.Join(after.txt.Values, "\n")))
			}
		}
	}
}

func (c *cluster) isInAnswer(n *Name) bool {
	owner := c.registry.Owner()
	return n.hasRecordsOf(owner) && n.InAnswer(owner)
}

// keepsAnswering reports whether the cluster is active, was in the answer before a write, and still shares the name after it.
func (c *cluster) keepsAnswering(before, after *Name) bool {
	isActive := c.running && c.now.Sub(c.ranAt) < DefaultTimeout/2 // far from the timeout of its heartbeat
	return isActive && !c.unshared && c.isInAnswer(before) && after.hasRecordsOf(c.registry.Owner())
}

// hasDistinctAddresses reports whether all clusters have different addresses for the name. Only then does the answer show which of them
// are in use.
func (n *Name) hasDistinctAddresses() bool {
	seen := map[string]bool{}
	for _, p := range n.Clusters {
		if i := find(p.Records, backend.Key{Name: n.Host, Type: "A"}); i >= 0 {
			seen[p.Records[i].Values[0]] = true
		}
	}
	return len(seen) == len(n.Clusters)
}

// hasAddressesOf reports whether the addresses of a cluster exist in the zone.
func hasAddressesOf(z *Zone, p ClusterRecords) bool {
	for _, r := range p.Records {
		if r.Type != "A" {
			continue
		}
		existing := z.existing(r.Key)
		if existing == nil || slices.ContainsFunc(r.Values, func(v string) bool { return !slices.Contains(existing.Values, v) }) {
			return false
		}
	}
	return true
}

func (c *cluster) policies() map[string]Policy {
	policies := map[string]Policy{}
	for host, address := range c.wants {
		if address != "" {
			policy := Policy{Share: !c.unshared, Priority: c.priority}
			if c.checksReadiness {
				policy.Ready = func(ttl time.Duration) health.State { return c.pods.State(c.now, c.started, ttl) }
			}
			policies[host] = policy
		}
	}
	return policies
}

// synchronize does what external-dns does in one synchronization.
func (c *cluster) synchronize() (changes int) {
	z := c.zone(c.registry)
	var todo []backend.Change
	for host, address := range c.wants {
		todo = append(todo, c.planHost(z, host, address)...)
	}
	if len(todo) > 0 {
		// A failed change is planned again in the next synchronization.
		_ = z.WithPresence(c.monitor.Presence()).Apply(context.Background(), slog.New(slog.DiscardHandler), c, todo, c.policies())
	}
	return len(todo)
}

// planHost returns the changes with which external-dns gives a host an address, or deletes its record if address is "".
func (c *cluster) planHost(z *Zone, host, address string) []backend.Change {
	existing := map[backend.Key]*backend.RRset{}
	for i := range z.Own {
		existing[z.Own[i].Key] = &z.Own[i]
	}
	record := set(host, "A", address)
	ownerTXT := set(c.registry.TextName(host, "A"), "TXT", "heritage=external-dns,external-dns/owner="+c.registry.Owner())
	oldRecord, oldOwnerTXT := existing[record.Key], existing[ownerTXT.Key]
	isOwned := oldOwnerTXT != nil && ownership.OwnerOf("TXT", oldOwnerTXT.Values) == c.registry.Owner()

	switch {
	case address == "":
		if isOwned {
			return []backend.Change{{Old: oldRecord, Unit: host}, {Old: oldOwnerTXT, Unit: host}}
		}
	case oldRecord == nil:
		if webhookAllows := z.CanPublish(host, c.policies()[host]) == nil; webhookAllows {
			return []backend.Change{{New: &record, Unit: host}, {New: &ownerTXT, Unit: host}}
		}
	case isOwned && oldRecord.Values[0] != address:
		return []backend.Change{{Old: oldRecord, New: &record, Unit: host}}
	}
	return nil
}

// maintain makes the changes that the webhook makes on its own, such as its heartbeat.
func (c *cluster) maintain() {
	const attempts = 2
	for range attempts { // again if another cluster was faster
		z := c.zone(c.registry)
		due := c.monitor.Due(z, c.policies(), c.now.Add(c.skew))
		if overtaken, _ := z.Write(context.Background(), slog.New(slog.DiscardHandler), c, due); !overtaken {
			return
		}
	}
}

// run synchronizes and maintains once, if the cluster is running.
func (c *cluster) run() {
	if c.running {
		c.ranAt = c.now
		c.synchronize()
		c.maintain()
	}
}

// newWorld returns random clusters, and a zone with two records that none of them owns.
func newWorld(t *rapid.T) *world {
	b, err := memory.New(memory.Config{Zones: []string{zoneName}})
	if err != nil {
		t.Fatal(err)
	}
	w := &world{Backend: b, now: time.Unix(1_800_000_000, 0)}
	b.Put(zoneName, backend.RRset{Key: backend.Key{Name: "theirs.example.org", Type: "A"}, TTL: time.Hour, Values: []string{"198.51.100.7"}})
	b.Put(zoneName, backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "TXT"}, TTL: time.Hour, Values: []string{"by hand"}})
	for i := range rapid.IntRange(2, 5).Draw(t, "clusters") {
		w.clusters = append(w.clusters, &cluster{
			world: w, running: true, wants: map[string]string{}, monitor: HeartbeatMonitor{Timeout: DefaultTimeout},
			registry:        registryOf(fmt.Sprintf("c%d", i)),
			skew:            time.Duration(rapid.IntRange(-9, 9).Draw(t, "skew")) * time.Minute,
			priority:        rapid.IntRange(0, 1).Draw(t, "priority"),
			checksReadiness: rapid.Bool().Draw(t, "ready"),
		})
		w.clusters[i].restart(podsReady)
	}
	return w
}

// runFor advances the clock by d and runs the clusters every 30 seconds.
func (w *world) runFor(d time.Duration) {
	for end := w.now.Add(d); w.now.Before(end); w.now = w.now.Add(30 * time.Second) {
		for _, c := range w.clusters {
			c.run()
		}
	}
}

// After any concurrent changes and failures, the zone finally answers what the running clusters request.
func TestSharedNamesConvergeToTheAddressesOfRunningClusters(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t)
		hosts := []string{"www.example.org", "*.apps.example.org"}
		t.Repeat(map[string]func(*rapid.T){
			"want": func(t *rapid.T) {
				c := rapid.SampledFrom(w.clusters).Draw(t, "cluster")
				addresses := []string{"", "203.0.113.1", "203.0.113.2", "203.0.113.3"}
				c.wants[rapid.SampledFrom(hosts).Draw(t, "host")] = rapid.SampledFrom(addresses).Draw(t, "address")
			},
			"stop or start": func(t *rapid.T) {
				c := rapid.SampledFrom(w.clusters).Draw(t, "cluster")
				c.running = !c.running
			},
			"share or not": func(t *rapid.T) {
				c := rapid.SampledFrom(w.clusters).Draw(t, "cluster")
				c.unshared = !c.unshared
			},
			"pods fail or recover": func(t *rapid.T) {
				c := rapid.SampledFrom(w.clusters).Draw(t, "cluster")
				c.pods.Record(!c.ready(), c.now)
			},
			"restart": func(t *rapid.T) {
				c := rapid.SampledFrom(w.clusters).Draw(t, "cluster")
				c.restart(c.ready())
			},
			"run once": func(t *rapid.T) { rapid.SampledFrom(w.clusters).Draw(t, "cluster").run() },
			"race": func(t *rapid.T) {
				other := rapid.SampledFrom(w.clusters).Draw(t, "other")
				w.beforeWrite = other.run
				rapid.SampledFrom(w.clusters).Draw(t, "cluster").run()
			},
			"lose a reply": func(t *rapid.T) {
				w.loseResponse = true
				rapid.SampledFrom(w.clusters).Draw(t, "cluster").run()
			},
			"time": func(t *rapid.T) { w.runFor(time.Duration(rapid.IntRange(1, 20).Draw(t, "minutes")) * time.Minute) },
		})

		// The disturbances end, and the clusters get time to converge.
		w.beforeWrite, w.loseResponse = nil, false
		for _, c := range w.clusters {
			c.unshared = false
		}
		w.runFor(30 * time.Minute) // longer than the delay after which ready pods are used again

		for _, host := range hosts {
			w.check(t, host)
		}
		for _, c := range w.clusters {
			if !c.running {
				continue
			}
			if n := c.synchronize(); n > 0 {
				t.Errorf("%s: a second run plans %d changes", c.registry.Owner(), n)
			}
		}
		for _, foreign := range []backend.Key{{Name: "theirs.example.org", Type: "A"}, {Name: "www.example.org", Type: "TXT"}} {
			if w.zone(observerRegistry()).existing(foreign) == nil {
				t.Errorf("%s was deleted, although no cluster owns it", foreign)
			}
		}
	})
}

// check compares the answer with the addresses that clusters with ready pods request at the lowest priority. If no cluster has ready pods,
// the answer is that of one cluster, or of those that failed together. If a stopped cluster owns the name without sharing it,
// any answer passes.
func (w *world) check(t *rapid.T, host string) {
	for _, c := range w.clusters {
		z := w.zone(c.registry)
		isStoppedSoleOwner := !c.running && z.Names[host] == nil && len(z.unshared(host)) > 0
		if isStoppedSoleOwner {
			return
		}
	}

	want, unready := w.addressesOfRunningClusters(host)
	hasStoppedCluster := slices.ContainsFunc(w.clusters, func(c *cluster) bool { return !c.running })
	var got []string
	if r := w.existing(host, "A"); r != nil {
		got = r.Values
	}

	if len(want) == 0 && len(unready) > 0 {
		if len(got) == 0 || slices.ContainsFunc(got, func(a string) bool { return !slices.Contains(unready, a) }) {
			t.Errorf("%s answers %v, want those of running clusters: %v; the zone:\n%s", host, got, unready, w)
		}
		return
	}
	if len(want) == 0 && hasStoppedCluster {
		return // the records of the last cluster may be kept
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s answers %v, want %v; the zone:\n%s", host, got, want, w)
	}
}

// addressesOfRunningClusters returns the addresses that clusters with ready pods request at the lowest priority, and those of clusters
// without ready pods.
func (w *world) addressesOfRunningClusters(host string) (preferred, unready []string) {
	lowest := math.MaxInt
	for _, c := range w.clusters {
		address := c.wants[host]
		if !c.running || address == "" {
			continue
		}
		switch {
		case !c.ready():
			unready = append(unready, address)
		case c.priority < lowest:
			lowest = c.priority
			preferred = []string{address}
		case c.priority == lowest:
			preferred = append(preferred, address)
		}
	}
	slices.Sort(preferred)
	return slices.Compact(preferred), unready
}

// String returns the records of the zone, for messages.
func (w *world) String() string {
	var b strings.Builder
	for _, r := range w.listed() {
		fmt.Fprintln(&b, r.Key, r.Values)
	}
	return b.String()
}
