package resolver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

const (
	// The interval between two lookups is the TTL, within these limits.
	shortestInterval, longestInterval = time.Second, time.Hour
	retryInterval                     = 5 * time.Second
	parallelLookups                   = 16

	// A host that no name has needed for reportedFor is no problem any more, and after followedFor, it is forgotten.
	reportedFor, followedFor = 2 * time.Minute, 2 * time.Hour
	// maxStoredHosts leaves most of the Lease to other state. Without stored addresses, names still keep their records.
	maxStoredHosts = 300
)

// Hosts follows the hosts that it is asked for. It is safe for concurrent use.
type Hosts struct {
	Lookup   Lookup // may be replaced before the first Use
	IsDirect bool   // for commands: a new host is looked up while the caller waits, and is not followed

	onChange func()
	running  chan struct{} // has an element for each running lookup

	mu         sync.Mutex
	background context.Context
	targets    tree.Targets
	byHost     map[tree.Host]*followed
	stored     Stored
	results    *Results // nil after a change
}

type followed struct {
	tree.Lookup
	answers [2]history // by family
	askedAt time.Time
	stop    context.CancelFunc
}

// Stored are the last addresses by target and host, for the next start.
type Stored map[string]map[string][]string

// New returns Hosts that calls onChange after the result for a host has changed.
func New(onChange func()) *Hosts {
	return &Hosts{Lookup: Ask, onChange: onChange, running: make(chan struct{}, parallelLookups), byHost: map[tree.Host]*followed{}}
}

// Use sets the targets. The hosts of those with resolve are followed until ctx ends.
func (h *Hosts) Use(ctx context.Context, targets tree.Targets) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.background, h.targets = ctx, targets
	for host := range h.byHost {
		if targets[host.Target].Resolve == nil {
			h.forget(host)
		}
	}
}

func (h *Hosts) forget(host tree.Host) {
	h.byHost[host].stop()
	delete(h.byHost, host)
	h.results = nil
}

// Results are those of all hosts at one time.
type Results struct {
	hosts  *Hosts
	byHost map[tree.Host]tree.Lookup
}

// Results returns the current results. They are the same object until one changes.
func (h *Hosts) Results() *Results {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.results == nil {
		h.results = &Results{h, make(map[tree.Host]tree.Lookup, len(h.byHost))}
		for host, f := range h.byHost {
			h.results.byHost[host] = f.Lookup
		}
	}
	return h.results
}

// Of returns the result for a host, and has the host followed.
func (r *Results) Of(host tree.Host) tree.Lookup {
	current := r.hosts.ask(host)
	if result, isKnown := r.byHost[host]; isKnown {
		return result
	}
	return current
}

func (h *Hosts) ask(host tree.Host) tree.Lookup {
	h.mu.Lock()
	defer h.mu.Unlock()
	settings := h.targets[host.Target].Resolve
	if settings == nil {
		return tree.Lookup{}
	}
	f := h.byHost[host]
	if f == nil {
		ctx, stop := context.WithCancel(h.background)
		f = &followed{Lookup: tree.Lookup{Addresses: h.stored[host.Target][host.Name]}, stop: stop}
		h.byHost[host] = f
		if h.IsDirect {
			answer, err := h.Lookup(ctx, settings.Servers(), host.Name)
			f.note(host.Name, answer, err)
		} else {
			go h.follow(ctx, host, f)
		}
	}
	f.askedAt = time.Now()
	return f.Lookup
}

