package fleet

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/e2e/stack"
)

// landscapeFigures are the results for make bench. Requests are those of a minute without changes, and memory is the peak in bytes.
type landscapeFigures struct {
	AllJoin, OneMoreJoins                       time.Duration
	FailedSteps, StatusBytes                    int
	ClusterRequests, EtcdRequests, Cores        float64
	ControllerMemory, EtcdMemory, CoreDNSMemory int
}

// The first of every twenty clusters is broken. make bench sets the number of CLUSTERS, a file for the FIGURES, and INTERVALS=default.
// Otherwise, a second stands for each minute.
func TestClustersJoinWhileSomeAreBroken(t *testing.T) {
	count, minute, listingsPerMinute, flags := 61, time.Second, 1.0, []string{"--discover=1s", "--drift=1s", "--resync=30s"}
	if n, err := strconv.Atoi(os.Getenv("CLUSTERS")); err == nil {
		count = n
	}
	if os.Getenv("INTERVALS") == "default" {
		minute, listingsPerMinute, flags = time.Minute, 6, nil
	}
	f := newJoinedFleet(t, append(flags, "--log-format=json")...)
	for i := range count {
		problem := noFault
		if i%20 == 0 {
			problem = fault(i/20) % noFault
		}
		f.add(i, problem)
	}

	var got landscapeFigures
	got.AllJoin = f.timeToJoin(func() { apply(t, f.API, f.Forwarding()) })
	for i := range f.healthy {
		f.publishNames(i)
	}
	time.Sleep(2 * minute) // the first quick check after a change still reads everything
	f.measureIdle(&got, minute)
	got.OneMoreJoins = f.timeToJoin(func() { f.add(count, noFault) })
	for _, kind := range []string{"TXT", "A", "SRV", "MX"} {
		_, err := stack.Query(t.Context(), f.DNSAddress(), "openmcp.cluster", kind)
		f.Must(err)
	}

	var status v1alpha1.DNSForwardingStatus
	f.Eventually(func(context.Context) error {
		if status = forwardingOf(t, f.API, "landscape").Status; int(status.Summary.Ready) != len(f.healthy) {
			return fmt.Errorf("the status has %+v, want that %d clusters are ready", status.Summary, len(f.healthy))
		}
		return nil
	})
	got.StatusBytes, got.FailedSteps = len(toJSON(t, status)), f.countFailedSteps()
	got.ControllerMemory, got.EtcdMemory, got.CoreDNSMemory = peakMemory(t, f.Controller), peakMemory(t, f.Etcd), peakMemory(t, f.CoreDNS)
	t.Logf("%+v", got)
	if file := os.Getenv("FIGURES"); file != "" {
		text, err := json.Marshal(got)
		f.Must(err)
		f.Must(os.WriteFile(file, text, 0o600))
	}
	if got.FailedSteps > 0 {
		t.Errorf("%d steps have failed in healthy clusters", got.FailedSteps)
	}
	if got.ClusterRequests > 3 || got.EtcdRequests > 25*listingsPerMinute {
		t.Errorf("a cluster gets %.1f requests a minute, and etcd %.0f: want at most 3, and 25 for each listing",
			got.ClusterRequests, got.EtcdRequests)
	}
}

func (f *joinedFleet) timeToJoin(start func()) time.Duration {
	began := time.Now()
	start()
	f.awaitJoined()
	f.Logf("%d clusters have joined after %s", len(f.healthy), time.Since(began))
	return time.Since(began)
}

// publishNames writes twenty names with the credential of a cluster, and queries one.
func (f *joinedFleet) publishNames(i int) {
	var credential corev1.Secret
	f.Must(runtime.DefaultUnstructuredConverter.FromUnstructured(f.healthy[i].object(credentialPath).Object, &credential))
	var names []clientv3.Op
	for n := range 20 {
		value := fmt.Sprintf(`{"host": "10.1.0.4", "group": "app%d.c%03d.openmcp.cluster"}`, n, i)
		names = append(names, clientv3.OpPut(fmt.Sprintf("/skydns/cluster/openmcp/c%03d/app%d/$a", i, n), value))
	}
	f.Must(f.WithEtcd(f.Context(), credential.Data, func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Txn(ctx).Then(names...).Commit()
		return err
	}))
	f.AwaitAnswer(fmt.Sprintf("app7.c%03d", i), "10.1.0.4")
}

// measureIdle measures for the interval of the full checks.
func (f *joinedFleet) measureIdle(got *landscapeFigures, minute time.Duration) {
	totals := func() (requestsPerCluster, etcdRequests, cpuSeconds float64) {
		for _, m := range f.healthy {
			requestsPerCluster += float64(m.requests.Load()) / float64(len(f.healthy))
		}
		process, err := procfs.NewProc(f.Controller.PID())
		f.Must(err)
		stat, err := process.Stat()
		f.Must(err)
		return requestsPerCluster, f.scrape(f.EtcdMetricsURL).Sum("grpc_server_started_total"), stat.CPUTime()
	}
	began := time.Now()
	requestsBefore, etcdBefore, cpuBefore := totals()
	time.Sleep(30 * minute)
	requests, etcd, cpu := totals()
	minutes := float64(time.Since(began)) / float64(minute)
	got.ClusterRequests, got.EtcdRequests = (requests-requestsBefore)/minutes, (etcd-etcdBefore)/minutes
	got.Cores = (cpu - cpuBefore) / time.Since(began).Seconds()
}

// countFailedSteps returns the failures in healthy clusters that corednsconfig has logged.
func (f *joinedFleet) countFailedSteps() (count int) {
	text, err := os.ReadFile(f.Controller.Log)
	f.Must(err)
	for line := range strings.Lines(string(text)) {
		var entry struct{ Level, Cluster, State string }
		f.Must(json.Unmarshal([]byte(line), &entry))
		i, err := strconv.Atoi(strings.TrimPrefix(entry.Cluster, "kubeconfig/dns/c"))
		if err == nil && f.healthy[i] != nil && (entry.Level == "WARN" || entry.State == "Failed") {
			f.Log(line)
			count++
		}
	}
	return count
}
