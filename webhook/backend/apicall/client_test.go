package apicall_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

// service responds with these statuses, and then with the last one.
type service struct {
	statuses []int // 0 resets the connection instead
	header   http.Header
	bodies   []string    // of the requests
	arrivals []time.Time // when each request arrived
}

func (s *service) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		b, _ := io.ReadAll(r.Body)
		s.bodies = append(s.bodies, string(b))
	}
	answered := len(s.arrivals)
	last := len(s.statuses) - 1
	status := s.statuses[min(answered, last)]
	s.arrivals = append(s.arrivals, time.Now())
	if status == 0 {
		return nil, errors.New("connection reset")
	}
	return &http.Response{StatusCode: status, Header: s.header.Clone(), Body: io.NopCloser(strings.NewReader("answer")), Request: r}, nil
}

// send returns the status of the last response.
func send(ctx context.Context, t *testing.T, o apicall.Options) (int, error) {
	t.Helper()
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, "https://service.invalid/", strings.NewReader("question"))
	if err != nil {
		t.Fatal(err)
	}
	resp, err := apicall.Client(o).Do(req)
	if err != nil {
		return 0, err
	}
	return resp.StatusCode, resp.Body.Close()
}

func TestRepeatedRequests(t *testing.T) {
	for _, c := range []struct {
		name     string
		statuses []int
		requests int
		results  []apicall.Result
	}{
		{"success", []int{200}, 1, []apicall.Result{apicall.OK}},
		{"fault, then success", []int{503, 500, 200}, 3, []apicall.Result{apicall.Failed, apicall.Failed, apicall.OK}},
		{"throttled, then success", []int{429, 201}, 2, []apicall.Result{apicall.Throttled, apicall.OK}},
		{"no answer, then success", []int{0, 200}, 2, []apicall.Result{apicall.NoAnswer, apicall.OK}},
		{"refusals are final", []int{400}, 1, []apicall.Result{apicall.Rejected}},
		{"denials are final", []int{403}, 1, []apicall.Result{apicall.Denied}},
		{"not implemented is final", []int{501}, 1, []apicall.Result{apicall.Failed}},
		{"request timeout, then success", []int{408, 200}, 2, []apicall.Result{apicall.Rejected, apicall.OK}},
		{"it gives up", []int{503}, 5, slices.Repeat([]apicall.Result{apicall.Failed}, 5)},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &service{statuses: c.statuses}
				var results []apicall.Result
				status, err := send(t.Context(), t, apicall.Options{Base: s, Retrier: apicall.Retrier{
					Observe: func(_ string, r apicall.Result, _ time.Duration) { results = append(results, r) }}})
				if err != nil {
					t.Fatal(err)
				}
				if len(s.arrivals) != c.requests || !slices.Equal(results, c.results) {
					t.Errorf("%d requests %v, want %d %v", len(s.arrivals), results, c.requests, c.results)
				}
				if want := c.statuses[len(c.statuses)-1]; status != want {
					t.Errorf("got %d, want the last answer %d", status, want)
				}
				for _, b := range s.bodies {
					if b != "question" {
						t.Errorf("a repeated request has the body %q", b)
					}
				}
			})
		})
	}
}

func TestRetryAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &service{statuses: []int{429, 200}, header: http.Header{"Retry-After": {"20"}}}
		if _, err := send(t.Context(), t, apicall.Options{Base: s}); err != nil {
			t.Fatal(err)
		}
		if waited := s.arrivals[1].Sub(s.arrivals[0]); waited < 20*time.Second || waited > 23*time.Second {
			t.Errorf("waited %s, want 20 s and a little", waited)
		}

		s = &service{statuses: []int{429, 200}, header: http.Header{"Retry-After": {"20"}}}
		ctx, cancel := context.WithTimeout(t.Context(), 13*time.Second) // ends before Retry-After
		defer cancel()
		began := time.Now()
		status, err := send(ctx, t, apicall.Options{Base: s})
		if err != nil || status != http.StatusTooManyRequests || time.Since(began) > time.Second {
			t.Errorf("got %d, %v after %s; want the 429 at once", status, err, time.Since(began))
		}
	})
}

