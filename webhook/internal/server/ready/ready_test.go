package ready_test

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/health"
	"github.com/spokedns/spokedns/webhook/internal/server/ready"
)

// apiServer is an http.RoundTripper that responds like an API server with EndpointSlices.
type apiServer struct {
	unreachable, forbidden atomic.Bool

	slices     []string
	events     chan string
	disconnect chan struct{} // closed to interrupt the watch
}

func (s *apiServer) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.unreachable.Load() {
		return nil, fmt.Errorf("connection refused")
	}
	respond := func(code int, body io.ReadCloser) (*http.Response, error) {
		return &http.Response{StatusCode: code, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}, nil
	}
	switch {
	case s.forbidden.Load():
		return respond(http.StatusForbidden, io.NopCloser(strings.NewReader(`{"kind":"Status","code":403,"message":"no"}`)))
	case r.URL.Path != "/apis/discovery.k8s.io/v1/endpointslices":
		return respond(http.StatusNotFound, http.NoBody)
	case r.URL.Query().Get("watch") == "":
		list := `{"metadata":{"resourceVersion":"7"},"items":[` + strings.Join(s.slices, ",") + `]}`
		return respond(http.StatusOK, io.NopCloser(strings.NewReader(list)))
	}
	body, stream := io.Pipe()
	go func() {
		for {
			select {
			case line := <-s.events:
				_, _ = io.WriteString(stream, line)
			case <-s.disconnect:
				_ = stream.CloseWithError(io.ErrUnexpectedEOF)
				return
			case <-r.Context().Done():
				_ = stream.CloseWithError(r.Context().Err())
				return
			}
		}
	}()
	return respond(http.StatusOK, body)
}

func endpointSlice(name, service, endpoints string) string {
	return fmt.Sprintf(`{"metadata":{"namespace":"shop","name":%q,"resourceVersion":"8",`+
		`"labels":{"kubernetes.io/service-name":%q}},"endpoints":[%s]}`, name, service, endpoints)
}

const (
	isReady  = `{"conditions":{"ready":true}}`
	notReady = `{"conditions":{"ready":false}}`
	ttl      = time.Minute
)

// An object is as healthy as its healthiest Service, and Up if it has none. A Service is Down as soon as it has no ready endpoint, and Up
// once it has had one for a TTL.
func TestServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := &apiServer{events: make(chan string), disconnect: make(chan struct{}), slices: []string{
			endpointSlice("web-1", "web", notReady+","+isReady),
			endpointSlice("web-2", "web", notReady),
			endpointSlice("api-1", "api", notReady),
			endpointSlice("old-1", "old", `{}`),
			endpointSlice("empty-1", "empty", ""),
		}}
		notified := 0
		s, err := ready.New(&rest.Config{Host: "http://api.test", Transport: api}, slog.New(slog.DiscardHandler), func() { notified++ })
		if err != nil {
			t.Fatal(err)
		}
		expect := func(phase string, want health.State, services ...string) {
			t.Helper()
			c := &claim.Claim{}
			for _, name := range services {
				c.Services = append(c.Services, claim.Ref{Kind: "service", Namespace: "shop", Name: name})
			}
			if got := s.State(c, "www.example.org", ttl); got != want {
				t.Errorf("%s: an object with the Services %v is %v, want %v", phase, services, got, want)
			}
		}
		send := func(kind, object string) {
			api.events <- `{"type":"` + kind + `","object":` + object + `}`
			synctest.Wait()
		}

		expect("before Run", health.Unknown, "web")
		expect("before Run", health.Up)
		go s.Run(t.Context())
		synctest.Wait()
		expect("just listed", health.Unknown, "web") // it may have become ready just before
		expect("just listed", health.Down, "api")
		expect("just listed", health.Unknown, "external")

		time.Sleep(ttl)
		expect("a minute after the list", health.Up, "web")
		expect("a minute after the list", health.Up, "old") // an endpoint without conditions is ready
		expect("a minute after the list", health.Down, "empty")
		expect("a minute after the list", health.Up, "api", "web")
		expect("a minute after the list", health.Up, "external") // a Service without EndpointSlices
		expect("a minute after the list", health.Up)

		before := notified
		send("MODIFIED", endpointSlice("web-2", "web", isReady))
		if notified != before {
			t.Error("another ready endpoint of a Service is reported as a change")
		}
		send("MODIFIED", endpointSlice("web-1", "web", notReady))
		expect("one of two EndpointSlices is ready", health.Up, "web")
		send("DELETED", endpointSlice("web-2", "web", isReady))
		expect("the ready EndpointSlice was deleted", health.Down, "web")
		if notified != before+1 {
			t.Errorf("%d changes were reported, want 1", notified-before)
		}

		send("ADDED", endpointSlice("web-3", "web", isReady))
		expect("a ready EndpointSlice was added", health.Recovering, "web")
		time.Sleep(ttl)
		expect("a minute after that", health.Up, "web")

		api.unreachable.Store(true)
		close(api.disconnect)
		time.Sleep(10 * time.Second) // less than listwatch.Patience, for which the last state stays valid
		expect("10 s without the API server", health.Up, "web")
		time.Sleep(2 * time.Minute)
		expect("2 min without the API server", health.Unknown, "web")
		expect("2 min without the API server", health.Unknown, "api")

		api.disconnect = make(chan struct{})
		api.unreachable.Store(false)
		time.Sleep(20 * time.Second)
		expect("connected again", health.Down, "api")
		expect("connected again", health.Unknown, "web")
	})
}

