// Package targetwatch keeps the tree of the targets up to date. It runs their checks and lookups, and reports what fails.
package targetwatch

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/gauge"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/healthcheck"
	"github.com/spokedns/spokedns/webhook/server/objecttarget"
	"github.com/spokedns/spokedns/webhook/server/resolver"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// interval is how soon the passing of time has an effect, such as the end of a member's delay.
const interval = time.Second

// Source reads the addresses of one kind of target. It calls Watcher.Changed after they have changed.
type Source interface {
	// Use reads the targets of its kind until ctx ends or Use is called again.
	Use(ctx context.Context, targets tree.Targets) error
	// Read returns what a target has now. ok is false for one of another kind.
	Read(target string) (r tree.Reading, ok bool)
}

// Watcher has the targets of the configuration in use. It is safe for concurrent use. Its exported fields may be changed before Use.
type Watcher struct {
	Sources     []Source
	Objects     *objecttarget.Targets // one of Sources
	Checks      *healthcheck.Targets
	Hosts       *resolver.Hosts
	SkipsChecks bool // for a command, which uses the stored results instead

	log        *slog.Logger
	onChange   func()
	isOutdated atomic.Bool
	wake       chan struct{}

	mu         sync.Mutex
	background context.Context
	stop       context.CancelFunc // ends the updates for these settings
	settings   tree.Targets
	tree       *tree.Tree
	decidedAt  time.Time
	released   map[string]time.Time // see tree.Input
	failures   map[string]string    // the last logged one of each target
}

// State is what must survive a restart.
type State struct {
	Targets tree.Memory     `json:"targets,omitempty"`
	Hosts   resolver.Stored `json:"hosts,omitempty"`
}

// New returns a Watcher without targets. It calls onChange after a target has changed, which must not call the Watcher.
func New(cluster *rest.Config, log *slog.Logger, onChange func()) *Watcher {
	w := &Watcher{log: log, onChange: onChange, wake: make(chan struct{}, 1), stop: func() {}}
	w.released, w.failures = map[string]time.Time{}, map[string]string{}
	w.Checks, w.Hosts, w.tree = healthcheck.New(w.Changed), resolver.New(w.Changed), tree.New(nil, tree.Input{}, nil)
	w.Objects = objecttarget.New(cluster, log, w.Changed)
	w.Sources = []Source{w.Objects}
	return w
}

// Use follows the targets of a configuration until ctx ends or Use is called again. After an error, it follows the former ones.
func (w *Watcher) Use(ctx context.Context, targets tree.Targets) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if reflect.DeepEqual(w.settings, targets) {
		return nil
	}
	if err := w.useSources(ctx, targets); err != nil {
		return errors.Join(err, w.useSources(ctx, w.settings))
	}
	w.Hosts.Use(ctx, targets)
	w.stop()
	w.settings, w.background = targets, ctx
	maps.DeleteFunc(w.released, func(name string, _ time.Time) bool { _, exists := targets[name]; return !exists })
	w.advance(tree.New(targets, w.input(), w.tree))
	if slices.ContainsFunc(w.tree.Nodes(), func(n *tree.Node) bool { return !n.IsFixed() }) {
		ctx, w.stop = context.WithCancel(ctx)
		go w.run(ctx)
	}
	return nil
}

func (w *Watcher) useSources(ctx context.Context, targets tree.Targets) (err error) {
	for _, s := range w.Sources {
		err = errors.Join(err, s.Use(ctx, targets))
	}
	return err
}

// Changed notes that something may have changed on which a target depends. It does not block.
func (w *Watcher) Changed() {
	w.isOutdated.Store(true)
	sleep.Wake(w.wake)
}

func (w *Watcher) run(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-w.wake:
		}
		w.current(interval / 2)
	}
}

// Tree returns the present state of the targets.
func (w *Watcher) Tree() *tree.Tree { return w.current(2 * interval) }

// current decides again if something has changed, or the last decision is older than maxAge.
func (w *Watcher) current(maxAge time.Duration) *tree.Tree {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.settings) > 0 && (w.isOutdated.Swap(false) || time.Since(w.decidedAt) >= maxAge) {
		w.advance(w.tree.Next(w.input()))
	}
	return w.tree
}

func (w *Watcher) input() tree.Input {
	in := tree.Input{Lookups: w.Hosts.Results(), Released: w.released, Now: time.Now()}
	if !w.SkipsChecks {
		in.Checks = w.Checks.Results
	}
	in.Read = func(target string) tree.Reading {
		for _, s := range w.Sources {
			if r, ok := s.Read(target); ok {
				return r
			}
		}
		return tree.Reading{Value: tree.Unknown("")}
	}
	return in
}

