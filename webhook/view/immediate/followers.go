package immediate

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy"
)

// Input is what the rules had in a synchronization, apart from the zones.
type Input struct {
	Rules     *policy.Policy
	Facts     policy.Facts
	Endpoints func(hosts []string) []*endpoint.Endpoint // returns what external-dns has reported for some hosts
}

// only returns an Input that needs no memory for other names.
func (in Input) only(names []Name) *Input {
	endpoints := in.Endpoints(hostsOf(names))
	in.Endpoints = func([]string) []*endpoint.Endpoint { return endpoints }
	return &in
}

func hostsOf(names []Name) []string {
	hosts := make([]string, len(names))
	for i, n := range names {
		hosts[i] = n.Host
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// Followers are the names to which the rules have given the addresses of a target that can change. They are immutable. nil has none.
type Followers struct{ groups []group }

// group has names that follow one target, and the input from which the rules have last decided that.
type group struct {
	*Input
	target    string
	names     []Name
	isPlain   bool // see policy.Decision
	isCompact bool // the Input only has these names, and returns all of them at once
	isAhead   bool // the Shortcut has decided them, and no synchronization yet
}

// After returns the Followers after a synchronization. Two kinds of names continue as they were last decided, so that a dead address is
// still replaced: those that are held for lack of information, and those in zones that cannot be read. isUnread may be nil.
func (f *Followers) After(in *Input, decisions []policy.Decision, isUnread func(Name) bool) *Followers {
	type kind struct {
		target  string
		isPlain bool
	}
	byKind, held := map[kind][]Name{}, map[Name]bool{}
	for i := range decisions {
		switch d := &decisions[i]; {
		case d.Follows != "":
			byKind[kind{d.Follows, d.IsPlain}] = append(byKind[kind{d.Follows, d.IsPlain}], Name{d.View, d.Host})
		case d.Action == policy.Hold && d.Detail != nil && d.Detail.Reason != "" && !d.Detail.Paused: // an operator may have chosen its address
			held[Name{d.View, d.Host}] = true
		}
	}
	next := &Followers{}
	if len(held) > 0 || isUnread != nil {
		next = f.Where(func(n Name) bool { return held[n] || isUnread != nil && isUnread(n) })
		for i, g := range next.groups {
			if !g.isCompact {
				next.groups[i].Input, next.groups[i].isCompact = g.only(g.names), true
			}
		}
	}
	for k, names := range byKind {
		next.groups = append(next.groups, group{Input: in, target: k.target, isPlain: k.isPlain, names: names})
	}
	return next
}

// Where returns the Followers that match.
func (f *Followers) Where(matches func(Name) bool) *Followers {
	some := &Followers{}
	for _, g := range f.all() {
		all := g.names
		g.names = nil
		for _, n := range all {
			if matches(n) {
				g.names = append(g.names, n)
			}
		}
		if len(g.names) > 0 {
			some.groups = append(some.groups, g)
		}
	}
	return some
}

// IsEmpty reports whether there is no name.
func (f *Followers) IsEmpty() bool { return len(f.all()) == 0 }

func (f *Followers) all() []group {
	if f == nil {
		return nil
	}
	return f.groups
}
