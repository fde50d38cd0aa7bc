package gandi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

// apiError is an error response.
type apiError struct {
	status int
	text   string // the message in the response, "" if there is none
}

// Error returns for example "refused (400 Bad Request): rrset_ttl: 60 is less than minimum value 300".
func (e *apiError) Error() string {
	what := "refused"
	switch {
	case e.status == http.StatusTooManyRequests:
		what = "throttled"
	case e.status == http.StatusUnauthorized:
		what = "the API key or token is not accepted"
	case e.status == http.StatusForbidden:
		what = "the token has expired or lacks a permission"
	case e.status >= http.StatusInternalServerError:
		what = "the service failed"
	}
	message := fmt.Sprintf("%s (%d %s)", what, e.status, http.StatusText(e.status))
	if e.text != "" {
		message += ": " + e.text
	}
	return message
}

// secretError is an error about reading the credentials.
type secretError struct{ err error }

func (e *secretError) Error() string { return e.err.Error() }
func (e *secretError) Unwrap() error { return e.err }

// newAPIError reads an error response, which contains a message or a list of invalid fields.
func newAPIError(status int, body []byte) *apiError {
	var reply struct {
		Message string `json:"message"`
		Errors  []struct {
			Name        string `json:"name"`
			Description string `json:"description"`
		} `json:"errors"`
	}
	e := &apiError{status: status}
	if json.Unmarshal(body, &reply) != nil {
		return e
	}
	var parts []string
	if reply.Message != "" {
		parts = append(parts, reply.Message)
	}
	for _, f := range reply.Errors {
		parts = append(parts, strings.TrimPrefix(f.Name+": "+f.Description, ": ")) // the name can be empty
	}
	e.text = strings.Join(parts, "; ")
	const maxBytes = 500
	if len(e.text) > maxBytes {
		e.text = strings.ToValidUTF8(e.text[:maxBytes], "") + " …"
	}
	return e
}

func kindOf(err error) backend.Kind {
	if _, ok := errors.AsType[noDomainError](err); ok {
		return backend.Rejected
	}
	if errors.Is(err, backend.ErrConflict) || errors.Is(err, backend.ErrAlone) {
		return backend.Conflict
	}
	if api, ok := errors.AsType[*apiError](err); ok {
		switch s := api.status; {
		case s == http.StatusUnauthorized || s == http.StatusForbidden:
			return backend.Denied
		case s == http.StatusTooManyRequests || s == http.StatusRequestTimeout:
			return backend.Temporary
		case s >= http.StatusInternalServerError && s != http.StatusNotImplemented:
			return backend.Temporary
		}
		return backend.Rejected
	}
	if _, secret := errors.AsType[*secretError](err); secret || apicall.Untrusted(err) {
		return backend.Denied
	}
	return backend.Temporary
}

// status returns the status of an error response, 0 for other errors.
func status(err error) int {
	if api, ok := errors.AsType[*apiError](err); ok {
		return api.status
	}
	return 0
}

// isNotFound reports whether something does not exist in LiveDNS. A proxy can return the same status, but without a message.
func isNotFound(err error) bool {
	var api *apiError
	return errors.As(err, &api) && api.status == http.StatusNotFound && api.text != ""
}

// isRefused reports whether LiveDNS rejected a write because the new records are invalid or conflict with existing records.
func isRefused(err error) bool {
	switch status(err) {
	case http.StatusBadRequest, http.StatusConflict, http.StatusUnprocessableEntity:
		return true
	}
	return false
}
