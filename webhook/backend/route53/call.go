package route53

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/smithy-go"
	smithyxml "github.com/aws/smithy-go/encoding/xml"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// Budgets contains a rate limiter for each AWS account. Backends that are opened from one Budgets share their account's limiter. The zero
// value is ready to use.
type Budgets struct {
	// Transport, if set, sends all requests of the backends, for example to a fake in simulated time.
	Transport http.RoundTripper

	mu        sync.Mutex
	byAccount map[string]*rate.Limiter
}

// limiterFor returns the limiter for the account of the zones. The account is known from the last role. Without roles, the same credentials
// mean the same account. If backends that share a limiter have different settings, the lowest rate is used.
func (b *Budgets) limiterFor(c Config) *rate.Limiter {
	account := strings.Join([]string{c.Endpoint, c.Profile, c.AccessKeyID}, " ")
	role := c.WebIdentity.Role
	if n := len(c.Roles); n > 0 {
		role = c.Roles[n-1]
	}
	const accountField = 4 // of arn:partition:service:region:account:resource
	if parts := strings.Split(role, ":"); len(parts) > accountField {
		account = c.Endpoint + " " + parts[accountField]
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	l, ok := b.byAccount[account]
	if !ok {
		l = rate.NewLimiter(rate.Limit(c.RequestsPerSecond), 1)
		if b.byAccount == nil {
			b.byAccount = map[string]*rate.Limiter{}
		}
		b.byAccount[account] = l
	}
	if want := rate.Limit(c.RequestsPerSecond); want < l.Limit() {
		l.SetLimit(want)
	}
	return l
}

// errBudget means that the next request is only allowed after the timeout.
var errBudget = hosted.Reword(apicall.ErrNoTime, "throttled: the account's requests per second are used up until the timeout")

// attempts returns middleware that sends requests with a retrier.
func attempts(retrier apicall.Retrier) func(*middleware.Stack) error {
	type (
		input    = middleware.DeserializeInput
		output   = middleware.DeserializeOutput
		metadata = middleware.Metadata
		handler  = middleware.DeserializeHandler
	)

	attempt := middleware.DeserializeMiddlewareFunc("spokedns:Attempt",
		func(ctx context.Context, in input, next handler) (out output, meta metadata, err error) {
			prevented := retrier.Do(ctx, awsmiddleware.GetOperationName(ctx), func() apicall.Outcome {
				if req, ok := in.Request.(*smithyhttp.Request); ok {
					_ = req.RewindStream() // it is in memory
				}
				out, meta, err = next.HandleDeserialize(ctx, in)
				if isThrottled(err) {
					hosted.NoteThrottled(ctx)
				}
				return outcomeOf(ctx, err)
			})
			if prevented != nil {
				err = cmp.Or(err, context.Cause(ctx), errBudget) // an earlier attempt can have had an effect, and its error explains more
			}
			return out, meta, err
		})

	bound := middleware.DeserializeMiddlewareFunc("spokedns:Bound",
		func(ctx context.Context, in input, next handler) (output, metadata, error) {
			out, meta, err := next.HandleDeserialize(ctx, in)
			if resp, ok := out.RawResponse.(*smithyhttp.Response); ok && err == nil {
				apicall.Bound(resp.Response)
				err = checkRoot(resp.Response, awsmiddleware.GetOperationName(ctx))
			}
			return out, meta, err
		})

	return func(stack *middleware.Stack) error {
		return errors.Join(
			stack.Deserialize.Add(attempt, middleware.Before), // outermost: it gets the parsed errors
			stack.Deserialize.Add(bound, middleware.After),    // innermost: it gets the unread response
		)
	}
}

// changesPerSecond is how many changes of record sets AWS allows an account, after a burst.
const changesPerSecond = 100

// changesKey is the key of the number of changes in the context of a change batch.
type changesKey struct{}

// outcomeOf returns the outcome of an attempt with this error, which can be nil. A throttled batch waits until the account may make so
// many changes again. The usual waits are too short for that.
func outcomeOf(ctx context.Context, err error) apicall.Outcome {
	outcome := apicall.Outcome{Result: resultOf(err)}
	outcome.IsTransient = err != nil && retry.IsErrorRetryables(retry.DefaultRetryables).IsErrorRetryable(err).Bool()
	isBatch := awsmiddleware.GetOperationName(ctx) == "ChangeResourceRecordSets" // the requests for its credentials have its context
	if api, ok := errors.AsType[smithy.APIError](err); ok && isBatch && api.ErrorCode() == "Throttling" {
		changes, _ := ctx.Value(changesKey{}).(int)
		outcome.RetryAfter = time.Duration(changes) * time.Second / changesPerSecond
	}
	return outcome
}

// errWebPage means that the response is another document, for example the login page of a proxy. The SDK would read it as XML without the
// expected elements: a zone without records, or a successful change.
var errWebPage = errors.New("the response is not a complete page of AWS's API, but for example a web page. Check for a proxy in between")

// checkRoot returns an error if a successful response is not the document of an operation. It leaves the body unread.
func checkRoot(resp *http.Response, operation string) error {
	if resp.StatusCode >= http.StatusMultipleChoices {
		return nil
	}
	var read bytes.Buffer
	root, err := smithyxml.FetchRootElement(xml.NewDecoder(io.TeeReader(resp.Body, &read)))
	resp.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(&read, resp.Body), resp.Body}
	if errors.Is(err, io.EOF) || errors.As(err, new(*xml.SyntaxError)) || err == nil && root.Name.Local != operation+"Response" {
		return errWebPage
	}
	return err
}
