package webhook

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// awaitStored waits until a zone has these addresses and as many TXT records below a domain. A query would be answered from the
// closest zone instead.
func (f *fixture) awaitStored(zone, domain string, addresses ...string) {
	f.Helper()
	key := f.bind.Key
	f.must(stack.Eventually(f.Context(), waitTimeout, func(context.Context) error {
		const allowedSkew = 300 // seconds
		request := new(dns.Msg).SetAxfr(dns.Fqdn(zone)).SetTsig(dns.Fqdn(key.Name), dns.Fqdn(key.Algorithm), allowedSkew, time.Now().Unix())
		transfer := dns.Transfer{TsigSecret: map[string]string{dns.Fqdn(key.Name): key.Secret}}
		parts, err := transfer.In(request, f.bind.Addr)
		if err != nil {
			return err
		}
		var got []string
		texts := 0
		for part := range parts {
			if part.Error != nil {
				return part.Error
			}
			for _, rr := range part.RR {
				if !strings.HasSuffix(rr.Header().Name, "."+dns.Fqdn(domain)) {
					continue
				}
				switch record := rr.(type) {
				case *dns.A:
					got = append(got, record.A.String())
				case *dns.TXT:
					texts++
				}
			}
		}
		if slices.Sort(got); !slices.Equal(got, addresses) || texts != len(addresses) {
			return fmt.Errorf("%s has %q and %d TXT records, want %q", zone, got, texts, addresses)
		}
		return nil
	}))
}

// The second object is deleted while the child zone joins, and the first one changes after the delegation.
func TestRecordsInTheParentFollowANewChildZone(t *testing.T) {
	t.Parallel()
	f := newFixture(t, []string{"one.test", "sub.one.test"}, zoneCRD())
	const flags = `externalDNS: {txtOwnerID: e2e, txtPrefix: "_owner-%{record_type}.", txtWildcardReplacement: any}` // as the chart sets them
	f.start(f.view("public", "zones: [one.test]\nzonesFrom: {}")+flags, expectReady, stack.ReadZones())
	gone := dnsEndpoint("b.sub.one.test", "A", "198.51.100.2")
	f.apply(dnsEndpoint("a.sub.one.test", "A", "198.51.100.1"), gone)
	f.awaitStored("one.test", "sub.one.test", "198.51.100.1", "198.51.100.2")

	f.remove(gone)
	f.apply(zone("sub.one.test", ""))
	f.awaitAnswer("a.sub.one.test", "A", "198.51.100.1")
	f.addUnmanaged("one.test", "sub.one.test. 60 NS ns.invalid.")
	changed := dnsEndpoint("a.sub.one.test", "A", "198.51.100.3")
	f.apply(changed)
	f.awaitStored("one.test", "sub.one.test", "198.51.100.3")
	f.remove(changed)
	f.awaitStored("one.test", "sub.one.test")
	f.awaitNoAddress("a.sub.one.test")
}

// There is no zonecontroller, and BIND does not have the zone of the DNSZone.
func TestChildOfAConfiguredZoneFreezesNoName(t *testing.T) {
	t.Parallel()
	f := newFixture(t, []string{"one.test"}, zoneCRD())
	f.start(f.view("public", "zones: [one.test]\nzonesFrom: {}"), expectReady, stack.ReadZones())
	f.apply(dnsEndpoint("shop.one.test", "A", "198.51.100.1"))
	f.awaitAnswer("shop.one.test", "A", "198.51.100.1")
	f.apply(zone("shop.one.test", ""))
	f.awaitZoneCount("public", "waiting", 1)
	f.apply(dnsEndpoint("shop.one.test", "A", "198.51.100.2"))
	f.awaitZoneCount("public", "waiting", 0)
	f.awaitAnswer("shop.one.test", "A", "198.51.100.2")
}
