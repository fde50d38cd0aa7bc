package rfc2136

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/tsig"
)

// querier sends the queries of all zones to a server over one connection, which it shares with the other users of the route. Many queries
// are pending at once, and their responses arrive in any order (RFC 7766 §6.2.1.1).
type querier struct {
	server *server
	last   atomic.Pointer[queryConn] // the connection that it has used last
	opened atomic.Uint64             // the number of connections that it has used so far
}

// question is the question section of a query.
type question struct {
	name  string
	typ   uint16
	class uint16
}

// message returns a query with the question.
func (q question) message() (*dns.Msg, error) {
	name, err := record.Fqdn(q.name)
	return &dns.Msg{Question: []dns.Question{{Name: name, Qtype: q.typ, Qclass: q.class}}}, err
}

// reply is the response to a question, or an error.
type reply struct {
	message        *record.Response // nil if err is set
	sent, received time.Time
	signed         time.Time  // time of the signature by the server's clock; zero: unsigned
	conn           *queryConn // on which message was received
	err            error
}

// maxPending limits the pending queries of one caller, well below the 65,536 possible identifiers.
const maxPending = 2000

// query returns the replies to the questions, in their order.
func (q *querier) query(ctx context.Context, questions []question) []reply {
	replies := make([]reply, len(questions))
	for from := 0; from < len(questions); from += maxPending {
		to := min(from+maxPending, len(questions))
		q.queryBatch(ctx, questions[from:to], replies[from:to])
	}
	return replies
}

// queryBatch uses the open connection. If the server has closed it or no longer accepts its key, unanswered questions are sent once more
// on a new connection.
func (q *querier) queryBatch(ctx context.Context, questions []question, replies []reply) {
	const attempts = 2 // on the open connection, then on a new one
	for range attempts {
		c, reused, err := q.connection(ctx)
		if err != nil {
			failUnanswered(replies, err)
			return
		}
		if q.server.tls != nil && !c.hasAnswered() {
			// One question goes first: BIND 9.18 closes the connection if nearly 64 KiB arrive together with the end of the handshake.
			c.query(ctx, q.server, questions[:1], replies[:1])
		}
		c.query(ctx, q.server, questions, replies)
		hasStaleReply := slices.ContainsFunc(replies, func(r reply) bool { return isStale(r.err) })
		retry := reused && hasStaleReply && ctx.Err() == nil
		if !retry {
			return
		}
	}
}

func failUnanswered(replies []reply, err error) {
	for i := range replies {
		if replies[i].message == nil {
			replies[i].err = err
		}
	}
}

// connection returns the open connection or a new one. reused reports whether it was open before.
func (q *querier) connection(ctx context.Context) (c *queryConn, reused bool, err error) {
	r, queued := q.server.route, time.Now()
	if err := r.connecting.Acquire(ctx, 1); err != nil {
		return nil, false, q.server.transportError(ctx, "connect to", err, notSlow)
	}
	defer r.connecting.Release(1)
	c = r.join(q.server)
	if reused = c != nil && c.stayOpen(); !reused {
		if o := r.outageSince(queued); o != nil { // the caller before this one has waited in vain
			return nil, false, o.err
		}
		conn, key, err := q.server.dial(ctx)
		if err != nil {
			return nil, false, err
		}
		c = &queryConn{
			addr: q.server.addr, route: r, conn: conn, closed: make(chan struct{}),
			keys: map[TSIG]*tsig.Key{q.server.tsig: key}, pending: map[uint16]*pendingQuery{},
		}
		go c.readReplies()
		r.setQueries(c)
	}
	if q.last.Swap(c) != c {
		q.opened.Add(1)
	}
	return c, reused, nil
}

// queryConn is one connection for queries.
type queryConn struct {
	addr   string
	route  *route
	conn   net.Conn
	closed chan struct{} // closed when err is set

	writeMu sync.Mutex // sends the messages in the order in which they were signed

	mu       sync.Mutex
	keys     map[TSIG]*tsig.Key // as in connection
	pending  map[uint16]*pendingQuery
	answered bool
	err      error
}

// pendingQuery is a query without a response.
type pendingQuery struct {
	question dns.Question
	tsig     TSIG
	verifier *tsig.Verifier
	reply    *reply // nil: the caller has stopped waiting
	batch    *batch
}

// batch contains the pending queries of one caller.
type batch struct {
	left int
	done chan struct{} // closed when left is 0
}

// stayOpen reports whether the connection can still be used. It closes one whose GSS context has ended, because a new context cannot be
// negotiated between pending queries. These are retried on the next connection.
func (c *queryConn) stayOpen() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.keys[TSIG{}].Ended(time.Now()) {
		c.closeLocked(net.ErrClosed)
	}
	return c.err == nil
}

func (c *queryConn) hasAnswered() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.answered
}

// close closes the connection for all callers. The first error is kept.
func (c *queryConn) close(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closeLocked(err)
}

// closeLocked is close for callers that hold mu.
func (c *queryConn) closeLocked(err error) {
	if c.err == nil {
		c.err = err
		_ = c.conn.Close()
		close(c.closed)
	}
}

