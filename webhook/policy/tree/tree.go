package tree

import (
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/stored"
)

// Reading is what a source has now. A source is a target with addresses of its own.
type Reading struct {
	Value
	Down   [2]string // why a member's addresses of a family must not be used; for a host name, both are set
	IsGone bool      // its object does not exist or has no address, so Value has the last addresses
	Former []string  // addresses that it has had, also before this process began
}

// Origin is the object or the host name whose addresses a target follows.
type Origin struct {
	Target, Name string
	Problem      string // why the addresses are unknown, or may be outdated
	IsPending    bool   // its first reading has not ended
	IsMinor      bool   // its problem, if it has one, may be normal for some minutes, or leaves one family current
}

// Input is what is known now. In the zero value, nothing is.
type Input struct {
	Read     func(target string) Reading
	Lookups  Lookups
	Checks   func(target string) CheckResults // nil: checks count as passed, unless the Memory says otherwise
	Released map[string]time.Time             // when a user has last ended the return delay of a target
	Now      time.Time
}

// Memory is what must be remembered about each target, also across a restart.
type Memory map[string]remembered

type remembered struct {
	Last         []string        `json:"last,omitempty"`         // the last values that could be used
	PrefixLength int             `json:"prefixLength,omitempty"` // of these values
	HadPrefix    bool            `json:"hadPrefix,omitempty"`    // the member of HostPart has had an IPv6 address
	HasPassed    [2]bool         `json:"hasPassed,omitzero"`     // the check has ever passed, by family
	Check        string          `json:"check,omitempty"`        // the CheckResults.Settings with which it has
	Health       *health.Tracker `json:"health,omitempty"`       // nil until the target has worked or failed
	Chosen       []string        `json:"chosen,omitempty"`       // the members in use
	Began        time.Time       `json:"began,omitzero"`         // when the choice began, or got a new member

	IsProvisional bool     `json:"provisional,omitempty"` // it is the first choice, and awaits a member
	Stopgaps      []string `json:"stopgaps,omitempty"`    // the unproven ones of Chosen that are only used for lack of another
}

// Tree is the state of all targets at one time. It is immutable. A nil Tree has no targets.
type Tree struct {
	definitions map[string]*definition
	nodes       map[string]*Node
	former      map[string][]*Node // the earlier states with the same settings, the latest first
	memory      Memory
}

// definition is what follows from the settings of a target and of its members.
type definition struct {
	Traits
	name        string
	kind        kind
	fingerprint string // it omits the check, because that only chooses among the addresses
	hasCheck    bool
	isMember    bool
	usesOwn     bool
	usesRecords bool // see Node.UsesRecords
}

// New returns the Tree of valid targets after its first decision. It continues the Tree of an earlier configuration, if there is one.
func New(targets Targets, in Input, before *Tree) *Tree {
	t := Tree{definitions: map[string]*definition{}}
	for name := range targets {
		t.define(name, targets)
	}
	if before != nil {
		t.nodes, t.former, t.memory = before.nodes, before.former, before.memory
	}
	return t.Next(in)
}

func (t *Tree) define(name string, targets Targets) *definition {
	if d := t.definitions[name]; d != nil {
		return d
	}
	target := targets[name]
	d := &definition{Traits: target.Traits(), name: name, kind: target.kind(), hasCheck: target.Check != nil, usesOwn: targets.UsesOwn(name)}
	target.Check = nil
	d.fingerprint, d.usesRecords = stored.Fingerprint(target), d.hasCheck || d.LooksUp
	for _, name := range d.Members {
		m := t.define(name, targets)
		d.fingerprint, d.usesRecords, m.isMember = stored.Fingerprint(d.fingerprint, m.fingerprint), d.usesRecords || m.usesRecords, true
	}
	t.definitions[name] = d
	return d
}

// maxFormerStates limits Tree.former. A record only has older addresses than the last ones if its change was postponed, or has failed.
const maxFormerStates = 32

// Next returns the state of the same targets after some time.
func (t *Tree) Next(in Input) *Tree {
	next, isStuck := t.decide(in, t.memory)
	if isStuck {
		next, _ = t.decide(in, next.memory)
	}
	for name, n := range next.nodes {
		switch last, former := t.nodes[name], t.former[name]; {
		case !last.HasSettingsOf(n):
		case last.Equals(n):
			next.former[name] = former
		default:
			next.former[name] = append([]*Node{last}, former[:min(len(former), maxFormerStates-1)]...)
		}
	}
	return next
}

// decide is one attempt of Next. isStuck means that another one, with the new memory, can replace a dead address.
func (t *Tree) decide(in Input, before Memory) (next *Tree, isStuck bool) {
	next = &Tree{definitions: t.definitions, nodes: map[string]*Node{}, former: map[string][]*Node{}, memory: Memory{}}
	for name := range t.definitions {
		next.memory[name] = next.add(name, &in, before).memory
	}
	for _, n := range next.nodes {
		isStuck = n.state == health.Down && n.releaseUnknown(next.memory) || isStuck
	}
	return next, isStuck
}

// add returns the node of a target, which it first decides if that is necessary.
func (t *Tree) add(name string, in *Input, before Memory) *Node {
	if n := t.nodes[name]; n != nil {
		return n
	}
	n := &Node{definition: t.definitions[name], lookups: in.Lookups, memory: t.recall(name, before)}
	for _, member := range n.Members {
		n.members = append(n.members, t.add(member, in, before))
		if _, isKnown := before[member]; !isKnown && n.isChoice() { // it may be a former member under another name
			n.memory.Began = in.Now
		}
	}
	n.decide(in)
	t.nodes[name] = n
	return n
}

// recall returns the memory of a target. A new one with the addresses of a removed one was renamed, which must not end its delay.
func (t *Tree) recall(name string, before Memory) remembered {
	if m, isKnown := before[name]; isKnown {
		return m
	}
	for _, former := range slices.Sorted(maps.Keys(before)) {
		if t.definitions[former] == nil && overlap(before[former].Last, t.definitions[name].Values) {
			return before[former]
		}
	}
	return remembered{}
}

// Node returns the state of a target, or nil.
func (t *Tree) Node(target string) *Node {
	if t == nil {
		return nil
	}
	return t.nodes[target]
}

// HasHad reports whether a target has, or has had, all values of a record for objects with these addresses or host name.
func (t *Tree) HasHad(target string, own, values []string) bool {
	hasAll := func(n *Node) bool {
		all := n.candidates(own)
		return !slices.ContainsFunc(values, func(value string) bool { return !slices.Contains(all, value) })
	}
	n := t.Node(target)
	return n != nil && (slices.ContainsFunc(t.former[target], hasAll) || hasAll(n) || len(values) == 1 && overlap(n.reading.Former, values))
}

// Nodes returns all nodes, sorted by name.
func (t *Tree) Nodes() (all []*Node) {
	if t != nil {
		for _, name := range slices.Sorted(maps.Keys(t.nodes)) {
			all = append(all, t.nodes[name])
		}
	}
	return all
}

// Memory returns what With needs after a restart. A target that only stands alone has nothing to remember.
func (t *Tree) Memory() Memory {
	m := maps.Clone(t.memory)
	maps.DeleteFunc(m, func(name string, _ remembered) bool {
		n := t.nodes[name]
		return n == nil || n.IsAlone() && !n.hasCheck
	})
	return m
}

// With returns a Tree whose next decision has another memory.
func (t *Tree) With(m Memory) *Tree { return &Tree{t.definitions, t.nodes, t.former, m} }
