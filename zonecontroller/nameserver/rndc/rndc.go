// Package rndc is a client for BIND's control channel: it sends signed commands over TCP and returns the responses. It
// supports version 1 of the protocol, with HMAC-SHA1 to HMAC-SHA512.
//
// The server gives each connection a nonce, so that messages cannot be replayed. Successive commands share a
// connection, because the greeting takes as long as most commands. A client sends one command at a time: named also
// executes one at a time, and does not respond to some of many simultaneous connections (its accept queue has 10
// entries).
package rndc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/keyfile"
)

// DefaultPort is the default port of a control channel.
const DefaultPort = "953"

const defaultTimeout = 10 * time.Second

// messageLifetime is the time until a command expires, also if the server's clock is ahead by maxClockSkew.
const messageLifetime = time.Minute + maxClockSkew

// maxClockSkew is the difference between the clocks that named accepts.
const maxClockSkew = 5 * time.Minute

// Config specifies a control channel, and how to access it.
type Config struct {
	Addr    string        // host:port
	Key     keyfile.Key   // key of the channel
	Timeout time.Duration // timeout of each command, including the time to connect; the default is 10 s
	// Dial opens connections. The default is net.Dialer.DialContext.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
	// Now returns the time for messages. The default is time.Now.
	Now func() time.Time
}

// Client is a client for one control channel. It is safe for concurrent use.
type Client struct {
	cfg      Config
	signer   *signer
	sessions chan *session // semaphore of size 1; its element is the open connection, or nil
}

// New returns a Client, which does not connect yet.
func New(cfg Config) (*Client, error) {
	s, err := newSigner(cfg.Key.Algorithm, cfg.Key.Secret)
	if err != nil {
		return nil, fmt.Errorf("key %s: %w", cfg.Key.Name, err)
	}
	cfg.Timeout = cmp.Or(cfg.Timeout, defaultTimeout)
	if cfg.Dial == nil {
		cfg.Dial = (&net.Dialer{}).DialContext
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	c := &Client{cfg, s, make(chan *session, 1)}
	c.sessions <- nil
	return c, nil
}

// Error is the error of a command that the server did not execute.
type Error struct {
	Command string // first word of the command
	Result  string // BIND's name of the error, for example "not found"
	Text    string // the server's description, which can have several lines
}

// Error returns for example `rndc: addzone: file not found: dns_zone_loadnew failed`.
func (e *Error) Error() string {
	text := strings.Join(strings.Fields(e.Text), " ")
	if text != "" {
		text = ": " + text
	}
	return fmt.Sprintf("rndc: %s: %s%s", e.Command, e.Result, text)
}

// Denied is the error if the server does not accept our commands. It closes the connection without a reason.
type Denied struct {
	Addr string
	Key  string // name of the key
	Err  error
}

// Error contains the possible reasons.
func (e *Denied) Error() string {
	return fmt.Sprintf("rndc: %s does not accept key %s: its name, algorithm or secret differ from those in the server's controls statement, "+
		"the statement does not allow the controller's address, or the clocks differ by more than 5 minutes", e.Addr, e.Key)
}

// Unwrap returns the cause.
func (e *Denied) Unwrap() error { return e.Err }

// Unreachable is the error if the connection failed. The command may have been executed.
type Unreachable struct {
	Addr string
	Err  error
}

// Error returns for example "rndc: 192.0.2.1:953 is not reached: …".
func (e *Unreachable) Error() string {
	return fmt.Sprintf("rndc: %s is not reached: %v", e.Addr, e.Err)
}

// Unwrap returns the cause.
func (e *Unreachable) Unwrap() error { return e.Err }

// Do sends a command and returns the response. Errors are *Error, *Denied or *Unreachable, or describe a violation of
// the protocol.
func (c *Client) Do(ctx context.Context, command string) (string, error) {
	var s *session
	select {
	case s = <-c.sessions:
	case <-ctx.Done():
		return "", &Unreachable{c.cfg.Addr, context.Cause(ctx)}
	}
	defer func() { c.release(s) }()

	ctx, cancel := context.WithTimeoutCause(ctx, c.cfg.Timeout, fmt.Errorf("no answer within %s", c.cfg.Timeout))
	defer cancel()
	var err error
	if s == nil {
		if s, err = c.connect(ctx); err != nil {
			return "", err
		}
	}
	response, err := s.exchange(ctx, command)
	if err != nil || ctx.Err() != nil { // the end of ctx may have closed the connection
		s.close()
		s = nil
	}
	if err != nil {
		return "", err
	}

	result := response.text("_data", "result")
	text := response.text("_data", "text")
	failure := response.text("_data", "err")
	hasErrorCode := result != "0" && result != ""
	if failure != "" || hasErrorCode {
		verb, _, _ := strings.Cut(command, " ")
		failure = cmp.Or(failure, "result "+result)
		return "", &Error{verb, failure, text}
	}
	return text, nil
}

// idleTimeout is the time after which an unused connection is closed.
const idleTimeout = 100 * time.Millisecond

// release allows the next command. It reuses the connection s, unless that is nil.
func (c *Client) release(s *session) {
	if s != nil {
		s.closeTimer = time.AfterFunc(idleTimeout, func() {
			select {
			case unused := <-c.sessions:
				unused.close()
				c.sessions <- nil
			default: // another command uses the connection
			}
		})
	}
	c.sessions <- s
}

func (c *Client) unreachable(ctx context.Context, err error) error {
	if ctx.Err() != nil && (errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, ctx.Err())) {
		err = context.Cause(ctx)
	}
	return &Unreachable{c.cfg.Addr, err}
}