// query fills the replies that have no message yet.
func (c *queryConn) query(ctx context.Context, s *server, questions []question, replies []reply) {
	begun := time.Now()
	c.writeMu.Lock()
	ids, b, out := c.register(ctx, s, questions, replies)
	if len(ids) == 0 {
		c.writeMu.Unlock()
		return
	}
	_ = c.conn.SetWriteDeadline(time.Now().Add(s.timeout))
	_, err := c.conn.Write(out)
	c.writeMu.Unlock()
	if err != nil {
		c.close(err)
	}

	select {
	case <-b.done:
		return
	case <-ctx.Done():
	case <-c.closed:
	case <-time.After(s.timeout):
		err = os.ErrDeadlineExceeded
		forOthers := net.ErrClosed // other callers retry their queries on a new connection
		if c.route.noteFailure(ctx, begun, s.transportError(ctx, "read the answer of", err, tooSlow)) {
			forOthers = err
		}
		defer c.close(forOthers)
	}
	c.abandon(ctx, s, b, ids, err)
}

// register stores the questions as pending and returns their identifiers, their batch, and the signed messages to send.
func (c *queryConn) register(ctx context.Context, s *server, questions []question, replies []reply) (ids []uint16, b *batch, out []byte) {
	b = &batch{done: make(chan struct{})}
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, isKnown := c.keys[s.tsig]; !isKnown { // a GSS context is always known
		c.keys[s.tsig], _ = s.newKey(ctx, nil) // a TSIG key needs no connection, and does not fail
	}
	for i, q := range questions {
		if replies[i].message != nil {
			continue
		}
		m, err := q.message()
		if err != nil {
			replies[i].err = err
			continue
		}
		m.Id = dns.Id()
		for c.pending[m.Id] != nil {
			m.Id++
		}
		key := s.keyFor(m, c.keys[s.tsig])
		if q.class != dns.ClassINET { // Knot does not sign responses about its version
			key = nil
		}
		signed, verifier, err := key.Sign(*m, now)
		if err != nil {
			replies[i].err = err
			continue
		}
		out = appendFramed(out, signed)

		replies[i] = reply{sent: now}
		c.pending[m.Id] = &pendingQuery{question: m.Question[0], tsig: s.tsig, verifier: verifier, reply: &replies[i], batch: b}
		ids = append(ids, m.Id)
	}
	b.left = len(ids)
	return ids, b, out
}

// abandon fails the unanswered queries of a batch with err, or else with the error of the connection. Their identifiers stay reserved,
// because responses may still arrive.
func (c *queryConn) abandon(ctx context.Context, s *server, b *batch, ids []uint16, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		err = c.err
	}
	for _, id := range ids {
		if p := c.pending[id]; p != nil && p.batch == b && p.reply != nil { // another batch may use the ID of an answered query
			p.reply.err = s.transportError(ctx, "read the answer of", err, tooSlow)
			p.reply = nil
		}
	}
}

// readReplies delivers the responses to their callers until the connection is closed.
func (c *queryConn) readReplies() {
	in := bufio.NewReader(c.conn)
	for {
		msg, err := receive(in, nil)
		if err == nil {
			err = c.deliver(msg)
		}
		if err != nil {
			c.close(err)
			return
		}
	}
}

// deliver processes one message. An error concerns the whole connection.
func (c *queryConn) deliver(msg []byte) error {
	m, err := record.Read(msg)
	if err != nil {
		return err
	}
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.pending[m.Id]
	isQueryResponse := m.Response && m.Opcode == dns.OpcodeQuery && !m.Truncated
	if p == nil || !isQueryResponse || !p.isAnsweredBy(m) {
		return fmt.Errorf("%s sent something else instead of the response", c.addr)
	}
	delete(c.pending, m.Id)
	c.answered = true
	c.route.noteAnswer()
	if isAbandoned := p.reply == nil; isAbandoned {
		return nil
	}

	verifyErr := p.verify(m, now)
	if verifyErr != nil {
		p.finish(reply{err: verifyErr, received: now})
	} else {
		p.finish(reply{message: m, received: now, conn: c})
	}
	switch {
	case !isSignatureError(verifyErr):
	case p.tsig == TSIG{}: // a new GSS context needs a new connection
		c.closeLocked(verifyErr)
	default: // the key is read again, and the queries with other keys continue
		delete(c.keys, p.tsig)
	}
	return nil
}

// finish hands the reply to the caller, and wakes the caller if its batch is complete.
func (p *pendingQuery) finish(r reply) {
	r.sent = p.reply.sent
	r.signed = p.verifier.Signed()
	*p.reply = r
	p.batch.left--
	if p.batch.left == 0 {
		close(p.batch.done)
	}
}

// isAnsweredBy reports whether a message repeats the question. An error response may lack it if the server could not parse the query.
func (p *pendingQuery) isAnsweredBy(m *record.Response) bool {
	if len(m.Question) == 0 {
		return m.Rcode != dns.RcodeSuccess
	}
	got, want := m.Question[0], p.question
	return strings.EqualFold(got.Name, want.Name) && got.Qtype == want.Qtype && got.Qclass == want.Qclass
}

// verify checks the signature. Error responses may be unsigned, because some servers cannot sign them. NOTAUTH in response to a query
// always means that the signature was rejected (RFC 8945 §5.2).
func (p *pendingQuery) verify(m *record.Response, now time.Time) error {
	err := p.verifier.Verify(m, now)
	switch {
	case isSignatureError(err):
		return err
	case m.Rcode == dns.RcodeNotAuth:
		return &tsig.Error{Code: m.Rcode}
	case m.Rcode == dns.RcodeSuccess || m.Rcode == dns.RcodeNameError:
		return err
	}
	return nil
}
