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
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// pace limits the rate of requests. Azure Resource Manager limits the reads, writes and deletes of a subscription with token buckets, and
// returns how many tokens are left, so pace has the same buckets. The DNS services limit the requests per zone, and only report when that
// limit is exceeded. Then all requests for the zone wait as long as the response specifies.
type pace struct {
	reads, writes, burst int

	mu      sync.Mutex
	buckets map[string]*rate.Limiter // by subscription and class
	closed  map[string]time.Time     // when the next request is allowed, by the key that gate returns
}

// longestClosed is the maximum Retry-After that is obeyed. A wrong response, for example of a proxy, should not require a restart.
const longestClosed = time.Hour

func newPace(c Config) *pace {
	return &pace{
		reads: c.ReadsPerSecond, writes: c.WritesPerSecond, burst: c.Burst,
		buckets: map[string]*rate.Limiter{}, closed: map[string]time.Time{},
	}
}

// class returns the limit of Resource Manager that applies to a method.
func class(method string) string {
	switch method {
	case http.MethodPut:
		return "writes"
	case http.MethodDelete:
		return "deletes"
	}
	return "reads"
}

// gate returns the key of the requests that wait together if a zone is throttled: its reads, or its writes and deletes. If deletes did not
// wait with writes, an address could be deleted for a CNAME that cannot be created yet.
func gate(zone, kind string) string {
	if kind == "reads" {
		return zone + " reads"
	}
	return zone + " changes"
}

// Do implements policy.Policy. It delays each call once, because the SDK retries requests rarely and more slowly.
func (p *pace) Do(req *policy.Request) (*http.Response, error) {
	kind := class(req.Raw().Method)
	subscription, zone := subjects(req.Raw().URL.Path)
	bucket := p.bucket(subscription+" "+kind, kind)
	if err := p.wait(req.Raw().Context(), bucket, gate(zone, kind)); err != nil {
		return nil, err
	}
	return req.Next()
}

// wait waits until a request is allowed. If that is after the deadline of ctx, it returns an error at once.
func (p *pace) wait(ctx context.Context, bucket *rate.Limiter, zone string) error {
	if bucket != nil {
		r := bucket.Reserve()
		if delay := r.Delay(); delay > 0 {
			if err := waitInTime(ctx, delay); err != nil {
				r.Cancel()
				return err
			}
		}
	}
	for {
		p.mu.Lock()
		closed := time.Until(p.closed[zone])
		p.mu.Unlock()
		if closed <= 0 {
			return nil
		}
		if err := waitInTime(ctx, closed); err != nil {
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

// learning adjusts the rate limits to the headers of every response.
type learning struct{ *pace }

// Do implements policy.Policy.
func (p learning) Do(req *policy.Request) (*http.Response, error) {
	resp, err := req.Next()
	if err == nil {
		kind := class(req.Raw().Method)
		subscription, zone := subjects(req.Raw().URL.Path)
		bucket := p.bucket(subscription+" "+kind, kind)
		p.learn(resp, bucket, gate(zone, kind), kind)
		if resp.StatusCode == http.StatusTooManyRequests {
			hosted.NoteThrottled(req.Raw().Context())
		}
	}
	return resp, err
}

// learn reads the limits in a response.
func (p *pace) learn(resp *http.Response, bucket *rate.Limiter, zone, kind string) {
	if resp.StatusCode == http.StatusTooManyRequests {
		p.mu.Lock()
		defer p.mu.Unlock()
		if until := time.Now().Add(min(retryAfter(resp), longestClosed)); until.After(p.closed[zone]) {
			p.closed[zone] = until
		}
		return
	}
	// For services with their own limits, such as DNS, Resource Manager sends the "resource-" headers instead of the header for kind.
	remaining := func(of string) string { return resp.Header.Get("x-ms-ratelimit-remaining-subscription-" + of) }
	left, err := strconv.Atoi(cmp.Or(remaining("resource-requests"), remaining("resource-entities-read"), remaining(kind)))
	if err != nil || bucket == nil {
		return
	}
	// Other clients with the same credentials share the bucket.
	if more := int(bucket.Tokens()) - left; more > 0 {
		bucket.AllowN(time.Now(), more)
	}
}

// bucket returns the bucket of a subscription and class, nil when there is no limit.
func (p *pace) bucket(name, kind string) *rate.Limiter {
	perSecond := p.writes
	if kind == "reads" {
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

// subjects returns the subscription of a request, and its zone or list of zones:
// "/subscriptions/S[/resourceGroups/G]/providers/Microsoft.Network/dnsZones[/Z[/…]]".
func subjects(path string) (subscription, zone string) {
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

// retryAfter returns the wait that a response specifies in one of the headers of Azure's services, or 0.
func retryAfter(resp *http.Response) time.Duration {
	for header, unit := range map[string]time.Duration{
		"Retry-After-Ms": time.Millisecond, "X-Ms-Retry-After-Ms": time.Millisecond, "Retry-After": time.Second,
	} {
		if n, err := strconv.Atoi(resp.Header.Get(header)); err == nil && n > 0 {
			return time.Duration(n) * unit
		}
	}
	if at, err := http.ParseTime(resp.Header.Get("Retry-After")); err == nil {
		return max(0, time.Until(at))
	}
	return 0
}
