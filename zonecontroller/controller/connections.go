package controller

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// connections are the open connections to servers. The keys in Secrets are read one by one, so that the controller only
// needs the permission to get Secrets, and not to list them.
type connections struct {
	secrets client.Reader
	dial    Dial

	mu       sync.Mutex
	byServer map[types.NamespacedName]*connection
}

// connection has the clients for one DNSServer, and what is known about reaching the server. It outlives their network connections.
type connection struct {
	Server
	uid     types.UID
	version string // the DNSServer's generation, followed by the versions of its Secrets
	config  nameserver.Config
	err     error      // why the server cannot be used
	polling sync.Mutex // held during a poll, so that polls of the server do not overlap

	mu              sync.Mutex
	down            error     // why the server is unreachable; a successful poll resets it
	recovered       time.Time // when the server last became reachable again, or may have restarted
	controlAfter    time.Time // time of the next attempt with its control channel
	controlFailures int
	dialsAtPoll     uint64 // the result of dialCount at the last poll
	dialsAtRecovery uint64 // the result of dialCount when the server's zones were last read again

	answers     map[answer]bool // the responses in the current poll
	lastAnswers map[answer]bool // the responses in the last finished poll
}

func newConnections(secrets client.Reader, dial Dial) *connections {
	return &connections{secrets: secrets, dial: dial, byServer: map[types.NamespacedName]*connection{}}
}

// get returns the existing connection if the server's spec has not changed.
func (c *connections) get(ctx context.Context, s *v1alpha1.DNSServer) *connection {
	c.mu.Lock()
	conn := c.byServer[keyOf(s)]
	c.mu.Unlock()
	if conn == nil || !conn.matchesSpec(s) {
		conn, _ = c.refresh(ctx, s)
	}
	return conn
}

// matchesSpec reports whether the connection was opened with the current spec. Its Secrets may have changed.
func (c *connection) matchesSpec(s *v1alpha1.DNSServer) bool {
	return c.uid == s.UID && strings.HasPrefix(c.version, generation(s))
}

// generation returns the text with which connection.version begins.
func generation(s *v1alpha1.DNSServer) string { return strconv.FormatInt(s.Generation, 10) + ";" }

// refresh reads the Secrets, and opens a new connection if they or the spec have changed.
func (c *connections) refresh(ctx context.Context, s *v1alpha1.DNSServer) (conn *connection, changed bool) {
	config, version, err := readConfig(ctx, c.secrets, s)
	c.mu.Lock()
	defer c.mu.Unlock()
	old := c.byServer[keyOf(s)]
	if old != nil && old.uid == s.UID && old.version == version && sameError(old.err, err) {
		return old, false
	}
	isOldUsable := old != nil && old.matchesSpec(s) && old.Nameserver != nil
	isMisconfigured := errors.As(err, new(*content.Fault))
	if isOldUsable && err != nil && !isMisconfigured {
		return old, false // the API server could not be reached, and the keys are probably unchanged
	}

	conn = &connection{uid: s.UID, version: version, config: config, err: err}
	if err == nil {
		if conn.Server, err = c.dial(config); err != nil {
			conn.err = &content.Fault{Reason: ReasonInvalidServer, Message: err.Error()}
		}
	}
	c.byServer[keyOf(s)] = conn
	if old != nil {
		go old.close()
	}
	return conn, true
}

// endpoint returns from where secondaries transfer the server's zones.
func (c *connection) endpoint() nameserver.Endpoint {
	return nameserver.Endpoint{Addr: c.config.TransferAddress, Key: c.config.TSIG}
}

func sameError(a, b error) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return a.Error() == b.Error()
}

// close closes the connections after the current requests.
func (c *connection) close() {
	if c.DNS != nil {
		_ = c.DNS.Close()
	}
}

// drop closes the connection to a deleted server.
func (c *connections) drop(name types.NamespacedName) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn := c.byServer[name]; conn != nil {
		go conn.close()
		delete(c.byServer, name)
	}
}

