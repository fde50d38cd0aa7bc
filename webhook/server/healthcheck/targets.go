package healthcheck

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/stored"
)

// Targets checks the addresses of all targets with a health check. It keeps the state of an address across reloads and restarts. It is safe
// for concurrent use.
type Targets struct {
	Dial Dial // opens the connections of checks; it may be replaced before the first Use

	onChange func() // called when the health of an address has changed
	up       *prometheus.Desc

	mu     sync.Mutex
	byName map[string]*checkedTarget
	saved  State // the health of the addresses before the last restart
}

// State is the health of addresses by the names of their targets, to be stored for the next start.
type State map[string]map[netip.Addr]health.Tracker

// checkedTarget is a target with a health check.
type checkedTarget struct {
	tree.Target
	settings  string // identifies what the check tests
	addresses []netip.Addr
	probe     probe
	group     health.Group
	stop      context.CancelFunc
}

// New returns Targets that checks nothing yet.
func New(onChange func()) *Targets {
	return &Targets{
		Dial:     new(net.Dialer).DialContext,
		onChange: onChange,
		byName:   map[string]*checkedTarget{},
		up: prometheus.NewDesc("spokedns_target_address_up",
			"1 while an address of a target passes its health check, 0 while it does not.", []string{"target", "address"}, nil),
	}
}

// Use checks the targets of a configuration until ctx ends or Use is called again.
func (t *Targets) Use(ctx context.Context, targets tree.Targets) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	added := map[string]*checkedTarget{}
	for name, settings := range targets {
		if settings.Check == nil {
			continue
		}
		isUnchanged := t.byName[name] != nil && reflect.DeepEqual(t.byName[name].Target, settings)
		if isUnchanged {
			continue
		}
		target, err := t.newTarget(name, settings)
		if err != nil {
			return err
		}
		added[name] = target
	}

	for name, target := range t.byName {
		isRemoved, isReplaced := targets[name].Check == nil, added[name] != nil
		if isRemoved || isReplaced {
			target.stop()
			delete(t.byName, name)
		}
	}
	for name, target := range added {
		var targetCtx context.Context
		targetCtx, target.stop = context.WithCancel(ctx)
		t.byName[name] = target
		go t.run(targetCtx, target)
	}
	return nil
}

// newTarget returns a target whose checks do not run yet. The caller must hold mu.
func (t *Targets) newTarget(name string, settings tree.Target) (*checkedTarget, error) {
	target := &checkedTarget{Target: settings}
	target.settings = stored.Fingerprint(settings.Check.TCP, settings.Check.HTTPS)
	var err error
	if target.probe, err = newProbe(*settings.Check, t.Dial); err != nil {
		return nil, fmt.Errorf("targets.%s.check: %w", name, err)
	}
	for _, text := range settings.Static {
		addr, err := netip.ParseAddr(text)
		if err != nil {
			return nil, fmt.Errorf("targets.%s.static: %w", name, err)
		}
		addr = addr.Unmap()
		if !slices.Contains(target.addresses, addr) {
			target.addresses = append(target.addresses, addr)
		}
	}
	target.group = t.newGroup(name, target)
	return target, nil
}

// predecessorOf returns the running target with a name, or otherwise the first that has one of the addresses, as after a renaming. It
// returns nil if there is none.
func (t *Targets) predecessorOf(name string, addresses []netip.Addr) *checkedTarget {
	if sameName := t.byName[name]; sameName != nil {
		return sameName
	}
	isInCommon := func(a netip.Addr) bool { return slices.Contains(addresses, a) }
	for _, otherName := range slices.Sorted(maps.Keys(t.byName)) {
		if other := t.byName[otherName]; slices.ContainsFunc(other.addresses, isInCommon) {
			return other
		}
	}
	return nil
}

// newGroup returns the known health of the addresses of a new or changed target: from its predecessor, or from before the restart.
func (t *Targets) newGroup(name string, target *checkedTarget) health.Group {
	previous := t.predecessorOf(name, target.addresses)
	if previous == nil {
		group := health.Group{Failures: target.Check.Failures}
		if trackers := t.saved[name]; len(trackers) > 0 {
			group.Resume(trackers, time.Now())
		}
		return group
	}
	return previous.group.Reconfigured(target.addresses, target.Check.Failures, previous.settings == target.settings)
}

// Results implements tree.Input.Checks.
func (t *Targets) Results(name string) tree.CheckResults {
	t.mu.Lock()
	defer t.mu.Unlock()
	if target := t.byName[name]; target != nil {
		return tree.CheckResults{Settings: target.settings, ByAddress: target.group.Results()}
	}
	return tree.CheckResults{}
}

// Release ends the delay of the addresses of a target that had passed their check again at a time.
func (t *Targets) Release(name string, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if target := t.byName[name]; target != nil {
		target.group.Release(at)
	}
}

// State returns the current state.
func (t *Targets) State() State {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := State{}
	for name, target := range t.byName {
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
	for name, target := range t.byName {
		target.group.Resume(before[name], time.Now())
	}
}

// run checks the addresses of a target until ctx ends.
func (t *Targets) run(ctx context.Context, target *checkedTarget) {
	tick := time.NewTicker(target.Check.Every)
	defer tick.Stop()
	for {
		answers := target.checkAll(ctx)
		if ctx.Err() != nil {
			return
		}

		t.mu.Lock()
		changed := target.group.Record(answers, time.Now())
		t.mu.Unlock()

		if changed {
			t.onChange()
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
	timeout := max(c.Check.Every, minTimeout)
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
	for _, name := range slices.Sorted(maps.Keys(t.byName)) {
		results := t.byName[name].group.Results()
		for _, addr := range t.byName[name].addresses {
			up := 1.0
			if results[addr.String()].Err != nil {
				up = 0
			}
			to <- prometheus.MustNewConstMetric(t.up, prometheus.GaugeValue, up, name, addr.String())
		}
	}
}
