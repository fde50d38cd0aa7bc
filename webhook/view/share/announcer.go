package share

import (
	"crypto/sha256"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	// ReadInterval is how often an Announcer needs a listing of its zone.
	ReadInterval = 5 * time.Minute
	// ShortestInterval is the age before which no heartbeat of an installation is renewed. A shorter one would make more requests to
	// an idle provider than external-dns does.
	ShortestInterval = 25 * time.Minute
)

// Announcer decides when an installation writes its own heartbeat to a zone. The first cluster with an owner ID keeps the TXT record.
// Another one only gets it after it has seen no change for InstallationTimeout, by its own clock and without an interruption: after an
// outage of the DNS service, the heartbeat of a running cluster is old, too.
type Announcer struct {
	other    lastHeartbeat // of another cluster with the same owner ID
	listedAt time.Time
	retryAt  time.Time

	retryCopyAt time.Time
}

// Due returns the change of the heartbeat, if one is due. z was listed at listedAt, and own.LastSeen is the current time. A new heartbeat
// is created in domain. If that is "", the change removes the heartbeat: if it stayed without being renewed, the running cluster would soon
// seem silent.
func (a *Announcer) Due(z *Zone, listedAt time.Time, own Installation, domain string) []backend.Change {
	now := own.LastSeen
	existing, exists := z.OwnInstallation()
	isOfOtherCluster := exists && existing.Cluster != own.Cluster
	if isOfOtherCluster {
		a.noteOtherHeartbeat(existing.txt.Values[0], listedAt)
	} else {
		a.other = lastHeartbeat{}
	}
	a.listedAt = listedAt

	otherMayRun := isOfOtherCluster && listedAt.Sub(a.other.since) < InstallationTimeout
	if now.Before(a.retryAt) || otherMayRun {
		return nil
	}
	if domain == "" {
		if !exists {
			return nil
		}
		return []backend.Change{{Old: existing.txt}}
	}

	isRecent := now.Sub(existing.LastSeen).Abs() < intervalOf(own.Owner)
	if !isOfOtherCluster && existing.Version == own.Version && isRecent {
		return nil
	}
	if exists {
		domain = existing.domain()
	}
	return []backend.Change{{Old: existing.txt, New: own.encode(domain)}}
}

// noteOtherHeartbeat begins the wait for the other cluster again if its heartbeat has changed, or if listings were missed.
func (a *Announcer) noteOtherHeartbeat(value string, listedAt time.Time) {
	wasInterrupted := listedAt.Sub(a.listedAt) > 2*ReadInterval
	if value != a.other.value || wasInterrupted {
		a.other = lastHeartbeat{value: value, since: listedAt}
	}
}

// Attempted delays the next change, so that a failure or another program cannot cause many writes. The wait for another cluster begins
// again, because the cause of a failure may affect that one, too.
func (a *Announcer) Attempted(now time.Time) {
	a.other = lastHeartbeat{}
	a.retryAt = now.Add(time.Minute)
}

// intervalOf returns the time between two heartbeats: 25 to 30 minutes, so that clusters that start together do not write together.
func intervalOf(owner string) time.Duration {
	hash := sha256.Sum256([]byte(owner))
	jitter := time.Duration(hash[0]) * time.Second // 0 to 255 seconds
	return ShortestInterval + jitter
}
