package central_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
	"github.com/spokedns/spokedns/webhook/backend"
)

// publishRecords writes as the cluster's webhook would: a name, and a wildcard. It returns the name, and one that matches the wildcard.
func (c *centralDNS) publishRecords(cluster string) (www, wild string) {
	c.Helper()
	zone := c.zoneOf(cluster)
	www, wild = "www."+zone, "x.apps."+zone
	var changes []backend.Change
	for name, address := range map[string]string{www: "192.0.2.1", "*.apps." + zone: "192.0.2.2"} {
		changes = append(changes, backend.Change{
			New: &backend.RRset{Key: backend.Key{Name: name, Type: "A"}, TTL: time.Minute, Values: []string{address}},
		})
	}
	c.must(c.backend(c.T, cluster).Apply(c.Context(), zone, changes))
	return www, wild
}

// While etcd is down, cached names still resolve, including those of wildcards. Other names get SERVFAIL, never NXDOMAIN, which clients
// would treat as final. All names resolve again after the outage.
func TestCachedAnswersSurviveEtcdOutage(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	c.server.MaxTTL = time.Second // to have answers expire within a test
	port, err := stack.FreePort()
	c.must(err)
	c.server.Metrics = fmt.Sprintf("127.0.0.1:%d", port)
	metrics := "http://" + c.server.Metrics
	c.startCoreDNS()
	down := alerttest.Watch(t, "central-dns", "SpokednsCentralDNSDown", metrics)
	fails := alerttest.Watch(t, "central-dns", "SpokednsCentralDNSFails", metrics)

	www, wild := c.publishRecords("c1")
	uncachedName, _ := c.publishRecords("c2")
	cachedAnswers := map[string]string{www: www + " A 192.0.2.1", wild: wild + " A 192.0.2.2"}
	for name, want := range cachedAnswers { // these queries fill the cache
		if got := answer(c.query(name, "A")); got != want {
			t.Fatalf("%s is answered %s, want %s", name, got, want)
		}
	}
	down.Silent()
	fails.Silent()

	time.Sleep(2 * time.Second) // the answers are older than their TTL
	c.etcd.Kill()
	for name, want := range cachedAnswers {
		start := time.Now()
		in := c.query(name, "A")
		t.Logf("%s is answered from before the outage in %s", name, time.Since(start).Round(time.Millisecond))
		if got := answer(in); got != want || in.Answer[0].Header().Ttl != 1 {
			t.Errorf("%s is answered %s, want %s with a TTL of 1 s", name, in.Answer, want)
		}
	}

	checkServerFailure := func(name string) {
		start := time.Now()
		if got := answer(c.query(name, "A")); got != "SERVFAIL" {
			t.Errorf("%s, which is not cached, is answered %s", name, got)
		}
		t.Logf("%s, which is not cached, is SERVFAIL in %s", name, time.Since(start).Round(time.Millisecond))
	}
	checkServerFailure(uncachedName)
	// The series for SERVFAIL exists only after the first such response. The alert is watched again from here, and sees the next one.
	alerttest.Served(t, "central-dns", "coredns_([^r]|reload_failed)", metrics) // the hash of the Corefile needs a reload
	fails = alerttest.Watch(t, "central-dns", "SpokednsCentralDNSFails", metrics)
	checkServerFailure("nobody.c1." + base)
	fails.Fires()

	c.must(c.etcd.Restart(t.Context()))
	start := time.Now()
	c.must(stack.EventuallyAnswers(t.Context(), c.addr, uncachedName, "A", "192.0.2.1"))
	t.Logf("answered again %s after etcd was back", time.Since(start).Round(time.Millisecond))
	c.must(stack.EventuallyAnswers(t.Context(), c.addr, wild, "A", "192.0.2.2"))
	c.must(stack.Eventually(t.Context(), waitTimeout, func(context.Context) error {
		if got := answer(c.query("nobody.c1."+base, "A")); got != "NXDOMAIN" {
			return fmt.Errorf("a name that is not there is answered %s", got)
		}
		return nil
	}))

	c.coreDNS.Kill()
	down.Fires()
}

