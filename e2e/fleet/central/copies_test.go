package central_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
)

// No cluster can write the records of a base domain or of a name between it and the clusters' zones, but root can.
func TestNamesAboveTheClustersKeepTheirRecords(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	c.landscape.Clusters[1].Zones = []string{"c2.eu." + base}
	c.apply()
	c.putManyValidKeys() // the keys of eu are not on the first page
	c.uncached = true
	c.startCoreDNS()
	c.publishAsRoot(base, rrset(base, "A", "192.0.2.1"), rrset("mail."+base, "A", "192.0.2.2"),
		rrset("*."+base, "TXT", "wildcard"), rrset("*.eu."+base, "A", "192.0.2.3"))
	withoutCopies := map[string]string{
		"{} TXT": "NODATA", "{} MX": "NODATA", "{} SRV": "NODATA", "{} CAA": "NODATA", "eu.{} A": "NODATA", "eu.{} NS": "NODATA",
		"{} A": "{} A 192.0.2.1", "{} NS": "{} NS ns1.ns.dns.{} | {} NS ns2.ns.dns.{}", "a/b.eu.{} A": "a/b.eu.{} A 192.0.2.3",
	}
	c.expectAnswers(withoutCopies)

	c.publishAsRoot(base, rrset(base, "TXT", "v=spf1"), rrset(base, "MX", "10 mail."+base), rrset("eu."+base, "A", "192.0.2.4"))
	c.apply()
	c.expectAnswers(map[string]string{
		"{} TXT": `{} TXT "v=spf1"`, "{} MX": "{} MX 10 mail.{}", "{} A": "{} A 192.0.2.1", "eu.{} A": "eu.{} A 192.0.2.4", "eu.{} TXT": "NODATA",
	})
	c.lintClean()

	c.put("/skydns/example/lab/manual", `{"text":"manual"}`)
	c.apply()
	c.expectAnswers(map[string]string{"{} TXT": `{} TXT "manual" | {} TXT "v=spf1"`})
	if _, keys := c.apply(); len(keys) > 0 {
		t.Errorf("a repeated setup changes %q", keys)
	}

	for _, prefix := range []string{"manual", "$txt", "$mx", "eu/$a"} {
		_, err := c.root.Delete(t.Context(), "/skydns/example/lab/"+prefix, clientv3.WithPrefix())
		c.must(err)
	}
	c.apply()
	c.expectAnswers(withoutCopies)
	c.lintClean()
}

// expectAnswers checks the answers by "name type". In both, {} is replaced by the base domain.
func (c *centralDNS) expectAnswers(answers map[string]string) {
	c.Helper()
	for query, want := range answers {
		name, typ, _ := strings.Cut(strings.ReplaceAll(query, "{}", base), " ")
		if got := answer(c.query(name, typ)); got != strings.ReplaceAll(want, "{}", base) {
			c.Errorf("%s is answered %.300s, want %s", query, got, want)
		}
	}
}

// publishAsRoot creates the RRsets with the webhook's backend.
func (c *centralDNS) publishAsRoot(zone string, sets ...backend.RRset) {
	c.Helper()
	config := c.clusterConfig("")
	config.Username, config.Password = "root", rootPassword
	b, err := etcd.New(config, slog.New(slog.DiscardHandler))
	c.must(err)
	defer b.Close()
	for _, set := range sets {
		c.must(b.Apply(c.Context(), zone, []backend.Change{{New: &set}}))
	}
}

func rrset(name, typ, value string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: []string{value}}
}
