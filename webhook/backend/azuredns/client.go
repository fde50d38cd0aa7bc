package azuredns

import (
	"bytes"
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
	firstWait   = 500 * time.Millisecond // least wait before the first retry

	tokenAttempts = 3  // attempts per token request, which the SDK sends twice
	noRetries     = -1 // as the SDK's MaxRetries
)

// client sends requests with the SDK.
type client struct {
	*arm.Client // for lists
	recordSets  map[apiService]recordSetClient
	managesTags bool // see Config.Tags
}

// connect returns a client. It does no network I/O.
func (c Config) connect(through http.RoundTripper, observe apicall.Observer) (*client, error) {
	azureCloud, err := c.cloudSettings()
	if err != nil {
		return nil, err
	}
	base := azcore.ClientOptions{
		Cloud:     azureCloud.configuration,
		Retry:     policy.RetryOptions{MaxRetries: noRetries},
		Telemetry: policy.TelemetryOptions{ApplicationID: application},
	}
	requests := apicall.Options{
		Retrier: apicall.Retrier{FirstWait: firstWait, Observe: observe}, Base: through, Timeout: c.Timeout,
		// A redirect would send the token to another server.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	credential, err := c.Auth.identity(c.tokenOptions(base, requests), azureCloud.customAuthority)
	if err != nil {
		return nil, err
	}

	options := c.apiOptions(base, requests)
	lists, err := arm.NewClient(application, "v1.0.0", credential, options)
	if err != nil {
		return nil, err
	}
	recordSets, err := c.recordSetClients(credential, options)
	return &client{Client: lists, recordSets: recordSets}, err
}

// tokenOptions completes the options for the requests of tokens.
func (c Config) tokenOptions(o azcore.ClientOptions, requests apicall.Options) azcore.ClientOptions {
	requests.Operation = func(*http.Request) string { return "Token" }
	requests.Attempts = tokenAttempts
	if c.Auth.method() == managedIdentity {
		// Only the SDK knows which service has the tokens. A machine's can respond with 404 and 410 for a minute after its start.
		requests.Attempts = 1
		o.Retry = policy.RetryOptions{}
	}
	o.Transport = apicall.Client(requests)
	return o
}

// apiOptions completes the options for the requests to Resource Manager.
func (c Config) apiOptions(o azcore.ClientOptions, requests apicall.Options) *arm.ClientOptions {
	rateLimits := newPace(c)
	requests.Base = limitUpdater{rateLimits, requests.Base}
	requests.Operation, requests.Result = operationOf, resultOf
	o.Transport = apicall.Client(requests)
	o.PerCallPolicies = []policy.Policy{rateLimits, rejectWebPages{}}

	// Registering resource providers needs permissions for the subscription, and is not necessary where zones exist.
	return &arm.ClientOptions{ClientOptions: o, DisableRPRegistration: true}
}

// operationOf returns the name of a request in the REST reference, where the SDK's "RecordSetsClient.Get" is "RecordSets_Get".
func operationOf(req *http.Request) string {
	name, _ := req.Context().Value(runtime.CtxAPINameKey{}).(string)
	return strings.Replace(name, "Client.", "_", 1)
}

// resultOf classifies a response of Resource Manager.
func resultOf(resp *http.Response) apicall.Result {
	if isBusy(resp) || isWebPage(resp) {
		return apicall.Failed // despite the status, so that the request is repeated
	}
	return apicall.ResultOf(resp.StatusCode, nil)
}

// isWebPage reports whether a successful response is a web page, for example the login page of a proxy.
func isWebPage(resp *http.Response) bool {
	if resp.StatusCode >= http.StatusMultipleChoices {
		return false
	}
	body, _ := runtime.Payload(resp) // it is in memory
	return bytes.HasPrefix(bytes.TrimSpace(body), []byte("<"))
}

// rejectWebPages turns a web page into an error. If no content is expected, the SDK checks only the status, so a record set would seem to
// be deleted.
type rejectWebPages struct{}

// Do implements policy.Policy.
func (rejectWebPages) Do(req *policy.Request) (*http.Response, error) {
	resp, err := req.Next()
	if err == nil && isWebPage(resp) {
		body, _ := runtime.Payload(resp)
		err = fmt.Errorf("the response is a web page, not one of Azure's API. Check for a proxy in between. It begins with %.100q", body)
	}
	return resp, err
}

// throttledError is the error of a request that was not sent, because the service would have throttled it.
type throttledError struct{ wait time.Duration }

func (e *throttledError) Unwrap() error { return apicall.ErrNoTime }

func (e *throttledError) Error() string {
	return fmt.Sprintf("throttled: the next request is allowed in %s, which is after the timeout", e.wait.Round(100*time.Millisecond))
}
