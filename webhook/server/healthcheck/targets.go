package healthcheck

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/stored"
)

// Targets checks the addresses of all targets with a health check. It keeps the state of an address across reloads and restarts. It is safe
// for concurrent use.
type Targets struct {
	Dial Dial // opens the connections of checks; it may be replaced before the first Use

	log      *slog.Logger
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
	policy.Target
	settings  string // identifies what the check tests
	addresses []netip.Addr
	probe     probe
	group     health.Group
	warned    map[netip.Addr]bool // addresses with a log entry that they have never responded
	stop      context.CancelFunc
}

// New returns Targets that checks nothing yet.
func New(log *slog.Logger, onChange func()) *Targets {
	return &Targets{
		Dial:     new(net.Dialer).DialContext,
		log:      log,
		onChange: onChange,
		byName:   map[string]*checkedTarget{},
		up: prometheus.NewDesc("spokedns_target_address_up",
			"1 while an address of a target passes its health check, 0 while it does not.", []string{"target", "address"}, nil),
	}
}

// Use checks the targets of a configuration until ctx ends or Use is called again.
func (t *Targets) Use(ctx context.Context, targets map[string]policy.Target) error {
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
		go t.run(targetCtx, name, target)
	}
	return nil
}

// newTarget returns a target whose checks do not run yet. The caller must hold mu.
func (t *Targets) newTarget(name string, settings policy.Target) (*checkedTarget, error) {
	target := &checkedTarget{Target: settings, warned: map[netip.Addr]bool{}}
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

// Settings implements combine.Checks.
func (t *Targets) Settings(name string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if target := t.byName[name]; target != nil {
		return target.settings
	}
	return ""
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

// Notes returns a message for each target with addresses that fail their check.
func (t *Targets) Notes() (notes []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(t.byName)) {
		target := t.byName[name]
		var failing []string
		for _, addr := range target.addresses {
			if why := target.whyFailing(addr); why != nil {
				failing = append(failing, fmt.Sprintf("%s (%v)", addr, why))
			}
		}
		if len(failing) == 0 {
			continue
		}
		note := fmt.Sprintf("the health check of target %s fails for %s", name, strings.Join(failing, ", "))
		if len(failing) == len(target.addresses) {
			note += ": no address responds, so names use another member of first or all, or else keep their addresses"
		}
		notes = append(notes, note)
	}
	return notes
}

// run checks the addresses of a target until ctx ends.
func (t *Targets) run(ctx context.Context, name string, target *checkedTarget) {
	tick := time.NewTicker(target.Check.Every)
	defer tick.Stop()
	for {
		answers := target.checkAll(ctx)
		if ctx.Err() != nil {
			return
		}

		t.mu.Lock()
		changed := target.group.Record(answers, time.Now())
		for addr, err := range target.group.NeverAnswered() {
			if !target.warned[addr] {
				target.warned[addr] = true
				t.log.WarnContext(ctx, "health check has never succeeded, so its result changes no record. "+
					"Check the target's check and the network path", "target", name, "address", addr, "error", err)
			}
		}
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

// whyFailing returns why an address fails its check, or nil. The caller must hold Targets.mu.
func (c *checkedTarget) whyFailing(addr netip.Addr) error {
	const anyTTL = 0 // the error does not depend on it
	_, why := c.group.State(addr, anyTTL)
	return why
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

// Has reports whether a target is being checked.
func (t *Targets) Has(name string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.byName[name] != nil
}

// Health implements Check of policy.Facts.
func (t *Targets) Health(name, address string, ttl time.Duration) (health.State, error) {
	addr, err := netip.ParseAddr(address)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byName[name] == nil || err != nil {
		return health.Unknown, errors.New("not checked")
	}
	return t.byName[name].group.State(addr, ttl)
}

// Responds implements combine.Checks.
func (t *Targets) Responds(name, address string) (health.State, error) {
	addr, err := netip.ParseAddr(address)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byName[name] == nil || err != nil {
		return health.Unknown, errors.New("not checked")
	}
	return t.byName[name].group.Responds(addr)
}

// Choose returns the target's addresses of one family that should replace the existing addresses of an RRset. It returns nil if an existing
// address does not belong to the target.
func (t *Targets) Choose(name string, v4 bool, existing []string, ttl time.Duration) []string {
	t.mu.Lock()
	var all []string
	if target := t.byName[name]; target != nil {
		for _, addr := range target.addresses {
			if addr.Is4() == v4 {
				all = append(all, addr.String())
			}
		}
	}
	t.mu.Unlock()

	if slices.ContainsFunc(existing, func(s string) bool { return !slices.Contains(all, s) }) {
		return nil
	}
	slices.Sort(all)
	return health.Choose(slices.Compact(all), existing, func(address string) health.State {
		state, _ := t.Health(name, address, ttl)
		return state
	})
}

// Describe implements prometheus.Collector.
func (t *Targets) Describe(to chan<- *prometheus.Desc) { to <- t.up }

// Collect implements prometheus.Collector.
func (t *Targets) Collect(to chan<- prometheus.Metric) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(t.byName)) {
		for _, addr := range t.byName[name].addresses {
			up := 1.0
			if t.byName[name].whyFailing(addr) != nil {
				up = 0
			}
			to <- prometheus.MustNewConstMetric(t.up, prometheus.GaugeValue, up, name, addr.String())
		}
	}
}