// The alert for a rejected Corefile requires that CoreDNS serves only the hash of the last Corefile that it has tried, good or bad.
func TestCoreDNSServesTheHashOfTheLastCorefile(t *testing.T) {
	t.Parallel()
	c := &centralDNS{T: t, Stack: stack.ForTest(t)}
	dnsPort, err := stack.FreePort()
	c.must(err)
	metricsPort, err := stack.FreePort()
	c.must(err)
	metrics := fmt.Sprintf("http://127.0.0.1:%d", metricsPort)
	corefile := func(plugin string) string {
		return fmt.Sprintf(".:%d {\nbind 127.0.0.1\nprometheus 127.0.0.1:%d\nreload 2s 1s\n%s\n}\n", dnsPort, metricsPort, plugin)
	}
	_, err = c.RunCoreDNS(t.Context(), "", "reloading", corefile("whoami"), func(ctx context.Context) error {
		_, err := stack.Get(ctx, http.DefaultClient, metrics+"/metrics")
		return err
	})
	c.must(err)

	var lastHash string
	for _, plugin := range []string{"whoami unexpected", "whoami"} {
		path := filepath.Join(c.Dir, "reloading.Corefile")
		c.must(os.WriteFile(path+".new", []byte(corefile(plugin)), 0o600))
		c.must(os.Rename(path+".new", path))
		c.must(stack.Eventually(t.Context(), waitTimeout, func(ctx context.Context) error {
			scraped, err := stack.Scrape(ctx, metrics+"/metrics")
			if err != nil {
				return err
			}
			hashes := scraped["coredns_reload_version_info"].GetMetric()
			failures := scraped["coredns_reload_failed_total"].GetMetric()[0].GetCounter().GetValue()
			if len(hashes) != 1 || hashes[0].String() == lastHash || failures != 1 {
				return fmt.Errorf("%s: hashes %v and %v failures, want one new hash and one failure", plugin, hashes, failures)
			}
			lastHash = hashes[0].String()
			return nil
		}))
	}
	alerttest.Served(t, "central-dns", "coredns_reload", metrics)
}

func TestAlertForEtcdWithoutUsers(t *testing.T) {
	t.Parallel()
	c := &centralDNS{T: t, Stack: stack.ForTest(t)}
	etcd, err := c.Etcd(t.Context(), stack.EtcdConfig{NoSync: true})
	c.must(err)
	noUsers := alerttest.Watch(t, "central-dns", "SpokednsCentralEtcdWithoutUsers", etcd.Endpoint)
	noUsers.Fires()

	client, err := etcd.Client()
	c.must(err)
	defer client.Close()
	_, err = central.Enable(t.Context(), client, rootPassword)
	c.must(err)
	noUsers.Silent()
}

// etcd loses its quorum, because a second member never starts. Then the first one exits, too.
func TestAlertForEtcdWithoutALeader(t *testing.T) {
	t.Parallel()
	c := &centralDNS{T: t, Stack: stack.ForTest(t)}
	etcd, err := c.Etcd(t.Context(), stack.EtcdConfig{NoSync: true})
	c.must(err)
	alerttest.Served(t, "central-dns", "etcd_", etcd.Endpoint)
	noLeader := alerttest.Watch(t, "central-dns", "SpokednsCentralEtcdWithoutLeader", etcd.Endpoint)
	noLeader.Silent()

	client, err := etcd.Client()
	c.must(err)
	defer client.Close()
	port, err := stack.FreePort()
	c.must(err)
	_, err = client.MemberAdd(t.Context(), []string{fmt.Sprintf("http://127.0.0.1:%d", port)})
	c.must(err)
	noLeader.Fires()
	etcd.Kill()
	noLeader.Fires()
}

// While etcd is down, CoreDNS can start only if it authenticates with a certificate. With a password, it logs in during startup.
func TestCoreDNSAnswersAfterRestart(t *testing.T) {
	t.Parallel()
	c := newCentralDNS(t)
	www, wild := c.publishRecords("c1")
	restart := func() {
		c.coreDNS.Stop()
		start := time.Now()
		c.runCoreDNS()
		t.Logf("CoreDNS answers %s after its start", time.Since(start).Round(time.Millisecond))
	}
	restart()
	c.must(stack.EventuallyAnswers(t.Context(), c.addr, www, "A", "192.0.2.1"))
	c.must(stack.EventuallyAnswers(t.Context(), c.addr, wild, "A", "192.0.2.2"))

	// Switch CoreDNS from its password to its certificate. etcd takes the name in the certificate, "etcd", as the user.
	_, err := c.root.UserAddWithOptions(t.Context(), "etcd", "", &clientv3.UserAddOptions{NoPassword: true})
	c.must(err)
	_, err = c.root.UserGrantRole(t.Context(), "etcd", c.landscape.CoreDNSRole())
	c.must(err)
	byPassword := c.server
	c.server.Etcd.User, c.server.Etcd.PasswordEnv = "", ""
	restart()
	c.must(stack.EventuallyAnswers(t.Context(), c.addr, www, "A", "192.0.2.1"))

	// With the certificate, CoreDNS starts during an outage of etcd, and recovers after it.
	c.etcd.Kill()
	restart()
	if got := answer(c.query(www, "A")); got != "SERVFAIL" {
		t.Errorf("without etcd and with an empty cache %s is answered %s", www, got)
	}
	if got := answer(c.query(base, "SOA")); got == "SERVFAIL" {
		t.Errorf("the zone's SOA is answered %s", got)
	}
	c.must(c.etcd.Restart(t.Context()))
	c.must(stack.EventuallyAnswers(t.Context(), c.addr, www, "A", "192.0.2.1"))

	// With the password, it starts only once etcd is back.
	c.etcd.Kill()
	c.coreDNS.Stop()
	c.server = byPassword
	short, cancel := context.WithTimeout(t.Context(), 8*time.Second)
	defer cancel()
	err = c.tryCoreDNS(short)
	if err == nil {
		t.Error("with a password CoreDNS starts without etcd: say so in docs/central-dns.md")
	}
	t.Logf("with a password and without etcd: %.200v", err)
	c.must(c.etcd.Restart(t.Context()))
	c.must(stack.Eventually(t.Context(), waitTimeout, c.tryCoreDNS))
	c.must(stack.EventuallyAnswers(t.Context(), c.addr, www, "A", "192.0.2.1"))
}