// usable returns the connections without an invalid configuration.
func (c *connections) usable() map[types.NamespacedName]*connection {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make(map[types.NamespacedName]*connection, len(c.byServer))
	for name, conn := range c.byServer {
		if conn.Nameserver != nil {
			all[name] = conn
		}
	}
	return all
}

// countAnswering returns the number of servers whose last poll had a response.
func (c *connections) countAnswering(response answer) (count int) {
	for _, conn := range c.usable() {
		conn.mu.Lock()
		if conn.lastAnswers[response] {
			count++
		}
		conn.mu.Unlock()
	}
	return count
}

// noteAnswer stores a response of the current poll.
func (c *connection) noteAnswer(response answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.answers == nil {
		c.answers = map[answer]bool{}
	}
	c.answers[response] = true
}

// endPoll replaces the responses of the previous poll.
func (c *connection) endPoll() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastAnswers, c.answers = c.answers, nil
}

// controlFailed delays the next attempt with a control channel that does not respond, for one second at first, and longer
// after each failure.
func (c *connection) controlFailed(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.controlAfter = now.Add(sleep.Doubled(time.Second, 30*time.Second, c.controlFailures))
	c.controlFailures++
}

// controlDue reports whether the control channel may be used.
func (c *connection) controlDue(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !now.Before(c.controlAfter)
}

// refreshZone tells a secondary to check for changes of a zone, or a primary to notify its secondaries again. Errors of
// the control channel are part of the DNSServer's status.
func (c *connection) refreshZone(ctx context.Context, log *slog.Logger, zone string) {
	now := time.Now()
	if c.whyUnavailable() != nil || !c.controlDue(now) {
		return
	}
	if err := c.Refresh(ctx, zone); err != nil {
		log.Debug("a server cannot be notified to refresh a zone", "zone", zone, "server", c.config.Name, "error", err)
		if classify(err) == unreachable {
			c.controlFailed(now)
		}
	}
}

func (c *connection) controlWorked() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.controlAfter = time.Time{}
	c.controlFailures = 0
}

// markDown stores that the server could not be reached, and markUp that it was reached. Both report whether this has
// changed.
func (c *connection) markDown(err error) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	changed := c.down == nil
	c.down = err
	return changed
}

func (c *connection) markUp() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	changed := c.down != nil
	if changed {
		c.recovered = time.Now()
		c.dialsAtRecovery = c.dialCount()
	}
	c.down = nil
	c.controlAfter = time.Time{}
	c.controlFailures = 0
	return changed
}

// dialCount returns how many network connections were opened for queries, or 0 if that is unknown.
func (c *connection) dialCount() uint64 {
	if counter, counts := c.DNS.(interface{ Connections() uint64 }); counts {
		return counter.Connections()
	}
	return 0
}

// detectRestart is called after each poll. If the client has had to dial again, it notes a possible restart and returns true.
// Some servers close idle connections between all polls, which must not cause transfers each time. So a restart is only noted at the first
// poll that needed no new connection.
func (c *connection) detectRestart() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.dialsAtPoll
	c.dialsAtPoll = c.dialCount()
	isStable := c.dialsAtPoll == before
	if !isStable || !c.hasReconnected() {
		return false
	}
	c.recovered = time.Now()
	c.dialsAtRecovery = c.dialsAtPoll
	return true
}

// hasReconnected reports whether the client has dialed again since the last restart that was noted. The caller must hold mu.
func (c *connection) hasReconnected() bool {
	return c.dialCount() > max(c.dialsAtRecovery, 1) // the first connection is no sign of a restart
}

// mayHaveRestarted reports whether detectRestart has yet to note a restart.
func (c *connection) mayHaveRestarted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.hasReconnected()
}

// recoveredAt returns when the server may have restarted last, or zero.
func (c *connection) recoveredAt() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.recovered
}

// whyUnavailable returns why the server cannot be used, or nil.
func (c *connection) whyUnavailable() error {
	if c.err != nil {
		return c.err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.down
}
