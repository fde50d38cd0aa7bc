package watch

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
)

const (
	briefOutage  = listwatch.Patience - time.Second // just below the time for which objects count as known without a watch
	untilRetried = 2 * listwatch.LastRetry          // enough for another attempt, even with the longest delay
)

// connection is a connection to an API server without objects. The test can interrupt it.
type connection struct {
	mu      sync.Mutex
	cut     chan struct{} // closed while the connection is interrupted
	refusal int           // the status of all responses on a new connection; 0 for successful ones
	lists   int
}

// repair allows new connections.
func (conn *connection) repair() {
	conn.mu.Lock()
	defer conn.mu.Unlock()
	conn.cut = make(chan struct{})
}

// restartAndRefuse ends the open watches, and responds to all further requests with the status.
func (conn *connection) restartAndRefuse(status int) {
	conn.mu.Lock()
	conn.refusal = status
	close(conn.cut)
	conn.mu.Unlock()
	conn.repair()
}

func (conn *connection) RoundTrip(r *http.Request) (*http.Response, error) {
	conn.mu.Lock()
	defer conn.mu.Unlock()
	cut := conn.cut
	select {
	case <-cut:
		return nil, errors.New("connection refused")
	default:
	}
	if conn.refusal != 0 {
		return &http.Response{StatusCode: conn.refusal, Body: http.NoBody}, nil
	}
	body := io.NopCloser(strings.NewReader(`{"metadata":{"resourceVersion":"7"},"items":[]}`))
	if r.URL.Query().Get("watch") != "" {
		stream, end := io.Pipe()
		go func() {
			select {
			case <-cut:
				_ = end.CloseWithError(errors.New("connection reset"))
			case <-r.Context().Done():
				_ = end.CloseWithError(r.Context().Err())
			}
		}()
		body = stream
	} else {
		conn.lists++
	}
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}, nil
}

// startFeed runs a feed of Ingresses until the test ends, and returns a function that returns its state after a time.
func (conn *connection) startFeed(t *testing.T) (*store, func(after time.Duration) State) {
	api, err := listwatch.New(&rest.Config{Host: "http://server", Transport: conn})
	if err != nil {
		t.Fatal(err)
	}
	s := newStore(resources())
	f := &feed{
		resource: s.byID[ingresses], version: "v1", reader: testReader(), store: s,
		apiHealth: newAPIHealth(slog.New(slog.DiscardHandler)),
		api:       api, log: slog.New(slog.DiscardHandler),
	}
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	go f.run(ctx)
	return s, func(after time.Duration) State {
		time.Sleep(after)
		synctest.Wait()
		return s.statuses()[0].State
	}
}

// TestObjectsOutliveBriefRefusals checks that objects remain known for a while after requests are rejected, because an API server that
// restarts rejects all requests. After that, a missing permission makes the store forget them, but a rejected token does not, because it
// says nothing about permissions.
func TestObjectsOutliveBriefRefusals(t *testing.T) {
	for status, want := range map[int]struct {
		State
		objects   int
		syncError string // a part of the error of synced; "": no error
	}{
		http.StatusForbidden:    {State: Forbidden, objects: 0},
		http.StatusUnauthorized: {State: Unreachable, objects: 1, syncError: "Unauthorized"},
	} {
		synctest.Test(t, func(t *testing.T) {
			conn := &connection{cut: make(chan struct{})}
			s, stateAfter := conn.startFeed(t)
			stateAfter(time.Second) // lets the feed list the objects and open its watch
			s.put(s.byID[ingresses], key{"shop", "www"}, standalone{&claim.Claim{Ref: claim.Ref{Kind: "ingress", Namespace: "shop", Name: "www"}}})
			conn.restartAndRefuse(status)
			if got := stateAfter(briefOutage); got != Synced || len(s.index.Kind("ingress")) != 1 {
				t.Errorf("%d, after a moment: %s, with %v", status, got, s.index.Kind("ingress"))
			}
			if got := stateAfter(untilRetried); got != want.State || len(s.index.Kind("ingress")) != want.objects {
				t.Errorf("%d, after a while: %s, with %v; want %s", status, got, s.index.Kind("ingress"), want.State)
			}

			err := s.synced()
			isAsWanted := err == nil
			if want.syncError != "" {
				isAsWanted = err != nil && strings.Contains(err.Error(), want.syncError)
			}
			if !isAsWanted {
				t.Errorf("%d: ready: %v", status, err)
			}
		})
	}
}

func TestFeedStaysSyncedDuringABriefOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := &connection{cut: make(chan struct{})}
		_, stateAfter := conn.startFeed(t)
		if got := stateAfter(time.Second); got != Synced {
			t.Fatalf("with a connection it is %s, want synced", got)
		}

		close(conn.cut)
		if got := stateAfter(briefOutage); got != Synced {
			t.Errorf("%v after the connection was lost it is %s, want synced", briefOutage, got)
		}
		if got := stateAfter(untilRetried); got != Unreachable {
			t.Errorf("long after the connection was lost it is %s, want unreachable", got)
		}

		conn.repair()
		if got := stateAfter(untilRetried); got != Synced {
			t.Errorf("with a connection again it is %s, want synced", got)
		}

		conn.mu.Lock()
		defer conn.mu.Unlock()
		if conn.lists != 1 {
			t.Errorf("%d lists, want the watch to resume without another list", conn.lists)
		}
	})
}
