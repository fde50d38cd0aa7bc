package azuredns

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

const (
	application = "spokedns" // in the User-Agent
	defaultIdle = 90 * time.Second
	firstWait   = 500 * time.Millisecond // backoff before the first retry; the SDK doubles it and adds jitter
	longestWait = 5 * time.Minute        // the longest Retry-After that is waited for

	maxRetries      = 4 // retries per request
	maxTokenRetries = 2 // retries per token request, which the SDK sends twice
)

// client sends requests with the SDK.
type client struct {
	*arm.Client // for lists
	recordSets  map[apiService]recordSetClient
	managesTags bool // see Config.Tags
}

// connect returns a client. It does no network I/O.
func (c Config) connect(transport policy.Transporter, observe apicall.Observer) (*client, error) {
	azureCloud, err := c.cloudSettings()
	if err != nil {
		return nil, err
	}
	base := azcore.ClientOptions{
		Cloud:     azureCloud.configuration,
		Transport: transport,
		Telemetry: policy.TelemetryOptions{ApplicationID: application},
	}

	credential, err := c.Auth.identity(c.tokenOptions(base, observe), azureCloud.customAuthority)
	if err != nil {
		return nil, err
	}

	options := c.apiOptions(base, observe)
	lists, err := arm.NewClient(application, "v1.0.0", credential, options)
	if err != nil {
		return nil, err
	}
	recordSets, err := c.recordSetClients(credential, options)
	return &client{Client: lists, recordSets: recordSets}, err
}

// tokenOptions completes the options for the requests of tokens.
func (c Config) tokenOptions(o azcore.ClientOptions, observe apicall.Observer) azcore.ClientOptions {
	o.Retry = policy.RetryOptions{TryTimeout: c.Timeout, ShouldRetry: shouldRetryToken}
	if c.Auth.method() != managedIdentity { // the SDK has its own backoff for managed identity
		o.Retry.MaxRetries = maxTokenRetries
		o.Retry.RetryDelay = firstWait
	}
	o.PerRetryPolicies = []policy.Policy{&observed{observe: observe, operation: "Token"}}
	return o
}

// apiOptions completes the options for the requests to Resource Manager.
func (c Config) apiOptions(o azcore.ClientOptions, observe apicall.Observer) *arm.ClientOptions {
	rateLimits := newPace(c)
	o.PerCallPolicies = []policy.Policy{trackAttempts{}, rateLimits}
	o.PerRetryPolicies = []policy.Policy{rejectWebPages{}, limitUpdater{rateLimits}, &observed{observe: observe}}
	o.Retry = policy.RetryOptions{
		MaxRetries:    maxRetries,
		TryTimeout:    c.Timeout,
		RetryDelay:    firstWait,
		MaxRetryDelay: longestWait,
		ShouldRetry:   shouldRetry,
	}

	// Registering resource providers needs permissions for the subscription, and is not necessary where zones exist.
	return &arm.ClientOptions{ClientOptions: o, DisableRPRegistration: true}
}

// rejectWebPages rejects successful responses that are a web page, for example the login page of a proxy. If no content is expected, the
// SDK checks only the status, so a record set would seem to be deleted.
type rejectWebPages struct{}

// Do implements policy.Policy.
func (rejectWebPages) Do(req *policy.Request) (*http.Response, error) {
	resp, err := req.Next()
	if err != nil || resp.StatusCode >= http.StatusMultipleChoices {
		return resp, err
	}
	body, err := runtime.Payload(resp)
	if err == nil && bytes.HasPrefix(bytes.TrimSpace(body), []byte("<")) {
		err = fmt.Errorf("the response is a web page, not one of Azure's API. Check for a proxy in between. It begins with %.100q", body)
	}
	return resp, err
}

// observed calls the observer for every request.
type observed struct {
	observe   apicall.Observer
	operation string // if it is empty, the operation is read from the request's context
}

// Do implements policy.Policy.
func (o *observed) Do(req *policy.Request) (*http.Response, error) {
	began := time.Now()
	resp, err := req.Next()
	status := 0
	if resp != nil {
		status = resp.StatusCode
	}
	result := apicall.ResultOf(status, err)
	if resp != nil && isBusy(resp) {
		result = apicall.Failed // the status is 409, but no record is in the way
	}
	name, _ := req.Raw().Context().Value(runtime.CtxAPINameKey{}).(string)
	name = strings.Replace(name, "Client.", "_", 1) // the SDK's "RecordSetsClient.Get" is "RecordSets_Get" in the REST reference
	o.observe.Saw(cmp.Or(o.operation, name), result, time.Since(began))
	return resp, err
}

// trackAttempts stores the deadline and the number of attempts of a call for shouldRetry, because each attempt has its own context.
type trackAttempts struct{}

type attemptsKey struct{}

// attempts describes the attempts of one call.
type attempts struct {
	deadline time.Time // zero: none
	failed   int
}

// Do implements policy.Policy.
func (trackAttempts) Do(req *policy.Request) (*http.Response, error) {
	a := &attempts{}
	a.deadline, _ = req.Raw().Context().Deadline()
	ctx := context.WithValue(req.Raw().Context(), attemptsKey{}, a)
	return req.WithContext(ctx).Next()
}

// shouldRetry reports whether a request is retried: if the service failed, throttles, or is busy with the same record set, and if there was
// no response. It is not retried after the caller's deadline, because the last response explains more than "deadline exceeded", nor if the
// server's certificate is not trusted.
func shouldRetry(resp *http.Response, err error) bool {
	if err != nil {
		return !apicall.Untrusted(err)
	}
	if !isTransient(resp) {
		return false
	}

	a, ok := resp.Request.Context().Value(attemptsKey{}).(*attempts)
	if !ok || a.deadline.IsZero() {
		return true
	}
	a.failed++
	return time.Until(a.deadline) > maxRetryWait(resp, a.failed)
}

// maxRetryWait returns how long the SDK waits at most before the next attempt.
func maxRetryWait(resp *http.Response, failedAttempts int) time.Duration {
	if requested := retryAfter(resp); requested != 0 {
		return requested
	}
	// The SDK waits 1, 3, 7, … times firstWait, and its jitter adds up to 30 %.
	backoff := firstWait * time.Duration(1<<failedAttempts-1)
	return backoff * 13 / 10
}

// isTransient reports whether a response is an error that another attempt may not get.
func isTransient(resp *http.Response) bool {
	switch resp.StatusCode {
	case http.StatusTooManyRequests, http.StatusRequestTimeout, http.StatusInternalServerError, http.StatusBadGateway,
		http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	case http.StatusConflict:
		return isBusy(resp)
	}
	return false
}

// shouldRetryToken reports whether a token request is retried. A machine's metadata service can respond with 404 and 410 after it has
// started.
func shouldRetryToken(resp *http.Response, err error) bool {
	if err != nil {
		return !apicall.Untrusted(err)
	}
	switch resp.StatusCode {
	case http.StatusNotFound, http.StatusGone, http.StatusRequestTimeout, http.StatusTooManyRequests:
		return true
	}
	return resp.StatusCode >= http.StatusInternalServerError
}

// throttledError is the error of a request that was not sent, because the service would have throttled it.
type throttledError struct{ wait time.Duration }

func (e *throttledError) Unwrap() error { return apicall.ErrNoTime }

func (e *throttledError) Error() string {
	return fmt.Sprintf("throttled: the next request is allowed in %s, which is after the timeout", e.wait.Round(100*time.Millisecond))
}

// NonRetriable prevents the SDK from trying again.
func (e *throttledError) NonRetriable() {}
