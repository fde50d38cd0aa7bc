package healthcheck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/gauge"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/workers"
	"github.com/spokedns/spokedns/webhook/stored"
)

// Targets checks the addresses of all targets with a health check. It keeps the state of an address across reloads and restarts. It is safe
// for concurrent use.
type Targets struct {
	Dial Dial // opens the connections of checks; it may be replaced before the first Use

	onChange func() // called when the health of an address has changed
	up       *prometheus.Desc

	mu     sync.Mutex
	checks workers.Pool[string, *checkedTarget]
	saved  State // the health of the addresses before the last restart
}

// State is the health of addresses by the names of their targets, to be stored for the next start.
type State map[string]map[netip.Addr]health.Tracker

// checkedTarget is a target with a health check.
type checkedTarget struct {
	*Targets  // its mu guards group
	every     time.Duration
	settings  string // identifies what the check tests
	addresses []netip.Addr
	probe     probe
	group     health.Group
}

// New returns Targets that checks nothing yet.
func New(onChange func()) *Targets {
	return &Targets{
		Dial:     new(net.Dialer).DialContext,
		onChange: onChange,
		up: prometheus.NewDesc("spokedns_target_address_up",
			"1 while an address of a target passes its health check, 0 while it does not.", []string{"target", "address"}, nil),
	}
}

// Use checks the addresses in Static of some targets until ctx ends or Use is called again.
func (t *Targets) Use(ctx context.Context, targets tree.Targets) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	keys := map[string]string{}
	for name, settings := range targets {
		if settings.Check != nil {
			keys[name] = fmt.Sprint(name, settings.Static, *settings.Check)
		}
	}
	return t.checks.Use(ctx, keys, func(name string) (*checkedTarget, error) { return t.newTarget(name, targets[name]) })
}

// newTarget returns a target with the known health of its addresses. The caller must hold mu.
func (t *Targets) newTarget(name string, settings tree.Target) (*checkedTarget, error) {
	check := settings.Check
	target := &checkedTarget{Targets: t, every: check.Every, settings: stored.Fingerprint(check.TCP, check.HTTPS)}
	for _, address := range settings.Traits().Values {
		target.addresses = append(target.addresses, netip.MustParseAddr(address))
	}

	running := t.checks.ByTarget()
	previous := running[name]
	for _, otherName := range slices.Sorted(maps.Keys(running)) { // the target may have been renamed
		if slices.ContainsFunc(running[otherName].addresses, func(a netip.Addr) bool { return slices.Contains(target.addresses, a) }) {
			previous = cmp.Or(previous, running[otherName])
		}
	}
	if target.group = (health.Group{Failures: check.Failures}); previous != nil {
		target.group = previous.group.Reconfigured(target.addresses, check.Failures, previous.settings == target.settings)
	} else {
		target.group.Resume(t.saved[name], time.Now())
	}
	var err error
	target.probe, err = newProbe(*check, t.Dial)
	return target, err
}

// Results implements tree.Input.Checks.
func (t *Targets) Results(name string) tree.CheckResults {
	t.mu.Lock()
	defer t.mu.Unlock()
	if target := t.checks.ByTarget()[name]; target != nil {
		return tree.CheckResults{Settings: target.settings, ByAddress: target.group.Results()}
	}
	return tree.CheckResults{}
}

// Release ends the delay of the addresses of a target that had passed their check again at a time.
func (t *Targets) Release(name string, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if target := t.checks.ByTarget()[name]; target != nil {
		target.group.Release(at)
	}
}

// State returns the current state.
func (t *Targets) State() State {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := State{}
	for name, target := range t.checks.ByTarget() {
		if trackers := target.group.Trackers(); len(trackers) > 0 {
			all[name] = trackers
		}
	}
	return all
}

// Resume restores the state from before a restart, or of another replica.
func (t *Targets) Resume(before State) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.saved = before
	for name, target := range t.checks.ByTarget() {
		target.group.Resume(before[name], time.Now())
	}
}

// Work checks the addresses until ctx ends.
func (c *checkedTarget) Work(ctx context.Context) {
	tick := time.NewTicker(c.every)
	defer tick.Stop()
	for {
		answers := c.checkAll(ctx)
		if ctx.Err() != nil {
			return
		}

		c.mu.Lock()
		changed := c.group.Record(answers, time.Now())
		c.mu.Unlock()

		if changed {
			c.onChange()
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// checkAll checks all addresses concurrently.
func (c *checkedTarget) checkAll(ctx context.Context) map[netip.Addr]error {
	const minTimeout = time.Second
	timeout := max(c.every, minTimeout)
	ctx, cancel := context.WithTimeout(ctx, min(timeout, maxTimeout))
	defer cancel()
	errs := make([]error, len(c.addresses))
	var all sync.WaitGroup
	for i, addr := range c.addresses {
		all.Go(func() { errs[i] = c.probe(ctx, addr) })
	}
	all.Wait()
	answers := make(map[netip.Addr]error, len(errs))
	for i, addr := range c.addresses {
		answers[addr] = errs[i]
	}
	return answers
}

// Describe implements prometheus.Collector.
func (t *Targets) Describe(to chan<- *prometheus.Desc) { to <- t.up }

// Collect implements prometheus.Collector.
func (t *Targets) Collect(to chan<- prometheus.Metric) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for name, target := range t.checks.ByTarget() {
		results := target.group.Results()
		for _, addr := range target.addresses {
			to <- prometheus.MustNewConstMetric(t.up, prometheus.GaugeValue, gauge.OneIf(results[addr.String()].Err == nil), name, addr.String())
		}
	}
}
