package simulation

import (
	"slices"
	"strings"
	"time"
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
