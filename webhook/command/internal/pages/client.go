// Package pages is a client for the web pages of a running webhook.
package pages

import (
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
	from := c.Base.JoinPath(path...)
	from.RawQuery = query.Encode()
	body, err := fetch(ctx, c.HTTP, from)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(body, v); err != nil {
		return nil, fmt.Errorf("%s: the response is not from a webhook: %w", from.Redacted(), err)
	}
	return body, nil
}

// fetch returns the body of a response. An error response is returned as an error with its message.
func fetch(ctx context.Context, client *http.Client, from *url.URL) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, from.String(), nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", "application/json")
	resp, err := client.Do(req)
	if err != nil {
		return nil, &UnreachableError{err}
	}
	defer resp.Body.Close()
	const maxSize = 16 << 20
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxSize))
	if err != nil || resp.StatusCode == http.StatusOK {
		return body, err
	}

	var problem struct{ Error, Message string } // the webhook sets Error, the API server sets Message
	_ = json.Unmarshal(body, &problem)          // other servers may respond without JSON
	switch {
	case problem.Error != "" && resp.StatusCode == http.StatusNotFound:
		return nil, page.NotFound(problem.Error)
	case problem.Error != "":
		return nil, errors.New(problem.Error)
	case problem.Message != "":
		return nil, &UnreachableError{&listwatch.Refusal{Code: resp.StatusCode, Message: problem.Message}}
	case resp.StatusCode == http.StatusForbidden:
		const maxLength = 300
		reason := secret.Clipped(strings.TrimSpace(string(body)), maxLength)
		return nil, &UnreachableError{&listwatch.Refusal{Code: resp.StatusCode, Message: cmp.Or(reason, resp.Status)}}
	case resp.StatusCode == http.StatusBadGateway || resp.StatusCode == http.StatusGatewayTimeout:
		return nil, &UnreachableError{fmt.Errorf("%s responds with %s", from.Redacted(), resp.Status)}
	}
	return nil, fmt.Errorf("%s responds with %s; the address of the webhook's pages is server.pagesListen", from.Redacted(), resp.Status)
}
