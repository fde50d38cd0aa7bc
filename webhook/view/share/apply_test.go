package share

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// unreachable is a backend that fails before it applies any change.
type unreachable struct{ backend.Backend }

func (unreachable) Apply(_ context.Context, zone string, changes []backend.Change) error {
	return backend.Unreached("late: apply", zone, changes, errors.New("no time"))
}

// One error about many changes names each change that was not made, whether the name is shared or not.
func TestFailedChangesAreReported(t *testing.T) {
	w := newZone(t)
	var changes []backend.Change
	policies := map[string]Policy{"b.example.org": {Share: true}, "d.example.org": {Share: true}}
	for _, host := range []string{"a.example.org", "b.example.org", "c.example.org", "d.example.org"} {
		address := set(host, "A", "203.0.113.1")
		changes = append(changes, backend.Change{New: &address, Unit: host})
	}
	for range changes {
		changes = append(changes[1:], changes[0]) // each is the first once
		var reported []string
		err := w.zone(ownership.Registry{}).Apply(t.Context(), slog.New(slog.DiscardHandler), unreachable{w}, changes, policies)
		for _, e := range backend.Errors(err) {
			for _, key := range append([]backend.Key{e.Key}, e.Rest...) {
				reported = append(reported, key.Name)
			}
		}
		slices.Sort(reported)
		if want := []string{"a.example.org", "b.example.org", "c.example.org", "d.example.org"}; !slices.Equal(reported, want) {
			t.Errorf("reported as missing: %q, want %q", reported, want)
		}
	}
}

// If a later version has written the records of the only shared name, its answer and the heartbeats of its clusters are kept.
func TestRecordsOfALaterVersionAreKept(t *testing.T) {
	blueHeartbeat := encode(heartbeatHeader, heartbeat{"blue", "2027-01-15T07:59:00Z"}) // a minute before the time of newZone
	greenHeartbeat := encode(heartbeatHeader, heartbeat{"green", "2027-01-15T07:59:00Z"})
	w := newZone(t,
		set("www.example.org", "A", "203.0.113.1"), set("a-www.example.org", "TXT", "heritage=external-dns,external-dns/owner="+Owner),
		set("_shared.www.example.org", "TXT", "spokedns-share/2 blue and green"),
		set("_clusters.example.org", "TXT", blueHeartbeat, greenHeartbeat))
	before := w.String()

	blue := &cluster{
		world: w, registry: registryOf("blue"), monitor: HeartbeatMonitor{Timeout: DefaultTimeout},
		wants: map[string]string{"www.example.org": "203.0.113.9"}, running: true,
	}
	blue.run()
	if after := w.String(); after != before {
		t.Errorf("the zone was\n%s\nand is\n%s", before, after)
	}

	w.now = w.now.Add(time.Hour)
	blue.run()
	z := w.zone(blue.registry)
	isGreenKept := z.heartbeats.values["green"] == greenHeartbeat
	isBlueRenewed := z.heartbeats.values["blue"] != blueHeartbeat && z.heartbeats.values["blue"] != ""
	if !isGreenKept || !isBlueRenewed {
		t.Errorf("the heartbeats are %q", z.heartbeats.txt.Values)
	}
}

// A cluster with a longer timeout writes its heartbeats often enough for the others.
func TestClustersMayHaveDifferentTimeouts(t *testing.T) {
	w := newZone(t)
	owners := []string{"a", "b"}
	for i, timeout := range []time.Duration{DefaultTimeout, time.Hour} {
		w.clusters = append(w.clusters, &cluster{
			world: w, registry: registryOf(owners[i]), monitor: HeartbeatMonitor{Timeout: timeout},
			wants: map[string]string{"www.example.org": "203.0.113.1"}, running: true,
		})
	}

	const minutes = 120 // twice the longer timeout
	for range minutes {
		for _, c := range w.clusters {
			c.run()
			for _, p := range w.zone(ownership.Registry{}).Names["www.example.org"].Clusters {
				if p.Excluded {
					t.Fatalf("%s is excluded", p.Cluster)
				}
			}
		}
		w.now = w.now.Add(time.Minute)
	}
}

// cached is a backend that lists the zone as it was at the last Refresh.
type cached struct {
	*world
	last []backend.RRset
}

func (c *cached) List(context.Context, string) ([]backend.RRset, error) { return c.last, nil }

func (c *cached) Refresh(context.Context, string, []backend.Key) error {
	c.last = c.listed()
	return nil
}

func TestAConflictIsRetriedWithoutTheCache(t *testing.T) {
	const host = "www.example.org"
	w := newZone(t)
	green := registryOf("green")
	outdated := w.zone(green)
	blue := &cluster{
		world: w, registry: registryOf("blue"), monitor: HeartbeatMonitor{Timeout: DefaultTimeout},
		wants: map[string]string{host: "203.0.113.1"}, running: true,
	}
	blue.run()

	changes := []backend.Change{{New: new(set(host, "A", "203.0.113.2"))}, {New: new(set("a-"+host, "TXT", green.Text())), Unit: host}}
	err := outdated.Apply(t.Context(), slog.New(slog.DiscardHandler), &cached{world: w}, changes, map[string]Policy{host: {Share: true}})
	got := w.existing(host, "A").Values
	if err != nil || len(got) != 2 {
		t.Errorf("got %q and %v, want the addresses of both clusters", got, err)
	}
}

// UsesCache implements backend.Refresher.
func (*cached) UsesCache() bool { return true }

var _ backend.Refresher = (*cached)(nil)

func TestARetryOnlyReplacesTheRecordOfAJoiningCluster(t *testing.T) {
	const host, blueAddress, greenAddress, usersAddress = "www.example.org", "203.0.113.1", "203.0.113.2", "203.0.113.9"
	ownedBy := func(owner string) backend.RRset { return set("a-"+host, "TXT", registryOf(owner).Text()) }
	ofBlue := set(host, "A", blueAddress)
	txt, err := encodeClusters(host, []ClusterRecords{{Cluster: "blue", Records: []backend.RRset{ownedBy("blue"), ofBlue}}})
	if err != nil {
		t.Fatal(err)
	}
	type records = []backend.RRset
	for name, c := range map[string]struct {
		listed, existing records
		want             []string
	}{
		"blue has just created it": {nil, records{ofBlue}, []string{blueAddress, greenAddress}},
		"it existed before":        {records{ofBlue}, records{ofBlue}, []string{blueAddress}},
		"it has another value":     {nil, records{set(host, "A", blueAddress, usersAddress)}, []string{blueAddress, usersAddress}},
		"it has an owner":          {nil, records{ofBlue, ownedBy("blue")}, []string{blueAddress}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newZone(t, append(c.existing, *txt)...)
			changes := []backend.Change{{New: new(set(host, "A", greenAddress)), Unit: host}, {New: new(ownedBy("green")), Unit: host}}
			seen := ReadZone(zoneName, c.listed, registryOf("green"), nil)
			err := seen.Apply(t.Context(), slog.New(slog.DiscardHandler), w, changes, map[string]Policy{host: {Share: true}})
			if got := w.existing(host, "A").Values; !slices.Equal(got, c.want) || (err == nil) != slices.Contains(c.want, greenAddress) {
				t.Errorf("the name has %q (error %v), want %q", got, err, c.want)
			}
		})
	}
}
