package view

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/zones"
)

// checkDeletions returns a function that returns an error for the deletions of a job that reviewDeletions does not allow now. external-dns
// rarely requests such deletions, because the response to its Adjust has these records.
func (p *Provider) checkDeletions(
	ctx context.Context, j *job, hasOwnership func() map[unitKey]bool, snapshot *zones.Snapshot, now time.Time,
) check {
	key := func(x *entry) recordKey { return keyInGroup(j.view, x.key) }
	candidates := map[recordKey]*deletionCandidate{}
	for _, x := range j.entries {
		if x.new != nil || x.old == nil || x.registry {
			continue
		}
		candidate := candidates[key(x)]
		if candidate == nil {
			candidate = &deletionCandidate{recordKey: key(x), viewZone: j.view.In(j.zone)}
			candidate.owner, candidate.object = x.owner, x.object
			candidates[candidate.recordKey] = candidate
		}
		candidate.rrsets = append(candidate.rrsets, x.old)
	}
	for _, x := range j.entries {
		if x.new != nil {
			delete(candidates, key(x)) // the record is replaced
		}
	}
	for _, candidate := range candidates {
		for _, r := range snapshot.RRsets(j.view, candidate.name) {
			deleted := slices.ContainsFunc(candidate.rrsets, func(s *backend.RRset) bool { return s.Key == r.Key })
			if !deleted && keyInGroup(j.view, r.Key) == candidate.recordKey {
				delete(candidates, candidate.recordKey) // the name keeps a record of the same typeGroup
			}
		}
	}
	p.owned.mu.Lock()
	defer p.owned.mu.Unlock() // before the returned function is called
	p.reviewDeletions(ctx, slices.Collect(maps.Values(candidates)), inApply, snapshot, now)
	reported := false
	return func(x *entry) error {
		candidate := candidates[key(x)]
		switch {
		case candidate == nil || x.registry || !candidate.isKept(now):
			return nil
		case candidate.blockedShare == 0 && now.Before(candidate.deleteAt) && hasOwnership()[x.unitKey()]:
			return errPostponed // the ownership record is also kept, so external-dns requests the deletion again
		case candidate.blockedShare == 0 || now.Before(candidate.deleteAt):
			return errors.New(candidate.explanation(now))
		case reported:
			return errCompanion
		}
		reported = true
		return errors.New(strings.Join(p.owned.blockMessages(), "; "))
	}
}
