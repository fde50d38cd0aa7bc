package detect

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"
)

// Kind is the type of an Error, and a label of metrics.
type Kind string

// The kinds.
const (
	NoAnswer    Kind = "no-answer"    // timeout, no route, unknown host, connection refused
	Throttled   Kind = "throttled"    // rate limit: status 429 or 403, or 503 with Retry-After
	Refused     Kind = "refused"      // an error response: another status, a DNS error code, a SOAP fault
	Untrusted   Kind = "untrusted"    // invalid certificate, or a response to another query
	NotAddress  Kind = "not-address"  // the response is not exactly one address
	WrongFamily Kind = "wrong-family" // an address of the other family
	NotPublic   Kind = "not-public"   // an address that no site has on the Internet, according to IANA's registries
	Proxied     Kind = "proxied"      // the source reports that the query came through a proxy
	Suspended   Kind = "suspended"    // not queried, because of an earlier rate limit
)

// errDisconnected is the response of a router without an Internet connection. Its Kind is NoAnswer.
var errDisconnected = errors.New("the router has no external address")

// Error is the reason why a source has returned no address.
type Error struct {
	Kind       Kind
	RetryAfter time.Duration // for Throttled, the source's Retry-After header, if any; for Suspended, the remaining pause
	Lost       bool          // a local source knows that the line has no public address; Err says why
	Err        error
}

// Error returns, for example, "throttled: status 429 Too Many Requests, again in 30s".
func (e *Error) Error() string {
	s := string(e.Kind)
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	if e.RetryAfter > 0 {
		s += ", again in " + e.RetryAfter.Round(time.Second).String()
	}
	return s
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// KindOf returns the Kind of an error, "" for nil, and NoAnswer for an error of another type.
func KindOf(err error) Kind {
	if err == nil {
		return ""
	}
	if own, ok := errors.AsType[*Error](err); ok {
		return own.Kind
	}
	return NoAnswer
}

// fail returns an *Error with a formatted message.
func fail(k Kind, format string, args ...any) error {
	return &Error{Kind: k, Err: fmt.Errorf(format, args...)}
}

// lost returns the *Error of a local source that knows that the line has no public address.
func lost(format string, args ...any) error {
	return &Error{Kind: NoAnswer, Lost: true, Err: fmt.Errorf(format, args...)}
}

// networkError converts a network error to an *Error: Untrusted for an invalid certificate, otherwise NoAnswer.
func networkError(err error) error {
	if own, ok := errors.AsType[*Error](err); ok {
		return own
	}
	if _, refused := errors.AsType[*tls.CertificateVerificationError](err); refused {
		return &Error{Kind: Untrusted, Err: err}
	}
	return &Error{Kind: NoAnswer, Err: err}
}

// lookupError is like networkError, but returns the cause of the context's end if the context has ended.
func lookupError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return fail(NoAnswer, "%w", context.Cause(ctx))
	}
	return networkError(err)
}
