package nameserver

import (
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// TestAdviceWithoutControlMatchesTheRole checks the remedy for a missing zone. All servers get the same list of primaries.
func TestAdviceWithoutControlMatchesTheRole(t *testing.T) {
	address := serverWithoutZones(t)
	z := ZoneConfig{Zone: zone, Primaries: []Endpoint{{Addr: address}}}
	for role, want := range map[v1alpha1.Role]string{
		v1alpha1.Primary:   "as a primary",
		v1alpha1.Secondary: "as a secondary of [" + address + "]",
	} {
		s, err := New(Config{Name: "dns-1", Role: role, Address: address})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })

		_, err = s.Ensure(t.Context(), z, nil)
		unsupported, ok := errors.AsType[*Unsupported](err)
		if !ok || !strings.Contains(unsupported.Remedy, want) {
			t.Errorf("%s: %v; want the advice to add the zone %s", role, err, want)
		}
	}
}

// serverWithoutZones starts a DNS server that refuses all queries, and returns its address.
func serverWithoutZones(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	refuse := func(w dns.ResponseWriter, query *dns.Msg) {
		_ = w.WriteMsg(new(dns.Msg).SetRcode(query, dns.RcodeRefused))
	}
	go func() { _ = dns.ActivateAndServe(listener, nil, dns.HandlerFunc(refuse)) }()
	return listener.Addr().String()
}
