package route53

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/route53/types"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

func TestErrorsOfTheService(t *testing.T) {
	t.Parallel()
	code := func(status int, code string) error {
		inner := &smithyhttp.ResponseError{Response: &smithyhttp.Response{Response: &http.Response{StatusCode: status}},
			Err: &smithy.GenericAPIError{Code: code, Message: "m"}}
		return &smithy.OperationError{ServiceID: "Route 53", OperationName: "X", Err: inner}
	}
	batch := func(messages ...string) error { return &types.InvalidChangeBatch{Messages: messages} }
	for _, c := range []struct {
		err     error
		kind    backend.Kind
		result  apicall.Result
		message string
	}{
		{code(400, "Throttling"), backend.Temporary, apicall.Throttled, "throttled: Throttling: m"},
		{code(400, "ThrottlingException"), backend.Temporary, apicall.Throttled, "throttled: "},
		{code(400, "PriorRequestNotComplete"), backend.Temporary, apicall.Throttled, "throttled: "},
		{errBudget, backend.Temporary, apicall.NoAnswer, "throttled: the account's requests"},
		{code(503, "ServiceUnavailable"), backend.Temporary, apicall.Failed, "ServiceUnavailable: m"},
		{code(500, "InternalFailure"), backend.Temporary, apicall.Failed, "InternalFailure: m"},
		{code(502, "UnknownError"), backend.Temporary, apicall.Failed, ""},
		{code(403, "AccessDenied"), backend.Denied, apicall.Denied, "AccessDenied: m"},
		{code(403, "SomethingNew"), backend.Denied, apicall.Denied, "SomethingNew: m"},
		{code(403, "ExpiredToken"), backend.Denied, apicall.Denied, "the credentials have expired"},
		{code(403, "InvalidClientTokenId"), backend.Denied, apicall.Denied, "no such access key"},
		{code(403, "SignatureDoesNotMatch"), backend.Denied, apicall.Denied, "not that of the access key"},
		{code(403, "RequestExpired"), backend.Denied, apicall.Denied, ""},
		{code(400, "InvalidIdentityToken"), backend.Denied, apicall.Denied, ""},
		{code(404, "NoSuchHostedZone"), backend.Rejected, apicall.NotFound, "NoSuchHostedZone: m"},
		{code(404, "NoSuchHealthCheck"), backend.Rejected, apicall.Rejected, ""},
		{code(400, "InvalidInput"), backend.Rejected, apicall.Rejected, ""},
		{batch("Tried to create resource record set [name='a.', type='A'] but it already exists"), backend.Conflict, apicall.Conflict,
			"Tried to create resource record set [name='a.', type='A'] but it already exists"},
		{batch("x was not found", "y"), backend.Conflict, apicall.Conflict, "x was not found; y"},
		{batch("FATAL problem: InvalidTTL"), backend.Rejected, apicall.Rejected, "FATAL problem: InvalidTTL"},
		{&types.InvalidChangeBatch{}, backend.Rejected, apicall.Rejected, ""},
		{fmt.Errorf("send: %w", context.DeadlineExceeded), backend.Temporary, apicall.NoAnswer, ""},
		{errors.New("connection reset"), backend.Temporary, apicall.NoAnswer, "connection reset"},
		{fmt.Errorf("tls: %w", &tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}), backend.Denied, apicall.NoAnswer,
			"certificate"},
		{fmt.Errorf("get credentials: %w", &fs.PathError{Op: "open", Path: "/token", Err: fs.ErrNotExist}), backend.Denied, apicall.NoAnswer,
			"/token"},
		{errors.New("get identity: get credentials: nowhere"), backend.Denied, apicall.NoAnswer, ""},
		{&backend.Error{Kind: backend.Conflict, Err: errors.New("decided")}, backend.Conflict, apicall.NoAnswer, "decided"},
	} {
		if got := kindOf(c.err); got != c.kind {
			t.Errorf("%v is %s, want %s", c.err, got, c.kind)
		}
		if got := resultOf(c.err); got != c.result {
			t.Errorf("%v is counted as %s, want %s", c.err, got, c.result)
		}
		if got := readable(c.err); !strings.Contains(got.Error(), c.message) || !errors.Is(got, c.err) {
			t.Errorf("%v reads %q, want %q in it", c.err, got, c.message)
		}
	}
	if got := resultOf(nil); got != apicall.OK {
		t.Errorf("success is counted as %s", got)
	}
}

// Only if Route 53 rejects the changes themselves can it help to send fewer of them.
func TestKindsOfRejections(t *testing.T) {
	t.Parallel()
	fromRoute53 := func(err error) error { return &smithy.OperationError{ServiceID: "Route 53", Err: err} }
	coded := func(code string) error { return &smithy.GenericAPIError{Code: code, Fault: smithy.FaultClient} }
	for _, c := range []struct {
		err            error
		isAboutChanges bool
	}{
		{err: fromRoute53(&types.InvalidChangeBatch{}), isAboutChanges: true},
		{err: fromRoute53(coded("InvalidInput")), isAboutChanges: true},
		{err: fromRoute53(coded("AccessDenied")), isAboutChanges: true},
		{err: fromRoute53(coded("AccessDeniedException")), isAboutChanges: true},
		{err: fromRoute53(coded("ExpiredToken")), isAboutChanges: false},
		{err: fromRoute53(coded("Throttling")), isAboutChanges: false},
		{err: fromRoute53(&smithy.OperationError{ServiceID: "STS", Err: coded("AccessDenied")}), isAboutChanges: false},
		{err: errors.New("connection reset"), isAboutChanges: false},
	} {
		if got := reasonOf(c.err) != batchwrite.Failed; got != c.isAboutChanges {
			t.Errorf("%v: %v, want %v", c.err, got, c.isAboutChanges)
		}
	}
}
