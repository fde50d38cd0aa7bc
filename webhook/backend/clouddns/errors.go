package clouddns

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/api/dns/v1"
	"google.golang.org/api/googleapi"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// failureReason is the reason why a request failed.
type failureReason int

const (
	none       failureReason = iota // it did not fail
	stale                           // the existing records are not the expected ones
	refused                         // something in the change cannot be stored, or there is too much of it
	full                            // the zone contains as many record sets as allowed
	gone                            // the managed zone does not exist
	denied                          // the credentials lack a permission
	throttled                       // too many requests
	faulty                          // Cloud DNS failed
	noResponse                      // no response, or an invalid one
)

// classify reads the error of a request. Reasons are those of https://cloud.google.com/dns/docs/error-messages
// and of https://cloud.google.com/apis/design/errors.
func classify(err error) failureReason {
	var answer *googleapi.Error
	var token *tokenError
	switch {
	case err == nil:
		return none
	case errors.As(err, &answer):
		return classifyAnswer(answer)
	case apicall.Ended(err):
		return noResponse
	case errors.As(err, &token):
		return token.failureReason()
	case apicall.Untrusted(err):
		return denied
	}
	return noResponse
}

func classifyAnswer(e *googleapi.Error) failureReason {
	switch {
	case e.Code >= http.StatusInternalServerError || e.Code == http.StatusRequestTimeout:
		return faulty
	case e.Code == http.StatusTooManyRequests:
		return throttled
	case e.Code == http.StatusUnauthorized:
		return denied
	case e.Code == http.StatusForbidden:
		return classifyForbidden(e)
	case e.Code == http.StatusNotFound && !strings.Contains(e.Message, "entity.change"): // a missing record set would be named like this
		return gone
	case e.Code == http.StatusNotFound, e.Code == http.StatusConflict, e.Code == http.StatusPreconditionFailed,
		hasReason(e, "cnameResourceRecordSetConflict"):
		return stale
	}
	return refused
}

// classifyForbidden distinguishes missing permissions, too many requests, and full zones or changes, which have the same status.
func classifyForbidden(e *googleapi.Error) failureReason {
	switch {
	case hasReason(e, "rateLimitExceeded", "userRateLimitExceeded", "dailyLimitExceeded", "servingLimitExceeded"):
		return throttled
	case !hasReason(e, "quotaExceeded"):
		return denied
	case !strings.Contains(e.Message, "would exceed quota"):
		return throttled // the quota of requests
	case strings.Contains(e.Message, "managed zone"):
		return full
	}
	return refused
}

// isDeniedByIAM reports whether a permission is missing, as opposed to a valid token, the API or a billing account.
func isDeniedByIAM(err error) bool {
	answer, ok := errors.AsType[*googleapi.Error](err)
	return ok && answer.Code == http.StatusForbidden && (len(answer.Errors) == 0 || hasReason(answer, "forbidden"))
}

func hasReason(e *googleapi.Error, reasons ...string) bool {
	return slices.ContainsFunc(e.Errors, func(item googleapi.ErrorItem) bool { return slices.Contains(reasons, item.Reason) })
}

// kind returns the kind for backend.Error.
func (r failureReason) kind() backend.Kind {
	switch r {
	case stale:
		return backend.Conflict
	case refused, full:
		return backend.Rejected
	case denied:
		return backend.Denied
	}
	return backend.Temporary
}

// result returns the result for metrics. It reads the body of errors, because the status is ambiguous.
func result(resp *http.Response) apicall.Result {
	if resp.StatusCode < http.StatusBadRequest {
		return apicall.OK
	}
	const maxBodyBytes = 1 << 20
	body := io.NopCloser(bytes.NewReader(apicall.Body(resp, maxBodyBytes)))
	err := googleapi.CheckResponse(&http.Response{StatusCode: resp.StatusCode, Header: resp.Header, Body: body})
	switch classify(err) {
	case stale:
		return apicall.Conflict
	case gone:
		return apicall.NotFound
	case denied:
		return apicall.Denied
	case throttled:
		return apicall.Throttled
	case faulty:
		return apicall.Failed
	}
	return apicall.Rejected
}

// explain returns an error with a short text. The original has a line for every part of a change. If there are several reasons, explain
// uses the first one about key.
func explain(err error, change *dns.Change, key backend.Key) error {
	var answer *googleapi.Error
	if !errors.As(err, &answer) {
		return err
	}

	reason, text := "", strings.TrimSpace(answer.Message)
	if len(answer.Errors) > 0 {
		item := itemAbout(answer.Errors, change, key)
		reason, text = " "+item.Reason, item.Message
	}
	if text == "" {
		text = fmt.Sprintf("%.200s", answer.Body)
	}

	switch classify(err) {
	case throttled:
		text = "throttled: " + text
	case full:
		text += " (raise the quota rrsetsPerManagedZone, or use another zone)"
	case denied:
		text += " (see the permissions in docs/backends/clouddns.md)"
	}
	return hosted.Reword(err, fmt.Sprintf("%s (%d%s)", text, answer.Code, reason))
}

// itemAbout returns the first item that names the record set with this key, or else the first item.
func itemAbout(items []googleapi.ErrorItem, change *dns.Change, key backend.Key) googleapi.ErrorItem {
	for _, item := range items {
		if slices.Contains(culprits(item.Message, change), key) {
			return item
		}
	}
	return items[0]
}

// explainZoneError is explain for an error that is not about a change.
func explainZoneError(err error) error { return explain(err, nil, backend.Key{}) }

// culpritsOf returns the record sets that an error response names.
func culpritsOf(err error, change *dns.Change) []backend.Key {
	var answer *googleapi.Error
	if !errors.As(err, &answer) {
		return nil
	}
	keys := culprits(answer.Message, change)
	for _, item := range answer.Errors {
		keys = append(keys, culprits(item.Message, change)...)
	}
	return keys
}

// culprits returns the record sets that a message names: 'entity.change.additions[www.example.org.][A]', or by their number in the change
// 'entity.change.deletions[76]'.
func culprits(message string, change *dns.Change) []backend.Key {
	if change == nil {
		return nil
	}
	var keys []backend.Key
	named := regexp.MustCompile(`entity\.change\.(additions|deletions)\[([^\]]+)\](?:\[([A-Z0-9]+)\])?`)
	for _, m := range named.FindAllStringSubmatch(message, -1) {
		list, nameOrIndex, typ := m[1], m[2], m[3]
		if typ != "" {
			keys = append(keys, backend.Key{Name: strings.TrimSuffix(nameOrIndex, "."), Type: typ})
			continue
		}
		sets := change.Additions
		if list == "deletions" {
			sets = change.Deletions
		}
		if i, err := strconv.Atoi(nameOrIndex); err == nil && i >= 0 && i < len(sets) {
			keys = append(keys, backend.Key{Name: nameOf(sets[i]), Type: sets[i].Type})
		}
	}
	return keys
}
