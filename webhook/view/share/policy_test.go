package share

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/health"
)

// A cluster without ready pods excludes its records, unless it is alone. The lowest priority wins. If all clusters are excluded, the last
// one to fail takes a priority just below the others, so that it stays in the answer.
//
// The records of a cluster are written as "name:priority" or "name:priority:excluded". The first are those of this cluster,
// whose rules have priority 5. "new" means that this cluster has no records yet.
func TestExclusionAndPriorityOfAClustersRecords(t *testing.T) {
	for _, c := range []struct {
		name     string
		state    health.State // of this cluster's pods
		clusters string
		silent   []string // the clusters without a heartbeat
		want     string
	}{
		{name: "ready", state: health.Up, clusters: "own:5:excluded blue:5", want: "own:5"},
		{name: "ready, and the rules have another priority", state: health.Up, clusters: "own:7 blue:5", want: "own:5"},
		{name: "not ready, while another cluster is ready", state: health.Down, clusters: "own:5 blue:5", want: "own:5:excluded"},
		{name: "not ready, and alone", state: health.Down, clusters: "own:5", want: "own:5"},
		{name: "the last to fail", state: health.Down, clusters: "own:5 blue:5:excluded red:2:excluded", want: "own:1:excluded"},
		{
			name:  "the last to fail, with the lowest priority already",
			state: health.Down, clusters: "own:5 blue:9:excluded", want: "own:5:excluded",
		},
		{name: "the last to fail, later", state: health.Down, clusters: "own:1:excluded blue:5:excluded red:2:excluded", want: "own:1:excluded"},
		{
			name:  "the last to fail, after a restart",
			state: health.Unknown, clusters: "own:1:excluded blue:5:excluded red:2:excluded", want: "own:1:excluded",
		},
		{name: "the last to fail is ready again", state: health.Recovering, clusters: "own:1:excluded blue:5:excluded", want: "own:5"},
		{
			name:  "the last to fail, and another cluster is ready again",
			state: health.Down, clusters: "own:1:excluded blue:5", want: "own:5:excluded",
		},
		{name: "not the last to fail", state: health.Down, clusters: "own:5:excluded blue:4:excluded", want: "own:5:excluded"},
		{name: "not the last to fail, and ready again", state: health.Recovering, clusters: "own:5:excluded blue:4:excluded", want: "own:5"},
		{
			name:  "ready again, while another cluster is ready",
			state: health.Recovering, clusters: "own:5:excluded blue:4", want: "own:5:excluded",
		},
		{
			name:  "the last to fail runs a release that keeps its priority",
			state: health.Down, clusters: "own:5:excluded blue:5:excluded", want: "own:5:excluded",
		},
		{name: "not ready when it begins to share the name", state: health.Down, clusters: "new blue:5:excluded", want: "own:6:excluded"},
		{name: "not known when it begins to share the name", state: health.Unknown, clusters: "new blue:5", want: "own:5"},
		{
			name:  "the last to fail is gone",
			state: health.Down, clusters: "own:5:excluded blue:4:excluded", silent: []string{"blue"}, want: "own:3:excluded",
		},
		{
			name:     "the last to fail is gone, and another one has replaced it",
			state:    health.Down,
			clusters: "own:5:excluded blue:4:excluded red:3:excluded",
			silent:   []string{"blue"},
			want:     "own:5:excluded",
		},
		{
			name:     "the only included cluster is gone",
			state:    health.Down,
			clusters: "own:5:excluded blue:5 red:5:excluded",
			silent:   []string{"blue"},
			want:     "own:4:excluded",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := &Name{}
			own := ClusterRecords{Cluster: "own"}
			for text := range strings.FieldsSeq(c.clusters) {
				if text == "new" {
					continue
				}
				entry, excluded := strings.CutSuffix(text, ":excluded")
				cluster, number, _ := strings.Cut(entry, ":")
				priority, err := strconv.Atoi(number)
				if err != nil {
					t.Fatal(err)
				}
				p := ClusterRecords{Cluster: cluster, Priority: priority, Excluded: excluded}
				p.Records = []backend.RRset{set("www.example.org", "A", "203.0.113.1")}
				n.Clusters = append(n.Clusters, p)
				if cluster == "own" {
					own = p
				}
			}

			own = n.withExclusion(own, c.silent, Policy{Share: true, Priority: 5, Ready: func(time.Duration) health.State { return c.state }})
			got := own.Cluster + ":" + strconv.Itoa(own.Priority)
			if own.Excluded {
				got += ":excluded"
			}
			if got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

// The pods of three clusters fail one after the other. Those that fail within failureWindow (10 seconds) stay in the answer together.
// Otherwise, only the last one stays, which is red.
func TestClustersThatFailTogetherStay(t *testing.T) {
	for between, wantAddresses := range map[time.Duration]int{time.Second: 3, time.Minute: 1} {
		w := newZone(t)
		for i, name := range []string{"blue", "green", "red"} {
			c := &cluster{
				world: w, registry: registryOf(name), monitor: HeartbeatMonitor{Timeout: DefaultTimeout}, checksReadiness: true,
				wants: map[string]string{"www.example.org": "203.0.113." + strconv.Itoa(i+1)}, running: true,
			}
			c.restart(podsReady)
			w.clusters = append(w.clusters, c)
		}
		w.runFor(10 * time.Minute)

		for _, c := range w.clusters {
			c.pods.Record(podsNotReady, w.now)
			c.maintain()
			w.now = w.now.Add(between)
		}

		for range 3 {
			w.runFor(5 * time.Minute)
			r := w.existing("www.example.org", "A")
			if len(r.Values) != wantAddresses || r.Values[len(r.Values)-1] != "203.0.113.3" {
				t.Errorf("failures %v apart: the answer is %q, want %d addresses including red's", between, r.Values, wantAddresses)
			}
		}
	}
}

// Whatever the clusters keep, their marks stop changing, and the name has an answer.
func TestExclusionsSettle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n, policies := &Name{Host: sharedHost}, map[string]Policy{}
		for i := range rapid.IntRange(2, 3).Draw(t, "clusters") {
			c := ClusterRecords{Cluster: strconv.Itoa(i), Priority: rapid.IntRange(1, 2).Draw(t, "priority")}
			for _, typ := range rapid.SampledFrom([][]string{{"A"}, {"A", "MX"}}).Draw(t, "types") {
				c.Records = append(c.Records, set(sharedHost, typ, c.Cluster))
			}
			use := rapid.SampledFrom([]Use{Served, Unselected, Incomplete, Blocked, Leaving}).Draw(t, "use")
			n.Clusters, policies[c.Cluster] = append(n.Clusters, c), Policy{Share: use == Served, Priority: c.Priority, Use: use}
		}
		const rounds = 6
		for round := range rounds {
			for _, c := range n.Clusters {
				var changed bool
				n.Clusters, changed = n.updatedClusters(c.Cluster, nil, policies[c.Cluster])
				if changed && round == rounds-1 || len(computeAnswer(sharedHost, n.Clusters)) == 0 {
					t.Fatalf("in round %d, cluster %s writes %+v", round, c.Cluster, n.Clusters)
				}
			}
		}
	})
}
