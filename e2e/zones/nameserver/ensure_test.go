package nameserver

import (
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

func TestEnsureCreatesAZoneOnce(t *testing.T) { stack.OnEachBIND(t, testEnsureCreatesAZoneOnce) }

func testEnsureCreatesAZoneOnce(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
	s := open(t, b, v1alpha1.Primary, startSeed(t))
	z := nameserver.ZoneConfig{
		Zone:          "example.org",
		AllowTransfer: []string{"192.0.2.1", "10.0.0.0/8", "2001:db8::/32"},
		AlsoNotify:    []string{"127.0.0.1:1", "127.0.0.2"},
	}

	state, err := s.State(ctx, z.Zone)
	if err != nil || state.Is != nameserver.Absent {
		t.Fatalf("before: %+v, %v; want absent", state, err)
	}

	const serial, hosts = 7, 5
	changed, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: serial, hosts: hosts}))
	if err != nil || !changed {
		t.Fatalf("Ensure: %t, %v; want true, nil", changed, err)
	}
	state, err = s.State(ctx, z.Zone)
	if err != nil || state.Is != nameserver.Serving || state.SOA.Serial != serial {
		t.Fatalf("after: %+v, %v; want serving serial 7", state, err)
	}
	if err := stack.EventuallyAnswers(ctx, b.Addr, "host4.example.org", "A", "10.0.0.4"); err != nil {
		t.Error(err)
	}

	changed, err = s.Ensure(ctx, z, noContent(t))
	if err != nil || changed {
		t.Errorf("Ensure again: %t, %v; want false, nil", changed, err)
	}
}
