package watch

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/dryrun/apiservertest"
)

const (
	briefOutage  = listwatch.Patience - time.Second // just below the time for which objects count as known without a watch
	untilRetried = 2 * listwatch.LastRetry          // enough for another attempt, even with the longest delay
)

// startFeed runs a feed of Ingresses until the test ends, and returns a function that returns its state after a time.
func startFeed(t *testing.T, server *apiservertest.Server) (*store, func(after time.Duration) State) {
	api, err := listwatch.New(server.Config())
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
		http.StatusUnauthorized: {State: Unreachable, objects: 1, syncError: "status 401"},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := apiservertest.New(t)
			s, stateAfter := startFeed(t, server)
			stateAfter(time.Second) // lets the feed list the objects and open its watch
			s.put(s.byID[ingresses], key{"shop", "www"}, standalone{&claim.Claim{Ref: claim.Ref{Kind: "ingress", Namespace: "shop", Name: "www"}}})
			server.Fail(apiservertest.Fault{Status: status})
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
		server := apiservertest.New(t)
		_, stateAfter := startFeed(t, server)
		if got := stateAfter(time.Second); got != Synced {
			t.Fatalf("with a connection it is %s, want synced", got)
		}

		server.Fail(apiservertest.Fault{Down: true})
		if got := stateAfter(briefOutage); got != Synced {
			t.Errorf("%v after the connection was lost it is %s, want synced", briefOutage, got)
		}
		if got := stateAfter(untilRetried); got != Unreachable {
			t.Errorf("long after the connection was lost it is %s, want unreachable", got)
		}

		server.Recover()
		if got := stateAfter(untilRetried); got != Synced {
			t.Errorf("with a connection again it is %s, want synced", got)
		}

		if server.Reads() != 1 {
			t.Errorf("%d lists, want the watch to resume without another list", server.Reads())
		}
	})
}
