package rfc2136

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

// A server limits the connections of all its clients together: PowerDNS to 20, and BIND to 150, of which 10 may transfer a zone.
const (
	// maxLent is how many connections to a server carry updates and transfers. One more carries all queries.
	maxLent = 3
	// maxFullTransfers leaves one of them to updates and incremental transfers, for which a new name waits.
	maxFullTransfers = maxLent - 1
	// maxIdle is how long one of them stays open without a request. PowerDNS would close it after 5 seconds.
	maxIdle = 3 * time.Second
)

// Pool contains the connections that the backends of one process share. The zero value is ready for use.
type Pool struct {
	mu      sync.Mutex
	lenders map[string]*lender // by address
	routes  map[routeKey]*route
}

// routeKey has the settings that backends must have in common to use the same connection. A TSIG key is not among them, because it signs
// single messages.
type routeKey struct {
	addr      string
	tls       TLS
	kerberos  string
	directory string
	timeout   time.Duration
}

// route is the state that all users of a server with the same routeKey share.
type route struct {
	lender *lender
	outages

	connecting *semaphore.Weighted // serializes the replacement of queries
	updating   *semaphore.Weighted // limits the updates that run at once

	mu      sync.Mutex
	queries *queryConn       // nil: not connected
	users   map[*server]bool // those that have not been closed since their last request
}

// routeTo returns the route to one of the servers of c.
func (p *Pool) routeTo(addr string, c Config, timeout time.Duration) *route {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.routes == nil {
		p.lenders, p.routes = map[string]*lender{}, map[routeKey]*route{}
	}
	addr = strings.ToLower(addr)
	if p.lenders[addr] == nil {
		p.lenders[addr] = &lender{slots: semaphore.NewWeighted(maxLent), fullTransfers: semaphore.NewWeighted(maxFullTransfers)}
	}
	key := routeKey{addr, c.TLS, fmt.Sprintf("%#v", c.GSSTSIG), c.ActiveDirectory, timeout}
	if p.routes[key] == nil {
		updates := int64(maxLent)
		if c.ActiveDirectory == samba { // it has one transaction for all zones, and fails an update during another one
			updates = 1
		}
		p.routes[key] = &route{
			lender: p.lenders[addr], connecting: semaphore.NewWeighted(1), updating: semaphore.NewWeighted(updates), users: map[*server]bool{},
		}
	}
	return p.routes[key]
}

// join notes that s uses the route, and returns the connection for queries, or nil.
func (r *route) join(s *server) *queryConn {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.users[s] = true
	return r.queries
}

func (r *route) setQueries(c *queryConn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.queries = c
}

// leave closes the connections, unless another backend still uses them.
func (r *route) leave(s *server) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.users, s)
	if len(r.users) > 0 {
		return
	}
	if r.queries != nil {
		r.queries.close(net.ErrClosed)
	}
	r.lender.closeIdle(func(c *connection) bool { return c.route == r })
}

// lender lends the connections to one address, each to one caller for one request and its response. No caller borrows two at once, so
// callers cannot wait for each other.
type lender struct {
	slots         *semaphore.Weighted // one for each lent connection
	fullTransfers *semaphore.Weighted // taken before a slot

	mu   sync.Mutex
	lent int
	idle []*connection // the most recently used one is the last
}

// borrow waits for a slot, and returns an idle connection of the route. If it returns nil, the caller may open one. Unless there is an
// error, the caller must call giveBack.
func (l *lender) borrow(ctx context.Context, r *route) (*connection, error) {
	if l.slots.Acquire(ctx, 1) != nil {
		return nil, context.Cause(ctx)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lent++
	for i, c := range slices.Backward(l.idle) {
		if c.route == r {
			l.idle = slices.Delete(l.idle, i, i+1)
			return c, nil
		}
	}
	if l.lent+len(l.idle) > maxLent { // a connection of another route makes room
		_ = l.idle[0].Close()
		l.idle = slices.Delete(l.idle, 0, 1)
	}
	return nil, nil
}

// giveBack frees a slot, and keeps its connection for the next caller. c is nil if there is none.
func (l *lender) giveBack(c *connection) {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.slots.Release(1)
	l.lent--
	if c == nil {
		return
	}
	l.idle = append(l.idle, c)
	c.idleSince = time.Now()
	if c.expiry == nil {
		c.expiry = time.AfterFunc(maxIdle, func() {
			l.closeIdle(func(c *connection) bool { return time.Since(c.idleSince) >= maxIdle })
		})
	}
	c.expiry.Reset(maxIdle)
}

// closeIdle closes the idle connections that match.
func (l *lender) closeIdle(matches func(*connection) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.idle = slices.DeleteFunc(l.idle, func(c *connection) bool {
		isClosed := matches(c)
		if isClosed {
			_ = c.Close()
		}
		return isClosed
	})
}
