package rfc2136

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
)

// primaries is one zone on all its servers. Active servers are read and written; at least one server is always active.
//
// Independent servers are all active, except those that are excluded after a failure. Of servers that replicate the zone, only one is
// active. A server is identified by its index in sessions.
type primaries struct {
	zone     string
	sessions []*session
	backend  *Backend

	mu            sync.Mutex
	activeReplica int                           // index of the only server in use, if all are replicas
	excluded      []*exclusion                  // indexed like sessions; nil for an active server
	copies        [][]backend.RRset             // the servers' RRsets when they were last compared
	merged        []backend.RRset               // the result of that comparison
	disputed      map[backend.Key]backend.RRset // those of merged whose values differ between the servers
}

// isReplicated reports whether the servers replicate the zone among themselves, so that only one of them is used at a time.
func (p *primaries) isReplicated() bool { return p.backend.replicas > 0 }

// each runs f for the servers concurrently.
func (p *primaries) each(servers []int, f func(i int, s *session)) {
	if len(servers) == 1 {
		f(servers[0], p.sessions[servers[0]])
		return
	}
	var all sync.WaitGroup
	for _, i := range servers {
		all.Go(func() { f(i, p.sessions[i]) })
	}
	all.Wait()
}

// query runs a query on every active server and returns the servers that are still active afterwards: a server that fails while another
// responds is excluded. If the servers replicate the zone, they are tried in turn until a server responds.
func (p *primaries) query(ctx context.Context, send func(i int, s *session) error) ([]int, error) {
	var errs []error
	for {
		active, err := p.queryOnce(ctx, send)
		if err == nil {
			return active, nil
		}
		errs = append(errs, err)
		maxAttempts := 1 + p.backend.replicas // the active servers, then each standby replica
		if len(errs) >= maxAttempts || ctx.Err() != nil {
			return nil, errors.Join(errs...)
		}
	}
}

