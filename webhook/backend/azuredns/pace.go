package azuredns

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// pace limits the rate of requests. Azure Resource Manager limits the reads, writes and deletes of a subscription with token buckets, and
// returns how many tokens are left, so pace has the same buckets. The DNS services limit the requests per zone, and only report when that
// limit is exceeded. Then all requests for the zone wait as long as the response specifies.
type pace struct {
	reads, writes int // per second; negative: no limit
	burst         int

	mu           sync.Mutex
	buckets      map[string]*rate.Limiter // by subscription and class
	blockedUntil map[string]time.Time     // when the next request is allowed, by the key that throttleKey returns
}

func newPace(c Config) *pace {
	return &pace{
		reads: c.ReadsPerSecond, writes: c.WritesPerSecond, burst: c.Burst,
		buckets: map[string]*rate.Limiter{}, blockedUntil: map[string]time.Time{},
	}
}

// classOf returns the class of a request. Resource Manager has a bucket for each class.
func classOf(method string) string {
	switch method {
	case http.MethodPut:
		return "writes"
	case http.MethodDelete:
		return "deletes"
	}
	return "reads"
}

// throttleKey returns the key of the requests that wait together if a zone is throttled: its reads, or its writes and deletes. If deletes
// did not wait with writes, an address could be deleted for a CNAME that cannot be created yet.
func throttleKey(zone, class string) string {
	if class == "reads" {
		return zone + " reads"
	}
	return zone + " changes"
}

// Do implements policy.Policy. It delays only the first attempt of a call, because retries are rare, and have their own delays.
func (p *pace) Do(req *policy.Request) (*http.Response, error) {
	class := classOf(req.Raw().Method)
	subscription, zone := subscriptionAndZone(req.Raw().URL.Path)
	bucket := p.bucket(subscription+" "+class, class)
	if err := p.wait(req.Raw().Context(), bucket, throttleKey(zone, class)); err != nil {
		return nil, err
	}
	return req.Next()
}

// wait waits until a request is allowed. If that is after the deadline of ctx, it returns an error at once.
func (p *pace) wait(ctx context.Context, bucket *rate.Limiter, key string) error {
	if err := waitForToken(ctx, bucket); err != nil {
		return err
	}
	return p.waitWhileBlocked(ctx, key)
}

// waitForToken takes a token from a bucket. A nil bucket has no limit.
func waitForToken(ctx context.Context, bucket *rate.Limiter) error {
	if bucket == nil {
		return nil
	}
	reservation := bucket.Reserve()
	if delay := reservation.Delay(); delay > 0 {
		if err := waitInTime(ctx, delay); err != nil {
			reservation.Cancel()
			return err
		}
	}
	return nil
}

// waitWhileBlocked waits until the requests with this key are no longer throttled. Other responses can extend that time meanwhile.
func (p *pace) waitWhileBlocked(ctx context.Context, key string) error {
	for {
		p.mu.Lock()
		remaining := time.Until(p.blockedUntil[key])
		p.mu.Unlock()
		if remaining <= 0 {
			return nil
		}
		if err := waitInTime(ctx, remaining); err != nil {
			return err
		}
	}
}

// waitInTime waits. If the wait would end after the deadline of ctx, it returns an error at once.
func waitInTime(ctx context.Context, wait time.Duration) error {
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) < wait {
		return &throttledError{wait}
	}
	return sleep.For(ctx, wait)
}

// limitUpdater adjusts the rate limits to the headers of every response.
type limitUpdater struct {
	*pace
	next http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (p limitUpdater) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := p.next.RoundTrip(req)
	if err == nil {
		class := classOf(req.Method)
		subscription, zone := subscriptionAndZone(req.URL.Path)
		bucket := p.bucket(subscription+" "+class, class)
		p.learn(resp, bucket, throttleKey(zone, class), class)
		if resp.StatusCode == http.StatusTooManyRequests {
			hosted.NoteThrottled(req.Context())
		}
	}
	return resp, err
}

// learn blocks the requests with this key if the response is a 429. Otherwise it lowers the bucket to the tokens that Azure reports.
func (p *pace) learn(resp *http.Response, bucket *rate.Limiter, key, class string) {
	if resp.StatusCode == http.StatusTooManyRequests {
		p.block(key, apicall.RetryAfter(resp))
		return
	}
	left, isReported := tokensLeft(resp, class)
	if !isReported || bucket == nil {
		return
	}
	// Other clients with the same credentials share the bucket.
	if usedByOthers := int(bucket.Tokens()) - left; usedByOthers > 0 {
		bucket.AllowN(time.Now(), usedByOthers) // removes these tokens
	}
}

// block makes the requests with this key wait. It never shortens an earlier wait.
func (p *pace) block(key string, wait time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if until := time.Now().Add(wait); until.After(p.blockedUntil[key]) {
		p.blockedUntil[key] = until
	}
}

// tokensLeft returns how many more requests of a class Resource Manager allows, according to a response.
func tokensLeft(resp *http.Response, class string) (left int, isReported bool) {
	// For services with their own limits, such as DNS, Resource Manager sends the "resource-" headers instead of the header for class.
	header := func(suffix string) string { return resp.Header.Get("x-ms-ratelimit-remaining-subscription-" + suffix) }
	left, err := strconv.Atoi(cmp.Or(header("resource-requests"), header("resource-entities-read"), header(class)))
	return left, err == nil
}

// bucket returns the bucket of a subscription and class, nil when there is no limit.
func (p *pace) bucket(name, class string) *rate.Limiter {
	perSecond := p.writes
	if class == "reads" {
		perSecond = p.reads
	}
	if perSecond < 0 {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	b := p.buckets[name]
	if b == nil {
		b = rate.NewLimiter(rate.Limit(perSecond), p.burst)
		p.buckets[name] = b
	}
	return b
}

// subscriptionAndZone returns the subscription of a request, and its zone or list of zones:
// "/subscriptions/S[/resourceGroups/G]/providers/Microsoft.Network/dnsZones[/Z[/…]]".
func subscriptionAndZone(path string) (subscription, zone string) {
	parts := strings.Split(strings.ToLower(strings.Trim(path, "/")), "/")
	if len(parts) < 2 {
		return "", path
	}
	depth := 6 // number of parts up to the name of the zone
	if len(parts) > 2 && parts[2] == "resourcegroups" {
		depth = 8
	}
	return parts[1], strings.Join(parts[:min(depth, len(parts))], "/")
}
