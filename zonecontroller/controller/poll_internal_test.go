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

// Such changes come from the DNSZone that owns the name, and must not trigger a reconciliation at every poll.
func TestPollIgnoresSerialChangesOfRejectedZones(t *testing.T) {
	zone := types.NamespacedName{Namespace: "dns", Name: "zone"}
	server := types.NamespacedName{Namespace: "dns", Name: "a"}
	changed := serverState{name: server, state: v1alpha1.Serving, answer: served, serial: 7}
	late := serverState{
		name: server, role: v1alpha1.Secondary, state: v1alpha1.Serving, answer: served, serial: 9, behind: time.Now().Add(-behindAfter),
	}
	for _, tt := range []struct {
		serverState
		refused   bool
		triggered int
	}{
		{serverState: changed, triggered: 1},
		{serverState: changed, refused: true, triggered: 0},
		{serverState: late, triggered: 1},
		{serverState: late, refused: true, triggered: 0},
	} {
		c := New(nil, Options{Log: slog.New(slog.DiscardHandler)})
		c.memory.end(&zoneState{
			key: zone, name: example, serial: 10, refused: tt.refused, servers: map[types.NamespacedName]*serverState{server: &tt.serverState},
		})
		for _, p := range c.memory.on(server) {
			if err := c.pollZone(t.Context(), server, &connection{Server: Server{DNS: serving{serial: 9}}}, p); err != nil {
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
	const latest = 10
	for name, tt := range map[string]struct {
		state     v1alpha1.ZoneState
		behind    time.Duration // how long it has been behind; 0: it is not behind
		refreshIn time.Duration
		answers   uint32 // the serial in its response; the previous one was 8
		triggered bool
		wantSince time.Duration // how long it has been behind afterwards; -1: it is not behind
	}{
		"a change a moment ago": {state: v1alpha1.Serving, answers: 8},
		"still the same serial": {
			state: v1alpha1.Serving, behind: 5 * time.Second, refreshIn: time.Second, answers: 8, wantSince: 5 * time.Second,
		},
		"a missed notification":       {state: v1alpha1.Serving, behind: refreshAfter, answers: 8, triggered: true, wantSince: refreshAfter},
		"one of many changes fetched": {state: v1alpha1.Serving, behind: refreshAfter, answers: 9, wantSince: -1},
		"all fetched":                 {state: v1alpha1.Serving, behind: refreshAfter, answers: latest, wantSince: -1},
		"an older serial":             {state: v1alpha1.Serving, answers: 7, triggered: true, wantSince: -1},
		"behind, refreshed earlier":   {state: v1alpha1.Behind, behind: time.Hour, refreshIn: time.Second, answers: 8, wantSince: time.Hour},
		"behind, refresh is due":      {state: v1alpha1.Behind, behind: time.Hour, answers: 8, triggered: true, wantSince: time.Hour},
		"behind no more":              {state: v1alpha1.Behind, behind: time.Hour, answers: latest, triggered: true, wantSince: time.Hour},
		"back, just refreshed":        {state: v1alpha1.Failed, behind: time.Second, refreshIn: time.Second, answers: 8, wantSince: time.Second},
		"back with the latest serial": {
			state: v1alpha1.Failed, behind: time.Second, refreshIn: time.Second, answers: latest, triggered: true, wantSince: time.Second,
		},
	} {
		z := &zoneState{serial: latest}
		s := &serverState{role: v1alpha1.Secondary, state: tt.state, answer: served, serial: 8}
		if tt.behind > 0 {
			s.behind, s.refreshAt = now.Add(-tt.behind), now.Add(tt.refreshIn)
		}
		triggered := z.updateFromPoll(s, served, tt.answers, now)
		since := time.Duration(-1)
		if !s.behind.IsZero() {
			since = now.Sub(s.behind)
		}
		if triggered != tt.triggered || since != tt.wantSince {
			t.Errorf("%s: reconciled: %t, behind since %s", name, triggered, since)
		}
	}
}
