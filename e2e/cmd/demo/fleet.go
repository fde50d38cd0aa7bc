package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/fleet/landscape"
	"github.com/spokedns/spokedns/e2e/stack"
)

// rolloutTimeout is how long the roll-out to both clusters may take: the stock reload interval of CoreDNS, twice.
const rolloutTimeout = 5 * time.Minute

// fleet is a landscape of two clusters that are configured to resolve each other's names.
type fleet struct{ *landscape.Landscape }

// twoClusters is the scene of a landscape.
func twoClusters(dir string) (string, scene) {
	return "two clusters that resolve each other's names", &fleet{landscape.New(dir)}
}

func (f *fleet) exited() <-chan error { return nil }

func (f *fleet) start(ctx context.Context, out *screen) error {
	publish := func(name string) func(context.Context) error {
		return func(ctx context.Context) error { return f.Publish(ctx, name) }
	}
	return out.steps(ctx, []step{
		{"build the webhook and corednsconfig from this checkout", f.Build},
		{"two Kubernetes clusters with running pods, west and east", f.StartClusters},
		{"the central DNS: etcd with a user for each cluster, CoreDNS", f.StartCentral},
		{"west: external-dns and our webhook, for names below " + landscape.Zone(landscape.West), publish(landscape.West)},
		{"east: the same, below " + landscape.Zone(landscape.East), publish(landscape.East)},
		{"a LoadBalancer Service in each cluster, and one name that both have", f.expose},
	})
}

// names returns the hosts with the addresses of their Services.
func (f *fleet) names() map[string]string {
	return map[string]string{
		"shop." + landscape.Zone(landscape.West): "10.20.0.10",
		"bank." + landscape.Zone(landscape.East): "10.30.0.10",
		sharedName:                               "10.20.0.11 10.30.0.11",
	}
}

func (f *fleet) expose(ctx context.Context) error {
	if err := f.Expose(ctx, landscape.West, "shop", "10.20.0.10"); err != nil {
		return err
	}
	if err := f.Expose(ctx, landscape.East, "bank", "10.30.0.10"); err != nil {
		return err
	}
	for name, address := range map[string]string{landscape.West: "10.20.0.11", landscape.East: "10.30.0.11"} {
		if err := f.Deploy(ctx, name, "www"); err != nil {
			return err
		}
		if err := f.ExposeAs(ctx, name, "www", sharedName, address); err != nil {
			return err
		}
	}
	return nil
}

// sharedName is published by both clusters.
const sharedName = "www." + landscape.Shared

// clusterQuery is a query to a cluster's own DNS.
type clusterQuery struct{ cluster, host string }

func (f *fleet) queries() []clusterQuery {
	return []clusterQuery{
		{landscape.West, "shop." + landscape.Zone(landscape.West)},
		{landscape.East, "shop." + landscape.Zone(landscape.West)},
		{landscape.West, "bank." + landscape.Zone(landscape.East)},
		{landscape.East, "bank." + landscape.Zone(landscape.East)},
		{landscape.West, sharedName},
		{landscape.East, sharedName},
		{landscape.West, landscape.ClusterName},
		{landscape.East, landscape.ClusterName},
	}
}

func (f *fleet) query(ctx context.Context) (map[clusterQuery]string, error) {
	got := map[clusterQuery]string{}
	for _, q := range f.queries() {
		answer, err := f.Resolve(ctx, q.cluster, q.host)
		if err != nil {
			return nil, err
		}
		got[q] = strings.Join(slices.Sorted(slices.Values(answer)), " ")
	}
	return got, nil
}

