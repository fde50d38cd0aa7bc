package backend

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
)

// Kind classifies a failure for the caller.
type Kind int

const (
	// Temporary means that a retry may succeed, for example after an outage, throttling or a timeout.
	Temporary Kind = iota
	// Conflict means that the zone's records are not those that the caller expected. They were left untouched.
	Conflict
	// Rejected means that the service or Limits does not accept this RRset. A retry will not help.
	Rejected
	// Denied means that the credentials do not permit the operation.
	Denied
)

// String is the kind as it appears in metrics and messages.
func (k Kind) String() string {
	switch k {
	case Temporary:
		return "temporary"
	case Conflict:
		return "conflict"
	case Rejected:
		return "rejected"
	case Denied:
		return "denied"
	}
	return fmt.Sprintf("kind(%d)", int(k))
}

// Error is a classified failure of one operation on a zone or on one RRset of it.
type Error struct {
	Kind Kind
	Op   string // "rfc2136: update", "etcd: list": the backend and what it was doing
	Zone string
	Key  Key // zero when the failure is about the whole zone
	// Rest lists further RRsets that failed for the same reason, such as those that were not attempted before a timeout.
	Rest []Key
	Err  error
}

// Error reads "rfc2136: update example.org: www.example.org A: refused".
func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString(e.Op)
	if e.Zone != "" {
		b.WriteString(" " + e.Zone)
	}
	if e.Key != (Key{}) {
		b.WriteString(": " + e.Key.String())
	}
	b.WriteString(": " + e.Err.Error())
	return b.String()
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// ErrFull is the cause inside an error about a change for which the zone has no room.
var ErrFull = errors.New("the zone is full")

// Unreachable is the cause inside a Temporary error about a server that does not answer.
type Unreachable struct {
	Server string // as it is configured
	Err    error
}

// Error is the text of the cause.
func (e *Unreachable) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *Unreachable) Unwrap() error { return e.Err }

// UnreachableIn returns the cause of each Unreachable error in err, by server.
func UnreachableIn(err error) map[string]error {
	down := map[string]error{}
	for _, e := range Errors(err) {
		if u, ok := errors.AsType[*Unreachable](e); ok && down[u.Server] == nil {
			down[u.Server] = u.Err
		}
	}
	return down
}

// IsOutage reports whether err is not nil and all its failures are caused by unreachable servers.
func IsOutage(err error) bool {
	all := Errors(err)
	for _, e := range all {
		if _, isUnreachable := errors.AsType[*Unreachable](e); !isUnreachable {
			return false
		}
	}
	return len(all) > 0
}

// Errors returns the outermost *Error values in err's tree, in order. If there are none, it wraps a non-nil err in a Temporary *Error.
func Errors(err error) []*Error {
	if err == nil {
		return nil
	}
	var out []*Error
	var walk func(error)
	walk = func(err error) {
		switch e := err.(type) { //nolint:errorlint // the tree is walked node by node here
		case *Error:
			out = append(out, e)
		case interface{ Unwrap() []error }:
			for _, sub := range e.Unwrap() {
				walk(sub)
			}
		case interface{ Unwrap() error }:
			walk(e.Unwrap())
		}
	}
	walk(err)
	if len(out) == 0 {
		out = append(out, &Error{Kind: Temporary, Op: "apply", Err: err})
	}
	return out
}

// KindOf classifies err: the kind of the first *Error in its tree, else Temporary.
func KindOf(err error) Kind {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return Temporary
}

// Unfinished returns one Temporary error for the changes that were not attempted before ctx ended, or nil if there are none. The error
// wraps the cause of ctx. changes must not include the completed ones, whose number is done.
func Unfinished(ctx context.Context, op, zone string, changes []Change, done int) error {
	if len(changes) == 0 {
		return nil
	}
	return Unreached(op, zone, changes, fmt.Errorf(
		"%d of %d changes were made before the timeout; this one is the next: %w", done, done+len(changes), context.Cause(ctx)))
}

// Unreached returns one Temporary error for changes that were not attempted for the same reason. changes must not be empty.
func Unreached(op, zone string, changes []Change, why error) *Error {
	e := &Error{Kind: Temporary, Op: op, Zone: zone, Key: changes[0].Key(), Err: why}
	for _, c := range changes[1:] {
		e.Rest = append(e.Rest, c.Key())
	}
	return e
}

// Caught calls do and converts a panic into an error with the stack trace. Use it in goroutines that a backend starts: the backend's caller
// cannot recover a panic there, so it would end the program.
func Caught(do func()) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	do()
	return nil
}
