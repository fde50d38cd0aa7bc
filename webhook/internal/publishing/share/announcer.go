package share

import (
	"crypto/sha256"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	// ReadInterval is how often an Announcer needs a listing of its zone.
	ReadInterval = 5 * time.Minute
	// ShortestInterval is the age before which no heartbeat of an installation is renewed.
	ShortestInterval = 15 * time.Minute
)

// Announcer decides when an installation writes its own heartbeat to a zone. The first cluster with an owner ID keeps the TXT record.
// Another one only gets it after it has seen no change for InstallationTimeout, by its own clock and without an interruption: after an
// outage of the DNS service, the heartbeat of a running cluster is old, too.
type Announcer struct {
	other    lastHeartbeat // of another cluster with the same owner ID
	listedAt time.Time
	retryAt  time.Time
}

// Due returns the change of the heartbeat, if one is due. z was listed at listedAt, and own.LastSeen is the current time. Unless isWanted
// is set, the change removes the heartbeat: it would soon report a running cluster as silent.
func (a *Announcer) Due(z *Zone, listedAt time.Time, own Installation, isWanted bool) []backend.Change {
	existing, exists := z.OwnInstallation()
	isOfOther := exists && existing.Cluster != own.Cluster
	wasInterrupted := listedAt.Sub(a.listedAt) > 2*ReadInterval
	a.listedAt = listedAt
	if !isOfOther {
		a.other = lastHeartbeat{}
	} else if value := existing.txt.Values[0]; value != a.other.value || wasInterrupted {
		a.other = lastHeartbeat{value: value, since: listedAt}
	}

	isCurrent := !isOfOther && existing.Version == own.Version && own.LastSeen.Sub(existing.LastSeen).Abs() < intervalOf(own.Owner)
	otherMayRun := isOfOther && listedAt.Sub(a.other.since) < InstallationTimeout
	switch {
	case own.LastSeen.Before(a.retryAt), otherMayRun:
		return nil
	case isWanted && !isCurrent:
		return []backend.Change{{Old: existing.txt, New: own.encode(z.name)}}
	case !isWanted && exists:
		return []backend.Change{{Old: existing.txt}}
	}
	return nil
}

// Attempted delays the next change, so that a failure or another program cannot cause many writes. The wait for another cluster begins
// again, because the cause of a failure may affect that one, too.
func (a *Announcer) Attempted(now time.Time) {
	a.other = lastHeartbeat{}
	a.retryAt = now.Add(time.Minute)
}

// intervalOf returns the time between two heartbeats: 15 to 20 minutes, so that clusters that start together do not write together.
func intervalOf(owner string) time.Duration {
	hash := sha256.Sum256([]byte(owner))
	jitter := time.Duration(hash[0]) * time.Second // 0 to 255 seconds
	return ShortestInterval + jitter
}
