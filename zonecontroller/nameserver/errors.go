package nameserver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/knot"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

// Unsupported is the error for a server whose configuration must be changed before the zone can be created.
type Unsupported struct {
	Server, Zone string
	Reason       string // what cannot be done
	Remedy       string // what to do
}

// Error returns "server: zone example.org: reason; remedy".
func (e *Unsupported) Error() string {
	return fmt.Sprintf("%s: zone %s: %s; %s", e.Server, e.Zone, e.Reason, e.Remedy)
}

// Denied is the error for a server that rejects our key, for its control channel or for DNS.
type Denied struct {
	Server string
	Err    error
}

// Error returns "server: …".
func (e *Denied) Error() string { return e.Server + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *Denied) Unwrap() error { return e.Err }

// ClockSkew is the error for a server whose clock differs too much for its control channel to accept commands.
type ClockSkew struct {
	Server string
	Skew   time.Duration // how far its clock is ahead
}

// Error contains the difference.
func (e *ClockSkew) Error() string {
	direction, by := "ahead of", e.Skew
	if by < 0 {
		direction, by = "behind", -by
	}
	return fmt.Sprintf(
		"%s: its clock is %s %s the controller's; signed messages are accepted up to 5m0s: synchronize the clocks", e.Server,
		by, direction,
	)
}

// Unreachable is the error for a server that could not be reached, or closed the connection. The command may have been
// executed.
type Unreachable struct {
	Server string
	Err    error
}

// Error returns "server: …".
func (e *Unreachable) Error() string { return e.Server + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *Unreachable) Unwrap() error { return e.Err }

// Unfetched is the error for a zone that exists, but did not get its content in time.
type Unfetched struct {
	Server, Zone string
	From         []string // servers with the content, host:port; empty if the server's own configuration specifies them
	Err          error    // the last response
}

// Error contains possible reasons.
func (e *Unfetched) Error() string {
	if len(e.From) == 0 {
		return fmt.Sprintf("%s: zone %s: the server has it and does not serve it yet (%v)", e.Server, e.Zone, e.Err)
	}
	return fmt.Sprintf(
		"%s: zone %s: no content was fetched from %v yet; the server must reach it over TCP and UDP and have its TSIG key by the same name (%v)",
		e.Server, e.Zone, e.From, e.Err)
}

// Unwrap returns the cause.
func (e *Unfetched) Unwrap() error { return e.Err }

// maxSkew is the largest accepted difference between the clocks, as for TSIG.
const maxSkew = 5 * time.Minute

// explain converts an error of a control channel to a type of this package. The control channel does not report a wrong
// clock, but DNS does.
func (s *Server) explain(ctx context.Context, err error) error {
	if denied, ok := errors.AsType[*rndc.Denied](err); ok {
		if id, probeErr := s.probe(ctx); probeErr == nil && id.Skew.Abs() >= maxSkew {
			return &ClockSkew{s.cfg.Name, id.Skew}
		}
		return &Denied{s.cfg.Name, denied}
	}
	if channel, ok := errors.AsType[*rndc.Unreachable](err); ok {
		return &Unreachable{s.cfg.Name, channel}
	}
	if socket, ok := errors.AsType[*knot.Unreachable](err); ok {
		return &Unreachable{s.cfg.Name, socket}
	}
	return err
}

// dnsError converts a DNS error to a type of this package. If the server has responded without data of the zone, there
// is no error.
func (s *Server) dnsError(err error) error {
	switch {
	case err == nil, errors.As(err, new(*rfc2136.NotServed)):
		return nil
	case backend.KindOf(err) == backend.Denied:
		return &Denied{s.cfg.Name, err}
	}
	return &Unreachable{s.cfg.Name, err}
}
