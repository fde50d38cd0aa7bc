package view_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/view"
)

func (s *spoke) expectProblems(want ...string) {
	s.t.Helper()
	var got []string
	for _, p := range s.rig.Problems() {
		got = append(got, fmt.Sprint(p.Kind, " ", p.View))
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("got the problems %q, want %q", s.rig.Problems(), want)
	}
}

func TestAProblemEndsWithItsCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		server := s.failIn("public")
		server.failList(errors.New("no route"))
		s.request("shop public www 10.0.0.1")
		s.expectProblems("ZoneUnreadable public", "ZoneWaits public")
		server.failApply(errors.New("disk full"))
		s.requestFor(3*time.Second, "shop public www 10.0.0.1")
		s.expectProblems("ChangesFail public")
		s.requestFor(3 * time.Second) // the change is no longer needed
		s.expectProblems()
		s.requestFor(3*time.Second, "shop public blog 10.0.0.1")
		s.expectProblems("ChangesFail public")
		server.repair()
		runSpokes(3*time.Second, s)
		s.expectProblems()
	})
}

// choosy is a backend that fails to change some names.
type choosy struct {
	backend.Backend
	failures map[string]backend.Kind
}

func (c *choosy) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	var errs []error
	changes = slices.DeleteFunc(slices.Clone(changes), func(change backend.Change) bool {
		kind, fails := c.failures[change.Group()]
		if fails {
			errs = append(errs, &backend.Error{Kind: kind, Op: "update", Zone: zone, Key: change.Key(), Err: errors.New("no")})
		}
		return fails
	})
	return errors.Join(append(errs, c.Backend.Apply(ctx, zone, changes))...)
}

func TestOneFailingNameDoesNotCountAsAStoppedZone(t *testing.T) {
	for kind, alone := range map[backend.Kind]string{
		backend.Rejected: "RequestsFail public", backend.Temporary: "ChangesFail public", backend.Denied: "AccessDenied public",
	} {
		synctest.Test(t, func(t *testing.T) {
			s := startSpokes(t, "spoke-1")[0]
			server := &choosy{s.zones["public"], map[string]backend.Kind{"bad.example.org": kind}}
			s.wrap = func(v *view.View) {
				if v.Name == "public" {
					v.Backend = server
				}
			}
			s.reload()
			s.request("shop public bad 10.0.0.1")
			s.expectProblems(alone)
			s.request("shop public bad 10.0.0.1", "shop public www 10.0.0.1")
			s.expectProblems("RequestsFail public")

			server.failures["www.example.org"], server.failures["blog.example.org"] = backend.Temporary, backend.Temporary
			s.request("shop public bad 10.0.0.1", "shop public www 10.0.0.1", "shop public blog 10.0.0.1")
			s.expectProblems("ChangesFail public", "RequestsFail public")
		})
	}
}

func TestThrottlingIsAProblemWhileItIsFrequent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, metrics := startSpokes(t, "spoke-1")[0], view.NewMetrics(prometheus.NewRegistry())
		s.change = func(c *view.Config) { c.Metrics = metrics }
		s.reload()
		throttleEvery := func(interval time.Duration) {
			for range 10 {
				time.Sleep(interval)
				metrics.API("public", "gandi")("list", apicall.Throttled, 0)
			}
		}
		throttleEvery(15 * time.Second)
		s.expectProblems()
		throttleEvery(5 * time.Second)
		s.expectProblems("Throttled public")
		time.Sleep(time.Minute)
		s.expectProblems()
	})
}
