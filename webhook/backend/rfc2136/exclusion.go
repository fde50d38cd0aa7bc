package rfc2136

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
)

// exclusion describes why one of several primaries is neither read nor written for a zone, and which changes it has missed. It ends when
// the primary has these changes.
type exclusion struct {
	since         time.Time
	cause         error
	missedChanges map[backend.Key]backend.Change // the last change of each RRset; Old is read from the server later
}

// errRolledBack reports that a zone is older than the content that was read from the same server before.
var errRolledBack = errors.New("the zone was emptied or restored to older content")

// Away implements backend.Degraded.
func (b *Backend) Away(zone string) []backend.Absence {
	p := b.primaries(zone)
	p.mu.Lock()
	defer p.mu.Unlock()
	var out []backend.Absence
	for i, absence := range p.excluded {
		if absence != nil {
			out = append(out, backend.Absence{Server: p.sessions[i].server.addr, Since: absence.since, Err: absence.cause})
		}
	}
	return out
}

// activeServers returns the indexes of the servers that are read and written.
func (p *primaries) activeServers() []int {
	p.mu.Lock()
	defer p.mu.Unlock()
	servers := make([]int, 0, len(p.excluded))
	for i := range p.excluded {
		isStandby := p.backend.replicas != 0 && i != p.activeReplica
		if p.excluded[i] == nil && !isStandby {
			servers = append(servers, i)
		}
	}
	return servers
}

// excludeFailed excludes the servers that failed while other servers succeeded, and returns the servers that stay active. If no server has
// succeeded, the servers whose only error is errRolledBack stay active. If no server would stay active, or if a server has failed and ctx
// has ended, nothing is excluded and the result is empty. The caller holds p.mu.
func (p *primaries) excludeFailed(ctx context.Context, asked []int, errs []error) (active []int) {
	asked = slices.DeleteFunc(slices.Clone(asked), func(i int) bool { return p.excluded[i] != nil }) // excluded by another call
	active = serversWhere(asked, func(i int) bool { return errs[i] == nil })
	if len(active) == 0 {
		active = serversWhere(asked, func(i int) bool { return errors.Is(errs[i], errRolledBack) })
	}
	if len(active) < len(asked) && ctx.Err() != nil {
		return nil
	}
	for _, i := range asked {
		if len(active) > 0 && !slices.Contains(active, i) {
			p.excluded[i] = &exclusion{
				since:         time.Now(),
				cause:         p.sessions[i].server.explain(errs[i]),
				missedChanges: map[backend.Key]backend.Change{},
			}
			go p.restore(p.backend.lifetime, i)
		}
	}
	return active
}

// serversWhere returns the servers that match, in a new slice.
func serversWhere(servers []int, matches func(i int) bool) []int {
	return slices.DeleteFunc(slices.Clone(servers), func(i int) bool { return !matches(i) })
}

// finishRound excludes the servers that failed as a whole while others succeeded, and stores the successful changes for all excluded
// servers. It returns the servers that became active again during the round and were not written to.
func (p *primaries) finishRound(ctx context.Context, units []*unit, errs []error, done []bool) (missing []int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var asked []int
	failed := make([]error, len(errs))
	for i := range done {
		failed[i] = abortCause(errs[i])
		if done[i] {
			asked = append(asked, i)
		} else if p.backend.replicas == 0 && p.excluded[i] == nil { // replicas get the changes by replication instead
			missing = append(missing, i)
		}
	}
	p.excludeFailed(ctx, asked, failed)

	var excluded []*exclusion
	for i, absence := range p.excluded {
		if absence != nil {
			excluded = append(excluded, absence)
			errs[i] = nil
		}
	}
	if len(excluded) == 0 {
		return missing
	}
	for _, c := range successfulChanges(units, errors.Join(errs...)) {
		for _, absence := range excluded {
			absence.missedChanges[c.Key()] = c
		}
	}
	return missing
}

