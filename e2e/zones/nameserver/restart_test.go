package nameserver

import (
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// BIND 9.20 completes a removal some time after its reply, especially under load. Zones that are created while the server is busy with
// queries must still exist after a restart.
func TestZonesOutliveARestart(t *testing.T) { stack.OnEachBIND(t, testZonesOutliveARestart) }

func testZonesOutliveARestart(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
	s := open(t, b, v1alpha1.Primary, startSeed(t))
	const zones = 100
	name := func(i int) string { return fmt.Sprintf("kept%d.test", i) }

	// Two clients keep the server busy. Their results do not matter.
	stopQueries := []func() map[string]int{keepQuerying(t, b.Addr, "www.example.org"), keepQuerying(t, b.Addr, "www.example.org")}
	for i := range zones {
		if _, err := s.Ensure(ctx, nameserver.ZoneConfig{Zone: name(i)}, content(name(i), sample{serial: 1, hosts: 1})); err != nil {
			t.Errorf("%s: %v", name(i), err)
		}
	}
	for _, stop := range stopQueries {
		stop()
	}

	b.Stop()
	if err := b.Restart(ctx); err != nil {
		t.Fatal(err)
	}
	if out, err := rndcTool(t, b, "status"); err != nil { // BIND replies once all zones are loaded
		t.Fatalf("%v: %s", err, out)
	}
	for i := range zones {
		if state, err := s.State(ctx, name(i)); err != nil || state.Is != nameserver.Serving {
			t.Errorf("%s after the restart: %+v, %v; want it served", name(i), state, err)
		}
	}
}
