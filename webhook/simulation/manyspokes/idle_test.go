package manyspokes

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// idleSpoke has the values of spoke.yaml, and one published name.
type idleSpoke struct {
	delay     time.Duration // is added to each response of the service
	obstacles int           // further names, which have manual records
}

func TestOneIdleSpoke(t *testing.T) { idleSpoke{}.test(t) }

func TestAnIdleSpokeAtASlowService(t *testing.T) { idleSpoke{delay: 4 * time.Second}.test(t) }

func TestAnIdleSpokeWithLastingObstacles(t *testing.T) { idleSpoke{obstacles: 3}.test(t) }

// test compares the requests with those of the peer, at each service.
func (s idleSpoke) test(t *testing.T) {
	t.Helper()
	t.Setenv("POD_NAMESPACE", "dns")
	for name, newService := range sampleOf(t, services()) {
		t.Run(name, func(t *testing.T) {
			var r result
			c := newService(t, withRateLimit)
			synctest.Test(t, func(t *testing.T) { r = s.simulate(t, name, c) })
			perListing := c.peerListing
			if c.peer != nil {
				peer := newService(t, withRateLimit)
				must(peer.peer(public, peerSettings()).Records(t.Context()))
				perListing = peer.requests()
			}
			r.PeerRequests = perListing * peerIntervals()
			t.Logf("%+v", r)
			isWithinBudget := r.Requests > 0 && r.Requests <= r.PeerRequests
			if !r.store("idle-"+name) && (!isWithinBudget || r.NewName > 3*time.Second+10*s.delay) {
				t.Error("want no more requests than the peer, and a new name without a delay")
			}
		})
	}
}

// simulate counts the requests while nothing changes. Then another process takes over the obstacles, and finally a name is created.
func (s idleSpoke) simulate(t *testing.T, service string, c *cloud) (r result) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
	defer cancel()
	var obstructed []ingress
	for n := range s.obstacles {
		obstructed = append(obstructed, ingress{number: n + 1, address: "10.0.0.1"})
		c.put(public, rrset(obstructed[n].host(), "A", manualAddress))
	}
	published := ingress{address: "10.0.0.1"}
	c.put(public, rrset(published.host(), "A", firewall))
	c.put(public, published.ownership(0))
	w := workload{existing: [][]ingress{append(slices.Clone(obstructed), published)}, values: shortExample}
	running, ready := start(ctx, t, service, &network{cloud: c, delay: s.delay}, w)

	time.Sleep(16 * time.Minute) // new obstacles are read more often
	before := c.requests()
	time.Sleep(*period)
	r.Ready, r.Requests = ready, c.requests()-before

	for _, i := range obstructed {
		c.put(public, i.ownership(0))
		if took := c.timeUntilPublic(i); took > 75*time.Second {
			t.Errorf("%s is published %s after its takeover", i.host(), took)
		}
	}
	added := ingress{number: s.obstacles + 1, address: "10.0.0.1"}
	running[0].apply(change{new: &added})
	r.NewName = c.timeUntilPublic(added)
	return r
}

// timeUntilPublic returns when a host has the firewall's address. It gives up after ten minutes.
func (c *cloud) timeUntilPublic(i ingress) time.Duration {
	began := time.Now()
	isPublished := func(r backend.RRset) bool { return r.Name == i.host() && slices.Contains(r.Values, firewall) }
	for !slices.ContainsFunc(c.records(public), isPublished) && time.Since(began) < 10*time.Minute {
		time.Sleep(100 * time.Millisecond)
	}
	return time.Since(began)
}
