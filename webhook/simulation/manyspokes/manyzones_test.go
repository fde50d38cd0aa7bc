package manyspokes

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// account is Route 53 with many public zones below the usual one.
type account struct {
	*cloud
	service *route53test.Server
	ids     map[string]string // by ingress.subzone
}

func subzoneOf(n int) string { return fmt.Sprintf("team%d.", n) }

func newAccount(t *testing.T, isLimited bool, zones int) *account {
	t.Helper()
	a := &account{cloud: newRoute53(t, isLimited), ids: map[string]string{}}
	a.service, _ = a.Handler.(*route53test.Server)
	for n := range zones - 1 {
		a.addZone(subzoneOf(n))
	}
	return a
}

func (a *account) addZone(subzone string) {
	a.ids[subzone] = a.service.AddZone(route53test.Zone{Name: subzone + zone})
}

// timeToPublish creates an Ingress, and returns when its own zone has its host. It gives up after an hour.
func (a *account) timeToPublish(s *spoke, i ingress) time.Duration {
	began := time.Now()
	s.apply(change{new: &i})
	isHost := func(r route53test.RecordSet) bool { return r.Name == i.host()+"." && r.Type == "A" }
	for !slices.ContainsFunc(a.service.Records(a.ids[i.subzone]), isHost) && time.Since(began) < time.Hour {
		time.Sleep(100 * time.Millisecond)
	}
	return time.Since(began)
}

// findsPublicZones leaves the example its public view, and lets that find its zones.
func findsPublicZones(config fields) {
	view := config["views"].(fields)[public].(fields)
	delete(view, "zones")
	view["domainFilter"] = fields{"include": []string{zone}}
	config["views"] = fields{public: view}
}

// simulateManyZones starts a spoke with a name in the last zone. Then it creates a name in another zone each minute, beginning at once,
// and finally one in a new zone.
func simulateManyZones(t *testing.T, a *account, v values) (r result) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
	defer cancel()
	inZone := func(n int) ingress { return ingress{number: 5 * n, address: "10.0.0.1", subzone: subzoneOf(n)} } // all are public
	n, count := &network{cloud: a.cloud}, len(a.ids)
	running, took := start(ctx, t, "aws", n, workload{existing: [][]ingress{{inZone(count - 1)}}, values: v, edit: findsPublicZones})
	r.Ready = took

	for minute := range int(period.Minutes()) - 1 {
		took := a.timeToPublish(running[0], ingress{number: 5 * (count + minute), address: "10.0.0.1", subzone: subzoneOf(7 * minute % count)})
		r.NewName = max(r.NewName, took)
		time.Sleep(time.Minute - took)
	}
	late := inZone(2 * count * int(period.Minutes()))
	a.addZone(late.subzone)
	took = a.timeToPublish(running[0], late)
	if took > 30*time.Second || a.hosts(public)[late.host()] {
		t.Errorf("a new zone gets its name after %s; the parent has %v", took, a.hosts(public))
	}
	time.Sleep(time.Minute - took)
	r.Requests, r.Throttled = a.requests(), int(n.throttled.Load())
	return r
}

// The requests include those of the start. The peer is assumed to need one request for each new name.
func TestManyZones(t *testing.T) { testManyZones(t, shortExample) }

func TestManyZonesWithLongCaches(t *testing.T) { testManyZones(t, withLongCaches) }

func testManyZones(t *testing.T, v values) {
	t.Helper()
	t.Setenv("POD_NAMESPACE", "dns")
	var r result
	a := newAccount(t, withRateLimit, *zones)
	synctest.Test(t, func(t *testing.T) { r = simulateManyZones(t, a, v) })

	peer := newAccount(t, withoutRateLimit, *zones)
	must(peer.peer(public, peerSettings()).Records(t.Context()))
	r.PeerRequests = (peer.requests() + 1) * peerIntervals()
	t.Logf("%+v: %v", r, a.counts())
	if !r.store("zones") && (r.Requests > r.PeerRequests/3 || r.Throttled > 0 || r.Ready > 15*time.Second || r.NewName > 15*time.Second) {
		t.Error("want at most a third of the peer's requests, none throttled, and the start and a new name in 15s")
	}
}

func TestManyZonesNeedNoSetting(t *testing.T) { testEightyZones(t, longExample) }

func TestManyZonesWorkWithoutACache(t *testing.T) {
	testEightyZones(t, func(service string) fields {
		config := longExample(service)
		config["views"].(fields)[public].(fields)["backend"] = fields{"route53": fields{"zoneType": public, "cache": "0s"}}
		return config
	})
}

func testEightyZones(t *testing.T, v values) {
	t.Helper()
	t.Setenv("POD_NAMESPACE", "dns")
	setPeriod(t, *period/time.Duration(sampletest.Stride())) // No average is checked here, so -short can create fewer names.
	a := newAccount(t, withRateLimit, 80)
	synctest.Test(t, func(t *testing.T) {
		if r := simulateManyZones(t, a, v); r.Throttled > 0 || r.Ready > 15*time.Second || r.NewName > 15*time.Second {
			t.Errorf("got %+v, want no throttled request, and the start and a new name in 15s", r)
		}
	})
}
