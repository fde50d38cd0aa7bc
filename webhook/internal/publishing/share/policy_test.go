package share

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/decision/health"
)

// The records of a cluster are written as its name, "-" if they are excluded, and their priority. The first are those of this cluster,
// whose rules have priority 5. "new" means that this cluster has no records yet.
func TestExclusionAndPriorityOfAClustersRecords(t *testing.T) {
	for _, c := range []struct {
		name     string
		state    health.State
		clusters string
		silent   []string
		want     string
	}{
		{"ready", health.Up, "own-5 blue5", nil, "own5"},
		{"ready, and the rules have another priority", health.Up, "own7 blue5", nil, "own5"},
		{"not ready, while another cluster is ready", health.Down, "own5 blue5", nil, "own-5"},
		{"not ready, and alone", health.Down, "own5", nil, "own5"},
		{"the last to fail", health.Down, "own5 blue-5 red-2", nil, "own-1"},
		{"the last to fail, with the lowest priority already", health.Down, "own5 blue-9", nil, "own-5"},
		{"the last to fail, later", health.Down, "own-1 blue-5 red-2", nil, "own-1"},
		{"the last to fail, after a restart", health.Unknown, "own-1 blue-5 red-2", nil, "own-1"},
		{"the last to fail is ready again", health.Recovering, "own-1 blue-5", nil, "own5"},
		{"the last to fail, and another cluster is ready again", health.Down, "own-1 blue5", nil, "own-5"},
		{"not the last to fail", health.Down, "own-5 blue-4", nil, "own-5"},
		{"not the last to fail, and ready again", health.Recovering, "own-5 blue-4", nil, "own5"},
		{"ready again, while another cluster is ready", health.Recovering, "own-5 blue4", nil, "own-5"},
		{"the last to fail runs a release that keeps its priority", health.Down, "own-5 blue-5", nil, "own-5"},
		{"not ready when it begins to share the name", health.Down, "new blue-5", nil, "own-6"},
		{"not known when it begins to share the name", health.Unknown, "new blue5", nil, "own5"},
		{"the last to fail is gone", health.Down, "own-5 blue-4", []string{"blue"}, "own-3"},
		{"the last to fail is gone, and another one has replaced it", health.Down, "own-5 blue-4 red-3", []string{"blue"}, "own-5"},
		{"the only included cluster is gone", health.Down, "own-5 blue5 red-5", []string{"blue"}, "own-4"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n, own := &Name{}, ClusterRecords{Cluster: "own"}
			for text := range strings.FieldsSeq(c.clusters) {
				if text == "new" {
					continue
				}
				cluster := strings.TrimRight(text, "-0123456789")
				rest, excluded := strings.CutPrefix(strings.TrimPrefix(text, cluster), "-")
				priority, err := strconv.Atoi(rest)
				if err != nil {
					t.Fatal(err)
				}
				p := ClusterRecords{Cluster: cluster, Priority: priority, Excluded: excluded}
				p.Records = []backend.RRset{set("www.example.org", "A", "203.0.113.1")}
				if n.Clusters = append(n.Clusters, p); cluster == "own" {
					own = p
				}
			}
			own = n.withExclusion(own, c.silent, Policy{Share: true, Priority: 5, Ready: func(time.Duration) health.State { return c.state }})
			got := own.Cluster
			if own.Excluded {
				got += "-"
			}
			if got += strconv.Itoa(own.Priority); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

// The pods of three clusters fail one after the other. Those that fail within failureWindow stay in the answer together.
func TestClustersThatFailTogetherStay(t *testing.T) {
	for between, want := range map[time.Duration]int{time.Second: 3, time.Minute: 1} {
		w := newZone(t)
		for i, name := range []string{"blue", "green", "red"} {
			c := &cluster{
				world: w, registry: registryOf(name), monitor: HeartbeatMonitor{Timeout: DefaultTimeout}, checksReadiness: true,
				wants: map[string]string{"www.example.org": "203.0.113." + strconv.Itoa(i+1)}, running: true,
			}
			c.restart(true)
			w.clusters = append(w.clusters, c)
		}
		w.runFor(10 * time.Minute)
		for _, c := range w.clusters {
			c.pods.Record(false, w.now)
			c.maintain()
			w.now = w.now.Add(between)
		}
		for range 3 {
			w.runFor(5 * time.Minute)
			r := w.existing("www.example.org", "A")
			if len(r.Values) != want || r.Values[len(r.Values)-1] != "203.0.113.3" {
				t.Errorf("failures %v apart: the answer is %q, want %d addresses including red's", between, r.Values, want)
			}
		}
	}
}
