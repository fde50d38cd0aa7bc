package landscape_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/e2e/fleet/landscape"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

// The clusters' names in the status of the DNSForwarding. West is the management cluster, which has the controller.
const (
	westID = "local"
	eastID = "kubeconfig/" + landscape.Platform + "/" + landscape.East
)

// The zones, all of which the central DNS answers.
const (
	westZone   = landscape.West + "." + landscape.Base
	eastZone   = landscape.East + "." + landscape.Base
	sharedZone = landscape.Shared
)

// fleet is a landscape in which a client in each cluster continuously queries that cluster's own names.
type fleet struct {
	*testing.T
	*landscape.Landscape
	clientProgram string // its path
	clients       map[string]*cluster.Lookups
}

// A fault in one cluster does not block changes to the other, and needs no manual restart. Lookups may fail only while CoreDNS itself is
// down.
func TestOneClusterIsBroken(t *testing.T) {
	f := newFleet(t)
	f.forwardZones(westZone)
	f.awaitReady(westID)
	f.awaitReady(eastID)

	f.Run("the management cluster is changed last even after a restart", func(t *testing.T) {
		f := f.forSubtest(t)
		f.Controller.Kill()
		f.must(f.RunController(t.Context()))
		f.forwardZones(westZone, eastZone)
		f.awaitInCorefile(landscape.East, eastZone)
		if strings.Contains(corefile(t, f.Landscape, landscape.West), eastZone) {
			t.Error("the management cluster was changed before the other one")
		}

		// CoreDNS is killed before it reloads, so it starts with the new Corefile. The client is stopped while CoreDNS is down.
		time.Sleep(5 * time.Second)
		f.stopAndCheckLookups(landscape.East)
		f.killCoreDNS(landscape.East)
		f.awaitRestartOfCoreDNS(landscape.East)
		awaitAddresses(t, f.Landscape, landscape.East, landscape.ClusterName, "10.96.0.1")
		f.startLookups(landscape.East)
		f.awaitReady(westID)
		f.awaitReady(eastID)
	})

	f.Run("a typo in a Corefile blocks only its cluster", func(t *testing.T) {
		f := f.forSubtest(t)
		valid := corefile(t, f.Landscape, landscape.East)
		f.setCorefile(landscape.East, strings.Replace(valid, "loadbalance", "loadbalanse", 1))
		f.forwardZones(westZone, eastZone, sharedZone)
		f.awaitReady(westID)

		wrong := corefile(t, f.Landscape, landscape.East)
		before, _, _ := strings.Cut(wrong, "loadbalanse")
		line := 1 + strings.Count(before, "\n")
		f.awaitState(eastID, v1alpha1.StateRefused, fmt.Sprintf("Corefile:%d", line))
		if strings.Contains(wrong, sharedZone) {
			t.Error("something was written into a Corefile that does not load")
		}

		// The command "plan" prints a diff for one more zone. It must keep the other zones, and say that the result is untested.
		plan, err := f.Plan(t.Context(), landscape.East, sharedZone)
		removesOtherZone := strings.Contains(plan, "\n-"+westZone)
		showsUntestedAddition := strings.Contains(plan, "not tested yet") && strings.Contains(plan, "+")
		if err != nil || !showsUntestedAddition || removesOtherZone {
			t.Errorf("the plan of one more zone removes others, or claims to be tested: %v\n%s", err, plan)
		}

		f.setCorefile(landscape.East, strings.Replace(wrong, "loadbalanse", "loadbalance", 1))
		f.awaitReady(eastID)
		f.awaitInCorefile(landscape.East, sharedZone)
	})

	f.stopAndCheckLookups(landscape.West)
	f.stopAndCheckLookups(landscape.East)
}

func newFleet(t *testing.T) *fleet {
	t.Helper()
	f := &fleet{T: t, Landscape: landscape.New(t.TempDir()), clients: map[string]*cluster.Lookups{}}
	t.Cleanup(f.Close)
	for _, step := range []func(context.Context) error{f.Build, f.StartClusters, f.StartCentral, f.StartController} {
		f.must(step(t.Context()))
	}
	var err error
	f.clientProgram, err = cluster.Program(t.Context(), t.TempDir(), "./fleet/rollout/lookups")
	f.must(err)
	for _, name := range landscape.Names() {
		f.startLookups(name)
	}
	return f
}

func (f *fleet) forSubtest(t *testing.T) *fleet {
	return &fleet{T: t, Landscape: f.Landscape, clientProgram: f.clientProgram, clients: f.clients}
}

func (f *fleet) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// forwardZones applies a DNSForwarding for these zones.
func (f *fleet) forwardZones(all ...string) {
	f.Helper()
	manifest := strings.Replace(f.Forwarding(), "zones: ["+landscape.Base+"]", "zones: ["+strings.Join(all, ", ")+"]", 1)
	_, err := f.Clusters[landscape.West].Kubectl(f.Context(), manifest, "apply", "--filename", "-")
	f.must(err)
}

// awaitReady waits until a cluster is ready with the current revision of the rules.
func (f *fleet) awaitReady(name string) {
	f.Helper()
	f.awaitStatus(name, "Ready with the current revision", func(got v1alpha1.ClusterStatus, currentRevision string) bool {
		return got.State == v1alpha1.StateReady && got.Revision == currentRevision
	})
}

// awaitState waits until a cluster has the state, and a condition with the message.
func (f *fleet) awaitState(name string, state v1alpha1.State, message string) {
	f.Helper()
	hasMessage := func(c metav1.Condition) bool { return strings.Contains(c.Message, message) }
	f.awaitStatus(name, fmt.Sprintf("%s with %q", state, message), func(got v1alpha1.ClusterStatus, _ string) bool {
		return got.State == state && slices.ContainsFunc(got.Conditions, hasMessage)
	})
}

