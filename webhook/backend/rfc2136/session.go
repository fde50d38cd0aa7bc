package rfc2136

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/semaphore"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/tsig"
)

// server contains the connection settings of one primary.
type server struct {
	addr            string
	signer          string // name of the key or user that signs messages, for error texts; empty: unsigned
	tsig            TSIG   // identifies the key among those of a connection
	newKey          newKey
	route           *route
	querier         *querier
	tls             func() (*tls.Config, error) // nil: plain TCP
	timeout         time.Duration
	memoryLimit     int  // limit in bytes for the records of one zone; 0: none
	unsignedQueries bool // queries are not signed: the server does not sign its responses to them, and may reject signed ones

	maxContextAge time.Duration // how long a GSS context is used at most; 0: as long as the server reports

	restoring     sync.Mutex    // serializes the attempts to end the server's exclusion from its zones
	retryInterval time.Duration // delay after a failed attempt
}

// connection is a connection that a lender lends.
type connection struct {
	net.Conn
	route                 *route
	keys                  map[TSIG]*tsig.Key // the keys of the backends that have used it; GSS-TSIG has the zero TSIG
	renewedAfterRejection bool               // a key was renewed after an unsigned rejection
	answered              bool               // a response was received
	in                    *bufio.Reader
	buf                   []byte
	idleSince             time.Time
	expiry                *time.Timer // closes it when it is idle
}

// session is one zone on one server, with a copy of the zone. Only one caller uses it at a time: a server processes the updates of a zone
// one after the other, and each waits for the disk.
type session struct {
	server *server
	zone   string
	scope  *scope
	sem    *semaphore.Weighted // protects the fields below

	hasSlot          bool          // the session has borrowed from the lender, and must give back
	conn             *connection   // nil: not connected
	copy             *zoneCopy     // nil: not transferred yet
	lastChange       lastChange    // the last accepted change, which copy may not contain yet
	rolledBack       bool          // copy has an older serial than the previous copy, and this is not reported yet
	witness          *queryConn    // was open before the last full transfer. While it responds, the server has not restarted since
	nextFullTransfer time.Time     // when copy is replaced at the latest
	keepsSOATTL      bool          // the server ignores the TTL of the SOA in updates
	maxUnits         int           // maximum number of units in one message, reduced after a timeout; 0: no limit
	roundTrip        time.Duration // duration of the last SOA query; 0: unknown
	timeoutErr       error         // the error of the last query to which the server did not respond
	timeoutAt        time.Time
	failedAt         time.Time // the end of the last call during an outage
}

func newSession(s *server, zone string, sc *scope) *session {
	return &session{server: s, zone: zone, scope: sc, sem: semaphore.NewWeighted(1)}
}

// acquire locks the session. If err is nil, the caller must call release.
func (s *session) acquire(ctx context.Context) error {
	if s.sem.Acquire(ctx, 1) != nil {
		return context.Cause(ctx)
	}
	return nil
}

func (s *session) release() {
	s.giveBack()
	if s.server.route.outageSince(s.failedAt) != nil {
		s.failedAt = time.Now()
	}
	s.sem.Release(1)
}

// recentOutage returns the error of an outage that another zone has just noticed. The next call for this zone tries the server again.
func (s *session) recentOutage() error {
	if o := s.server.route.outageSince(time.Now().Add(-outageMemory)); o != nil && o.at.After(s.failedAt) {
		return o.err
	}
	return nil
}

// wait returns when the current caller has released the session.
func (s *session) wait() {
	if s.acquire(context.Background()) == nil {
		s.release()
	}
}

// withLock runs use while the session is locked.
func (s *session) withLock(ctx context.Context, use func() error) error {
	if err := s.acquire(ctx); err != nil {
		return err
	}
	defer s.release()
	return use()
}

// query is like withLock, but if the query that holds the lock times out, it returns that error. Without this, queries to a hanging server
// would time out one after the other, later than their callers, and nobody would learn of the outage.
func (s *session) query(ctx context.Context, use func() error) error {
	queued := time.Now()
	return s.withLock(ctx, func() error {
		if timedOutMeanwhile := s.timeoutAt.After(queued); timedOutMeanwhile {
			return s.timeoutErr
		}
		err := use()
		if isTimeout(err) && ctx.Err() == nil {
			s.timeoutErr = err
			s.timeoutAt = time.Now()
		}
		return err
	})
}

// close closes the connection. The next message opens a new one.
func (s *session) close() {
	if s.conn != nil {
		_ = s.conn.Close()
		s.conn = nil
	}
}

// giveBack lets other zones use the connection. The last response must have been read to its end.
func (s *session) giveBack() {
	if s.hasSlot {
		s.server.route.lender.giveBack(s.conn)
		s.conn, s.hasSlot = nil, false
	}
}

// key returns the key that signs the messages on the connection, or nil.
func (s *session) key() *tsig.Key { return s.conn.keys[s.server.tsig] }

