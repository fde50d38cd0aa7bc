package simulation

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/extdns"
)

// protocolClient passes the calls of external-dns to a webhook as HTTP requests, without a socket. It implements externaldns.Webhook.
type protocolClient struct {
	handler  func() http.Handler // returns the handler of the current webhook
	base     string              // "" or "/labels"
	latency  time.Duration       // the delay before each POST request
	filter   *endpoint.DomainFilter
	reported []*endpoint.Endpoint // the endpoints of the last Adjust
}

func (c *protocolClient) call(ctx context.Context, method, path string, in, out any) error {
	var body []byte
	if in != nil {
		time.Sleep(c.latency)
		body = must(json.Marshal(in))
	}
	request := must(http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(body)))
	request.Header.Set("Accept", extdns.MediaType)
	request.Header.Set("Content-Type", extdns.MediaType)

	response := httptest.NewRecorder()
	c.handler().ServeHTTP(response, request)
	switch {
	case response.Code >= http.StatusBadRequest:
		return fmt.Errorf("%s %s: %d: %s", method, path, response.Code, bytes.TrimSpace(response.Body.Bytes()))
	case out == nil:
		return nil
	}
	return json.Unmarshal(response.Body.Bytes(), out)
}

// Filter requests the domain filter once, as external-dns does.
func (c *protocolClient) Filter(bool) (*endpoint.DomainFilter, error) {
	if c.filter != nil {
		return c.filter, nil
	}
	c.filter = &endpoint.DomainFilter{}
	return c.filter, c.call(context.Background(), http.MethodGet, "/", nil, c.filter)
}

func (c *protocolClient) Records(ctx context.Context) (all []*endpoint.Endpoint, err error) {
	err = c.call(ctx, http.MethodGet, "/records", nil, &all)
	return all, err
}

func (c *protocolClient) Adjust(ctx context.Context, in []*endpoint.Endpoint) (out []*endpoint.Endpoint, err error) {
	c.reported = in
	body := append([]*endpoint.Endpoint{}, in...) // nil would be encoded as null
	err = c.call(ctx, http.MethodPost, "/adjustendpoints", body, &out)
	return out, err
}

func (c *protocolClient) Apply(ctx context.Context, changes *plan.Changes) error {
	return c.call(ctx, http.MethodPost, "/records", changes, nil)
}
