package chain

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/spokedns/spokedns/webhook/backend/internal/backoff"
)

// Peers contains what the backends of a process share if they use the same webhook. The zero value is ready for use.
type Peers struct {
	// Dial connects to the host and port of a URL. The default is a TCP connection.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	mu    sync.Mutex
	byURL map[string]*peer
}

func (p *Peers) get(url string) *peer {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byURL == nil {
		p.byURL = map[string]*peer{}
	}
	if p.byURL[url] == nil {
		p.byURL[url] = &peer{applying: semaphore.NewWeighted(1), request: semaphore.NewWeighted(1)}
	}
	return p.byURL[url]
}

// peer orders the requests to another webhook. Providers are written for external-dns, which lists, then writes, and sends one request at
// a time. They have no locks, and some keep the last listing for the next write.
type peer struct {
	applying *semaphore.Weighted // held from the listing before a write until its result is known
	request  *semaphore.Weighted // held during a listing or a write
	writes   atomic.Uint64       // the number of writes that have begun
	overdue  atomic.Pointer[overdue]

	recoveries backoff.Recoveries // an outage or a rate limit affects all zones and views
}

// overdue contains the time at which a listing stops waiting for the running write, and the error that the listing then returns.
type overdue struct {
	at  time.Time
	err error
}

// beginListing waits until no other request is running. It fails if a write is overdue, so that the zones of other views can continue.
func (p *peer) beginListing(ctx context.Context) (end func(), err error) {
	if write := p.overdue.Load(); write != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadlineCause(ctx, write.at, write.err)
		defer cancel()
	}
	if p.request.Acquire(ctx, 1) != nil {
		return nil, context.Cause(ctx)
	}
	return func() { p.request.Release(1) }, nil
}

var errNotSent = errors.New("the request was not sent")

// beginWrite waits until no other request is running, or returns errNotSent when ctx ends. The response is expected within timeout.
func (p *peer) beginWrite(ctx context.Context, timeout time.Duration) (end func(), err error) {
	if ctx.Err() != nil || p.request.Acquire(ctx, 1) != nil {
		return nil, errNotSent
	}
	p.writes.Add(1)
	p.overdue.Store(&overdue{time.Now().Add(timeout), stillWriting(timeout)})
	return func() {
		p.overdue.Store(nil)
		p.request.Release(1)
	}, nil
}