// follow looks a host up until ctx ends, or it is no longer needed.
func (h *Hosts) follow(ctx context.Context, host tree.Host, f *followed) {
	for {
		h.running <- struct{}{}
		h.mu.Lock()
		servers := cmp.Or(h.targets[host.Target].Resolve, &tree.Resolve{}).Servers()
		h.mu.Unlock()
		if ctx.Err() != nil { // the target is gone
			<-h.running
			return
		}
		answer, err := h.Lookup(ctx, servers, host.Name)
		<-h.running

		h.mu.Lock()
		if ctx.Err() == nil && time.Since(f.askedAt) > followedFor {
			h.forget(host)
		}
		hasChanged := ctx.Err() == nil && f.note(host.Name, answer, err)
		if hasChanged {
			h.results = nil
		}
		h.mu.Unlock()
		if hasChanged {
			h.onChange()
		}

		interval := min(max(answer.TTL, shortestInterval), longestInterval)
		if err != nil {
			interval = retryInterval
		} else if answer.Failures != [2]error{} {
			interval = min(interval, retryInterval)
		}
		if sleep.For(ctx, interval) != nil {
			return
		}
	}
}

// note stores the result of a lookup, and reports whether that has changed anything. A family without an answer keeps its addresses.
func (f *followed) note(name string, answer Answer, err error) (hasChanged bool) {
	before := f.Lookup
	if err != nil {
		f.IsCurrent, f.Problem = false, fmt.Sprintf("%s cannot be looked up: %v", name, err)
		return f.Problem != before.Problem
	}
	f.Lookup = tree.Lookup{Aliases: answer.Aliases, IsCurrent: true}
	latest := tree.ValueOf(answer.Addresses)
	for i, published := range tree.ValueOf(before.Addresses).Families {
		if f.Unanswered[i] = answer.Failures[i] != nil; !f.Unanswered[i] {
			f.answers[i] = f.answers[i].with(latest.Families[i].Addresses)
			published.Addresses = f.answers[i].addresses(published.Addresses)
		} else if len(published.Addresses) > 0 {
			f.Problem = fmt.Sprintf("%s cannot be looked up for one address family: %v", name, answer.Failures[i])
		}
		f.Addresses = append(f.Addresses, published.Addresses...)
	}
	return !reflect.DeepEqual(f.Lookup, before)
}

// sorted returns the followed hosts in a fixed order. The caller must hold mu.
func (h *Hosts) sorted() []tree.Host {
	return slices.SortedFunc(maps.Keys(h.byHost), func(a, b tree.Host) int {
		return cmp.Or(cmp.Compare(a.Target, b.Target), cmp.Compare(a.Name, b.Name))
	})
}

// Stored returns what Resume needs.
func (h *Hosts) Stored() Stored {
	h.mu.Lock()
	defer h.mu.Unlock()
	all, hosts := Stored{}, h.sorted()
	resolves := func(t tree.Target) bool { return t.Resolve != nil }
	if len(hosts) == 0 && slices.ContainsFunc(slices.Collect(maps.Values(h.targets)), resolves) { // external-dns has not synchronized yet
		return h.stored
	}
	for _, host := range hosts[:min(len(hosts), maxStoredHosts)] {
		if addresses := h.byHost[host].Addresses; len(addresses) > 0 {
			if all[host.Target] == nil {
				all[host.Target] = map[string][]string{}
			}
			all[host.Target][host.Name] = addresses
		}
	}
	return all
}

// Resume gives the hosts without a current result their addresses from before a restart.
func (h *Hosts) Resume(stored Stored) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stored, h.results = stored, nil
	for host, f := range h.byHost {
		if addresses := stored[host.Target][host.Name]; !f.IsCurrent && addresses != nil {
			f.Addresses = addresses
		}
	}
}

// Origins returns the hosts that names need. That of a new load balancer often takes minutes to exist.
func (h *Hosts) Origins() (all []tree.Origin) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, host := range h.sorted() {
		if f := h.byHost[host]; time.Since(f.askedAt) < reportedFor {
			isMinor := f.IsCurrent && f.Problem != "" || (len(f.Addresses) == 0 || f.Problem == "") && h.targets.UsesOwn(host.Target)
			all = append(all, tree.Origin{Target: host.Target, Name: host.Name, Problem: f.Problem, IsMinor: isMinor})
		}
	}
	return all
}
