package simulation

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// heartbeatInterval is how often a cluster writes its own heartbeat, and checks those of the others.
const heartbeatInterval = leaveOutAfter / 4

// heartbeats is what one server has received from a cluster.
type heartbeats struct {
	last      string
	writtenAt time.Time
	resumedAt time.Time // when the last gap of at least leaveOutAfter ended
}

// sharingHeartbeatIn returns the heartbeat that the cluster has written into a zone for its shared names.
func (s *spoke) sharingHeartbeatIn(zone records) (value string, exists bool) {
	for _, value := range zone.valuesOf("_clusters."+parentZone, "TXT") {
		if strings.Contains(value, s.Name) {
			return value, true
		}
	}
	return "", false
}

// noteHeartbeats updates the heartbeats of all clusters after a write to a server. The caller must hold mu.
func (f *fleet) noteHeartbeats(server int, zone records) {
	for _, s := range f.spokes {
		h := &s.heartbeats[server]
		current, exists := s.sharingHeartbeatIn(zone)
		if !exists || current == h.last {
			continue
		}
		if h.hasExpired() {
			h.resumedAt = time.Now()
		}
		h.last = current
		h.writtenAt = time.Now()
	}
}

func (h heartbeats) hasExpired() bool {
	return h.last != "" && time.Since(h.writtenAt) >= leaveOutAfter
}

// isStillMissed reports whether the cluster's heartbeat has expired on a server during a recent outage, and the others have not had to
// check a new one yet. That can take longer than a synchronization: the cluster first waits for requests that the outage has left open.
func (s *spoke) isStillMissed(server int) bool {
	h := s.heartbeats[server]
	hadOutage := slices.ContainsFunc(s.statesWithin(leaveOutAfter), spokeState.isSilent)
	hasJustResumed := time.Since(h.resumedAt) <= heartbeatInterval
	looksGone := h.hasExpired() || hasJustResumed
	return hadOutage && looksGone
}

// After an outage of green, blue may leave green out of a shared name for a limited time. All times count from the end of the outage.
func TestLeavingOutAClusterIsRejectedJustAfterTheLimit(t *testing.T) {
	const never = time.Hour
	for description, c := range map[string]struct{ outage, nextHeartbeat, limit time.Duration }{
		"the heartbeat has expired":             {outage: time.Minute, nextHeartbeat: 10 * time.Second, limit: 25 * time.Second},
		"the heartbeat has just not expired":    {outage: 49 * time.Second, nextHeartbeat: 10 * time.Second, limit: 20 * time.Second},
		"the cluster writes no heartbeat again": {outage: time.Minute, nextHeartbeat: never, limit: time.Minute},
	} {
		t.Run(description, func(t *testing.T) {
			if found := leaveOutGreen(t, c.outage, c.nextHeartbeat, c.limit-time.Millisecond); len(found) > 0 {
				t.Errorf("just before the limit, the violations are %v", found)
			}
			found := leaveOutGreen(t, c.outage, c.nextHeartbeat, c.limit+time.Millisecond)
			if len(found) != 1 || found[0].property != othersUnchanged {
				t.Errorf("just after the limit, the violations are %v, want one of %q", found, othersUnchanged)
			}
		})
	}
}

// leaveOutGreen returns the violations of a write by which blue marks green as away. nextHeartbeat and write count from the end of green's
// outage. No webhook runs.
func leaveOutGreen(t *testing.T, outage, nextHeartbeat, write time.Duration) (found []violation) {
	t.Helper()
	synctest.Test(t, func(*testing.T) {
		working := []spokeState{{since: time.Now()}}
		writing := &spoke{spokeSettings: spokeSettings{Name: blue}, states: working}
		missed := &spoke{spokeSettings: spokeSettings{Name: green}, states: working}
		f := &fleet{spokes: []*spoke{writing, missed}, started: time.Now()}
		writeHeartbeat := func() {
			key := backend.Key{Name: "_clusters." + parentZone, Type: "TXT"}
			f.noteHeartbeats(internalServer, records{{Key: key, Values: []string{green + " " + time.Now().String()}}})
		}

		writeHeartbeat()
		missed.states = append(missed.states, spokeState{since: time.Now(), unreachable: []int{internalServer}})
		time.Sleep(outage)
		missed.states = append(missed.states, spokeState{since: time.Now()})
		writeAt := time.Now().Add(write)
		if nextHeartbeat < write {
			time.Sleep(nextHeartbeat)
			writeHeartbeat()
		}
		time.Sleep(time.Until(writeAt))

		ofBlue, ofGreen := []string{"10.1.0.1"}, []string{"10.2.0.1"}
		shared := func(answer []string, isGreenAway bool) storedName {
			return storedName{answer, true, map[string]part{blue: {Values: ofBlue}, green: {Values: ofGreen, Away: isGreenAway}}}
		}
		before, after := shared(slices.Concat(ofBlue, ofGreen), false), shared(ofBlue, true)
		f.checkChange(nameChange{writer{spoke: writing}, name{internalServer, www}, before, after})
		found = f.failures
	})
	return found
}
