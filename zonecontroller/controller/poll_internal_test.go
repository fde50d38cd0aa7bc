package controller

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// serving answers for every zone with one serial.
type serving struct {
	DNS
	serial uint32
}

func (s serving) SOA(context.Context, string) (rfc2136.SOA, error) {
	return rfc2136.SOA{Serial: s.serial}, nil
}

// A new serial or a late secondary triggers a reconciliation, unless the DNSZone is not accepted. The changes then come from another
// DNSZone that owns the name, and would trigger one at every poll.
func TestPollIgnoresSerialChangesOfRejectedZones(t *testing.T) {
	const olderSerial, polledSerial, latestSerial = 7, 9, 10
	zone := types.NamespacedName{Namespace: "dns", Name: "zone"}
	server := types.NamespacedName{Namespace: "dns", Name: "a"}
	changed := serverState{name: server, state: v1alpha1.Serving, answer: served, serial: olderSerial}
	late := serverState{
		name: server, role: v1alpha1.Secondary, state: v1alpha1.Serving, answer: served,
		serial: polledSerial, behindSince: time.Now().Add(-behindAfter),
	}
	for _, tt := range []struct {
		serverState
		refused   bool // the DNSZone is not accepted
		triggered int  // the expected number of reconciliations
	}{
		{serverState: changed, triggered: 1},
		{serverState: changed, refused: true, triggered: 0},
		{serverState: late, triggered: 1},
		{serverState: late, refused: true, triggered: 0},
	} {
		c := New(nil, Options{Log: slog.New(slog.DiscardHandler)})
		// Store the state as the end of a reconciliation does.
		c.memory.end(&zoneState{
			key: zone, name: example, serial: latestSerial, refused: tt.refused,
			servers: map[types.NamespacedName]*serverState{server: &tt.serverState},
		})
		for _, p := range c.memory.zonesOn(server) {
			if err := c.pollZone(t.Context(), server, &connection{Server: Server{DNS: serving{serial: polledSerial}}}, p); err != nil {
				t.Errorf("it was not reached: %v", err)
			}
		}
		if got := len(c.triggers); got != tt.triggered {
			t.Errorf("%+v: reconciled %d times", tt, got)
		}
	}
}

// The zone is reconciled when the secondary's refresh is due, or when it has transferred a serial and is not Serving yet.
func TestPollOfASecondaryReconcilesOnlyWhenNeeded(t *testing.T) {
	now := time.Now()
	const previous, latest = 8, 10 // the secondary's serial before the poll, and that of the zone
	const notBehind time.Duration = -1
	for name, tt := range map[string]struct {
		state      v1alpha1.ZoneState
		wasBehind  time.Duration // how long it has been behind before the poll; omitted if it was not
		refreshIn  time.Duration // the time until its next refresh; 0: due now, if it is behind
		polled     uint32        // the serial in its response
		triggered  bool
		wantBehind time.Duration // how long it has been behind afterwards, or notBehind
	}{
		"a change a moment ago": {
			state: v1alpha1.Serving, polled: previous, wantBehind: 0, // it is behind from now on
		},
		"still the same serial": {
			state: v1alpha1.Serving, wasBehind: 5 * time.Second, refreshIn: time.Second, polled: previous, wantBehind: 5 * time.Second,
		},
		"a missed notification": {
			state: v1alpha1.Serving, wasBehind: refreshAfter, polled: previous, triggered: true, wantBehind: refreshAfter,
		},
		"one of many changes fetched": {
			state: v1alpha1.Serving, wasBehind: refreshAfter, polled: previous + 1, wantBehind: notBehind,
		},
		"all fetched": {
			state: v1alpha1.Serving, wasBehind: refreshAfter, polled: latest, wantBehind: notBehind,
		},
		"an older serial": {
			state: v1alpha1.Serving, polled: previous - 1, triggered: true, wantBehind: notBehind,
		},
		"behind, refreshed earlier": {
			state: v1alpha1.Behind, wasBehind: time.Hour, refreshIn: time.Second, polled: previous, wantBehind: time.Hour,
		},
		"behind, refresh is due": {
			state: v1alpha1.Behind, wasBehind: time.Hour, polled: previous, triggered: true, wantBehind: time.Hour,
		},
		"behind no more": {
			state: v1alpha1.Behind, wasBehind: time.Hour, polled: latest, triggered: true, wantBehind: time.Hour,
		},
		"back, just refreshed": {
			state: v1alpha1.Failed, wasBehind: time.Second, refreshIn: time.Second, polled: previous, wantBehind: time.Second,
		},
		"back with the latest serial": {
			state: v1alpha1.Failed, wasBehind: time.Second, refreshIn: time.Second, polled: latest, triggered: true, wantBehind: time.Second,
		},
	} {
		z := &zoneState{serial: latest}
		s := &serverState{role: v1alpha1.Secondary, state: tt.state, answer: served, serial: previous}
		if tt.wasBehind > 0 {
			s.behindSince, s.refreshAt = now.Add(-tt.wasBehind), now.Add(tt.refreshIn)
		}
		triggered := z.updateFromPoll(s, served, tt.polled, now)
		since := notBehind
		if !s.behindSince.IsZero() {
			since = now.Sub(s.behindSince)
		}
		if triggered != tt.triggered || since != tt.wantBehind {
			t.Errorf("%s: reconciled: %t, behind since %s", name, triggered, since)
		}
	}
}
