package controller

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// A running server can load a backup whose serial was raised manually. It neither restarts nor lowers its serial, so the only sign is a
// serial that has risen by more than updates explain.

// serialStep is a primary's last known serial, and the one that a transfer has then returned.
type serialStep struct{ from, to uint32 }

// isExplainedBy reports whether updates of a number of RRsets can have caused the step.
func (s serialStep) isExplainedBy(changed int, now time.Time) bool {
	const (
		perRRset = 2 // a program can delete and add in separate updates
		unseen   = 5 // for new signatures, and updates that cancel each other
		year     = 365 * 24 * time.Hour
	)
	age := func(serial uint32) time.Duration { return now.Sub(time.Unix(int64(serial), 0)).Abs() }
	serverUsesUnixTime := age(s.to) < time.Hour && age(s.from) < year
	return serverUsesUnixTime || int64(s.to-s.from) <= int64(perRRset*changed+unseen)
}

// mayHaveLoadedBackup reports whether the primary lacks shared RRsets after an unexplained step of its serial.
func (p *primary) mayHaveLoadedBackup(plan *plan) bool {
	if len(p.shared) == 0 || p.step.isExplainedBy(0, p.now) {
		return false
	}
	foreign := foreignSets(p.live, plan.ours)
	for _, before := range p.shared {
		changed := differences([]map[backend.Key]*backend.RRset{before.sets, foreign})
		isNewlyMissing := func(key backend.Key) bool { return foreign[key] == nil && before.deleted[key] == nil }
		if slices.ContainsFunc(changed, isNewlyMissing) && !p.step.isExplainedBy(len(changed), p.now) {
			return true
		}
	}
	return false
}
