package manyspokes

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/extdns"
)

// protocol connects an external-dns to its webhook. The webhook gets every request. To save CPU time, external-dns only plans the hosts of
// its own spoke, and does not repeat an empty plan if its objects and the webhook's responses are the same.
type protocol struct {
	webhook        http.Handler
	infix          string // of the spoke's hosts; "" turns both savings off
	objectsChanged atomic.Bool

	buffer            bytes.Buffer
	records           []byte               // the last response with the records
	own               []*endpoint.Endpoint // the records of the spoke's hosts in that response
	desired, adjusted []byte               // the last request to adjust endpoints, and its response
	isIdle            bool                 // the last plan was empty
}

// call returns the response, which is valid until the next call.
func (p *protocol) call(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	request := must(http.NewRequestWithContext(ctx, method, "/labels"+path, bytes.NewReader(body)))
	request.Header.Set("Accept", extdns.MediaType)
	request.Header.Set("Content-Type", extdns.MediaType)
	p.buffer.Reset()
	response := &httptest.ResponseRecorder{Body: &p.buffer}
	p.webhook.ServeHTTP(response, request)
	if response.Code >= http.StatusBadRequest {
		return nil, fmt.Errorf("%s %s: %d: %s", method, path, response.Code, &p.buffer)
	}
	return p.buffer.Bytes(), nil
}

// synchronize runs one synchronization.
func (p *protocol) synchronize(ctx context.Context, e *externaldns.ExternalDNS) error {
	records, err := p.call(ctx, http.MethodGet, "/records", nil)
	if err != nil {
		return err
	}
	if p.infix == "" || !bytes.Equal(records, p.records) {
		p.records = append(p.records[:0], records...) // a copy, because the next call reuses the buffer
		p.isIdle = false
		isOfOtherSpoke := func(e *endpoint.Endpoint) bool { return !strings.Contains(e.DNSName, p.infix) }
		p.own = slices.DeleteFunc(must(decodeEndpoints(p.records)), isOfOtherSpoke)
	}

	objectsChanged := p.objectsChanged.Swap(false)
	if !objectsChanged && p.isIdle {
		adjusted, err := p.call(ctx, http.MethodPost, "/adjustendpoints", p.desired)
		if err != nil || bytes.Equal(adjusted, p.adjusted) {
			return err
		}
	}

	planned, err := e.Synchronize(ctx)
	p.isIdle = err == nil && !planned.HasChanges()
	return err
}

func (p *protocol) Filter(bool) (*endpoint.DomainFilter, error) {
	return endpoint.NewDomainFilter([]string{zone}), nil
}

func (p *protocol) Records(context.Context) ([]*endpoint.Endpoint, error) { return p.own, nil }

func (p *protocol) Adjust(ctx context.Context, desired []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	p.desired = extdns.Encode(slices.Values(desired), 0)
	adjusted, err := p.call(ctx, http.MethodPost, "/adjustendpoints", p.desired)
	if err != nil {
		return nil, err
	}
	p.adjusted = bytes.Clone(adjusted)
	return decodeEndpoints(p.adjusted)
}

func (p *protocol) Apply(ctx context.Context, changes *plan.Changes) error {
	_, err := p.call(ctx, http.MethodPost, "/records", must(json.Marshal(changes)))
	return err
}

func decodeEndpoints(body []byte) (all []*endpoint.Endpoint, err error) {
	err = json.Unmarshal(body, &all)
	return all, err
}
