package chain

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/backoff"
	"github.com/spokedns/spokedns/webhook/backend/internal/cachetime"
)

const (
	// maxListingAge is how long a listing is used beyond the time of the cache, if its callers cannot wait for the next one.
	maxListingAge = 2 * time.Minute
	// assumedPageSize is the number of record sets for which the other webhook is assumed to need one request to its service.
	assumedPageSize = 500
	// maxRetryDelay is the longest delay before a failed listing is repeated. With its jitter, it is at least a minute.
	maxRetryDelay = 80 * time.Second
)

// content is one listing, with its time.
type content struct {
	*records
	began  time.Time
	took   time.Duration
	writes uint64 // the value of peer.writes when the listing began
}

func (c *content) ended() time.Time { return c.began.Add(c.took) }

// timeNeeded returns how long the next listing may take, with a margin for a slower one.
func (c *content) timeNeeded() time.Duration { return 2 * c.took }

// listResult is the result of the last listing: its content, or its error.
type listResult struct {
	content
	err   error
	retry backoff.Retry // delays the next listing, if the other webhook keeps responding with errors
}

// pausesUntil returns until when a failed listing is not repeated, even to check a write. A listing that was cut off has used the quota of
// the service without a result, and may still be running.
func (r *listResult) pausesUntil() time.Time {
	if !mayContinue(r.err) || r.took < slowResponse {
		return time.Time{}
	}
	return r.ended().Add(min(delayFactor*r.took, maxRetryDelay))
}

// List implements backend.Backend.
func (b *Backend) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	return b.listSince(ctx, zone, time.Now().Add(-b.lifetime()))
}

// lifetime returns how long the last listing is used again. It has all zones, so their number is no additional cost.
func (b *Backend) lifetime() time.Duration {
	var cost cachetime.Cost
	if last := b.lastListing.Load(); last != nil && last.err == nil {
		cost = cachetime.Cost{Pages: 1 + len(last.sets)/assumedPageSize, Took: last.took}
	}
	return cachetime.Of(b.config.Cache, cost)
}

// Expire implements backend.Expirer.
func (b *Backend) Expire() { b.lastListing.Store(nil) }

// UsesCache implements backend.Refresher.
func (b *Backend) UsesCache() bool { return b.lifetime() > 0 }

// Refresh implements backend.Refresher. The protocol can only list all records.
func (b *Backend) Refresh(ctx context.Context, zone string, _ []backend.Key) error {
	if !b.UsesCache() {
		return nil
	}
	_, err := b.listSince(ctx, zone, time.Now())
	return err
}

// listSince returns the records of a zone. See recentListing for since.
func (b *Backend) listSince(ctx context.Context, zone string, since time.Time) ([]backend.RRset, error) {
	op := b.op("list")
	if ctx.Err() != nil {
		return nil, &backend.Error{Kind: backend.Temporary, Op: op, Zone: zone, Err: context.Cause(ctx)}
	}
	if _, err := b.filterFor(ctx, op, zone); err != nil {
		return nil, err
	}
	if last := b.lastListing.Load(); last != nil && !last.retry.IsDue() {
		return nil, &backend.Error{Kind: kindOf(last.err), Op: op, Zone: zone, Err: last.err}
	}
	c, err := b.recentListing(ctx, since)
	if err != nil {
		return nil, &backend.Error{Kind: kindOf(err), Op: op, Zone: zone, Err: err}
	}
	return c.zone(zone), nil
}

// recentListing returns all records of the other webhook, from a listing after the last write. The listing is no older than since, unless a
// new listing would take longer than ctx permits. Without this exception, a slow provider could never be read or written.
func (b *Backend) recentListing(ctx context.Context, since time.Time) (content, error) {
	now := time.Now()
	last := b.lastListing.Load()
	isReusable := last != nil && last.err == nil && b.isAfterLastWrite(last.content) && !b.peer.isOverdue()
	if !isReusable {
		return b.awaitListing(ctx, now, last)
	}
	if last.began.After(since) {
		return last.content, nil
	}

	deadline, hasDeadline := ctx.Deadline()
	canWait := !hasDeadline || deadline.Sub(now) >= last.timeNeeded()
	if canWait || since.Sub(last.ended()) > maxListingAge {
		return b.awaitListing(ctx, now, last)
	}
	if now.Sub(last.ended()) > maxListingAge/2 {
		b.startListing(ctx) // to replace the last listing before it is too old
	}
	return last.content, nil
}

