package clouddns

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/sync/singleflight"

	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

// tokens fetches access tokens. The credentials are read for every token, about once an hour and when their file has changed.
type tokens struct {
	file    string            // credentials file; "" means Application Default Credentials
	timeout time.Duration     // timeout of a token request
	through http.RoundTripper // nil means http.DefaultTransport

	flight singleflight.Group
	mu     sync.Mutex
	last   *accessToken
}

// accessToken is a token with what is known about its credentials.
type accessToken struct {
	token       *oauth2.Token
	fileVersion clienttls.Version // version of the credentials file when the token was fetched
	project     string            // project of the credentials; "" if it is unknown
	quota       string            // the project whose quota is used, from the environment or the credentials; "": unknown
}

// tokenError is an error about fetching a token.
type tokenError struct{ err error }

func (e *tokenError) Error() string { return "no access token: " + e.err.Error() }
func (e *tokenError) Unwrap() error { return e.err }

// credentialsError is an error about missing or invalid credentials.
type credentialsError struct{ err error }

func (e *credentialsError) Error() string { return e.err.Error() }
func (e *credentialsError) Unwrap() error { return e.err }

// failureReason classifies the error. The libraries have a type for one kind of response, and only texts for the others.
func (e *tokenError) failureReason() failureReason {
	var answer *oauth2.RetrieveError
	var credentials *credentialsError
	switch text := e.err.Error(); {
	case errors.As(e.err, &credentials):
		return denied
	case errors.As(e.err, &answer) && answer.Response != nil:
		if s := answer.Response.StatusCode; s < http.StatusInternalServerError && s != http.StatusTooManyRequests {
			return denied
		}
		return faulty
	case strings.Contains(text, "status code 429"):
		return throttled
	case strings.Contains(text, "status code 4"): // every other client error
		return denied
	case strings.Contains(text, "failed to open credential file"):
		return denied
	}
	return noResponse
}

// get returns a valid token. If ctx ends first, the request for it continues for the next caller.
func (t *tokens) get(ctx context.Context) (*accessToken, error) {
	t.mu.Lock()
	last := t.last
	t.mu.Unlock()
	if last != nil && last.token.Valid() && last.fileVersion == t.version() {
		return last, nil
	}
	fetched := t.flight.DoChan("", func() (any, error) { return t.fetch() }) // all callers use the same key, and share one request
	select {
	case r := <-fetched:
		if r.Err != nil {
			return nil, &tokenError{r.Err}
		}
		return r.Val.(*accessToken), nil //nolint:forcetypeassert // fetch returns nothing else
	case <-ctx.Done():
		return nil, &tokenError{fmt.Errorf("no response before the timeout: %w", context.Cause(ctx))}
	}
}

// forget discards a token that Cloud DNS did not accept, unless there is a newer one.
func (t *tokens) forget(access *accessToken) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.last == access {
		t.last = nil
	}
}

// version returns the version of the file with the credentials.
func (t *tokens) version() clienttls.Version {
	_, file := t.source()
	return clienttls.VersionOf(file)
}

func (t *tokens) fetch() (*accessToken, error) {
	fileVersion := t.version()
	// Package oauth2 only reads the client from the context, so the client needs the timeout.
	ctx := context.WithValue(context.Background(), oauth2.HTTPClient, &http.Client{Transport: t.through, Timeout: t.timeout})
	creds, err := t.credentials(ctx)
	if err != nil {
		return nil, err
	}
	token, err := creds.TokenSource.Token()
	if err != nil {
		return nil, err
	}
	var file struct {
		Quota string `json:"quota_project_id"`
	}
	if len(creds.JSON) > 0 {
		if err := json.Unmarshal(creds.JSON, &file); err != nil {
			return nil, err
		}
	}
	quota := cmp.Or(os.Getenv("GOOGLE_CLOUD_QUOTA_PROJECT"), file.Quota)
	access := &accessToken{token: token, fileVersion: fileVersion, project: creds.ProjectID, quota: quota}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last = access
	return access, nil
}
