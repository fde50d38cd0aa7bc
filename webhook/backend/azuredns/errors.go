package azuredns

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

// kindOf returns the kind of an error of the SDK.
func kindOf(err error) backend.Kind {
	var answer *azcore.ResponseError
	var identity *azidentity.AuthenticationFailedError
	var file *fileError
	switch {
	case errors.As(err, &answer):
		return kindOfAnswer(answer)
	case errors.As(err, &identity):
		return kindOfIdentity(identity)
	case errors.As(err, &file), apicall.Untrusted(err):
		return backend.Denied
	}
	return backend.Temporary
}

func kindOfAnswer(e *azcore.ResponseError) backend.Kind {
	switch status := e.StatusCode; {
	case status == http.StatusConflict:
		return kindOfConflict(e.ErrorCode, answerMessage(e.RawResponse))
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		return backend.Denied
	case status == http.StatusPreconditionFailed:
		return backend.Conflict
	case status == http.StatusTooManyRequests || status == http.StatusRequestTimeout || status >= http.StatusInternalServerError:
		return backend.Temporary
	}
	return backend.Rejected
}

// zoneIsFull is a part of the message about a zone with as many record sets as allowed.
const zoneIsFull = "maximum number of record"

// kindOfConflict returns the kind of an error with status 409. Most have the code "Conflict", so only the message contains the reason.
// Another record, a full zone and a lock are permanent. All other messages mean that the service is busy with an earlier operation on the
// same record set ("Another operation is pending for requested object"), in different words.
func kindOfConflict(code, message string) backend.Kind {
	switch {
	case code == "ScopeLocked": // the zone or its resource group is locked
		return backend.Denied
	case strings.Contains(message, "already exists"):
		return backend.Conflict
	case strings.Contains(message, zoneIsFull):
		return backend.Rejected
	}
	return backend.Temporary
}

// isBusy reports whether the service has not finished an earlier request.
func isBusy(resp *http.Response) bool {
	return resp.StatusCode == http.StatusConflict && kindOf(runtime.NewResponseError(resp)) == backend.Temporary
}

// kindOfIdentity returns the kind of an error about a token. Failures of the authority are temporary, rejected credentials are not.
func kindOfIdentity(e *azidentity.AuthenticationFailedError) backend.Kind {
	switch {
	case e.RawResponse == nil && strings.Contains(e.Error(), "x509: "):
		return backend.Denied // the SDK returns only the text of this error
	case e.RawResponse == nil:
		return backend.Temporary
	case e.RawResponse.StatusCode == http.StatusTooManyRequests || e.RawResponse.StatusCode >= http.StatusInternalServerError:
		return backend.Temporary
	}
	return backend.Denied
}

// explained returns an error with a text of one line. The texts of the SDK contain the whole request and response.
func explained(ctx context.Context, err error) error {
	var answer *azcore.ResponseError
	var identity *azidentity.AuthenticationFailedError
	switch {
	case errors.As(err, &answer):
		return explainedAnswer(answer)
	case ctx.Err() != nil:
		return fmt.Errorf("no response before the timeout: %w", context.Cause(ctx))
	case errors.As(err, &identity):
		return fmt.Errorf("no token: %s", identityMessage(identity))
	case errors.Is(err, context.DeadlineExceeded):
		return errors.New("no answer within the timeout")
	}
	return err
}

func explainedAnswer(e *azcore.ResponseError) error {
	reply := fmt.Sprintf("%d %s", e.StatusCode, e.ErrorCode)
	if message := answerMessage(e.RawResponse); message != "" {
		reply += ": " + message
	}
	if e.StatusCode == http.StatusTooManyRequests {
		reply = "throttled: " + reply
		if wait := apicall.RetryAfter(e.RawResponse); wait > 0 {
			reply += fmt.Sprintf(" (retry after %s)", wait)
		}
	}
	return errors.New(reply)
}

// answerMessage returns the message of an error response: {"error":{"code","message"}}, or {"code","message"} from the DNS services.
func answerMessage(resp *http.Response) string {
	if resp == nil {
		return ""
	}
	body, err := runtime.Payload(resp)
	if err != nil {
		return ""
	}
	var reply struct {
		Message string
		Error   struct{ Message string }
	}
	if json.Unmarshal(body, &reply) != nil {
		return ""
	}
	return strings.Join(strings.Fields(cmp.Or(reply.Message, reply.Error.Message)), " ")
}

func identityMessage(e *azidentity.AuthenticationFailedError) string {
	if e.RawResponse != nil {
		var reply struct {
			Description string `json:"error_description"`
		}
		body, err := runtime.Payload(e.RawResponse)
		if err == nil && json.Unmarshal(body, &reply) == nil && reply.Description != "" {
			first, _, _ := strings.Cut(reply.Description, "\r\n")
			return first
		}
		return fmt.Sprintf("the authority answered %s", e.RawResponse.Status)
	}
	message, _, _ := strings.Cut(e.Error(), " To troubleshoot")
	return strings.Join(strings.Fields(message), " ")
}

// hasStatus reports whether err is a response with this status.
func hasStatus(err error, status int) bool {
	var answer *azcore.ResponseError
	return errors.As(err, &answer) && answer.StatusCode == status
}

// notFoundCode returns the error code of a response with status 404, or "". A proxy's 404 has no error code.
func notFoundCode(err error) string {
	if answer, ok := errors.AsType[*azcore.ResponseError](err); ok && answer.StatusCode == http.StatusNotFound {
		return answer.ErrorCode
	}
	return ""
}

// rejectsPageSize reports whether the service rejects the page size.
func rejectsPageSize(err error) bool {
	var answer *azcore.ResponseError
	return errors.As(err, &answer) && answer.StatusCode == http.StatusBadRequest && strings.Contains(answerMessage(answer.RawResponse), "$top")
}
