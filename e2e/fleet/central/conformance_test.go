package central_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/backendtest"
)

// The etcd backend passes the conformance suite as a user with access to only two prefixes. The central CoreDNS serves its records,
// including wildcards.
func TestBackendConformsWithClusterPermissions(t *testing.T) {
	c := newStore(t)
	c.landscape.Clusters = nil
	const pairs = 170 // each test of the suite takes one cluster, with its pair of zones
	for i := range pairs {
		cluster := central.Cluster{
			Name:  fmt.Sprintf("k%d", i),
			Zones: []string{fmt.Sprintf("a.k%d.%s", i, base), fmt.Sprintf("b.k%d.%s", i, base)},
		}
		c.landscape.Clusters = append(c.landscape.Clusters, cluster)
	}

	authChanges, err := central.Apply(t.Context(), c.root, c.landscape, c.passwords())
	c.must(err)
	t.Logf("%d changes of permissions for %d clusters", len(authChanges), pairs)
	c.uncached = true
	c.startCoreDNS()

	next := 0
	backendtest.Run(t, backendtest.Harness{Unknown: "not-ours." + base, Fresh: func(t *testing.T) backendtest.Subject {
		if next == pairs {
			t.Fatal("all clusters are taken: raise pairs")
		}
		name := fmt.Sprintf("k%d", next)
		zones := c.landscape.Clusters[next].Zones
		next++
		return backendtest.Subject{
			Backend: c.backend(t, name), Zone: zones[0], Other: zones[1], Verify: c.verify,
			Reopen: func(t *testing.T) backend.Backend { return c.backend(t, name) },
		}
	}})
}

// verify compares CoreDNS's answers with the RRsets.
func (c *centralDNS) verify(t *testing.T, zone string, want []backend.RRset) {
	t.Helper()
	for _, set := range want {
		queryType := set.Type
		if set.Type == "CNAME" {
			queryType = "A" // CoreDNS returns a CNAME only for address queries
		}
		values := servedValues(zone, set)

		in := c.query(set.Name, queryType)
		isAliasInZone := set.Type == "CNAME" && len(values) == 1 && backend.InZone(values[0], zone)
		if isAliasInZone && len(in.Answer) == 0 {
			continue // CoreDNS omits the alias if its target is in the zone and has no addresses
		}

		got, err := answeredRRset(in, set.Key)
		if err != nil || !slices.Equal(got.Values, values) {
			t.Errorf("CoreDNS answers %s with %.300q (%v), want %.300q", set.Key, got.Values, err, values)
		}
	}
}

// servedValues returns the values that CoreDNS must serve for an RRset. They differ from the suite's expectation in two cases.
func servedValues(zone string, set backend.RRset) []string {
	// This name is two labels below a wildcard. Unlike in RFC 4592, the wildcards of CoreDNS match only one.
	if set.Name == "two.one.apps."+zone {
		return nil
	}
	if set.Type != "SRV" {
		return set.Values
	}

	// CoreDNS turns an SRV weight of 0 into 1.
	const weight = 1 // index in "priority weight port target"
	var values []string
	for _, value := range set.Values {
		fields := strings.Fields(value)
		if fields[weight] == "0" {
			fields[weight] = "1"
		}
		values = append(values, strings.Join(fields, " "))
	}
	slices.Sort(values)
	return values
}

// answeredRRset returns the records of a response that have the key's name and type.
func answeredRRset(in *dns.Msg, key backend.Key) (backend.RRset, error) {
	var values []string
	for _, rr := range in.Answer {
		if rr.Header().Rrtype == dns.StringToType[key.Type] && rr.Header().Name == dns.Fqdn(key.Name) {
			values = append(values, data(rr))
		}
	}
	return backend.Canonical(backend.RRset{Key: key, Values: values})
}

// data returns the record's data in the format of backend.Canonical.
func data(rr dns.RR) string {
	txt, ok := rr.(*dns.TXT)
	if !ok {
		return strings.TrimPrefix(rr.String(), rr.Header().String())
	}
	var b strings.Builder
	for _, s := range txt.Txt {
		b.WriteString(unescape(s))
	}
	return b.String()
}

// unescape undoes what the DNS library writes for bytes that are not printable.
func unescape(s string) string {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] != '\\':
			b.WriteByte(s[i])
		case i+3 < len(s) && s[i+1] >= '0' && s[i+1] <= '9': // \DDD is a byte in decimal
			hundreds, tens, ones := s[i+1]-'0', s[i+2]-'0', s[i+3]-'0'
			b.WriteByte(hundreds*100 + tens*10 + ones)
			i += 3
		case i+1 < len(s): // \X is the character X
			b.WriteByte(s[i+1])
			i++
		}
	}
	return b.String()
}
