// Package pages is a client for the web pages of a running webhook.
package pages

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/webhook/page"
)

// responseTimeout is how long the webhook may take to respond, because it queries DNS servers.
const responseTimeout = 15 * time.Second

// Client requests the pages of one webhook.
type Client struct {
	HTTP *http.Client
	Base *url.URL
}

// UnreachableError means that a request got no response, a refusal, or a response from a proxy instead of the webhook.
type UnreachableError struct{ error }

func (e *UnreachableError) Unwrap() error { return e.error }

// Get requests a page as JSON, and decodes it into v. It also returns the text. The elements of the path must be escaped.
func (c *Client) Get(ctx context.Context, v any, query url.Values, path ...string) ([]byte, error) {
	var body bytes.Buffer
	const maxSize = 16 << 20
	if err := c.fetch(ctx, &body, maxSize, query, path); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(body.Bytes(), v); err != nil {
		return nil, fmt.Errorf("%s: the response is not from a webhook: %w", c.Base.JoinPath(path...).Redacted(), err)
	}
	return body.Bytes(), nil
}

// Copy is Get for a page that can be large. It writes the JSON without decoding it.
func (c *Client) Copy(ctx context.Context, to io.Writer, query url.Values, path ...string) error {
	const maxSize = 1 << 30
	return c.fetch(ctx, to, maxSize, query, path)
}

// Post sends v as JSON.
func (c *Client) Post(ctx context.Context, v any, path ...string) error {
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return c.send(ctx, http.MethodPost, c.Base.JoinPath(path...), bytes.NewReader(body), func(io.Reader) error { return nil })
}

// fetch writes the body of a response. An error response is returned as an error with its message.
func (c *Client) fetch(ctx context.Context, to io.Writer, maxSize int64, query url.Values, path []string) error {
	from := c.Base.JoinPath(path...)
	from.RawQuery = query.Encode()
	return c.send(ctx, http.MethodGet, from, nil, func(body io.Reader) error {
		_, err := io.Copy(to, io.LimitReader(body, maxSize))
		return err
	})
}

func (c *Client) send(ctx context.Context, method string, to *url.URL, body io.Reader, read func(io.Reader) error) error {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, to.String(), body)
	if err != nil {
		return err
	}
	req.Header.Set("Accept", "application/json")
	resp, err := c.HTTP.Do(req)
	if err != nil {
		return &UnreachableError{err}
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return errorIn(resp, to)
	}
	return read(resp.Body)
}

func errorIn(resp *http.Response, from *url.URL) error {
	const maxSize = 1 << 20
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxSize))
	if err != nil {
		return err
	}
	var problem struct{ Error, Message string } // the webhook sets Error, the API server sets Message
	_ = json.Unmarshal(body, &problem)          // other servers may respond without JSON
	switch {
	case problem.Error != "" && resp.StatusCode == http.StatusNotFound:
		return page.NotFound(problem.Error)
	case problem.Error != "":
		return errors.New(problem.Error)
	case problem.Message != "":
		return &UnreachableError{&listwatch.Refusal{Code: resp.StatusCode, Message: problem.Message}}
	case resp.StatusCode == http.StatusForbidden:
		const maxLength = 300
		reason := secret.Clipped(strings.TrimSpace(string(body)), maxLength)
		return &UnreachableError{&listwatch.Refusal{Code: resp.StatusCode, Message: cmp.Or(reason, resp.Status)}}
	case resp.StatusCode == http.StatusBadGateway || resp.StatusCode == http.StatusGatewayTimeout:
		return &UnreachableError{fmt.Errorf("%s responds with %s", from.Redacted(), resp.Status)}
	}
	return fmt.Errorf("%s responds with %s; the address of the webhook's pages is server.pagesListen", from.Redacted(), resp.Status)
}
