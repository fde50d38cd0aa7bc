// Package combined keeps the state of the targets that take other targets, and says how their records move.
package combined

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/combine"
	"github.com/spokedns/spokedns/webhook/server/resolver"
	"github.com/spokedns/spokedns/webhook/view"
)

const (
	// interval is how soon the passing of time has an effect, such as the end of a member's delay.
	interval = time.Second
	// maxFormerStates limits the states whose addresses a failover replaces. It only needs more than one if it is postponed.
	maxFormerStates = 16
)

// Sources are the other parts of the webhook. They must not call Targets.
type Sources struct {
	Read     func(name string, t policy.Target) combine.Reading // returns what a target has that is not combined
	Checks   combine.Checks                                     // nil: there are none
	Changes  func() uint64                                      // counts the changes of both
	OnChange func()                                             // is called after a combined target has changed
}

// Targets has the combined targets of the configuration in use. It is safe for concurrent use.
type Targets struct {
	Sources
	Hosts *resolver.Hosts

	mu          sync.Mutex
	settings    map[string]policy.Target
	definitions combine.Targets
	stop        context.CancelFunc // ends the updates for these definitions
	memory      combine.Memory
	states      []map[string]*combine.Node // the former ones, and then the current one
	decidedAt   time.Time                  // zero: the current state is outdated
	changes     uint64                     // of Sources, at that time
	lookups     *resolver.Results          // at that time
}

// State is what must survive a restart.
type State struct {
	Targets combine.Memory  `json:"targets,omitempty"`
	Hosts   resolver.Stored `json:"hosts,omitempty"`
}

// New returns Targets without any.
func New(sources Sources) *Targets {
	return &Targets{Sources: sources, Hosts: resolver.New(sources.OnChange), stop: func() {}}
}

// Use follows the targets of a configuration until ctx ends or Use is called again.
func (t *Targets) Use(ctx context.Context, targets map[string]policy.Target) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if reflect.DeepEqual(t.settings, targets) {
		return
	}
	nameServers := map[string][]string{}
	for name, target := range targets {
		if target.Resolve != nil {
			nameServers[name] = nil
			for _, server := range target.Resolve.NameServers {
				nameServers[name] = append(nameServers[name], policy.NameServerAddress(server))
			}
		}
	}
	t.Hosts.Use(ctx, nameServers)
	// The former states are dropped, because an edit of the configuration is no failover: it has protections of its own.
	t.settings, t.definitions, t.states, t.decidedAt = targets, policy.Combined(targets), nil, time.Time{}
	t.stop()
	if len(t.definitions) > 0 {
		ctx, t.stop = context.WithCancel(ctx)
		go t.run(ctx)
	}
}

func (t *Targets) run(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			t.current(interval / 2)
		}
	}
}

// current returns the states. It decides again if a source has changed, or the last decision is older than maxAge.
func (t *Targets) current(maxAge time.Duration) []map[string]*combine.Node {
	t.mu.Lock()
	defer t.mu.Unlock()
	changes, lookups := t.Changes(), t.Hosts.Results()
	if changes == t.changes && lookups == t.lookups && time.Since(t.decidedAt) < maxAge {
		return t.states
	}
	read := func(name string) combine.Reading { return t.Read(name, t.settings[name]) }
	nodes, memory := t.definitions.Decide(combine.Input{Read: read, LookUp: lookups.Of, Checks: t.Checks, Now: time.Now()}, t.memory)
	former, last := t.states, len(t.states)-1
	if last >= 0 && lookups == t.lookups && maps.EqualFunc(former[last], nodes, (*combine.Node).Equals) {
		former = former[:last]
	} else if len(nodes) > 0 {
		t.OnChange()
	}
	t.states = append(slices.Clone(former[max(0, len(former)-maxFormerStates):]), nodes)
	t.memory, t.decidedAt, t.changes, t.lookups = memory, time.Now(), changes, lookups
	return t.states
}

// Node returns the state of a combined target or of a member, and otherwise nil.
func (t *Targets) Node(target string) *combine.Node {
	states := t.current(2 * interval)
	return states[len(states)-1][target]
}

// Moves returns how a failover changes the records of a combined target.
func (t *Targets) Moves(target string) view.Moves {
	states := t.current(2 * interval)
	forOwn := func(own []string) view.Moves {
		move := func(of func(*combine.Value) []string) view.Move {
			return view.Move{Choose: func(existing []string, _ time.Duration) []string { return moved(states, target, own, existing, of) }}
		}
		return view.Moves{V4: move(known(combine.IPv4)), V6: move(known(combine.IPv6)), Host: move(hostName)}
	}
	moves := forOwn(nil)
	moves.ForOwn = forOwn
	return moves
}

// moved returns the new values of a record, or nil if it must not change, or does not have values of the target.
func moved(states []map[string]*combine.Node, target string, own, existing []string, of func(*combine.Value) []string) []string {
	node := states[len(states)-1][target]
	if node == nil {
		return nil
	}
	now := node.For(own)
	if slices.ContainsFunc(now.Resolved, privateip.IsText) { // only the rules know which views may get these
		return nil
	}
	for _, state := range slices.Backward(states) {
		then := state[target].For(own)
		had := then.All()
		if !slices.ContainsFunc(existing, func(value string) bool { return !slices.Contains(had, value) }) {
			return of(&now)
		}
	}
	return nil
}

func known(family int) func(*combine.Value) []string {
	return func(v *combine.Value) []string {
		if v.Families[family].IsUnknown {
			return nil
		}
		return v.Families[family].Addresses
	}
}

func hostName(v *combine.Value) []string {
	if v.Host == "" || v.HasUnknown() {
		return nil
	}
	return []string{v.Host}
}

// State returns what Resume needs.
func (t *Targets) State() State {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.definitions) == 0 {
		return State{}
	}
	return State{t.memory, t.Hosts.Stored()}
}

// Resume continues with the state from before a restart, or of another replica.
func (t *Targets) Resume(before State) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.Hosts.Resume(before.Hosts)
	if before.Targets != nil {
		t.memory, t.decidedAt = before.Targets, time.Time{}
	}
}