func (p *primaries) queryOnce(ctx context.Context, send func(i int, s *session) error) ([]int, error) {
	asked := p.activeServers()
	errs := make([]error, len(p.sessions))
	p.each(asked, func(i int, s *session) {
		errs[i] = s.query(ctx, func() error { return send(i, s) })
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	if active := p.excludeFailed(ctx, asked, errs); len(active) > 0 {
		return active, nil
	}

	if p.isReplicated() && ctx.Err() == nil {
		p.failOver(asked[0])
	}
	return nil, p.joinQueryErrors(asked, errs)
}

// failOver activates the replica after the failed one, unless another call has already switched. The caller holds p.mu.
func (p *primaries) failOver(failed int) {
	if p.activeReplica == failed {
		p.activeReplica = (failed + 1) % len(p.sessions)
	}
}

// joinQueryErrors converts errs, which is indexed by server, to backend errors in place and joins them. The caller holds p.mu.
func (p *primaries) joinQueryErrors(asked []int, errs []error) error {
	for _, i := range asked {
		if errs[i] == nil && p.excluded[i] != nil {
			errs[i] = p.excluded[i].cause // it has responded, but another call has excluded it meanwhile
		}
		if err := errs[i]; err != nil {
			errs[i] = &backend.Error{Kind: kindOf(err), Op: opList, Zone: p.zone, Err: p.sessions[i].server.explain(err)}
		}
	}
	return errors.Join(errs...)
}

// probe checks that the servers respond and that their serials have not gone backwards.
func (p *primaries) probe(ctx context.Context) error {
	_, err := p.query(ctx, func(_ int, s *session) error {
		current, err := s.querySOA(ctx)
		if err == nil && s.copy != nil && Newer(s.copy.version.Serial, current.Serial) {
			err = errRolledBack
		}
		return err
	})
	return err
}

// list reads the zone from the active servers and merges their RRsets. If none has changed, it returns the previous result.
func (p *primaries) list(ctx context.Context) ([]backend.RRset, error) {
	byServer := make([][]backend.RRset, len(p.sessions))
	active, err := p.query(ctx, func(i int, s *session) error {
		if err := s.refresh(ctx); err != nil {
			return err
		}
		byServer[i] = s.copy.sets
		if s.rolledBack {
			s.rolledBack = false // it is reported once
			return errRolledBack
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	copies := make([][]backend.RRset, 0, len(active))
	for _, i := range active {
		copies = append(copies, byServer[i])
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.EqualFunc(copies, p.copies, sameSlice) {
		p.merged, p.disputed = mergeCopies(copies)
		p.copies = copies
	}
	return p.merged, nil
}

// sameSlice compares by identity. A session keeps its slice as long as the zone is unchanged.
func sameSlice(a, b []backend.RRset) bool {
	if len(a) != len(b) {
		return false
	}
	return len(a) == 0 || &a[0] == &b[0]
}

// apply writes to every active server and stores the changes for the excluded ones.
func (p *primaries) apply(ctx context.Context, units []*unit) error {
	if len(units) == 0 {
		return nil
	}
	errs := make([]error, len(p.sessions))
	attempted := make([]bool, len(p.sessions))
	servers := p.activeServers()
	for len(servers) > 0 {
		p.each(servers, func(i int, s *session) {
			attempted[i] = true
			if err := s.acquire(ctx); err != nil {
				errs[i] = backend.Unfinished(ctx, opUpdate, p.zone, changesOf(units), 0)
				return
			}
			defer s.release()
			errs[i] = s.apply(ctx, p.unitsFor(s, units))
		})
		servers = p.finishRound(ctx, units, errs, attempted) // those that became active again meanwhile
	}
	return errors.Join(errs...)
}

// unitsFor adapts the units (changes that are made together) to one server. If the servers' records differ, Old is the union that List
// reported, and is replaced by this server's RRset.
func (p *primaries) unitsFor(s *session, units []*unit) []*unit {
	if len(p.sessions) == 1 {
		return units
	}
	p.mu.Lock()
	disputed := p.disputed
	p.mu.Unlock()

	out := make([]*unit, 0, len(units))
	for _, u := range units {
		own := &unit{changes: make([]backend.Change, 0, len(u.changes))}
		for _, c := range u.changes {
			if reported, ok := disputed[c.Key()]; ok && c.Old.Same(&reported) {
				c.Old = s.copy.get(c.Key())
			}
			if c.Old != nil || c.New != nil { // both are nil for the deletion of an RRset that this server lacks
				own.changes = append(own.changes, c)
			}
		}
		if len(own.changes) > 0 {
			out = append(out, own)
		}
	}
	return out
}

// mergeCopies merges the servers' RRsets. If an RRset differs in values or TTL, or is missing on a server, all its values are returned
// without a TTL. This never equals the desired RRset, so the next synchronization writes it to all servers, or deletes it from all.
// disputed has those of the returned RRsets that differ in more than their TTL.
func mergeCopies(copies [][]backend.RRset) (merged []backend.RRset, disputed map[backend.Key]backend.RRset) {
	if len(copies) == 1 {
		return copies[0], nil
	}
	byKey := groupByKey(copies)
	merged = make([]backend.RRset, 0, len(byKey))
	disputed = map[backend.Key]backend.RRset{}
	for key, versions := range byKey {
		first := versions[0]
		differs := func(r *backend.RRset) bool { return r == nil || !r.Same(first) || r.TTL != first.TTL }
		if !slices.ContainsFunc(versions, differs) {
			merged = append(merged, *first)
			continue
		}

		union := backend.RRset{Key: key, Values: allValues(versions)}
		merged = append(merged, union)
		hasOtherValues := func(r *backend.RRset) bool { return !r.Same(first) }
		if slices.ContainsFunc(versions, hasOtherValues) {
			disputed[key] = union
		}
	}
	return merged, disputed
}

// allValues returns the values that any version of an RRset has, sorted.
func allValues(versions []*backend.RRset) []string {
	var values []string
	for _, r := range versions {
		if r != nil {
			values = append(values, r.Values...)
		}
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// groupByKey returns the versions of each RRset, indexed like copies. A version is nil if that copy lacks the RRset.
func groupByKey(copies [][]backend.RRset) map[backend.Key][]*backend.RRset {
	byKey := make(map[backend.Key][]*backend.RRset, len(copies[0]))
	for n, sets := range copies {
		for i := range sets {
			all := byKey[sets[i].Key]
			if all == nil {
				all = make([]*backend.RRset, len(copies))
				byKey[sets[i].Key] = all
			}
			all[n] = &sets[i]
		}
	}
	return byKey
}
