package chain

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

// statusError is a response with an unexpected status.
type statusError struct {
	status, want int
	location     string // target of a redirect
	text         string // beginning of the body
	provider     string // name of external-dns's provider, if any; it reports the reason only in its log
}

func (e *statusError) Error() string {
	text := fmt.Sprintf("the provider answers %d %s", e.status, http.StatusText(e.status))
	switch {
	case e.status >= 300 && e.status < 400:
		text += fmt.Sprintf(", which leads to %q; set url to where the webhook is", e.location)
	case e.status == http.StatusNotFound || e.status == http.StatusMethodNotAllowed:
		text += ": the url may lack its base path, or lead to something else"
	case e.status < 300:
		text += fmt.Sprintf(", and a webhook answers %d", e.want)
	}
	switch {
	case e.text != "":
		text += ": " + e.text
	case e.status >= 500 && e.provider != "":
		text += ": the reason is in the log of its container, provider-" + e.provider
	case e.status >= 500:
		text += ": the reason is in its log"
	}
	return text
}

// timeoutError reports that there was no response within this time.
type timeoutError time.Duration

func (s timeoutError) Error() string { return fmt.Sprintf("no answer within %s", time.Duration(s)) }

// Is makes the error equal to context.DeadlineExceeded.
func (s timeoutError) Is(target error) bool { return target == context.DeadlineExceeded }

// stillWriting reports that a request with changes has no response after this time, and continues.
type stillWriting time.Duration

func (s stillWriting) Error() string {
	return fmt.Sprintf("no answer to the last changes within %s; no other request is sent until the provider has finished them",
		time.Duration(s).Round(time.Millisecond))
}

// stillListing returns the error of a listing that has no response after this time, and continues.
func stillListing(timeout time.Duration) error {
	const advice = "; no other request is sent until it has finished the listing. If each listing needs more time, raise timeout"
	return &noResponse{timeoutError(timeout.Round(time.Millisecond)), advice}
}

// noResponse is the error of a request without a complete response.
type noResponse struct {
	err    error
	advice string
}

func (e *noResponse) Error() string { return "ask the provider: " + e.err.Error() + e.advice }

func (e *noResponse) Unwrap() error { return e.err }

// writeTimeoutFlag is the external-dns flag that sets how long a request may take. After that, the connection is closed without a response.
const writeTimeoutFlag = "--webhook-provider-write-timeout"

// slowResponse is the time after which a closed connection points to a timeout, and not to a webhook that restarts.
const slowResponse = time.Second

// adviceAfter returns what users can do about a request without a response.
func adviceAfter(err error, what call, took time.Duration) string {
	wasClosed := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	switch {
	case errors.As(err, new(timeoutError)) && what == listRecords():
		return ". If the listing needs more time, raise timeout. Without the chart, also raise the provider's " + writeTimeoutFlag
	case wasClosed && took >= slowResponse:
		return fmt.Sprintf(". It has closed the connection after %s: raise its own timeout, in external-dns %s",
			took.Round(time.Second), writeTimeoutFlag)
	}
	return ""
}

// mayContinue reports whether the other webhook may still be working on a request that has failed.
func mayContinue(err error) bool {
	if answered, ok := errors.AsType[*statusError](err); ok {
		return answered.status == http.StatusGatewayTimeout
	}
	op, ok := errors.AsType[*net.OpError](err)
	neverConnected := ok && op.Op == "dial"
	return err != nil && !neverConnected
}

// isOutage reports whether a request that reads has failed because the other webhook or its DNS service does not respond.
func isOutage(err error) bool {
	if answered, ok := errors.AsType[*statusError](err); ok {
		return answered.status >= http.StatusInternalServerError
	}
	if errors.As(err, new(stillWriting)) {
		return true
	}
	return errors.As(err, new(*noResponse)) && kindOf(err) == backend.Temporary
}

// protocolError reports that the server does not support our version of the protocol.
type protocolError struct{ error }

func (e *protocolError) Unwrap() error { return e.error }

// kindOf classifies the error of a request.
func kindOf(err error) backend.Kind {
	if _, ok := errors.AsType[*protocolError](err); ok {
		return backend.Rejected
	}
	if full, ok := errors.AsType[*fullError](err); ok && full.isCertain {
		return backend.Rejected
	}
	var answered *statusError
	if !errors.As(err, &answered) {
		if rejectsClientCertificate(err) || apicall.Untrusted(err) {
			return backend.Denied
		}
		return backend.Temporary // there was no response, or an invalid one
	}
	switch s := answered.status; {
	case s == http.StatusUnauthorized || s == http.StatusForbidden || s == http.StatusProxyAuthRequired:
		return backend.Denied
	case s == http.StatusTooManyRequests || s == http.StatusRequestTimeout || s == http.StatusTooEarly:
		return backend.Temporary
	case s >= 500, s < 300: // a server error, or another success status than the protocol's
		return backend.Temporary
	}
	return backend.Rejected
}

// rejectsClientCertificate reports whether the error is a TLS alert about the client certificate (RFC 8446 §6.2). Alerts from the server
// have no type of their own.
func rejectsClientCertificate(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return strings.Contains(op.Err.Error(), "certificate")
	}
	return errors.As(err, new(tls.AlertError))
}

// concernsRecord reports whether a request may have been rejected because of a single record, so that the others could be accepted
// without it. Providers respond with 500 to any invalid record. Errors about the whole request, the credentials or the service have
// other statuses, or no response.
func concernsRecord(err error) bool {
	var answered *statusError
	if !errors.As(err, &answered) {
		return false
	}
	switch answered.status {
	case http.StatusBadRequest, http.StatusConflict, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity,
		http.StatusInternalServerError, http.StatusServiceUnavailable, http.StatusInsufficientStorage:
		return true
	}
	return false
}
