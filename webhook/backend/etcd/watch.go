package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/singleflight"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
)

// zone is the watched copy of one zone. The first call loads it, and a watch updates it. If the watch ends, because of a compaction or a
// removed permission, the next call loads the copy again.
type zone struct {
	layout
	log      *slog.Logger
	lifetime context.Context // context of the backend, which limits the watches

	loading singleflight.Group

	mu      sync.Mutex
	replica *replica // the copy itself; nil before the first load, and after the watch has ended
	rev     int64    // revision of the replica
	cluster uint64   // ID of the etcd cluster that the replica was read from
	stop    context.CancelFunc
	changed chan struct{} // closed and replaced after each change of rev or replica
}

const (
	pageSize         = 25_000                  // keys per request; pages of 1,000 are several times slower
	maxPage          = 256 << 20               // bytes in a response: 10 kB for each key
	progressInterval = 20 * time.Millisecond   // etcd ignores requests for progress while a watch catches up
	maxWatchLag      = 2500 * time.Millisecond // after this time without the requested revision, the zone is read again
)

// errLagging reports that a copy was discarded because its watch was too slow.
var errLagging = errors.New("the watch is too far behind")

func newZone(lifetime context.Context, l layout, log *slog.Logger) *zone {
	return &zone{layout: l, log: log, lifetime: lifetime, changed: make(chan struct{})}
}

// refresh updates the copy, so that it contains everything that was written before the call. It needs one linearizable read of one key.
func (z *zone) refresh(ctx context.Context, c *conn) error {
	const maxLoads = 3 // a copy that turns out to be unusable is loaded again
	for range maxLoads {
		copyRevision, err := z.load(ctx, c)
		if err != nil {
			return err
		}
		// Only the header of the response is used. It has etcd's current revision, whether or not the key exists.
		resp, err := c.Get(ctx, z.guardKey(z.zone), clientv3.WithKeysOnly())
		if err != nil {
			return err
		}
		if resp.Header.Revision < copyRevision || resp.Header.ClusterId != z.clusterID() {
			z.log.Warn("etcd was restored from a backup or replaced; reading the zone again",
				"zone", z.zone, "revision", resp.Header.Revision, "known", copyRevision)
			z.discard()
			continue
		}
		err = z.waitFor(ctx, c, resp.Header.Revision)
		if !errors.Is(err, errLagging) {
			return err
		}
		z.log.Info("the watch is too far behind; reading the zone again", "zone", z.zone)
		z.discard()
	}
	return errLagging
}

func (z *zone) clusterID() uint64 {
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.cluster
}

// waitFor waits until the copy has reached the revision, at most maxWatchLag.
func (z *zone) waitFor(ctx context.Context, c *conn, rev int64) error {
	waitCtx, cancel := context.WithTimeoutCause(ctx, maxWatchLag, errLagging)
	defer cancel()
	for {
		z.mu.Lock()
		reached := z.rev >= rev
		discarded := z.replica == nil
		changed := z.changed
		z.mu.Unlock()
		switch {
		case discarded:
			return errLagging
		case reached:
			return nil
		}
		// Writes to other keys in etcd cause no event here, so the current revision must be requested.
		if err := c.requestProgress(waitCtx); err != nil && waitCtx.Err() == nil {
			return err
		}
		select {
		case <-changed:
		case <-time.After(progressInterval):
		case <-waitCtx.Done():
			return context.Cause(waitCtx)
		}
	}
}

// load reads the zone if there is no copy yet, and returns the copy's revision. Concurrent callers share one read. The read continues when
// they stop waiting, because a large zone may take longer than any caller waits.
func (z *zone) load(ctx context.Context, c *conn) (int64, error) {
	if rev, loaded := z.revision(); loaded {
		return rev, nil
	}
	select {
	case done := <-z.loading.DoChan("", func() (any, error) { return z.readAndWatch(c) }):
		return done.Val.(int64), done.Err
	case <-ctx.Done():
		return 0, fmt.Errorf("%w: %w", errReading, context.Cause(ctx))
	}
}

// errReading reports that the zone is not loaded yet.
var errReading = errors.New("the zone is still being read, for the next call")

// revision returns the revision of the copy, and whether there is a copy.
func (z *zone) revision() (rev int64, loaded bool) {
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.rev, z.replica != nil
}

// readAndWatch reads the zone and starts its watch.
func (z *zone) readAndWatch(c *conn) (rev int64, err error) {
	if rev, loaded := z.revision(); loaded { // another call has loaded it
		return rev, nil
	}

	start := time.Now()
	var r *replica
	var cluster uint64
	panicked := backend.Caught(func() {
		r, rev, cluster, err = z.readPages(c)
	})
	if err := cmp.Or(panicked, err); err != nil {
		return 0, err
	}
	z.log.Debug("read the zone from etcd", "zone", z.zone, "names", len(r.names), "revision", rev, "took", time.Since(start))
	r.logUnanswered() // warns about keys whose host CoreDNS does not return

	watching, stop := context.WithCancel(z.lifetime)
	z.mu.Lock()
	z.replica = r
	z.rev = rev
	z.cluster = cluster
	z.stop = stop
	z.notify()
	z.mu.Unlock()
	go z.follow(watching, c, r)
	return rev, nil
}

