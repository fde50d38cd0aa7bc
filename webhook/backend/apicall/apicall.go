// Package apicall provides a client for the API of a DNS service, which counts, rate-limits and retries requests. The SDKs of the services
// leave their retries to it.
package apicall

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"time"
)

// Observer is called for every request to a service's API, including retries, with the operation's name in the service's documentation, the
// result, and the time until the response. It can be nil.
type Observer func(operation string, result Result, took time.Duration)

// Result is the result of a request, as a label of a metric.
type Result string

// The results. A request that was rejected because of existing records is a Conflict, for example if an ETag no longer matches, or if a
// record exists already.
const (
	OK        Result = "ok"
	Throttled Result = "throttled"
	Denied    Result = "denied"
	NotFound  Result = "not_found"
	Conflict  Result = "conflict"
	Rejected  Result = "rejected"
	Failed    Result = "failed" // an error of the service
	NoAnswer  Result = "no_answer"
)

// Saw calls the observer, if there is one.
func (o Observer) Saw(operation string, result Result, took time.Duration) {
	if o != nil {
		o(operation, result, took)
	}
}

// ResultOf returns the result for an HTTP status, or for the error of a round trip. Some services report throttling in another way.
func ResultOf(status int, err error) Result {
	switch {
	case err != nil || status == 0:
		return NoAnswer
	case status < 300 || status == http.StatusNotModified:
		return OK
	case status == http.StatusTooManyRequests:
		return Throttled
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		return Denied
	case status == http.StatusNotFound:
		return NotFound
	case status == http.StatusConflict || status == http.StatusPreconditionFailed:
		return Conflict
	case status >= 500:
		return Failed
	}
	return Rejected
}

// Ended reports whether err means that a context ended.
func Ended(err error) bool {
	return errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// Untrusted reports whether the server's certificate is not trusted.
func Untrusted(err error) bool {
	_, refused := errors.AsType[*tls.CertificateVerificationError](err)
	return refused
}