// Names resolve without the cluster's API server, external-dns and webhook. In contrast, k8s_gateway responds with SERVFAIL until it has
// read its cluster.
func TestNamesSurviveClusterOutage(t *testing.T) {
	t.Parallel()
	c := newCentralDNS(t)
	k := c.newCluster("c1")
	c.must(k.api.ApplyYAML(t.Context(), manifest(k.zone)))
	k.publish()

	k.dns.Kill()
	k.webhook.Kill()
	k.api.Kill()
	c.coreDNS.Stop()
	c.runCoreDNS()
	for _, query := range []string{"web", "db.shop", "x.apps", "tls"} {
		if got := k.lookup(query, "A"); got == "NXDOMAIN" || got == "SERVFAIL" || got == "NODATA" {
			t.Errorf("%s is answered %s", query, got)
		}
	}
}

// TestLatency logs query times with 20,000 keys in etcd and no cache. A name that matches a wildcard needs two lookups.
func TestLatency(t *testing.T) {
	c := newStore(t)
	c.uncached = true
	c.startCoreDNS()
	www, wild := c.publishRecords("c1")

	zone := c.zoneOf("c2")
	var changes []backend.Change
	for i := range 10_000 {
		for typ, value := range map[string]string{"A": fmt.Sprintf("10.0.%d.%d", i/256, i%256), "TXT": "heritage=external-dns"} {
			name := fmt.Sprintf("h%d.%s", i, zone)
			if typ == "TXT" {
				name = "_owner-a." + name
			}
			changes = append(changes, backend.Change{
				New: &backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: []string{value}},
			})
		}
	}
	c.must(c.backend(t, "c2").Apply(t.Context(), zone, changes))

	for what, q := range map[string]struct{ name, typ, want string }{
		"a name":                 {www, "A", www + " A 192.0.2.1"},
		"a name of many":         {"h77." + zone, "A", "h77." + zone + " A 10.0.0.77"},
		"a wildcard's name":      {wild, "A", wild + " A 192.0.2.2"},
		"a missing name":         {"nobody." + zone, "A", "NXDOMAIN"},
		"the zone's addresses":   {zone, "A", "NODATA"},
		"the base's addresses":   {base, "A", "NODATA"},
		"a label that lists all": {"any." + zone, "A", "NXDOMAIN"},
		"a star that lists all":  {"h1.*." + base, "A", "NXDOMAIN"},
	} {
		var slowest, sum time.Duration
		const times = 50
		for range times {
			start := time.Now()
			got := answer(c.query(q.name, q.typ))
			took := time.Since(start)
			slowest = max(slowest, took)
			sum += took
			if got != q.want {
				t.Fatalf("%s: %s is answered %.200s, want %s", what, q.name, got, q.want)
			}
		}
		t.Logf("%-24s mean %s, slowest of %d %s", what, (sum / times).Round(10*time.Microsecond), times, slowest.Round(10*time.Microsecond))
	}
}

// Until the Corefile lists a cluster, only the NS records of its zone are missing.
func TestClusterMissingFromCorefileResolves(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	zone := c.zoneOf("c1")
	apex := backend.RRset{Key: backend.Key{Name: zone, Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.9"}}
	c.must(c.backend(t, "c1").Apply(t.Context(), zone, []backend.Change{{New: &apex}}))

	// CoreDNS starts with a Corefile that lists no cluster. It gets the complete one at its restart below.
	complete := c.landscape
	c.landscape.Clusters = nil
	c.uncached = true
	c.startCoreDNS()
	c.landscape = complete
	www, wild := c.publishRecords("c1")

	checkAnswersWithNS := func(nameServers string) {
		t.Helper()
		for query, want := range map[string]string{
			www + " A":              www + " A 192.0.2.1",
			wild + " A":             wild + " A 192.0.2.2",
			zone + " A":             zone + " A 192.0.2.9",
			"nobody." + zone + " A": "NXDOMAIN",
			zone + " NS":            nameServers,
		} {
			name, typ, _ := strings.Cut(query, " ")
			if got := answer(c.query(name, typ)); got != want {
				t.Errorf("%s is answered %s, want %s", query, got, want)
			}
		}
	}
	checkAnswersWithNS("NODATA")

	c.coreDNS.Stop()
	c.runCoreDNS()
	checkAnswersWithNS(zone + " NS ns1.ns.dns." + zone + " | " + zone + " NS ns2.ns.dns." + zone)
}
