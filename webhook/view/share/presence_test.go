package share

import (
	"errors"
	"slices"
	"testing"
	"time"
)

// The other clusters all keep their records if one of them runs, and none does if all are gone. Otherwise the deletion waits. A cluster
// that is excluded from the answer may lack ready pods, or be gone: only its heartbeat shows which.
func TestOtherClustersAfterAClusterDeletesItsRecords(t *testing.T) {
	included := ClusterRecords{Cluster: "blue"}
	excluded := ClusterRecords{Cluster: "blue", Excluded: true}
	red := ClusterRecords{Cluster: "red", Excluded: true}
	for _, c := range []struct {
		name     string
		clusters []ClusterRecords
		presence map[string]Presence
		want     int // number of remaining clusters
		err      error
	}{
		{name: "no other cluster has the name", clusters: nil, presence: map[string]Presence{}, want: 0},
		{name: "heartbeats are not monitored", clusters: []ClusterRecords{excluded}, presence: nil, want: 1},
		{
			name:     "the other cluster is running",
			clusters: []ClusterRecords{included},
			presence: map[string]Presence{"blue": Running},
			want:     1,
		},
		{name: "it has no ready pods", clusters: []ClusterRecords{excluded}, presence: map[string]Presence{"blue": Running}, want: 1},
		{name: "the webhook has just started", clusters: []ClusterRecords{included}, presence: map[string]Presence{}, want: 1},
		{
			name:     "the webhook has just started, and it has no ready pods or is gone",
			clusters: []ClusterRecords{excluded},
			presence: map[string]Presence{},
			want:     0,
			err:      errUndecided,
		},
		{
			name:     "its heartbeat is late",
			clusters: []ClusterRecords{included},
			presence: map[string]Presence{"blue": Late},
			want:     0,
			err:      errUndecided,
		},
		{name: "it is gone", clusters: []ClusterRecords{excluded}, presence: map[string]Presence{"blue": Gone}, want: 0},
		{
			name:     "it is gone, and its records are not marked yet",
			clusters: []ClusterRecords{included},
			presence: map[string]Presence{"blue": Gone},
			want:     0,
		},
		{
			name:     "one is gone, one is running",
			clusters: []ClusterRecords{excluded, red},
			presence: map[string]Presence{"blue": Gone, "red": Running},
			want:     2,
		},
		{
			name:     "one is gone, one is late",
			clusters: []ClusterRecords{excluded, red},
			presence: map[string]Presence{"blue": Gone, "red": Late},
			want:     0,
			err:      errUndecided,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := new(Zone).WithPresence(c.presence).remaining(c.clusters)
			if len(got) != c.want || !errors.Is(err, c.err) {
				t.Errorf("got %d clusters and %v, want %d and %v", len(got), err, c.want, c.err)
			}
		})
	}
}

// A cluster stops, and the other one deletes its object: at once, or after a restart. The name is deleted completely as soon as it is
// certain that no running cluster has it. If the first cluster starts again, it publishes the name again.
func TestANameIsDeletedWithItsLastRunningCluster(t *testing.T) {
	const host = "www.example.org"
	for name, c := range map[string]struct {
		stopped time.Duration // before the object is deleted
		restart bool
	}{
		"long ago":     {stopped: time.Hour},
		"a moment ago": {stopped: 3 * time.Minute}, // less than DefaultTimeout
		"long ago, and the webhook has restarted": {stopped: time.Hour, restart: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newZone(t)
			addresses := []string{"203.0.113.1", "203.0.113.2"}
			for i, name := range []string{"blue", "green"} {
				w.clusters = append(w.clusters, &cluster{
					world: w, registry: registryOf(name), monitor: HeartbeatMonitor{Timeout: DefaultTimeout},
					wants: map[string]string{host: addresses[i]}, running: true,
				})
			}
			blue, green := w.clusters[0], w.clusters[1]
			answer := func() []string {
				if r := w.existing(host, "A"); r != nil {
					return r.Values
				}
				return nil
			}

			w.runFor(10 * time.Minute)
			blue.running = false
			w.runFor(c.stopped)
			if c.restart {
				green.monitor = HeartbeatMonitor{Timeout: DefaultTimeout}
				green.maintain()
			}

			green.wants[host] = "" // deletes the object
			for range 20 {
				w.runFor(time.Minute)
				if slices.Equal(answer(), []string{"203.0.113.1"}) {
					t.Fatalf("the answer has only the stopped cluster's address:\n%s", w)
				}
			}
			if left := w.listed(); len(left) > 0 {
				t.Errorf("left behind:\n%s", w)
			}

			blue.running = true
			w.runFor(time.Minute)
			if got := answer(); !slices.Equal(got, []string{"203.0.113.1"}) {
				t.Errorf("the answer is %q after blue has restarted, want its address", got)
			}
		})
	}
}

// During an outage, a cache still returns its last listing, in which the other cluster's heartbeat expires before this one's.
func TestAnOldCachedListingLeavesNoClusterOut(t *testing.T) {
	w := newZone(t)
	for _, name := range []string{"blue", "green"} {
		w.clusters = append(w.clusters, &cluster{
			world: w, registry: registryOf(name), monitor: HeartbeatMonitor{Timeout: DefaultTimeout, IsCached: true},
			wants: map[string]string{"www.example.org": "203.0.113.1"}, running: true,
		})
	}
	blue, green := w.clusters[0], w.clusters[1]

	w.runFor(10 * time.Minute)
	green.running = false
	w.runFor(2 * time.Minute)
	var noPolicies map[string]Policy
	for age := time.Duration(0); age < 2*DefaultTimeout; age += 5 * time.Second {
		blue.monitor.Due(w.zone(blue.registry), noPolicies, w.now.Add(age)) // updates Lost; the outage prevents the changes
		if lost := blue.monitor.Lost(); len(lost) > 0 {
			t.Fatalf("a listing that is %v old leaves out %v", age, lost)
		}
	}
}

// Green's heartbeat has expired in blue's cached listing, but may have been renewed since. So only a current listing makes green lost.
func TestACachedListingExcludesNoClusterThatHasReturned(t *testing.T) {
	for _, returns := range []bool{true, false} {
		w := newZone(t)
		for _, name := range []string{"blue", "green"} {
			w.clusters = append(w.clusters, &cluster{
				world: w, registry: registryOf(name), monitor: HeartbeatMonitor{Timeout: DefaultTimeout, IsCached: true},
				wants: map[string]string{"www.example.org": "203.0.113.1"}, running: true,
			})
		}
		blue, green := w.clusters[0], w.clusters[1]

		w.runFor(time.Minute)
		green.running = false
		w.runFor(DefaultTimeout - 30*time.Second) // blue's last check is at the end of the timeout, which began a minute before the stop
		cachedZone := w.zone(blue.registry)
		if returns {
			green.maintain()
		}

		blue.monitor.Due(cachedZone, blue.policies(), w.now) // only to update Lost
		if lost := blue.monitor.Lost(); len(lost) > 0 {
			t.Errorf("%q is lost by a listing from before its timeout", lost)
		}

		blue.maintain() // writes a heartbeat, which renews the cache
		blue.maintain() // decides with the current listing
		lost := blue.monitor.Lost()
		if returns && len(lost) > 0 {
			t.Errorf("green has returned, but lost are %q", lost)
		}
		if !returns && len(lost) == 0 {
			t.Error("green has not returned, but is not lost")
		}
	}
}