// answer is a server's response, which can have several messages.
type answer struct {
	session           *session
	id                uint16
	opcode            int
	verifier          *tsig.Verifier
	unsignedRejection bool // REFUSED or NOTAUTH without a valid signature, which may not be from the server
	*record.Response       // valid until the next message is read
}

// request sends a message and reads the first message of the response. If the connection or the key has become invalid since the last
// request, it sends the message again. This is safe: if an UPDATE was already executed, its prerequisites fail. The caller must call
// giveBack.
func (s *session) request(ctx context.Context, m *dns.Msg) (*answer, error) {
	for {
		if err := s.connect(ctx); err != nil {
			return nil, err
		}
		reused, begun := s.conn.answered, time.Now()
		a, err := s.requestAfterHandshake(ctx, m)
		if err != nil {
			s.close()
			if reused && ctx.Err() == nil && isStale(err) {
				continue // only once, because the next connection is new
			}
			s.server.route.noteFailure(ctx, begun, err)
			return nil, err
		}

		// Windows sends an unsigned rejection if it has deleted the GSS context. One new key shows whether that is the cause.
		// There is no connection if ctx has ended together with the response.
		needsNewKey := reused && a.unsignedRejection && s.conn != nil && !s.conn.renewedAfterRejection
		if !needsNewKey {
			return a, nil
		}
		if err := s.renew(ctx); err != nil {
			return nil, err
		}
		s.conn.renewedAfterRejection = true
	}
}

// requestAfterHandshake is requestOnce, but sends a small query first on a new TLS connection. BIND 9.18 closes the connection if it
// receives the end of the handshake together with a message of nearly 64 KiB.
func (s *session) requestAfterHandshake(ctx context.Context, m *dns.Msg) (*answer, error) {
	if s.server.tls != nil && !s.conn.answered {
		small, err := question{s.zone, dns.TypeSOA, dns.ClassINET}.message()
		if err == nil {
			_, err = s.requestOnce(ctx, small)
		}
		if err != nil {
			return nil, err
		}
	}
	return s.requestOnce(ctx, m)
}

// keyFor returns the key that signs the message, or nil.
func (s *server) keyFor(m *dns.Msg, key *tsig.Key) *tsig.Key {
	if s.unsignedQueries && m.Opcode == dns.OpcodeQuery {
		return nil
	}
	return key
}

func (s *session) requestOnce(ctx context.Context, m *dns.Msg) (*answer, error) {
	if s.conn == nil { // ctx has ended during the previous request
		return nil, s.transportError(ctx, "send to", net.ErrClosed)
	}
	m.Id = dns.Id()
	signed, verifier, err := s.server.keyFor(m, s.key()).Sign(*m, time.Now())
	if err != nil {
		return nil, err
	}

	stop := s.setDeadline(ctx)
	defer stop()
	if _, err := s.conn.Write(appendFramed(nil, signed)); err != nil {
		return nil, s.transportError(ctx, "send to", err)
	}
	a := &answer{session: s, id: m.Id, opcode: m.Opcode, verifier: verifier}
	return a, a.readMessage(ctx)
}

// readNext reads a further message of the response, with a new deadline.
func (a *answer) readNext(ctx context.Context) error {
	if a.session.conn == nil {
		return a.session.transportError(ctx, "read the answer of", net.ErrClosed)
	}
	acknowledge(a.session.conn.Conn)
	stop := a.session.setDeadline(ctx)
	defer stop()
	return a.readMessage(ctx)
}

// readMessage reads one message and checks that it responds to the request. The caller has set the deadline.
func (a *answer) readMessage(ctx context.Context) error {
	s := a.session
	msg, err := receive(s.conn.in, s.conn.buf)
	if err != nil {
		return s.transportError(ctx, "read the answer of", err)
	}
	if a.Response, err = record.Read(msg); err != nil {
		return err
	}
	answersRequest := a.MsgHdr.Response && a.Id == a.id && a.Opcode == a.opcode
	if !answersRequest || a.Truncated {
		s.close()
		return fmt.Errorf("%s sent something else instead of the response", s.server.addr)
	}
	s.conn.answered = true
	s.server.route.noteAnswer()
	return a.verifySignature()
}

// verifySignature checks the signature of the current message. After an error, the connection is closed.
func (a *answer) verifySignature() error {
	err := a.verifier.Verify(a.Response, time.Now())
	if err == nil {
		a.unsignedRejection = false
		return nil
	}
	claimsSuccess := a.Rcode == dns.RcodeSuccess
	rejectsOurKey := isSignatureError(err)
	if claimsSuccess || rejectsOurKey {
		a.session.close()
		return err
	}
	// Error responses may be unsigned: some servers cannot sign a response to a message that they could not parse.
	a.unsignedRejection = a.Rcode == dns.RcodeRefused || a.Rcode == dns.RcodeNotAuth
	return nil
}

// appendFramed appends a message with its length prefix.
func appendFramed(b, msg []byte) []byte {
	return append(binary.BigEndian.AppendUint16(b, uint16(len(msg))), msg...)
}