// While EndpointSlices cannot be read, the health of Services is unknown. If the permission was never granted, all Services are up.
func TestUnreadableEndpointSlices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := &apiServer{events: make(chan string), disconnect: make(chan struct{})}
		api.unreachable.Store(true)
		s, err := ready.New(&rest.Config{Host: "http://api.test", Transport: api}, slog.New(slog.DiscardHandler), func() {})
		if err != nil {
			t.Fatal(err)
		}
		web := &claim.Claim{Services: []claim.Ref{{Kind: "service", Namespace: "shop", Name: "web"}}}
		expect := func(phase string, want health.State, message string) {
			t.Helper()
			if got := s.State(web, "www.example.org", ttl); got != want {
				t.Errorf("%s: the Service is %v, want %v", phase, got, want)
			}
			got := s.Unknown()
			isUnexpected := message == "" && got != ""
			if !strings.Contains(got, message) || isUnexpected {
				t.Errorf("%s: the message is %q, want %q", phase, got, message)
			}
		}

		go s.Run(t.Context())
		for _, wait := range []time.Duration{0, time.Hour} {
			time.Sleep(wait)
			synctest.Wait()
			expect("unreachable", health.Unknown, "keep the published records")
		}

		api.forbidden.Store(true)
		api.unreachable.Store(false)
		time.Sleep(14 * time.Second) // for 15 s, a missing permission counts as an accident
		expect("forbidden for 14 s", health.Unknown, "keep the published records")
		time.Sleep(time.Minute)
		expect("forbidden", health.Up, "treat every object as ready; allow get, list and watch")

		api.slices = []string{endpointSlice("web-1", "web", notReady)}
		api.forbidden.Store(false)
		time.Sleep(time.Minute)
		synctest.Wait()
		expect("permitted", health.Down, "")

		api.forbidden.Store(true)
		close(api.disconnect)
		time.Sleep(10 * time.Minute)
		expect("forbidden again", health.Unknown, "keep the published records")
		if got := s.State(&claim.Claim{NoBackend: true}, "www.example.org", ttl); got != health.Unchecked {
			t.Errorf("a redirect is %v, want %v", got, health.Unchecked)
		}
	})
}

func TestAMovedEndpointSliceChangesBothServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := &apiServer{events: make(chan string), slices: []string{
			endpointSlice("moving", "blue", isReady), endpointSlice("blue", "blue", notReady), endpointSlice("green", "green", notReady),
		}}
		s, err := ready.New(&rest.Config{Host: "http://api.test", Transport: api}, slog.New(slog.DiscardHandler), func() {})
		if err != nil {
			t.Fatal(err)
		}
		go s.Run(t.Context())
		time.Sleep(ttl)
		api.events <- `{"type":"MODIFIED","object":` + endpointSlice("moving", "green", isReady) + `}`
		synctest.Wait()
		for name, want := range map[string]health.State{"blue": health.Down, "green": health.Up} {
			c := &claim.Claim{Services: []claim.Ref{{Kind: "service", Namespace: "shop", Name: name}}}
			if got := s.State(c, "www.example.org", ttl); got != want {
				t.Errorf("Service %s is %v, want %v", name, got, want)
			}
		}
	})
}
