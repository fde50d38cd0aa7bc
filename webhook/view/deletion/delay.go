package deletion

import (
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/limit"
)

// Settings are the section rails of the configuration.
type Settings struct {
	Limit                      limit.Limit
	DeleteAfter, KeepAddresses time.Duration
}

// otherInstanceGrace is how long the webhook waits for another external-dns that may request the records that the calling instance omits.
// All instances that share a webhook synchronize within this time.
const otherInstanceGrace = time.Minute

// filteredDelay is how long a record is kept whose object external-dns does not report.
const filteredDelay = 5 * time.Minute

// delay returns how long a record is kept after external-dns has stopped requesting it. If expires is false, it is kept until the cause
// changes.
func (s Settings) delay(why retention.Cause) (wait time.Duration, expires bool) {
	switch why {
	case retention.ExcludedByRule, retention.Replaced:
		return 0, true
	case retention.NoObjectLeft, retention.DefinitionMissing:
		return s.DeleteAfter, true
	case retention.ObjectIncomplete:
		return max(s.DeleteAfter, s.KeepAddresses), true
	case retention.NotSelected:
		// The object still exists, so a filter of external-dns may be wrong. The record gets the full filteredDelay, unless the user has
		// turned off the deletion limit or the delay.
		hasLimit := s.Limit.Share < 1
		if hasLimit && s.DeleteAfter > 0 {
			return filteredDelay, true
		}
		return min(s.DeleteAfter, filteredDelay), true
	case retention.Held:
		return 0, s.EmptiesZones() // a held record is only deleted when the cluster is being removed
	}
	return 0, false
}

// EmptiesZones reports whether the configuration allows to delete all records at once, which is set before a cluster is removed.
func (s Settings) EmptiesZones() bool { return s.Limit.Share >= 1 && s.DeleteAfter == 0 }