// advance makes a tree the present one, and checks its addresses from now on. The caller must hold mu.
func (w *Watcher) advance(next *tree.Tree) {
	hasChanged, checked := false, tree.Targets{}
	for _, n := range next.Nodes() {
		hasChanged = hasChanged || !n.IsFixed() && !w.tree.Node(n.Name()).Equals(n)
		if check := w.settings[n.Name()].Check; check != nil && len(n.Unchecked()) > 0 && !w.SkipsChecks {
			checked[n.Name()] = tree.Target{Static: n.Unchecked(), Check: check}
		}
	}
	w.tree, w.decidedAt = next, time.Now()
	if err := w.Checks.Use(w.background, checked); err != nil {
		w.log.Error("the addresses of a target cannot be checked", "error", err)
	}
	if hasChanged {
		w.logFailures()
		w.onChange()
	}
}

// failuresIn returns one failure for each target that has any. It prefers that of a member to that of its addresses.
func failuresIn(t *tree.Tree) map[string]tree.Failure {
	all := map[string]tree.Failure{}
	for _, n := range t.Nodes() {
		for _, f := range tree.Describe(n, tree.Question{}).Failures {
			if known, isKnown := all[f.Target]; !isKnown || known.Of == "" && f.Of != "" {
				all[f.Target] = f
			}
		}
	}
	return all
}

// logFailures logs one line for each target whose failure has begun, changed or ended. The caller must hold mu.
func (w *Watcher) logFailures() {
	failures := failuresIn(w.tree)
	for _, n := range w.tree.Nodes() {
		switch f := failures[n.Name()]; {
		case f.Text == w.failures[n.Name()], f.IsOfSource, f.Text == "" && !n.IsProven(): // a source logs its own failures
			continue
		case f.Text == "" || n.IsDelayed() && n.IsProven():
			w.log.Info("a target works again", "target", n.Name(), "state", cmp.Or(f.Text, "it does not wait"))
		default:
			w.log.Warn("a target fails", "target", n.Name(), "state", f.Text)
		}
		w.failures[n.Name()] = failures[n.Name()].Text
	}
}

// Problems returns what is wrong with the targets now.
func (w *Watcher) Problems() []problem.Problem {
	t := w.Tree()
	var all []problem.Problem
	last := ""
	for _, o := range w.origins() {
		if o.Problem != "" && o.Target != last {
			message := "target " + o.Target + " has no current address: " + o.Problem
			all, last = append(all, problem.Problem{Kind: problem.TargetAddressUnknown, Message: message, Cause: o.Problem}), o.Target
		}
	}
	for target, f := range failuresIn(t) {
		p := problem.Problem{Kind: problem.HealthCheckFails, Message: f.Text, Cause: f.Text}
		if f.Of != "" {
			p.Kind, p.Message = problem.MemberFails, "target "+f.Of+": "+f.Text
		}
		if t.Node(target).IsDelayed() {
			p.Fix = "to end the delay, run `spokedns confirm --target=" + target + "`"
		}
		if !f.IsOfSource { // the source reports that
			all = append(all, p)
		}
	}
	return all
}

func (w *Watcher) origins() []tree.Origin { return append(w.Objects.Origins(), w.Hosts.Origins()...) }

// Ready returns an error while the first attempt to read the object of a target runs.
func (w *Watcher) Ready() error {
	for _, o := range w.Objects.Origins() {
		if o.IsPending {
			return errors.New("the object of target " + o.Target + " has not been read yet")
		}
	}
	return nil
}

func knownMetric() *prometheus.Desc {
	return prometheus.NewDesc("spokedns_target_address_known",
		"1 while the Service, Gateway or host name that a target follows has a current address.", []string{"target", "object"}, nil)
}

// Describe implements prometheus.Collector.
func (w *Watcher) Describe(to chan<- *prometheus.Desc) { to <- knownMetric() }

// Collect implements prometheus.Collector.
func (w *Watcher) Collect(to chan<- prometheus.Metric) {
	known := knownMetric()
	for _, o := range w.origins() {
		if !o.IsMinor {
			to <- prometheus.MustNewConstMetric(known, prometheus.GaugeValue, gauge.OneIf(o.Problem == "" && !o.IsPending), o.Target, o.Name)
		}
	}
}

// Delayed returns the targets that work again, and may still wait for their return.
func (w *Watcher) Delayed() (names []string) {
	for _, n := range w.Tree().Nodes() {
		if n.IsDelayed() {
			names = append(names, n.Name())
		}
	}
	return names
}

// Release ends the return delays that had begun at some times. It takes the result of Released, or the wish of a user.
func (w *Watcher) Release(byTarget map[string]time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for target, at := range byTarget {
		if at.After(w.released[target]) {
			w.released[target] = at
			w.Checks.Release(target, at)
			w.Changed()
		}
	}
}

// Released returns when the delay of each target was last ended.
func (w *Watcher) Released() map[string]time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.released)
}

// State returns what Resume needs.
func (w *Watcher) State() (s State) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if memory := w.tree.Memory(); len(memory) > 0 {
		s.Targets = memory
	}
	if hosts := w.Hosts.Stored(); len(hosts) > 0 {
		s.Hosts = hosts
	}
	return s
}

// Resume continues with the state from before a restart, or of another replica.
func (w *Watcher) Resume(before State) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.Hosts.Resume(before.Hosts)
	if before.Targets != nil {
		w.tree = w.tree.With(before.Targets)
	}
	w.Changed()
}
