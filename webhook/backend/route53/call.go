package route53

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	service "github.com/aws/aws-sdk-go-v2/service/route53"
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

// observed returns middleware that calls the observer for every attempt, after waiting for the rate limiter budget, which can be nil.
func observed(observe apicall.Observer, budget *rate.Limiter) func(*middleware.Stack) error {
	type (
		input    = middleware.DeserializeInput
		output   = middleware.DeserializeOutput
		metadata = middleware.Metadata
		handler  = middleware.DeserializeHandler
	)

	attempt := middleware.DeserializeMiddlewareFunc("spokedns:Attempt",
		func(ctx context.Context, in input, next handler) (output, metadata, error) {
			if budget != nil && budget.Wait(ctx) != nil {
				return output{}, metadata{}, cmp.Or(context.Cause(ctx), errBudget)
			}
			began := time.Now()
			out, meta, err := next.HandleDeserialize(ctx, in)
			if isThrottled(err) {
				hosted.NoteThrottled(ctx)
			}
			observe.Saw(awsmiddleware.GetOperationName(ctx), resultOf(err), time.Since(began))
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

const longestWait = 5 * time.Second

// newRetryer returns a retryer for throttled and failed requests, with increasing waits and jitter.
func newRetryer(attempts int) aws.RetryerV2 {
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.MaxAttempts = attempts
		o.MaxBackoff = longestWait
		o.RateLimiter = ratelimit.None // the SDK's limiter would stop all retries for minutes after a long outage
	})
}

// changesPerSecond is how many changes of record sets AWS allows an account, after a burst.
const changesPerSecond = 100

// retryAfterRefill makes a throttled batch wait until the account may make so many changes again. The usual waits are too short for that.
func retryAfterRefill(changes int) func(*service.Options) {
	return func(o *service.Options) {
		if inner, isV2 := o.Retryer.(aws.RetryerV2); isV2 {
			o.Retryer = refillRetryer{inner, time.Duration(changes) * time.Second / changesPerSecond}
		}
	}
}

// refillRetryer is a retryer that waits at least for a time after the error Throttling.
type refillRetryer struct {
	aws.RetryerV2
	refill time.Duration
}

// RetryDelay implements aws.Retryer.
func (p refillRetryer) RetryDelay(attempt int, cause error) (time.Duration, error) {
	wait, err := p.RetryerV2.RetryDelay(attempt, cause)
	if api, ok := errors.AsType[smithy.APIError](cause); ok && api.ErrorCode() == "Throttling" {
		wait = max(wait, p.refill)
	}
	return wait, err
}

// retryUntilDeadline makes a call return the last error if the next attempt would be after the deadline of ctx, because that explains more
// than "deadline exceeded".
func retryUntilDeadline(ctx context.Context) func(*service.Options) {
	return func(o *service.Options) {
		deadline, ok := ctx.Deadline()
		inner, isV2 := o.Retryer.(aws.RetryerV2)
		if ok && isV2 {
			o.Retryer = deadlineRetryer{inner, deadline}
		}
	}
}

// deadlineRetryer is a retryer that stops at a deadline.
type deadlineRetryer struct {
	aws.RetryerV2
	deadline time.Time
}

// RetryDelay implements aws.Retryer.
func (p deadlineRetryer) RetryDelay(attempt int, cause error) (time.Duration, error) {
	wait, err := p.RetryerV2.RetryDelay(attempt, cause)
	if err == nil && time.Until(p.deadline) < wait {
		return 0, fmt.Errorf("%w (attempt %d, no time left for another one)", cause, attempt)
	}
	return wait, err
}
