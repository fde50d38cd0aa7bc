package manyspokes

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// The service rejects one new name for the whole time. The webhook needs no more requests than the peer, which is assumed to need only one
// request for each attempt.
func TestOneRejectedRecord(t *testing.T) { testRejectedRecord(t, withSecondView) }

func TestOneRejectedRecordWithLongCaches(t *testing.T) { testRejectedRecord(t, withLongCaches) }

// With exclusive names, each attempt also reads the owners. At Azure, the frequent first attempts then take an hour to average out.
func TestOneRejectedRecordWithTheExamples(t *testing.T) {
	if _, hasAzure := sampleOf(t, clouds())["azure"]; hasAzure {
		setPeriod(t, time.Hour)
	}
	testRejectedRecord(t, longExample)
}

func testRejectedRecord(t *testing.T, v values) {
	t.Helper()
	t.Setenv("POD_NAMESPACE", "dns")
	for name, newCloud := range sampleOf(t, clouds()) {
		t.Run(name, func(t *testing.T) {
			var r result
			c := newCloud(t, withRateLimit)
			rejected := ingress{number: 5, address: "10.0.0.1"} // a public name, so both zones reject it
			w := workload{existing: [][]ingress{{{address: "10.0.0.1"}}}, values: v}
			w.fill(c)
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
				defer cancel()
				label, _, _ := strings.Cut(rejected.host(), ".")
				n := &network{cloud: c, rejected: label}
				running, _ := start(ctx, t, name, n, w)
				time.Sleep(time.Minute) // for the first synchronizations
				before := c.requests()
				running[0].apply(change{new: &rejected})
				time.Sleep(*period)
				r.Requests = c.requests() - before
				w.requireHosts(t, c)
				if attempts := n.rejections.Load(); attempts < int64(*period/(5*time.Minute)) {
					t.Errorf("the name was only attempted %d times", attempts)
				}
			})
			r.PeerRequests = peerRequests(t, newCloud(t, withoutRateLimit), w) + len(rejected.addresses())*peerIntervals()
			t.Logf("%+v; with the start: %v", r, c.counts())
			if !r.store("rejected-"+name) && r.Requests > r.PeerRequests {
				t.Error("want no more requests than the peer")
			}
		})
	}
}

// While Route 53 denies the creation of a name, the webhook retries it rarely. Once it is allowed, the name is published within minutes.
func TestANameThatKeepsFailingCausesFewRequests(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	c := newRoute53(t, withRateLimit)
	denied := ingress{spoke: 0, number: 1, address: "10.0.0.1"}
	w := workload{existing: [][]ingress{{{spoke: 0, number: 0, address: "10.0.0.1"}}}}
	w.fill(c)
	service, _ := c.Handler.(*route53test.Server)

	synctest.Test(t, func(t *testing.T) {
		// The jitter decides how many retries fall into the five minutes.
		ctx, cancel := context.WithCancel(sleep.WithSeed(t.Context(), t.Name()))
		defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
		defer cancel()

		n := &network{cloud: c, awaited: map[ingress]chan struct{}{}}
		running, _ := start(ctx, t, "aws", n, w)
		time.Sleep(2 * time.Minute) // for the first synchronizations

		service.Deny("ChangeResourceRecordSets")
		running[denied.spoke].apply(change{new: &denied})
		time.Sleep(2 * time.Minute) // the first retries are not counted
		before := c.requests()
		time.Sleep(5 * time.Minute)
		const maxRequests = 30 // one in ten seconds
		if requests := c.requests() - before; requests > maxRequests {
			t.Errorf("%d requests in five minutes", requests)
		}

		allow := func() { service.Allow("ChangeResourceRecordSets") }
		if took := n.timeToArrive(denied, allow); took > 6*time.Minute {
			t.Errorf("the name is published %s after it was allowed", took)
		}
	})
}
