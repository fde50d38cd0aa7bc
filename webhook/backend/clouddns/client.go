package clouddns

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path"
	"slices"
	"time"

	"google.golang.org/api/dns/v1"
	"google.golang.org/api/googleapi"
	"google.golang.org/api/option"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// client sends requests to Cloud DNS.
type client struct {
	service   *dns.Service // Google's client, which retries no requests itself
	tokens    *tokens
	transport *clienttls.Transport
}

// newClient returns a client. It does no network I/O.
func newClient(c Config, through http.RoundTripper, observe apicall.Observer, log *slog.Logger) (*client, error) {
	t := &tokens{file: c.CredentialsFile, timeout: c.Timeout, through: through}
	transport, err := c.TLS.Transport(&http.Transport{
		Proxy: http.ProxyFromEnvironment, ForceAttemptHTTP2: true,
		MaxIdleConnsPerHost: 2 * parallel, IdleConnTimeout: 90 * time.Second,
		DialContext: (&net.Dialer{Timeout: c.Timeout, KeepAlive: 30 * time.Second}).DialContext,
	})
	if err != nil {
		return nil, setting.Under("tls", err)
	}
	if through == nil {
		through = transport
	}
	retrying := apicall.Client(apicall.Options{
		Retrier: apicall.Retrier{Observe: observe, Log: log}, Base: through, Timeout: c.Timeout, Operation: operation, Result: result,
	})

	// An endpoint in the options keeps Google's client from choosing the endpoint for client certificates, which this transport does not have.
	defaultEndpoint := "https://dns." + cmp.Or(os.Getenv("GOOGLE_CLOUD_UNIVERSE_DOMAIN"), "googleapis.com") + "/"
	service, err := dns.NewService(context.Background(), option.WithEndpoint(cmp.Or(c.Endpoint, defaultEndpoint)),
		option.WithHTTPClient(&http.Client{Transport: &authorized{retrying.Transport, t}}))
	if err != nil {
		return nil, err
	}
	service.UserAgent = "spokedns"
	return &client{service: service, tokens: t, transport: transport}, nil
}

// operation returns the name of a request in dns-api.json.
func operation(r *http.Request) string {
	switch path.Base(r.URL.Path) {
	case "changes":
		return "changes.create"
	case "rrsets":
		return "resourceRecordSets.list"
	}
	return "managedZones.list"
}

// records calls page with the record sets in each page of a managed zone. If name is set, it reads only that name. Cloud DNS chooses the
// largest possible pages.
func (c *client) records(ctx context.Context, m managedZone, name string, page func([]*recordSet)) error {
	call := c.service.ResourceRecordSets.List(m.project, m.id).Context(ctx)
	call.Fields("nextPageToken", "rrsets(name,type,ttl,rrdatas,routingPolicy)")
	if name != "" {
		call.Name(name + ".")
	}
	isThrottled := func(err error) bool { return classify(err) == throttled }
	for {
		r, err := hosted.Page(ctx, isThrottled, func() (*dns.ResourceRecordSetsListResponse, error) { return send(call.Do) })
		if err != nil {
			return err
		}
		if slices.Contains(r.Rrsets, nil) {
			return errors.New("the listing contains a null instead of a record set, so it is incomplete")
		}
		page(r.Rrsets)
		if r.NextPageToken == "" {
			return nil
		}
		call.PageToken(r.NextPageToken)
	}
}

func (c *client) change(ctx context.Context, m managedZone, change *dns.Change) error {
	call := c.service.Changes.Create(m.project, m.id, change).Context(ctx).Fields("id", "status")
	_, err := send(call.Do)
	return err
}

// send makes a request of Google's client. It returns an error for a response that is not a JSON object.
func send[T any](do func(...googleapi.CallOption) (*T, error)) (*T, error) {
	r, err := do()
	_, isMalformed := errors.AsType[*json.SyntaxError](err)
	_, hasWrongType := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case isMalformed || hasWrongType:
		return nil, fmt.Errorf("the response is invalid: %w", err)
	case err == nil && r == nil:
		return nil, errors.New("the response is invalid: it is null")
	}
	return r, err
}

// authorized adds a token to every request, and retries it with a new token if Cloud DNS does not accept the first.
type authorized struct {
	next   http.RoundTripper
	tokens *tokens
}

// RoundTrip implements http.RoundTripper.
func (a *authorized) RoundTrip(req *http.Request) (*http.Response, error) {
	access, resp, err := a.try(req)
	if err != nil || resp.StatusCode != http.StatusUnauthorized {
		return resp, err
	}
	a.tokens.forget(access)
	retry := req
	if req.Body != nil {
		body, err := req.GetBody() // it is in memory
		if err != nil {
			return resp, nil //nolint:nilerr // the first response is valid
		}
		retry = req.Clone(req.Context())
		retry.Body = body
	}
	_ = resp.Body.Close()
	_, resp, err = a.try(retry)
	return resp, err
}

func (a *authorized) try(req *http.Request) (*accessToken, *http.Response, error) {
	access, err := a.tokens.get(req.Context())
	if err != nil {
		if req.Body != nil {
			_ = req.Body.Close() // as every RoundTripper does
		}
		return nil, nil, err
	}
	req = req.Clone(req.Context())
	access.token.SetAuthHeader(req)
	if access.quota != "" {
		req.Header.Set("X-Goog-User-Project", access.quota)
	}
	resp, err := a.next.RoundTrip(req)
	if err == nil && resp.StatusCode == http.StatusNoContent {
		resp.StatusCode = http.StatusOK // Google's client would not report that the content is missing
	}
	return access, resp, err
}