// play rolls the forwarding rules out and removes them again.
func (f *fleet) play(ctx context.Context, out *screen) (bool, error) {
	before, err := f.query(ctx)
	if err != nil {
		return false, err
	}
	originalFiles, err := f.corefiles(ctx)
	if err != nil {
		return false, err
	}

	err = out.steps(ctx, []step{
		{"corednsconfig: manages west, and east through a kubeconfig Secret", f.StartController},
		{"a DNSForwarding: tested in a pod, then loaded by every replica", f.rollOut},
	})
	if err != nil {
		return false, err
	}
	after, err := f.query(ctx)
	if err != nil {
		return false, err
	}

	err = out.steps(ctx, []step{
		{sharedName + " without a pod in west: answered with east alone", f.scaled(0, "10.30.0.11")},
		{"west has a pod again: answered with both after the TTL", f.scaled(1, "10.20.0.11", "10.30.0.11")},
		{"the DNSForwarding is deleted again", func(ctx context.Context) error { return f.Delete(ctx, rolloutTimeout) }},
	})
	if err != nil {
		return false, err
	}
	finalFiles, err := f.corefiles(ctx)
	if err != nil {
		return false, err
	}
	correct := f.show(out, before, after, slices.Equal(originalFiles, finalFiles))
	return correct, f.Apply(ctx) // again, for the user's own experiments
}

// scaled returns a step that scales west's pods for the shared name, and waits for the wanted answer in east.
func (f *fleet) scaled(pods int, want ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := f.Scale(ctx, landscape.West, "www", pods); err != nil {
			return err
		}
		return stack.Eventually(ctx, time.Minute, func(ctx context.Context) error {
			const queries = 10 // to reach all replicas, each of which has its own cache
			for range queries {
				got, err := f.Resolve(ctx, landscape.East, sharedName)
				slices.Sort(got)
				if err == nil && !slices.Equal(got, want) {
					err = fmt.Errorf("%s is %v, want %v", sharedName, got, want)
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
	}
}

func (f *fleet) rollOut(ctx context.Context) error {
	if err := f.Apply(ctx); err != nil {
		return err
	}
	return f.Ready(ctx, rolloutTimeout)
}

func (f *fleet) corefiles(ctx context.Context) ([]string, error) {
	var all []string
	for _, name := range landscape.Names() {
		text, err := f.Corefile(ctx, name)
		if err != nil {
			return nil, err
		}
		all = append(all, text)
	}
	return all, nil
}

// show prints the answers and reports whether all are correct.
func (f *fleet) show(out *screen, before, after map[clusterQuery]string, corefilesRestored bool) bool {
	var cells [][]cell
	answers := grader{out: out}
	for _, q := range f.queries() {
		wantBefore, want := "", f.names()[q.host]
		if q.host == landscape.ClusterName {
			const apiServiceIP = "10.96.0.1"
			wantBefore, want = apiServiceIP, apiServiceIP
		}
		cells = append(cells, []cell{
			{text: q.host}, {text: q.cluster},
			answers.grade(strings.Fields(before[q]), wantBefore),
			answers.grade(strings.Fields(after[q]), want),
		})
	}
	out.table([]string{"HOST", "QUERIED IN", "BEFORE", "WITH THE DNSFORWARDING"}, cells)

	allCorrect := answers.allCorrect()
	if allCorrect && !corefilesRestored {
		out.printf("\n  %s\n\n", out.red("After the removal, a Corefile differs from the original."))
		return false
	}
	summary := "All answers are correct, and after the removal both Corefiles are the same as before, byte for byte."
	return out.verdict(allCorrect, summary)
}

// printNextSteps prints commands to try.
func (f *fleet) printNextSteps(out *screen) {
	out.printf("  The DNSForwarding is applied again; everything runs until Ctrl-C:\n\n")
	for _, name := range landscape.Names() {
		command := fmt.Sprintf("kubectl --kubeconfig=%s get configmap coredns -n kube-system -o yaml", f.Clusters[name].Kubeconfig)
		out.printf("    %s\n", out.bold(command))
	}
	out.printf("    %s\n\n", out.bold(fmt.Sprintf("kubectl --kubeconfig=%s get dnsforwarding -o wide", f.Clusters[landscape.West].Kubeconfig)))
	out.printf("  %s\n", out.dim("Logs and settings: "+f.Dir))
}
