package listwatch_test

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
)

// throttlingServer answers its first requests with status 429.
type throttlingServer struct {
	refusals   int
	retryAfter string
	bodies     []string
}

func (s *throttlingServer) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	s.bodies = append(s.bodies, string(body))
	status, text := http.StatusOK, `{"metadata":{"resourceVersion":"7"},"items":[]}`
	if len(s.bodies) <= s.refusals {
		status, text = http.StatusTooManyRequests, `{"message":"storage is (re)initializing"}`
	}
	header := http.Header{"Content-Type": {"application/json"}, "Retry-After": {s.retryAfter}}
	return &http.Response{StatusCode: status, Header: header, Body: io.NopCloser(strings.NewReader(text))}, err
}

func (s *throttlingServer) client(t *testing.T) *listwatch.Client {
	t.Helper()
	c, err := listwatch.New(&rest.Config{Host: "http://127.0.0.1:1", Transport: s})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestThrottledRequestsWait(t *testing.T) {
	for label, row := range map[string]struct {
		refusals   int
		retryAfter string
		wait       time.Duration
		isRefused  bool
	}{
		"twice":            {2, "3", 6 * time.Second, false},
		"forever":          {1000, "1", 10 * time.Second, true},
		"beyond a timeout": {1000, "20", 20 * time.Second, true},
		"without a time":   {1, "", 0, true},
		"a negative time":  {1, "-1", 0, true},
	} {
		for method, request := range map[string]func(context.Context, *listwatch.Client) error{
			"get": func(ctx context.Context, c *listwatch.Client) error { return c.Get(ctx, path, new(thing)) },
			"list": func(ctx context.Context, c *listwatch.Client) error {
				_, err := c.List(ctx, path, nil, names(new([]string)))
				return err
			},
			"write": func(ctx context.Context, c *listwatch.Client) error {
				return c.Write(ctx, http.MethodPost, path, nil, thing{})
			},
		} {
			synctest.Test(t, func(t *testing.T) {
				server, started := &throttlingServer{refusals: row.refusals, retryAfter: row.retryAfter}, time.Now()
				err := request(t.Context(), server.client(t))
				isRefused := listwatch.Refused(err, http.StatusTooManyRequests)
				if isRefused != row.isRefused || (err != nil) != isRefused || time.Since(started) != row.wait {
					t.Errorf("%s, %s: got %v after %s", label, method, err, time.Since(started))
				}
				if len(slices.Compact(server.bodies)) != 1 {
					t.Errorf("%s, %s: the requests differ: %q", label, method, server.bodies)
				}
			})
		}
	}
}

func TestFollowWaitsForAThrottledWatch(t *testing.T) {
	for label, row := range map[string]struct {
		refusals           int
		isOpened, isFailed bool
	}{
		"for a while": {4, true, false},
		"forever":     {1000, false, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 2*listwatch.Patience)
			defer cancel()
			c, started := (&throttlingServer{refusals: row.refusals, retryAfter: "3"}).client(t), time.Now()
			var isOpened, isFailed bool
			listwatch.Follow(ctx, listwatch.Following{
				List: func(context.Context) (string, error) { return "7", nil },
				Watch: func(ctx context.Context, version string, _ func()) (string, error) {
					return c.Watch(ctx, path, nil, version, func() { isOpened = true; cancel() }, func(string, listwatch.Decode) {})
				},
				Failed: func(error, bool) { isFailed = true },
			})
			if isOpened != row.isOpened || isFailed != row.isFailed || time.Since(started) < 12*time.Second {
				t.Errorf("%s: opened %t and failed %t after %s", label, isOpened, isFailed, time.Since(started))
			}
		})
	}
}

func TestFollowReportsAThrottledReconnectionAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		server, watches := &throttlingServer{refusals: 1000, retryAfter: "1"}, 0
		c := server.client(t)
		listwatch.Follow(ctx, listwatch.Following{
			List: func(context.Context) (string, error) { return "7", nil },
			Watch: func(ctx context.Context, version string, opened func()) (string, error) {
				if watches++; watches == 1 {
					opened()
					return version, nil
				}
				return c.Watch(ctx, path, nil, version, opened, nil)
			},
			Failed: func(error, bool) { cancel() },
		})
		if len(server.bodies) != 1 {
			t.Errorf("the failure was reported after %d requests, want 1", len(server.bodies))
		}
	})
}