// The last response explains more than "deadline exceeded". Waits are a little longer than Retry-After.
func TestNoWaitBeyondTheDeadline(t *testing.T) {
	for _, header := range []http.Header{nil, {"Retry-After": {"60"}}} {
		for left := time.Second; left < 70*time.Second; left += 250 * time.Millisecond {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), left)
				defer cancel()
				status, err := send(ctx, t, apicall.Options{Base: &service{statuses: []int{429}, header: header}})
				if err != nil || status != http.StatusTooManyRequests {
					t.Errorf("with %s left, and header %q: got %d, %v; want the 429", left, header, status, err)
				}
			})
		}
	}
}

func TestHeadersThatRequestAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		date := func(in time.Duration) string { return time.Now().Add(in).UTC().Format(http.TimeFormat) }
		for _, c := range []struct {
			header, value string
			want          time.Duration
		}{
			{"Retry-After", "17", 17 * time.Second},
			{"retry-after-ms", "250", 250 * time.Millisecond},
			{"x-ms-retry-after-ms", "250", 250 * time.Millisecond},
			{"Retry-After", "soon", 0},
			{"Retry-After", "-5", 0},
			{"Retry-After", "99999999999", time.Hour},
			{"Retry-After", date(time.Minute), time.Minute},
			{"Retry-After", date(-time.Minute), 0},
			{"Retry-After", date(24 * time.Hour), time.Hour},
			{"Other", "1", 0},
		} {
			resp := http.Response{Header: http.Header{}}
			resp.Header.Set(c.header, c.value)
			if got := apicall.RetryAfter(&resp); got != c.want {
				t.Errorf("%s: %s is %s, want %s", c.header, c.value, got, c.want)
			}
		}
	})
}

func TestErrorContainsTheCauseOfTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		if _, err := send(ctx, t, apicall.Options{Base: &service{statuses: []int{0}}}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}

func TestRequestsStayWithinTheRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &service{statuses: []int{200}}
		o := apicall.Options{Base: s, Retrier: apicall.Retrier{Limiter: rate.NewLimiter(5, 1)}}
		for range 11 {
			if _, err := send(t.Context(), t, o); err != nil {
				t.Fatal(err)
			}
		}
		if took := s.arrivals[10].Sub(s.arrivals[0]); took != 2*time.Second {
			t.Errorf("11 requests at 5/s took %s, want 2 s", took)
		}
	})
}

func TestRateLimitBeyondTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &service{statuses: []int{200}}
		o := apicall.Options{Base: s, Retrier: apicall.Retrier{Limiter: rate.NewLimiter(0.01, 1)}} // one request in 100 s
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if _, err := send(ctx, t, o); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if _, err := send(ctx, t, o); !errors.Is(err, apicall.ErrNoTime) {
			t.Errorf("got %v, want ErrNoTime", err)
		}
		if waited := time.Since(began); waited > 0 || len(s.arrivals) != 1 {
			t.Errorf("%d requests, the last refused after %s; want one, and the other refused at once", len(s.arrivals), waited)
		}
	})
}

func TestIdleConnectionsAreClosed(t *testing.T) {
	s := &closing{}
	apicall.Client(apicall.Options{Base: s}).CloseIdleConnections()
	if s.closed != 1 {
		t.Errorf("they were closed %d times, want once", s.closed)
	}
}

type closing struct {
	service
	closed int
}

func (c *closing) CloseIdleConnections() { c.closed++ }

func TestBodyIsReadAgain(t *testing.T) {
	resp := &http.Response{Body: io.NopCloser(strings.NewReader("a long answer"))}
	if got := string(apicall.Body(resp, 6)); got != "a long" {
		t.Errorf("got %q", got)
	}
	if all, err := io.ReadAll(resp.Body); err != nil || string(all) != "a long answer" {
		t.Errorf("got %q, %v; want everything", all, err)
	}
}

func TestEnded(t *testing.T) {
	for err, want := range map[error]bool{context.Canceled: true, context.DeadlineExceeded: true, io.EOF: false} {
		if got := apicall.Ended(err); got != want {
			t.Errorf("%v: got %v", err, got)
		}
	}
}

func TestResultOf(t *testing.T) {
	for status, want := range map[int]apicall.Result{
		0: apicall.NoAnswer, 200: apicall.OK, 202: apicall.OK, 304: apicall.OK, 400: apicall.Rejected, 401: apicall.Denied, 403: apicall.Denied,
		404: apicall.NotFound, 409: apicall.Conflict, 412: apicall.Conflict, 429: apicall.Throttled, 500: apicall.Failed, 503: apicall.Failed,
	} {
		if got := apicall.ResultOf(status, nil); got != want {
			t.Errorf("%d is %s, want %s", status, got, want)
		}
	}
}