func (b *Backend) isAfterLastWrite(c content) bool { return c.writes == b.peer.writes.Load() }

// awaitListing waits for a listing that follows the last write, and ends no earlier than requestedAt. last may be nil.
func (b *Backend) awaitListing(ctx context.Context, requestedAt time.Time, last *listResult) (content, error) {
	lastFailed := last != nil && last.err != nil
	if lastFailed && requestedAt.Before(last.pausesUntil()) {
		return content{}, last.err
	}
	inTime, cancel := b.peer.untilOverdue(ctx)
	defer cancel()
	for {
		// Get may return a listing that an earlier caller has started. If that is outdated, the next Get starts a new one.
		c, err := b.records.Get(inTime, allZones, b.list)
		if isOverdue := err != nil && inTime.Err() != nil && ctx.Err() == nil; isOverdue {
			err = b.unreachable(context.Cause(inTime))
		}
		switch {
		case err != nil && inTime.Err() != nil && lastFailed:
			// If listings only fail after their callers have timed out, the cause would otherwise never be reported.
			return content{}, fmt.Errorf("%w; the previous listing failed: %w", err, last.err)
		case err != nil:
			return c, err
		case !c.ended().Before(requestedAt) && b.isAfterLastWrite(c):
			return c, nil
		}
	}
}

// startListing starts a listing for later callers.
func (b *Backend) startListing(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	cancel()                                    // with an ended context, Get starts the listing and does not wait for it
	_, _ = b.records.Get(ctx, allZones, b.list) // list stores the result
}

// list requests all records, and stores the result.
func (b *Backend) list(ctx context.Context, last content) (content, error) {
	end, err := b.peer.beginListing(ctx, max(b.config.Timeout, last.timeNeeded()))
	if err != nil {
		return content{}, err
	}
	defer end()
	c := content{began: time.Now(), writes: b.peer.writes.Load()}
	c.records, err = b.requestRecords(ctx, last.records)
	c.took = time.Since(c.began)
	b.lastListing.Store(&listResult{c, err, b.retryAfter(ctx, err)})
	return c, err
}

// retryAfter returns the delay after a listing. There is none if the other webhook has not responded, for example because it is starting.
func (b *Backend) retryAfter(ctx context.Context, err error) (retry backoff.Retry) {
	if !errors.As(err, new(*statusError)) || !b.UsesCache() {
		return retry
	}
	if last := b.lastListing.Load(); last != nil {
		retry = last.retry
	}
	retry.NoteFailure(ctx, min(maxRetryDelay, 2*b.lifetime()))
	return retry
}

// requestRecords requests all records. Unchanged zones are the same slices as in the last listing.
func (b *Backend) requestRecords(ctx context.Context, last *records) (*records, error) {
	body, err := b.client.records(ctx)
	if err != nil {
		return nil, b.unreachable(err)
	}
	sum := sha256.Sum256(body)
	if last != nil && last.sum == sum {
		return last, nil
	}
	next, err := b.read(body)
	if err != nil {
		return nil, err
	}
	next.sum = sum
	for _, typ := range b.limits.Types {
		if slices.ContainsFunc(next.sets, func(r backend.RRset) bool { return r.Type == typ }) {
			b.listedTypes.Store(typ, true)
		}
	}
	b.stored.noteListing(next.sets)
	b.warnOfUnreadable(ctx, next.unreadable, last)
	next.reuseZones(last)
	return next, nil
}

// unreachable marks the error of a negotiation or listing as an outage, if the other webhook or its DNS service does not respond.
func (b *Backend) unreachable(err error) error {
	if !isOutage(err) {
		return err
	}
	server := b.config.URL
	if b.config.Provider != "" {
		server = "provider " + b.config.Provider
	}
	return &backend.Unreachable{Server: server, Err: err}
}
