package landscape_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/fleet/landscape"
	"github.com/spokedns/spokedns/e2e/stack"
)

// waitTimeout is generous, for busy machines. On an idle one, a step takes a few seconds.
const waitTimeout = stack.Patience

// start brings a landscape up without the controller.
func start(t *testing.T) *landscape.Landscape {
	t.Helper()
	ctx := t.Context()
	l := landscape.New(t.TempDir())
	l.Installs = true
	t.Cleanup(l.Close)
	for _, step := range []func(context.Context) error{
		l.Build, l.StartClusters, l.StartCentral,
		func(ctx context.Context) error { return l.Expose(ctx, landscape.West, "shop", "10.20.0.10") },
		func(ctx context.Context) error { return l.Expose(ctx, landscape.East, "bank", "10.30.0.10") },
	} {
		if err := step(ctx); err != nil {
			t.Fatal(err)
		}
	}
	return l
}

// awaitAddresses waits until a cluster's DNS answers with exactly these addresses.
func awaitAddresses(t *testing.T, l *landscape.Landscape, cluster, host string, want ...string) {
	t.Helper()
	err := stack.Eventually(t.Context(), waitTimeout, func(ctx context.Context) error {
		got, err := l.Resolve(ctx, cluster, host)
		if err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("%s is %v in %s, want %v", host, got, cluster, want)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

func awaitNoAddress(t *testing.T, l *landscape.Landscape, cluster, host string) {
	t.Helper()
	awaitAddresses(t, l, cluster, host)
}

func corefile(t *testing.T, l *landscape.Landscape, cluster string) string {
	t.Helper()
	text, err := l.Corefile(t.Context(), cluster)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// awaitExternalDNS waits until external-dns is installed in every selected cluster.
func awaitExternalDNS(t *testing.T, l *landscape.Landscape) {
	t.Helper()
	err := stack.Eventually(t.Context(), waitTimeout, func(ctx context.Context) error {
		out, err := l.Clusters[landscape.West].Kubectl(ctx, "", "get", "dnsforwarding",
			"landscape", `--output=jsonpath={.status.conditions[?(@.type=="ExternalDNS")]}`)
		if err == nil && !strings.Contains(out, `"status":"True"`) {
			err = fmt.Errorf("external-dns: %s", out)
		}
		return err
	})
	if err != nil {
		t.Fatalf("%v\n%s", err, l.Controller.LogTail(30))
	}
}

// installedObjects lists a cluster's objects that belong to the installation of external-dns, including its namespace.
func installedObjects(t *testing.T, l *landscape.Landscape, cluster string) []string {
	t.Helper()
	out, err := l.Clusters[cluster].Kubectl(t.Context(), "", "get", "namespaces,clusterroles,clusterrolebindings", "--output=name")
	if err != nil {
		t.Fatal(err)
	}
	inside, err := l.Clusters[cluster].Kubectl(t.Context(), "", "get",
		"deployments,pods,services,configmaps,secrets,serviceaccounts,networkpolicies", "--namespace=external-dns", "--output=name")
	if err != nil {
		t.Fatal(err)
	}
	// "etcd" is the copied Secret with the cluster's password.
	isUnrelated := func(name string) bool {
		return !strings.Contains(name, "external-dns") && !strings.Contains(name, "etcd")
	}
	return slices.DeleteFunc(append(strings.Fields(out), strings.Fields(inside)...), isUnrelated)
}

// The controller installs external-dns, and each cluster resolves the other's Services. Removing an installation deletes its records first.
// Deleting the DNSForwarding restores every Corefile.
func TestClustersResolveEachOther(t *testing.T) {
	l := start(t)
	ctx := t.Context()
	const shop = "shop." + landscape.West + "." + landscape.Base
	const bank = "bank." + landscape.East + "." + landscape.Base
	// Before the rollout, the name has no address in either cluster.
	awaitNoAddress(t, l, landscape.West, shop)
	awaitNoAddress(t, l, landscape.East, shop)
	before := map[string]string{}
	for _, name := range landscape.Names() {
		before[name] = corefile(t, l, name)
	}

	if err := l.StartController(ctx); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	if err := l.Apply(ctx); err != nil {
		t.Fatal(err)
	}
	if err := l.Ready(ctx, rolloutTimeout); err != nil {
		out, _ := l.Clusters[landscape.West].Kubectl(ctx, "", "get", "dnsforwarding", "--output=yaml")
		t.Fatalf("%v\n%s\n%s", err, out, l.Controller.LogTail(30))
	}
	// A trial pod that the admission policy refuses would not stop the rollout.
	reasons, err := l.Clusters[landscape.West].Kubectl(ctx, "", "get", "dnsforwarding", "landscape",
		`--output=jsonpath={.status.clusters[*].conditions[?(@.type=="Validated")].reason}`)
	if err != nil || reasons != "LoadGate LoadGate" {
		t.Errorf("want a trial in both clusters, got the reasons %q (error: %v)", reasons, err)
	}
	awaitExternalDNS(t, l)
	t.Logf("both clusters, one after the other, within %s", time.Since(began).Round(time.Second))
	for _, name := range landscape.Names() {
		awaitAddresses(t, l, name, shop, "10.20.0.10")
		awaitAddresses(t, l, name, bank, "10.30.0.10")
		awaitAddresses(t, l, name, landscape.ClusterName, "10.96.0.1")
	}

	// A name that is added later needs no rollout.
	if err := l.Expose(ctx, landscape.East, "late", "10.30.0.11"); err != nil {
		t.Fatal(err)
	}
	awaitAddresses(t, l, landscape.West, "late."+landscape.Zone(landscape.East), "10.30.0.11")

	// Removing external-dns from East, which is the second entry of installs, deletes only East's names.
	began = time.Now()
	if _, err := l.Clusters[landscape.West].Kubectl(ctx, "", "patch", "dnsforwarding", "landscape", "--type=json",
		`--patch=[{"op": "remove", "path": "/spec/externalDNS/installs/1"}]`); err != nil {
		t.Fatal(err)
	}
	awaitNoAddress(t, l, landscape.West, bank)
	awaitNoAddress(t, l, landscape.West, "late."+landscape.Zone(landscape.East))
	awaitAddresses(t, l, landscape.East, shop, "10.20.0.10")
	err = stack.Eventually(ctx, waitTimeout, func(context.Context) error {
		// The namespace remains, because it was created with the controller's RBAC rules and contains them.
		if got := installedObjects(t, l, landscape.East); !slices.Equal(got, []string{"namespace/external-dns"}) {
			return fmt.Errorf("left in %s: %q", landscape.East, got)
		}
		return nil
	})
	if err != nil {
		t.Errorf("%v\n%s", err, l.Controller.LogTail(30))
	}
	t.Logf("names withdrawn and external-dns gone within %s", time.Since(began).Round(time.Second))

	if err := l.Delete(ctx, rolloutTimeout); err != nil {
		t.Fatalf("%v\n%s", err, l.Controller.LogTail(30))
	}
	if got := installedObjects(t, l, landscape.West); len(got) > 0 {
		t.Errorf("left in %s: %q", landscape.West, got)
	}
	for _, name := range landscape.Names() {
		if after := corefile(t, l, name); after != before[name] {
			t.Errorf("after the removal the Corefile of %s is\n%s\nwant\n%s", name, after, before[name])
		}
		awaitAddresses(t, l, name, landscape.ClusterName, "10.96.0.1")
	}
}

// rolloutTimeout is how long two clusters, one after the other, may take: CoreDNS looks for a new Corefile every 30 s.
const rolloutTimeout = 6 * time.Minute