// readPages reads all keys of the zone at one revision. It requests the next page while it parses the current one.
func (z *zone) readPages(c *conn) (r *replica, rev int64, cluster uint64, err error) {
	s := z.zoneSpan()
	type page struct {
		*clientv3.GetResponse
		err error
	}
	fetch := func(from string, rev int64) <-chan page {
		out := make(chan page, 1)
		go func() {
			resp, err := c.Get(z.lifetime, from, clientv3.WithRange(s.end), clientv3.WithRev(rev), clientv3.WithLimit(pageSize))
			out <- page{resp, err}
		}()
		return out
	}

	const latestRevision = 0
	next := fetch(s.first, latestRevision)
	for next != nil {
		p := <-next
		if p.err != nil {
			return nil, 0, 0, p.err
		}
		isFirstPage := r == nil
		if isFirstPage { // all further pages are read at its revision
			rev, cluster = p.Header.Revision, p.Header.ClusterId
		}
		next = nil
		if p.More && len(p.Kvs) > 0 {
			last := p.Kvs[len(p.Kvs)-1]
			afterLast := string(last.Key) + "\x00"
			next = fetch(afterLast, rev)
		}
		if isFirstPage {
			r = newReplica(z.layout, z.log, int(p.Count))
		}
		for _, kv := range p.Kvs {
			r.add(string(kv.Key), kv.Value, kv.ModRevision, kv.Lease != 0)
		}
	}
	return r, rev, cluster, nil
}

// follow updates a replica until its watch ends. If an etcd member has lost its leader, the watch continues at another member without
// missing events.
func (z *zone) follow(ctx context.Context, c *conn, r *replica) {
	c.watches.Add(1)
	defer c.watches.Add(-1)
	err := z.applyEvents(ctx, c, r)
	for lacksLeader(err) && sleep.For(ctx, leaderRetryDelay) == nil {
		err = z.applyEvents(ctx, c, r)
	}
	if err != nil && ctx.Err() == nil {
		z.log.Info("the watch of the zone ended; the zone is read again when needed", "zone", z.zone, "error", err)
	}
	z.mu.Lock()
	defer z.mu.Unlock()
	if z.replica == r { // without its watch, the copy would become outdated
		z.discardLocked()
	}
}

// applyEvents watches the zone from the replica's revision and applies the events until the watch ends.
func (z *zone) applyEvents(ctx context.Context, c *conn, r *replica) error {
	keys := z.zoneSpan()
	rev, _ := z.revision()
	for resp := range c.Watch(ctx, keys.first, clientv3.WithRange(keys.end), clientv3.WithRev(rev+1)) {
		if err := resp.Err(); err != nil {
			return err
		}
		if panicked := backend.Caught(func() { z.applyResponse(r, resp) }); panicked != nil {
			return panicked
		}
	}
	return nil
}

// applyResponse applies the events of a watch, unless the replica was discarded.
func (z *zone) applyResponse(r *replica, resp clientv3.WatchResponse) {
	z.mu.Lock()
	defer z.mu.Unlock()
	if z.replica != r {
		return
	}
	for _, ev := range resp.Events {
		if ev.Type == clientv3.EventTypeDelete {
			r.remove(string(ev.Kv.Key))
		} else {
			r.put(string(ev.Kv.Key), ev.Kv.Value, ev.Kv.ModRevision, ev.Kv.Lease != 0)
		}
		z.rev = max(z.rev, ev.Kv.ModRevision)
	}
	r.logUnanswered()
	if resp.IsProgressNotify() {
		z.rev = max(z.rev, resp.Header.Revision)
	}
	z.notify()
}

// discard discards the copy. The next call reads a new one.
func (z *zone) discard() {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.discardLocked()
}

func (z *zone) discardLocked() {
	z.replica = nil
	if z.stop != nil {
		z.stop()
		z.stop = nil
	}
	z.notify()
}

// notify wakes the callers that wait for a change of the copy.
func (z *zone) notify() {
	close(z.changed)
	z.changed = make(chan struct{})
}

// rrsets returns the RRsets of the copy.
func (z *zone) rrsets() ([]backend.RRset, error) {
	z.mu.Lock()
	defer z.mu.Unlock()
	if z.replica == nil {
		return nil, fmt.Errorf("the copy of the zone was given up: %w", errLagging)
	}
	return z.replica.rrsets(), nil
}

// plan compares a unit (changes that are made together) with the copy. Both results are nil if the copy was discarded.
func (z *zone) plan(unit []backend.Change, limits backend.Limits) (*plan, *rejection) {
	z.mu.Lock()
	defer z.mu.Unlock()
	if z.replica == nil {
		return nil, nil
	}
	return z.replica.plan(unit, z.rev, limits)
}

// malformed returns the keys that cannot be read, with the reasons.
func (z *zone) malformed() []string {
	z.mu.Lock()
	defer z.mu.Unlock()
	if z.replica == nil {
		return nil
	}
	var out []string
	for key, err := range z.replica.invalid {
		out = append(out, key+": "+err.Error())
	}
	slices.Sort(out)
	return out
}
