package cli

import (
	"strings"
	"testing"
	"time"
)

func TestPlanOnlyAdvisesATakeoverThatWorks(t *testing.T) {
	const apex, shop = "home.example.org", "shop.home.example.org"
	ofBlue := func(heartbeatAge time.Duration) []string {
		at := time.Now().Add(-heartbeatAge).UTC().Format(time.RFC3339)
		return []string{
			"a-" + shop + " 300 TXT heritage=external-dns,external-dns/owner=blue",
			"_clusters." + apex + ` 300 TXT spokedns-cluster/1 {"cluster":"blue","at":"` + at + `"}`,
		}
	}
	for name, c := range map[string]struct {
		host    string
		records []string
		want    string
	}{
		"no owner":        {shop, nil, "manages them, run: spokedns takeover"},
		"the apex":        {apex, nil, "manages them, set external-dns's --txt-prefix"},
		"a stopped owner": {shop, ofBlue(2 * time.Hour), "manages them, run: spokedns takeover --from-owner=blue,"},
		"a running owner": {shop, ofBlue(0), "stop its webhook, and run: spokedns takeover --from-owner=blue --stopped"},
	} {
		t.Run(name, func(t *testing.T) {
			for name, value := range onGandi(t) {
				t.Setenv(name, value)
			}
			cluster := clusterRequesting(t, c.host)
			startPublisher(t, cluster).put(t, append(c.records, c.host+" 300 A 203.0.113.99"))
			output, _ := runCommand(t, "plan", "--kubeconfig="+cluster, "--", "--source=ingress", "--txt-owner-id=green")
			if !strings.Contains(output, c.want) {
				t.Errorf("want %q in:\n%s", c.want, output)
			}
		})
	}
}

func TestTakeoverNamesTheDryRun(t *testing.T) {
	for name, value := range onGandi(t) {
		t.Setenv(name, value)
	}
	cluster := clusterRequesting(t, "shop.home.example.org")
	startPublisher(t, cluster).put(t, []string{"shop.home.example.org 300 A 203.0.113.99"})
	t.Setenv("DRY_RUN", "true")
	if output, err := runTakeover(t, cluster); err == nil || !strings.Contains(err.Error(), "because dryRun") {
		t.Errorf("got %v, want the dry run as the reason:\n%s", err, output)
	}
}
