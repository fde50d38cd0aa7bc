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
	for i, excluded := range p.excluded {
		if excluded != nil {
			out = append(out, backend.Absence{Server: p.sessions[i].server.addr, Since: excluded.since, Err: excluded.cause})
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
		isStandby := p.isReplicated() && i != p.activeReplica
		if p.excluded[i] == nil && !isStandby {
			servers = append(servers, i)
		}
	}
	return servers
}

// excludeFailed excludes the servers that failed while others succeeded, and returns those that stay active. An empty result means that
// the request has failed as a whole and no server was excluded. errs is indexed by server. The caller holds p.mu.
func (p *primaries) excludeFailed(ctx context.Context, asked []int, errs []error) (active []int) {
	asked = serversWhere(asked, func(i int) bool { return p.excluded[i] == nil }) // another call may have excluded some meanwhile
	active = usableServers(asked, errs)
	if len(active) == 0 {
		return active // the last servers are never excluded
	}
	if someFailed := len(active) < len(asked); someFailed && ctx.Err() != nil {
		return nil // the cause may be the end of ctx instead of the server
	}
	for _, i := range asked {
		if !slices.Contains(active, i) {
			p.exclude(i, errs[i])
		}
	}
	return active
}

// usableServers returns the servers that have succeeded. If there are none, it returns those that responded with an older zone.
func usableServers(asked []int, errs []error) []int {
	if succeeded := serversWhere(asked, func(i int) bool { return errs[i] == nil }); len(succeeded) > 0 {
		return succeeded
	}
	return serversWhere(asked, func(i int) bool { return errors.Is(errs[i], errRolledBack) })
}

// exclude excludes a server and starts to restore it in the background. The caller holds p.mu.
func (p *primaries) exclude(i int, cause error) {
	p.excluded[i] = &exclusion{
		since:         time.Now(),
		cause:         p.sessions[i].server.explain(cause),
		missedChanges: map[backend.Key]backend.Change{},
	}
	go p.restore(p.backend.lifetime, i)
}

// serversWhere returns the servers that match, in a new slice.
func serversWhere(servers []int, matches func(i int) bool) []int {
	return slices.DeleteFunc(slices.Clone(servers), func(i int) bool { return !matches(i) })
}

// finishRound evaluates a round in which the units were sent to the active servers. It excludes the servers that failed as a whole while
// others succeeded. Excluded servers get the changes later, so it removes their errors from errs. It returns the servers that need another
// round. errs and attempted are indexed by server.
func (p *primaries) finishRound(ctx context.Context, units []*unit, errs []error, attempted []bool) (next []int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	next = p.rejoinedServers(attempted)
	p.excludeAborted(ctx, errs, attempted)
	for i := range errs {
		if p.excluded[i] != nil {
			errs[i] = nil
		}
	}
	p.storeMissed(units, errs)
	return next
}

// rejoinedServers returns the servers that became active again during a round and therefore lack its changes. The caller holds p.mu.
func (p *primaries) rejoinedServers(attempted []bool) []int {
	if p.isReplicated() {
		return nil // the other servers get the changes by replication
	}
	var rejoined []int
	for i := range attempted {
		if !attempted[i] && p.excluded[i] == nil {
			rejoined = append(rejoined, i)
		}
	}
	return rejoined
}

// excludeAborted is excludeFailed for a write. A server that has only rejected single records has not failed. The caller holds p.mu.
func (p *primaries) excludeAborted(ctx context.Context, errs []error, attempted []bool) {
	var asked []int
	causes := make([]error, len(errs))
	for i := range attempted {
		if attempted[i] {
			asked = append(asked, i)
			causes[i] = abortCause(errs[i])
		}
	}
	p.excludeFailed(ctx, asked, causes)
}

// storeMissed adds the changes that the active servers have made to the missed changes of each excluded server. The caller holds p.mu.
func (p *primaries) storeMissed(units []*unit, errs []error) {
	anyExcluded := slices.ContainsFunc(p.excluded, func(e *exclusion) bool { return e != nil })
	if !anyExcluded {
		return
	}
	for _, c := range successfulChanges(units, errors.Join(errs...)) {
		for _, excluded := range p.excluded {
			if excluded != nil {
				excluded.missedChanges[c.Key()] = c
			}
		}
	}
}

// restore makes a server active again as soon as it has the changes that it missed.
func (p *primaries) restore(ctx context.Context, i int) {
	server := p.sessions[i].server
	for pause := server.retryInterval; ctx.Err() == nil; pause = min(2*pause, time.Minute) {
		err := p.attemptRestore(ctx, i)
		if err == nil {
			return
		}
		p.mu.Lock()
		p.excluded[i].cause = server.explain(err)
		p.mu.Unlock()
		if !isTransport(err) { // the server has a problem with this zone, which may be permanent
			_ = sleep.For(ctx, pause) // the loop checks ctx
		}
	}
}

// attemptRestore runs catchUp, for one zone of the server at a time. If the server is unreachable, it pauses before it releases the lock,
// so that all zones together make only one attempt to connect per interval.
func (p *primaries) attemptRestore(ctx context.Context, i int) (err error) {
	server := p.sessions[i].server
	server.restoring.Lock()
	if panicked := backend.Caught(func() { err = p.catchUp(ctx, i) }); panicked != nil {
		err = panicked
	}
	if isTransport(err) {
		_ = sleep.For(ctx, server.retryInterval) // the caller checks ctx
	}
	server.restoring.Unlock()
	return err
}

// catchUp writes the missed changes to a server and ends its exclusion.
func (p *primaries) catchUp(ctx context.Context, i int) error {
	s := p.sessions[i]
	err := s.withLock(ctx, func() error {
		s.lastChange = lastChange{} // the server may have lost that change
		err := s.refresh(ctx)
		s.rolledBack = false // an older zone must not exclude the server again after it has caught up
		return err
	})
	if err != nil {
		return err
	}

	var others []backend.RRset
	if isWriter := p.backend.applied.Load(); isWriter { // a program that only reads, like the command plan, copies no records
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
			continue // more changes have arrived since takeMissed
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
	agreed, _ := mergeCopies(copies)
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
