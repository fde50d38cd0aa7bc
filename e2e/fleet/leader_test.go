package fleet

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
)

// Only one of two replicas is active. The new leader continues from the status that the old one wrote.
func TestStandbyReplacesKilledLeader(t *testing.T) {
	ctx := t.Context()
	s := stack.ForTest(t)
	program := build(t)
	api := startCluster(t, s, "platform", kubeadmCorefile("cluster.local"))
	if err := api.ApplyCRDs(ctx, crdPath()); err != nil {
		t.Fatal(err)
	}
	apply(t, api, "apiVersion: v1\nkind: Namespace\nmetadata: {name: dns}\n")
	kubeconfig := documentedAccount(t, program, api)

	flags := []string{"--source=Local", "--lease-duration=3s", "--renew-deadline=2s", "--retry-period=500ms"}
	first, firstURL := start(t, s, "first", program, kubeconfig, flags...)
	const standingBy, leading = 0, 1
	awaitLeaderMetric := func(url string, want float64) {
		t.Helper()
		hasValue := func(ctx context.Context) error {
			m, err := stack.Scrape(ctx, url+"/metrics")
			if err == nil && m.Sum("spokedns_corednsconfig_leader") != want {
				err = fmt.Errorf("spokedns_corednsconfig_leader is %v, want %v", m.Sum("spokedns_corednsconfig_leader"), want)
			}
			return err
		}
		if err := stack.Eventually(ctx, time.Minute, hasValue); err != nil {
			t.Fatal(err)
		}
	}
	awaitLeaderMetric(firstURL, leading)

	standby, secondURL := start(t, s, "second", program, kubeconfig, flags...)
	awaitLeaderMetric(secondURL, standingBy)
	noLeader := alerttest.Watch(t, "corednsconfig", "SpokednsForwardingLeaderAbsent", firstURL, secondURL)
	noLeader.Silent()
	apply(t, api, forwardingYAML("landscape", "Plan", "openmcp.cluster", "10.0.0.53"))
	await(t, api, "landscape", map[string]v1alpha1.State{"local": v1alpha1.StatePlanned})

	killed := time.Now()
	first.Kill()
	awaitLeaderMetric(secondURL, leading)
	apply(t, api, forwardingYAML("another", "Plan", "other.example", "10.0.0.53"))
	await(t, api, "another", map[string]v1alpha1.State{"local": v1alpha1.StatePlanned})
	await(t, api, "landscape", map[string]v1alpha1.State{"local": v1alpha1.StatePlanned})
	t.Logf("%s after the leader was killed the standby had planned the new DNSForwarding", time.Since(killed).Round(100*time.Millisecond))

	m, err := stack.Scrape(ctx, secondURL+"/metrics")
	if err != nil {
		t.Fatal(err)
	}
	if n := m.Sum("spokedns_corednsconfig_clusters"); n != 2 {
		t.Errorf("spokedns_corednsconfig_clusters adds up to %v, want one cluster for each of two DNSForwardings", n)
	}

	standby.Kill()
	noLeader.Fires()
}
