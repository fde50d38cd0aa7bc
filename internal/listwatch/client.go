// Package listwatch lists and watches objects of a Kubernetes API server, over client-go's authenticated transport.
//
// It passes one object at a time to its caller, who decodes only the required fields. client-go's informers need more memory, because
// they decode complete objects, and with many API servers the complete list first. Together with the clientset, they also add 13 MB to a
// program.
package listwatch

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/client-go/rest"
)

const (
	pageSize      = "500"            // maximum number of objects in the response to a list request
	readTimeout   = 30 * time.Second // timeout of all requests except watches
	watchDuration = 5 * time.Minute  // time after which the server ends a watch
	maxErrorBody  = 64 << 10         // maximum number of bytes read from an error response
	maxObjectSize = 16 << 20         // maximum size of an object in bytes; ten times the size of the largest real objects
	maxQuoted     = 200              // maximum number of bytes quoted from an error response without a Status object
)

// Client sends requests to one API server. It is safe for concurrent use.
type Client struct {
	http *http.Client
	base *url.URL
}

// New returns a Client for the API server in the configuration. It does no network I/O.
func New(cfg *rest.Config) (*Client, error) {
	cfg = rest.CopyConfig(cfg)
	cfg.Timeout = 0 // a client timeout would also end watches; each request has a timeout of its own
	cfg.Wrap(WaitingTransport)
	httpClient, err := rest.HTTPClientFor(cfg)
	if err != nil {
		return nil, err
	}
	base, _, err := rest.DefaultServerUrlFor(cfg)
	if err != nil {
		return nil, err
	}
	return &Client{httpClient, base}, nil
}

// Refusal is an error response of the API server.
type Refusal struct {
	Code    int // the HTTP status
	Message string
	// IsTerminating is true if an object cannot be created because its namespace is being deleted.
	IsTerminating bool
	// RetryAfter is the pause that the server asks for with status 429, or 0.
	RetryAfter time.Duration
}

// Error returns the server's message.
func (e *Refusal) Error() string { return e.Message }

// Refused reports whether err is a Refusal with one of the HTTP statuses.
func Refused(err error, codes ...int) bool {
	var e *Refusal
	return errors.As(err, &e) && slices.Contains(codes, e.Code)
}

// Decode decodes an object, like json.Unmarshal.
type Decode func(into any) error

// List calls each for every object of the collection at path, and returns the resource version from which to watch. query can filter the
// objects, for example with a fieldSelector. If each returns an error, List stops and returns that.
func (c *Client) List(ctx context.Context, path string, query url.Values, each func(Decode) error) (string, error) {
	params := url.Values{}
	maps.Copy(params, query)
	params.Set("limit", pageSize)
	for {
		p, err := c.page(ctx, path, params, each)
		switch {
		case err != nil:
			return "", err
		case p.Continue != "":
			params.Set("continue", p.Continue)
		case p.ResourceVersion == "":
			return "", fmt.Errorf("read %s: the list has no resource version", path)
		default:
			return p.ResourceVersion, nil
		}
	}
}

// page is the metadata in the response to a list request.
type page struct {
	ResourceVersion string `json:"resourceVersion"`
	Continue        string `json:"continue"`
}

// page reads one response, and decodes it object by object, so that only one object at a time is in memory as JSON.
func (c *Client) page(ctx context.Context, path string, query url.Values, each func(Decode) error) (p page, err error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	body, err := c.open(ctx, path, query)
	if err != nil {
		return page{}, err
	}
	defer body.Close()

	err = fields(json.NewDecoder(body), func(name string, d *json.Decoder) error {
		switch name {
		case "metadata":
			return d.Decode(&p)
		case "items":
			return elements(d, each)
		}
		return d.Decode(new(json.RawMessage)) // skips the value
	})
	if errors.Is(err, io.EOF) { // Go 1.26 reports an end between two values as a normal end
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return page{}, fmt.Errorf("read %s: %w", path, err)
	}
	_, err = io.Copy(io.Discard, body) // the connection can only be reused after the end of the body
	return p, err
}

