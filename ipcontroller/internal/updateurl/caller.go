package updateurl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

const (
	checkInterval = 10 * time.Second
	settleTime    = time.Second     // lets the addresses of both families share one call
	apiTimeout    = 5 * time.Second // for each group of requests to the API server
	resultDelay   = 3 * apiTimeout  // in which a replica stores the result of its call after an outage of the API server
)

// Secrets is the part of client-go's CoreV1().Secrets(namespace) that a Caller uses.
type Secrets interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Secret, error)
}

// Config configures Callers. All fields are required.
type Config struct {
	Targets    []Target
	Secrets    Secrets
	ConfigMaps wanip.ConfigMaps
	ConfigMap  string // has the site's addresses; the calls are stored in another one, whose name has the suffix -urls
	UserAgent  string
	// MayCall reports whether this replica leads, given the last writer of the addresses. Other replicas only read the Status.
	MayCall func(writer wanip.Leader) bool
	Called  func(secret string, result Status)            // runs after each call
	Checked func(secret string, previous, current Status) // runs after each check
}

// Caller calls one URL. It is safe for concurrent use.
type Caller struct {
	config    Config
	target    Target
	store     store
	others    []*Caller // whose failures a message URL reports
	transport func(template) http.RoundTripper
	interval  func() time.Duration // until the next check
	wake      chan struct{}
	findings  atomic.Pointer[findings]

	readingSince time.Time // since when all checks have read the records; only Run uses it
}

// NewCallers returns a Caller for each target. They do nothing until Run is called.
func NewCallers(c Config) (callers []*Caller) {
	for _, target := range c.Targets {
		caller := &Caller{
			config: c, target: target, store: store{c.ConfigMaps, c.ConfigMap + "-urls", c.Targets},
			transport: template.transport, interval: func() time.Duration { return checkInterval }, wake: make(chan struct{}, 1),
		}
		caller.findings.Store(new(only(Status{Waiting, "the Secret has not been read yet"})))
		for _, other := range callers {
			caller.others, other.others = append(caller.others, other), append(other.others, caller)
		}
		callers = append(callers, caller)
	}
	return callers
}

// Secret returns the name of the URL's Secret.
func (c *Caller) Secret() string { return c.target.Secret }

// Status returns the result of the last check.
func (c *Caller) Status() Status { return c.findings.Load().status() }

// Wake makes the Caller check soon whether a call is due. It does not block.
func (c *Caller) Wake() {
	sleep.Wake(c.wake)
}

// Run calls the URL whenever that is due, until ctx ends. It completes a call that has started.
func (c *Caller) Run(ctx context.Context) {
	for ctx.Err() == nil {
		switch found, err := c.check(ctx); {
		case ctx.Err() != nil, errors.Is(err, errReplaced):
		case err != nil:
			c.publish(only(Status{Failed, err.Error()}))
		default:
			c.publish(found)
		}
		select {
		case <-c.wake:
			_ = sleep.For(ctx, settleTime)
		case <-time.After(c.interval()):
		case <-ctx.Done():
		}
	}
}

func (c *Caller) publish(found findings) {
	previous := *c.findings.Load()
	found = found.after(previous, time.Now())
	c.findings.Store(&found)
	c.config.Checked(c.target.Secret, previous.status(), found.status())
}

// check makes the first call that is due, and returns the state of the URL.
func (c *Caller) check(ctx context.Context) (findings, error) {
	readingSince := c.readingSince
	c.readingSince = time.Time{}
	limited, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	secret, err := c.config.Secrets.Get(limited, c.target.Secret, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return only(Status{Invalid, "the Secret does not exist: create it with the key url"}), nil
	case err != nil:
		return nil, fmt.Errorf("read the Secret: %w", err)
	}
	t, err := newTemplate(secret, c.target)
	if err != nil {
		return only(Status{Invalid, err.Error()}), nil // the check has worked, and this is its result
	}

	// The addresses are read after the records, and not from a cache. So they are never older than those of another replica's call.
	stored, err := c.store.load(limited, c.target.Secret)
	if err != nil {
		return nil, err
	}
	site, err := c.readSite(limited)
	if err != nil {
		return nil, err
	}

	now := time.Now()
	c.readingSince = cmp.Or(readingSince, now)
	a, obstacle := t.addresses(site.At(now))
	current := func() []part { return append(t.parts(stored, a), t.notice(stored, a, c.reports(), now)...) }
	isDue := func(p part) bool {
		mayGetResult := p.last.State == Calling && now.Sub(c.readingSince) < resultDelay
		return p.isDue(now) && !mayGetResult && c.config.MayCall(site.Leader)
	}
	parts := current()
	if i := slices.IndexFunc(parts, isDue); i >= 0 {
		p := parts[i]
		begun := p.last.begin(p.addresses, now)
		if err := c.store.replace(limited, c.target.Secret+p.suffix, stored[p.suffix], begun); err != nil {
			return nil, err
		}
		stored[p.suffix] = c.call(ctx, p, begun)
		now = time.Now()
		if parts = current(); slices.ContainsFunc(parts, isDue) {
			c.Wake()
		}
	}
	return findingsOf(parts, obstacle, now), nil
}

// reports returns the findings of the other URLs, by their Secrets.
func (c *Caller) reports() map[string]findings {
	reports := make(map[string]findings, len(c.others))
	for _, other := range c.others {
		reports[other.Secret()] = *other.findings.Load()
	}
	return reports
}

// readSite reads the site's addresses. They are unknown while their ConfigMap is missing or invalid.
func (c *Caller) readSite(ctx context.Context) (wanip.State, error) {
	cm, err := c.config.ConfigMaps.Get(ctx, c.config.ConfigMap, metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return wanip.State{}, fmt.Errorf("read ConfigMap %s: %w", c.config.ConfigMap, err)
	}
	state, _ := wanip.Decode(cm) // after an error, both families have it as their Problem
	return state, nil
}

// call makes a call whose start has been stored, and stores its result. A result that is lost causes a second call, so this tries until
// it succeeds, and at least once after ctx has ended.
func (c *Caller) call(ctx context.Context, p part, begun record) record {
	uninterrupted := context.WithoutCancel(ctx)
	result := p.template.send(uninterrupted, c.transport(p.template), c.config.UserAgent, begun.Addresses)
	ended := begun.end(result, time.Now())
	status := ended.status(ended.Addresses)
	if p.suffix == noticeSuffix && result.state == Accepted {
		ended.Told, status.Detail = p.told, "posted that another URL fails, or works again"
	}
	c.config.Called(c.target.Secret, status)
	for {
		limited, cancel := context.WithTimeout(uninterrupted, apiTimeout)
		err := c.store.replace(limited, c.target.Secret+p.suffix, begun, ended)
		cancel()
		if err == nil || errors.Is(err, errReplaced) || ctx.Err() != nil {
			return ended
		}
		c.publish(only(Status{Failed, err.Error()}))
		_ = sleep.For(ctx, apiTimeout)
	}
}
