package ready_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/dryrun/apiservertest"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/server/ready"
)

func endpointSlice(name, service, endpoints string) string {
	return fmt.Sprintf(`{"apiVersion":"discovery.k8s.io/v1","kind":"EndpointSlice","metadata":{"namespace":"shop","name":%q,`+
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
		api := apiservertest.New(t,
			endpointSlice("web-1", "web", notReady+","+isReady),
			endpointSlice("web-2", "web", notReady),
			endpointSlice("api-1", "api", notReady),
			endpointSlice("old-1", "old", `{}`),
			endpointSlice("empty-1", "empty", ""),
		)
		notified := 0
		s, err := ready.New(api.Config(), slog.New(slog.DiscardHandler), func() { notified++ })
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
		send := func(change func(string), object string) {
			change(object)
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
		send(api.Apply, endpointSlice("web-2", "web", isReady))
		if notified != before {
			t.Error("another ready endpoint of a Service is reported as a change")
		}
		send(api.Apply, endpointSlice("web-1", "web", notReady))
		expect("one of two EndpointSlices is ready", health.Up, "web")
		send(api.Delete, endpointSlice("web-2", "web", isReady))
		expect("the ready EndpointSlice was deleted", health.Down, "web")
		if notified != before+1 {
			t.Errorf("%d changes were reported, want 1", notified-before)
		}

		send(api.Apply, endpointSlice("web-3", "web", isReady))
		expect("a ready EndpointSlice was added", health.Recovering, "web")
		time.Sleep(ttl)
		expect("a minute after that", health.Up, "web")

		api.Fail(apiservertest.Fault{Down: true})
		time.Sleep(10 * time.Second) // less than listwatch.Patience, for which the last state stays valid
		expect("10 s without the API server", health.Up, "web")
		time.Sleep(2 * time.Minute)
		expect("2 min without the API server", health.Unknown, "web")
		expect("2 min without the API server", health.Unknown, "api")

		api.Recover()
		time.Sleep(20 * time.Second)
		expect("connected again", health.Down, "api")
		expect("connected again", health.Unknown, "web")
	})
}

// While EndpointSlices cannot be read, the health of Services is unknown. If the permission was never granted, all Services are up.
func TestUnreadableEndpointSlices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := apiservertest.New(t)
		api.Fail(apiservertest.Fault{Down: true})
		s, err := ready.New(api.Config(), slog.New(slog.DiscardHandler), func() {})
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

		api.Fail(apiservertest.Fault{Status: http.StatusForbidden})
		time.Sleep(14 * time.Second) // for 15 s, a missing permission counts as an accident
		expect("forbidden for 14 s", health.Unknown, "keep the published records")
		time.Sleep(time.Minute)
		expect("forbidden", health.Up, "treat every object as ready; allow get, list and watch")

		api.Apply(endpointSlice("web-1", "web", notReady))
		api.Recover()
		time.Sleep(time.Minute)
		synctest.Wait()
		expect("permitted", health.Down, "")

		api.Fail(apiservertest.Fault{Status: http.StatusForbidden})
		time.Sleep(10 * time.Minute)
		expect("forbidden again", health.Unknown, "keep the published records")
		if got := s.State(&claim.Claim{NoBackend: true}, "www.example.org", ttl); got != health.Unchecked {
			t.Errorf("a redirect is %v, want %v", got, health.Unchecked)
		}
	})
}

func TestAMovedEndpointSliceChangesBothServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := apiservertest.New(t,
			endpointSlice("moving", "blue", isReady), endpointSlice("blue", "blue", notReady), endpointSlice("green", "green", notReady),
		)
		s, err := ready.New(api.Config(), slog.New(slog.DiscardHandler), func() {})
		if err != nil {
			t.Fatal(err)
		}
		go s.Run(t.Context())
		time.Sleep(ttl)
		api.Apply(endpointSlice("moving", "green", isReady))
		synctest.Wait()
		for name, want := range map[string]health.State{"blue": health.Down, "green": health.Up} {
			c := &claim.Claim{Services: []claim.Ref{{Kind: "service", Namespace: "shop", Name: name}}}
			if got := s.State(c, "www.example.org", ttl); got != want {
				t.Errorf("Service %s is %v, want %v", name, got, want)
			}
		}
	})
}