// awaitStatus waits until a cluster's status matches. want describes that status for the error message.
func (f *fleet) awaitStatus(name, want string, matches func(got v1alpha1.ClusterStatus, currentRevision string) bool) {
	f.Helper()
	err := stack.Eventually(f.Context(), rolloutTimeout, func(ctx context.Context) error {
		out, err := f.Clusters[landscape.West].Kubectl(ctx, "", "get", "dnsforwarding", "landscape", "--output=json")
		if err != nil {
			return err
		}
		var current v1alpha1.DNSForwarding
		if err := json.Unmarshal([]byte(out), &current); err != nil {
			return err
		}

		at := slices.IndexFunc(current.Status.Clusters, func(c v1alpha1.ClusterStatus) bool { return c.Name == name })
		if at < 0 || current.Status.ObservedGeneration != current.Generation {
			return fmt.Errorf("the status does not include %s yet", name)
		}
		got := current.Status.Clusters[at]
		if !matches(got, current.Status.Revision) {
			return fmt.Errorf("%s is %s, want %s: %+v", name, got.State, want, got)
		}
		return nil
	})
	if err != nil {
		f.Fatalf("%v\n%s", err, f.Controller.LogTail(30))
	}
}

// awaitInCorefile waits until a cluster's Corefile has a text.
func (f *fleet) awaitInCorefile(name, text string) {
	f.Helper()
	f.must(stack.Eventually(f.Context(), rolloutTimeout, func(ctx context.Context) error {
		current, err := f.Corefile(ctx, name)
		if err == nil && !strings.Contains(current, text) {
			err = fmt.Errorf("the Corefile of %s has no %s:\n%s", name, text, current)
		}
		return err
	}))
}

// setCorefile writes a cluster's Corefile, as its owner does.
func (f *fleet) setCorefile(name, text string) {
	f.Helper()
	patch, err := json.Marshal(map[string]any{"data": map[string]string{"Corefile": text}})
	f.must(err)
	_, err = f.Clusters[name].Kubectl(f.Context(), "", "patch", "configmap", "coredns",
		"--namespace=kube-system", "--type=merge", "--patch="+string(patch))
	f.must(err)
}

// killCoreDNS ends every process of cluster DNS in the node at once; the kubelet starts them again.
func (f *fleet) killCoreDNS(name string) {
	f.Helper()
	out, err := f.Clusters[name].Exec(f.Context(), "ctr", "--namespace", "k8s.io", "tasks", "list")
	f.must(err)
	killed := 0
	for task := range strings.Lines(out) {
		pid := strings.Fields(task)[1] // the columns are TASK, PID and STATUS
		cmdline, err := f.Clusters[name].Exec(f.Context(), "cat", "/proc/"+pid+"/cmdline")
		if err == nil && strings.Contains(cmdline, "coredns") {
			_, err := f.Clusters[name].Exec(f.Context(), "kill", "-KILL", pid)
			f.must(err)
			killed++
		}
	}
	if killed == 0 {
		f.Fatalf("no CoreDNS runs in %s:\n%s", name, out)
	}
}

// awaitRestartOfCoreDNS waits until all replicas are ready again. One answer does not show that: a new process responds before
// kube-proxy has learned that its pod is not ready, and the Service then has no endpoints for a moment.
func (f *fleet) awaitRestartOfCoreDNS(name string) {
	f.Helper()
	f.must(stack.Eventually(f.Context(), rolloutTimeout, func(ctx context.Context) error {
		pods, err := f.Clusters[name].Kubectl(ctx, "", "get", "pods", "--namespace=kube-system", "--selector=k8s-app=kube-dns",
			`--output=jsonpath={range .items[*].status.containerStatuses[*]}ready={.ready} restarts={.restartCount};{end}`)
		restartIsPending := pods == "" || strings.Contains(pods, "ready=false") || strings.Contains(pods, "restarts=0")
		if err == nil && restartIsPending {
			err = fmt.Errorf("the pods of CoreDNS have %s", pods)
		}
		return err
	}))
	// kube-proxy may still have to apply the moment in which no replica was ready, so wait until 600 queries in a row succeed.
	f.must(stack.Eventually(f.Context(), waitTimeout, func(ctx context.Context) error {
		client, err := f.Clusters[name].AskNames(ctx, f.clientProgram, "-least=600")
		if err != nil {
			return err
		}
		tally, err := client.Stop()
		if err == nil && len(tally.Failed) > 0 {
			err = errors.New(tally.Failed[0])
		}
		return err
	}))
}

// startLookups queries a cluster's own names continuously, until stopAndCheckLookups is called.
func (f *fleet) startLookups(name string) {
	f.Helper()
	clients, err := f.Clusters[name].AskNames(context.WithoutCancel(f.Context()), f.clientProgram)
	f.must(err)
	f.clients[name] = clients
}

// stopAndCheckLookups stops the client, and fails the test if any lookup failed.
func (f *fleet) stopAndCheckLookups(name string) {
	f.Helper()
	tally, err := f.clients[name].Stop()
	f.must(err)
	f.Logf("%s: %d lookups, %d failed, slowest %s", name, tally.Asked, len(tally.Failed), tally.Worst.Round(time.Microsecond))
	if len(tally.Failed) > 0 {
		f.Errorf("in %s lookups failed: %v", name, tally.Failed)
	}
}
