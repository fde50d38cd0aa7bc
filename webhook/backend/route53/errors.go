package route53

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/route53/types"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// The codes of Route 53, of STS, and those common to all of AWS's services (API reference, Common Errors).

func throttlingCodes() []string {
	return []string{
		"Throttling", "ThrottlingException", "ThrottledException", "RequestLimitExceeded", "TooManyRequestsException", "SlowDown",
		"PriorRequestNotComplete",
	}
}

func denialCodes() []string {
	return []string{
		"AccessDenied", "AccessDeniedException", "NotAuthorizedException", "NotAuthorized", "OptInRequired", "UnauthorizedOperation",
		"InvalidClientTokenId", "UnrecognizedClientException", "InvalidAccessKeyId",
		"SignatureDoesNotMatch", "InvalidSignature", "InvalidSignatureException", "IncompleteSignature",
		"MissingAuthenticationToken", "MissingAuthenticationTokenException", "ExpiredToken", "ExpiredTokenException", "RequestExpired",
		"InvalidIdentityToken", "IDPRejectedClaim", "RegionDisabledException",
	}
}

func kindOf(err error) backend.Kind {
	var (
		classified *backend.Error
		api        smithy.APIError
		operation  *smithy.OperationError
		file       *fs.PathError
		profile    *setting.Error
		alert      tls.AlertError
	)
	switch {
	case errors.As(err, &classified):
		return classified.Kind
	case apicall.Ended(err), errors.Is(err, errBudget):
		return backend.Temporary
	case apicall.Untrusted(err), errors.As(err, &alert):
		return backend.Denied
	case errors.As(err, &api):
		return kindOfResponse(err, api)
	case errors.As(err, &file), errors.As(err, &profile), errors.Is(err, errConfiguration):
		return backend.Denied // the credentials or their configuration cannot be read
	case strings.Contains(err.Error(), "get identity"):
		return backend.Denied // no credentials were found
	case errors.As(err, &operation) && operation.ServiceID == "ec2imds":
		return backend.Denied // the instance metadata service has none either
	}
	return backend.Temporary
}

// kindOfResponse returns the kind of an error that contains the error response api.
func kindOfResponse(err error, api smithy.APIError) backend.Kind {
	code := api.ErrorCode()
	response, hasStatus := errors.AsType[*smithyhttp.ResponseError](err)
	switch {
	case slices.Contains(throttlingCodes(), code):
		return backend.Temporary
	case slices.Contains(denialCodes(), code):
		return backend.Denied
	case code == "InvalidChangeBatch" && isConflict(err):
		return backend.Conflict
	case hasStatus && response.HTTPStatusCode() == http.StatusForbidden:
		return backend.Denied
	case hasStatus && response.HTTPStatusCode() >= http.StatusInternalServerError:
		return backend.Temporary
	case api.ErrorFault() == smithy.FaultServer:
		return backend.Temporary
	case hasStatus || api.ErrorFault() == smithy.FaultClient:
		return backend.Rejected
	}
	return backend.Temporary
}

// isConflict reports whether a change batch was rejected because of existing records. This depends on the messages of Route 53, and only
// determines the kind of the error.
func isConflict(err error) bool {
	text := refusalText(err)
	conflicts := []string{"already exists", "not found", "do not match the current values", "conflict"}
	return slices.ContainsFunc(conflicts, func(s string) bool { return strings.Contains(text, s) })
}

// refusalText returns the reasons for which a change batch was refused, or else the text of the error. Route 53 sends one message with all
// reasons in square brackets. Its API reference shows a list of messages instead.
func refusalText(err error) string {
	if batch, ok := errors.AsType[*types.InvalidChangeBatch](err); ok && len(batch.Messages) > 0 {
		return strings.Join(batch.Messages, "; ")
	}
	api, ok := errors.AsType[smithy.APIError](err)
	if !ok {
		return err.Error()
	}
	if reasons, ok := strings.CutPrefix(api.ErrorMessage(), "["); ok {
		return strings.TrimSuffix(reasons, "]")
	}
	return cmp.Or(api.ErrorMessage(), api.ErrorCode())
}

// readable returns an error with the text of the service instead of the SDK's, and with a solution if there is one.
func readable(err error) error {
	var api smithy.APIError
	if !errors.As(err, &api) || errors.Is(err, errBudget) {
		return err
	}
	code, message := api.ErrorCode(), api.ErrorMessage()
	if code == "InvalidChangeBatch" {
		return hosted.Reword(err, refusalText(err))
	}
	text := fmt.Sprintf("%s: %s", code, message)
	switch {
	case slices.Contains(throttlingCodes(), code):
		text = "throttled: " + text
	case code == "ExpiredToken" || code == "ExpiredTokenException":
		text += " (the credentials have expired: renew them, or use a role)"
	case code == "InvalidClientTokenId" || code == "UnrecognizedClientException":
		text += " (no such access key)"
	case code == "SignatureDoesNotMatch":
		text += " (the secret is not that of the access key)"
	}
	return hosted.Reword(err, text)
}

// resultOf returns the result of an attempt for metrics.
func resultOf(err error) apicall.Result {
	var api smithy.APIError
	switch {
	case err == nil:
		return apicall.OK
	case !errors.As(err, &api):
		if status, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
			return apicall.ResultOf(status.HTTPStatusCode(), nil)
		}
		return apicall.NoAnswer
	case slices.Contains(throttlingCodes(), api.ErrorCode()):
		return apicall.Throttled
	case api.ErrorCode() == "NoSuchHostedZone":
		return apicall.NotFound
	}
	switch kindOf(err) {
	case backend.Denied:
		return apicall.Denied
	case backend.Conflict:
		return apicall.Conflict
	case backend.Rejected:
		return apicall.Rejected
	}
	return apicall.Failed
}
