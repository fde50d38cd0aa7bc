package resolver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/policy/combine"
	"github.com/spokedns/spokedns/webhook/view/problem"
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

	mu          sync.Mutex
	background  context.Context
	nameServers map[string][]string // by target
	byHost      map[combine.Host]*followed
	stored      Stored
	results     *Results // nil after a change
}

type followed struct {
	combine.Lookup
	answers history
	askedAt time.Time
	stop    context.CancelFunc
}

// Stored are the last addresses by target and host, for the next start.
type Stored map[string]map[string][]string

// New returns Hosts that calls onChange after the result for a host has changed.
func New(onChange func()) *Hosts {
	return &Hosts{Lookup: Ask, onChange: onChange, running: make(chan struct{}, parallelLookups), byHost: map[combine.Host]*followed{}}
}

// Use sets the targets with their name servers. Their hosts are followed until ctx ends.
func (h *Hosts) Use(ctx context.Context, nameServers map[string][]string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.background, h.nameServers = ctx, nameServers
	for host := range h.byHost {
		if _, exists := nameServers[host.Target]; !exists {
			h.forget(host)
		}
	}
}

func (h *Hosts) forget(host combine.Host) {
	h.byHost[host].stop()
	delete(h.byHost, host)
	h.results = nil
}

// Results are those of all hosts at one time.
type Results struct {
	hosts  *Hosts
	byHost map[combine.Host]combine.Lookup
}

// Results returns the current results. They are the same object until one changes.
func (h *Hosts) Results() *Results {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.results == nil {
		h.results = &Results{h, make(map[combine.Host]combine.Lookup, len(h.byHost))}
		for host, f := range h.byHost {
			h.results.byHost[host] = f.Lookup
		}
	}
	return h.results
}

// Of returns the result for a host, and has the host followed.
func (r *Results) Of(host combine.Host) combine.Lookup {
	current := r.hosts.ask(host)
	if result, isKnown := r.byHost[host]; isKnown {
		return result
	}
	return current
}

func (h *Hosts) ask(host combine.Host) combine.Lookup {
	h.mu.Lock()
	defer h.mu.Unlock()
	servers, exists := h.nameServers[host.Target]
	if !exists {
		return combine.Lookup{}
	}
	f := h.byHost[host]
	if f == nil {
		ctx, stop := context.WithCancel(h.background)
		f = &followed{Lookup: combine.Lookup{Addresses: h.stored[host.Target][host.Name]}, stop: stop}
		h.byHost[host] = f
		if h.IsDirect {
			answer, err := h.Lookup(ctx, servers, host.Name)
			f.note(host.Name, answer, err)
		} else {
			go h.follow(ctx, host, f)
		}
	}
	f.askedAt = time.Now()
	return f.Lookup
}

// follow looks a host up until ctx ends, or it is no longer needed.
func (h *Hosts) follow(ctx context.Context, host combine.Host, f *followed) {
	for {
		h.running <- struct{}{}
		h.mu.Lock()
		servers := h.nameServers[host.Target]
		h.mu.Unlock()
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
		}
		if sleep.For(ctx, interval) != nil {
			return
		}
	}
}

// note stores the result of a lookup, and reports whether that has changed anything. A failure keeps the addresses.
func (f *followed) note(name string, answer Answer, err error) (hasChanged bool) {
	before := f.Lookup
	if err != nil {
		f.IsCurrent, f.Problem = false, fmt.Sprintf("%s cannot be looked up: %v", name, err)
		return f.Problem != before.Problem
	}
	f.answers = f.answers.with(slices.Compact(slices.Sorted(slices.Values(answer.Addresses))))
	f.Lookup = combine.Lookup{Addresses: f.answers.addresses(before.Addresses), Aliases: answer.Aliases, IsCurrent: true}
	return !before.IsCurrent || !slices.Equal(f.Addresses, before.Addresses) || !slices.Equal(f.Aliases, before.Aliases)
}

// sorted returns the followed hosts in a fixed order. The caller must hold mu.
func (h *Hosts) sorted() []combine.Host {
	return slices.SortedFunc(maps.Keys(h.byHost), func(a, b combine.Host) int {
		return cmp.Or(cmp.Compare(a.Target, b.Target), cmp.Compare(a.Name, b.Name))
	})
}

// Stored returns what Resume needs.
func (h *Hosts) Stored() Stored {
	h.mu.Lock()
	defer h.mu.Unlock()
	all, hosts := Stored{}, h.sorted()
	if len(hosts) == 0 && len(h.nameServers) > 0 { // external-dns has not synchronized yet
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

// Problems returns one for each target with a host that cannot be looked up.
func (h *Hosts) Problems() (all []problem.Problem) {
	h.mu.Lock()
	defer h.mu.Unlock()
	last := ""
	for _, host := range h.sorted() {
		if f := h.byHost[host]; f.Problem != "" && host.Target != last && time.Since(f.askedAt) < reportedFor {
			message := "target " + host.Target + " has no current address: " + f.Problem
			all, last = append(all, problem.Problem{Kind: problem.TargetAddressUnknown, Message: message, Cause: f.Problem}), host.Target
		}
	}
	return all
}