// Watch watches the collection at path for changes after a resource version. It calls opened when the server has accepted the request, then
// event for each change, whose kind is ADDED, MODIFIED or DELETED. When the connection ends, it returns the resource version from which to
// continue. The error is nil after a normal end, and a Refusal with status 410 if the version is too old.
func (c *Client) Watch(
	ctx context.Context, path string, query url.Values, version string, opened func(), event func(kind string, object Decode),
) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, watchDuration+readTimeout)
	defer cancel()
	params := url.Values{
		"watch": {"1"}, "resourceVersion": {version}, "allowWatchBookmarks": {"true"},
		"timeoutSeconds": {strconv.Itoa(int(watchDuration / time.Second))},
	}
	maps.Copy(params, query)
	body, err := c.open(ctx, path, params)
	if err != nil {
		return version, err
	}
	defer body.Close()
	opened()

	events := json.NewDecoder(body)
	for {
		var e struct {
			Type   string          `json:"type"`
			Object json.RawMessage `json:"object"`
		}
		err := events.Decode(&e)
		if errors.Is(err, io.EOF) {
			return version, nil
		}
		if err != nil {
			return version, fmt.Errorf("read the stream of changes: %w", err)
		}
		if e.Type == "ERROR" {
			return version, refusal(0, e.Object) // the code is in the object
		}

		var object struct { // a bookmark event contains only the resource version
			Metadata struct {
				ResourceVersion string `json:"resourceVersion"`
			} `json:"metadata"`
		}
		if err := json.Unmarshal(e.Object, &object); err != nil {
			return version, fmt.Errorf("read a change: %w", err)
		}
		if e.Type != "BOOKMARK" {
			event(e.Type, func(into any) error { return json.Unmarshal(e.Object, into) })
		}
		version = object.Metadata.ResourceVersion
	}
}

// Get decodes the object at path.
func (c *Client) Get(ctx context.Context, path string, into any) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	body, err := c.open(ctx, path, nil)
	if err != nil {
		return err
	}
	defer body.Close()

	limited := &io.LimitedReader{R: body, N: maxObjectSize}
	err = json.NewDecoder(limited).Decode(into)
	if limited.N <= 0 {
		return fmt.Errorf("read %s: more than the %d MiB that an object may have", path, maxObjectSize>>20)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	_, err = io.Copy(io.Discard, limited) // the connection can only be reused after the end of the body
	return err
}

// Write creates an object with POST, applies it on the server with PATCH, or deletes it with DELETE and a nil object.
func (c *Client) Write(ctx context.Context, method, path string, query url.Values, object any) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	var content []byte
	if object != nil {
		var err error
		if content, err = json.Marshal(object); err != nil {
			return err
		}
	}
	body, err := c.send(ctx, method, path, query, content)
	if err != nil {
		return err
	}
	defer body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(body, maxObjectSize)) // the connection can only be reused after the end of the body
	return nil
}

// open sends a GET request and returns the body of a JSON response.
func (c *Client) open(ctx context.Context, path string, query url.Values) (io.ReadCloser, error) {
	return c.send(ctx, http.MethodGet, path, query, nil)
}

func (c *Client) send(ctx context.Context, method, path string, query url.Values, content []byte) (io.ReadCloser, error) {
	u := c.base.JoinPath(path)
	u.RawQuery = query.Encode()
	req, err := http.NewRequestWithContext(ctx, method, u.String(), bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", "application/json")
	switch method {
	case http.MethodPost:
		req.Header.Set("Content-Type", "application/json")
	case http.MethodPatch:
		req.Header.Set("Content-Type", "application/apply-patch+yaml")
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, err
	}

	// A captive portal or a proxy may respond to every request with 200 and a web page.
	contentType := resp.Header.Get("Content-Type")
	isAccepted := resp.StatusCode >= http.StatusOK && resp.StatusCode <= http.StatusAccepted
	if isAccepted && strings.HasPrefix(contentType, "application/json") {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	if isAccepted {
		return nil, fmt.Errorf("answered with %s: this is no API server", contentType)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxErrorBody))
	if err != nil {
		return nil, err
	}
	refused := refusal(resp.StatusCode, body)
	refused.RetryAfter, _ = retryAfter(resp)
	return nil, refused
}

// refusal returns the error for a response with a Status object. If there is none, it quotes the beginning of the body.
func refusal(code int, body []byte) *Refusal {
	var status struct {
		Message string `json:"message"`
		Code    int    `json:"code"`
	}
	if err := json.Unmarshal(body, &status); err != nil || status.Message == "" {
		status.Message = string(bytes.TrimSpace(body[:min(len(body), maxQuoted)]))
	}
	code = cmp.Or(code, status.Code)
	isTerminating := bytes.Contains(body, []byte(`"NamespaceTerminating"`))
	return &Refusal{Code: code, Message: cmp.Or(status.Message, http.StatusText(code)), IsTerminating: isTerminating}
}