// receive reads one message with its length prefix. buf must have space for any message, or be nil.
func receive(in io.Reader, buf []byte) ([]byte, error) {
	var size [2]byte
	if _, err := io.ReadFull(in, size[:]); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint16(size[:])
	if buf == nil {
		buf = make([]byte, length)
	}
	msg := buf[:length]
	_, err := io.ReadFull(in, msg)
	return msg, err
}

// connect borrows or opens a connection if the session has none, and gets a valid key for it. The caller must call giveBack.
func (s *session) connect(ctx context.Context) (err error) {
	if !s.hasSlot {
		s.server.route.join(s.server)
		if s.conn, err = s.server.route.lender.borrow(ctx, s.server.route); err != nil {
			return err
		}
		s.hasSlot = true
		if err := s.recentOutage(); err != nil {
			return err
		}
	}
	if s.conn == nil {
		return s.openConnection(ctx)
	}
	if key, isKnown := s.conn.keys[s.server.tsig]; isKnown && !key.Ended(time.Now()) {
		return nil
	}
	return s.renew(ctx)
}

// renew gets a new key. It keeps the connection if possible.
func (s *session) renew(ctx context.Context) error {
	if s.conn == nil {
		return s.openConnection(ctx)
	}
	key, err := s.server.newKey(ctx, s.conn)
	if err == nil {
		s.conn.keys[s.server.tsig] = key
		s.conn.renewedAfterRejection = false
		return nil
	}
	s.close()
	if isStale(err) && ctx.Err() == nil {
		return s.openConnection(ctx)
	}
	return err
}

// openConnection gives the session a new connection with a new key.
func (s *session) openConnection(ctx context.Context) error {
	conn, key, err := s.server.dial(ctx)
	if err != nil {
		return err
	}
	s.conn = &connection{
		Conn: conn, route: s.server.route, keys: map[TSIG]*tsig.Key{s.server.tsig: key},
		in: bufio.NewReaderSize(conn, dns.MaxMsgSize), buf: make([]byte, dns.MaxMsgSize),
	}
	return nil
}

// dial opens a connection with the current certificate files, and gets the key for it.
func (s *server) dial(ctx context.Context) (_ net.Conn, _ *tsig.Key, err error) {
	defer func(begun time.Time) { s.route.noteFailure(ctx, begun, err) }(time.Now())
	conn, err := s.dialServer(ctx)
	if err != nil {
		return nil, nil, s.transportError(ctx, "connect to", err, notSlow)
	}
	key, err := s.newKey(ctx, conn)
	if err != nil {
		return nil, nil, errors.Join(err, conn.Close())
	}
	return conn, key, nil
}

func (s *server) dialServer(ctx context.Context) (net.Conn, error) {
	dialer := net.Dialer{Timeout: s.timeout}
	if s.tls == nil {
		return dialer.DialContext(ctx, "tcp", s.addr)
	}
	config, err := s.tls()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	return (&tls.Dialer{NetDialer: &dialer, Config: config}).DialContext(ctx, "tcp", s.addr)
}

// setDeadline applies the server's timeout and ctx to the connection until stop is called.
func (s *session) setDeadline(ctx context.Context) (stop func()) {
	conn := s.conn
	_ = conn.SetDeadline(time.Now().Add(s.server.timeout))
	unregister := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(pastDeadline()) })
	return func() {
		if !unregister() { // ctx has ended, and the function above could still expire the deadline during a later request
			s.close()
		}
	}
}

// pastDeadline returns a deadline that interrupts reads and writes at once.
func pastDeadline() time.Time { return time.Unix(1, 0) }

// Values of transportError.slow.
const (
	tooSlow = true
	notSlow = false
)

// transportError is a connection error, in contrast to an error response.
type transportError struct {
	addr, doing string
	err         error
	slow        bool // the server did not respond in time
}

func (s *session) transportError(ctx context.Context, doing string, err error) error {
	timedOut := ctx.Err() != nil || errors.Is(err, os.ErrDeadlineExceeded)
	return s.server.transportError(ctx, doing, err, s.conn != nil && timedOut)
}

func (s *server) transportError(ctx context.Context, doing string, err error, slow bool) error {
	var op *net.OpError
	switch {
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		err = fmt.Errorf("the connection was closed (%w)", err)
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = fmt.Errorf("no answer within %s (%w)", s.timeout, err)
	case errors.As(err, &op):
		err = op.Err // the message already contains the address
	}
	return &transportError{s.addr, doing, err, slow}
}

func (e *transportError) Error() string { return fmt.Sprintf("%s %s: %v", e.doing, e.addr, e.err) }

func (e *transportError) Unwrap() error { return e.err }

func isTransport(err error) bool {
	return errors.As(err, new(*transportError))
}

// isStale reports whether an old connection or key may be the cause of the error.
func isStale(err error) bool {
	if isSignatureError(err) {
		return true
	}
	return isTransport(err) && !errors.Is(err, os.ErrDeadlineExceeded)
}

// isSlow reports whether a server received a message but did not respond in time.
func isSlow(err error) bool {
	var t *transportError
	return errors.As(err, &t) && t.slow
}