// restore makes a server active again as soon as it has the changes that it missed. While a server is unreachable, only one of its zones
// at a time tries to connect.
func (p *primaries) restore(ctx context.Context, i int) {
	server := p.sessions[i].server
	for pause := server.retryInterval; ctx.Err() == nil; pause = min(2*pause, time.Minute) {
		server.restoring.Lock()
		var err error
		if panicked := backend.Caught(func() { err = p.catchUp(ctx, i) }); panicked != nil {
			err = panicked
		}
		if isTransport(err) {
			_ = sleep.For(ctx, server.retryInterval) // the loop checks ctx
		}
		server.restoring.Unlock()
		if err == nil {
			return
		}
		p.mu.Lock()
		p.excluded[i].cause = p.sessions[i].server.explain(err)
		p.mu.Unlock()
		if !isTransport(err) { // the server has a problem with this zone, which may be permanent
			_ = sleep.For(ctx, pause)
		}
	}
}

// catchUp writes the missed changes to a server and ends its exclusion.
func (p *primaries) catchUp(ctx context.Context, i int) error {
	s := p.sessions[i]
	err := s.withLock(ctx, func() error {
		s.lastChange = lastChange{} // the server may have lost that change
		err := s.refresh(ctx)
		s.rolledBack = false
		return err
	})
	if err != nil {
		return err
	}

	var others []backend.RRset
	if p.backend.applied.Load() {
		others = p.agreedContent(ctx)
	}
	return s.withLock(ctx, func() error { return p.writeMissed(ctx, i, others) })
}

// writeMissed writes to a server until it misses no more changes, and ends its exclusion. others is what the active servers agree on. The
// caller has locked the session.
func (p *primaries) writeMissed(ctx context.Context, i int, others []backend.RRset) error {
	s := p.sessions[i]
	for {
		missedChanges := p.takeMissed(i)
		changes := catchUpChanges(s.copy, others, missedChanges)
		if len(changes) == 0 {
			if p.endExclusion(i) {
				return nil
			}
			continue
		}

		var units []*unit
		for _, changes := range backend.Units(changes) {
			units = append(units, &unit{changes: changes})
		}
		// A conflict with existing records does not keep the server excluded: List reports these records, and the next Apply returns
		// the error.
		applyErr := s.apply(ctx, units)
		if err := cmp.Or(abortCause(applyErr), context.Cause(ctx)); err != nil {
			p.returnMissed(i, missedChanges)
			return err
		}
		if err := s.refresh(ctx); err != nil {
			return err
		}
		others = nil // later changes are in missedChanges
	}
}

// agreedContent returns the RRsets of the active servers, merged by agree. For a server that does not respond, it uses the last copy.
func (p *primaries) agreedContent(ctx context.Context) []backend.RRset {
	var copies [][]backend.RRset
	for _, i := range p.activeServers() {
		s := p.sessions[i]
		_ = s.withLock(ctx, func() error {
			err := s.refresh(ctx)
			if s.copy != nil {
				copies = append(copies, s.copy.sets)
			}
			return err
		})
	}
	if len(copies) == 0 {
		return nil
	}
	agreed, _ := agree(copies)
	return agreed
}

// takeMissed returns the changes that a server has missed, and starts a new list.
func (p *primaries) takeMissed(i int) map[backend.Key]backend.Change {
	p.mu.Lock()
	defer p.mu.Unlock()
	missedChanges := p.excluded[i].missedChanges
	p.excluded[i].missedChanges = map[backend.Key]backend.Change{}
	return missedChanges
}

// returnMissed puts changes that could not be written back into the server's missed changes. Newer changes take precedence.
func (p *primaries) returnMissed(i int, missedChanges map[backend.Key]backend.Change) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.Copy(missedChanges, p.excluded[i].missedChanges)
	p.excluded[i].missedChanges = missedChanges
}

// endExclusion makes a server active again, unless it has missed more changes.
func (p *primaries) endExclusion(i int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.excluded[i].missedChanges) > 0 {
		return false
	}
	p.excluded[i] = nil
	return true
}
