// Package combine decides the addresses of targets that take other targets: first, all, resolve and hostPart. It does no I/O: callers pass
// what the other targets, the health checks and DNS say now, and what they have remembered from the last call.
package combine

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/nat"
)

// Kind is how a target gets its addresses.
type Kind int8

// The kinds.
const (
	Plain    Kind = iota // from Input.Read
	NAT                  // by translating those of an object
	First                // from the first member that works
	All                  // from each member that works
	Resolve              // by looking up the host name of its member, or without one, of an object
	HostPart             // from the IPv6 prefix of its member
)

// Target is the definition of a target. Its members must exist, and must not lead back to it.
type Target struct {
	Kind     Kind
	Members  []string
	Table    *nat.Table // of NAT
	HostPart netip.Addr // of HostPart; invalid: that of an object's address
	Length   int        // of the prefix of HostPart; 0: that of the member
	HasCheck bool
}

// Targets are the definitions by name.
type Targets map[string]Target

// UsesOwn reports whether the addresses of a target depend on those of the object that requests a name.
func (t Targets) UsesOwn(name string) bool {
	target := t[name]
	return target.Kind == NAT || target.Kind == Resolve && len(target.Members) == 0 || target.Kind == HostPart && !target.HostPart.IsValid() ||
		slices.ContainsFunc(target.Members, t.UsesOwn)
}

// Reading is what a Plain target has now.
type Reading struct {
	Value
	Down [2]string // why the addresses of a family must not be used; for a host name, both are set
}

// Host is a host name that a target resolves.
type Host struct{ Target, Name string }

// Lookup is what DNS says about a Host.
type Lookup struct {
	Addresses []string // the last ones that were found
	Aliases   []string // the names by which they were found
	Problem   string   // why the last lookup has failed
	IsCurrent bool     // the last lookup has succeeded; without it and a Problem, none has ended yet
}

// Checks are the results of health checks.
type Checks interface {
	// Health returns whether an address belongs into an answer beside the others of its target.
	Health(target, address string, ttl time.Duration) (health.State, error)
	// Responds returns Up if an address has passed its last check, Down if it has failed enough of them, and otherwise Unknown.
	Responds(target, address string) (health.State, error)
	// Settings returns a text that changes with what the check of a target tests, or "" if it does not run.
	Settings(target string) string
}

// Input is what is known now.
type Input struct {
	Read   func(target string) Reading
	LookUp func(Host) Lookup
	Checks Checks // nil: checks count as passed, unless the Memory says otherwise
	Now    time.Time
}

// Memory is what must be remembered about each target, also across a restart.
type Memory map[string]remembered

type remembered struct {
	Last         []string        `json:"last,omitempty"`         // the last values that could be used
	PrefixLength int             `json:"prefixLength,omitempty"` // of these values
	HadPrefix    bool            `json:"hadPrefix,omitempty"`    // the member of HostPart has had an IPv6 address
	Passing      []string        `json:"passing,omitempty"`      // the addresses that the check has let through
	HasPassed    [2]bool         `json:"hasPassed,omitzero"`     // the check has ever passed, by family
	Check        string          `json:"check,omitempty"`        // the Checks.Settings with which it has
	Health       *health.Tracker `json:"health,omitempty"`       // nil until the target has worked or failed
	Chosen       []string        `json:"chosen,omitempty"`       // the members in use
	Began        time.Time       `json:"began,omitzero"`         // when the choice began, or got a new member
}

// Node is the state of a target at one time. It is immutable.
type Node struct {
	name    string
	target  Target
	usesOwn bool
	lookUp  func(Host) Lookup

	members, chosen []*Node
	value           Value    // without an object's addresses
	unchecked       []string // the addresses before the check has removed any
	state           health.State
	why             string    // it is down or unknown
	returnsAt       time.Time // while it is recovering
	hasLostPrefix   bool
	isTentative     bool
	awaitsMember    bool // like isTentative, but for any member, also one that is not in use
	memory          remembered
}

// Decide returns the state of all targets, and the memory for the next call.
func (t Targets) Decide(in Input, before Memory) (map[string]*Node, Memory) {
	nodes, next, isStuck := t.decide(in, before)
	if isStuck {
		nodes, next, _ = t.decide(in, next)
	}
	return nodes, next
}

// decide is one attempt of Decide. isStuck means that another one, with the returned memory, can replace a dead address.
func (t Targets) decide(in Input, before Memory) (_ map[string]*Node, next Memory, isStuck bool) {
	d := decision{targets: t, in: in, before: before, nodes: map[string]*Node{}}
	next = Memory{}
	for name := range t {
		next[name] = d.node(name).memory
	}
	for _, n := range d.nodes {
		isStuck = n.IsDown() && n.releaseUnknown(next) || isStuck
	}
	return d.nodes, next, isStuck
}

type decision struct {
	targets Targets
	in      Input
	before  Memory
	nodes   map[string]*Node
}

func (d *decision) node(name string) *Node {
	if n := d.nodes[name]; n != nil {
		return n
	}
	n := &Node{name: name, target: d.targets[name], usesOwn: d.targets.UsesOwn(name), lookUp: d.in.LookUp, memory: d.before[name]}
	for _, member := range n.target.Members {
		n.members = append(n.members, d.node(member))
		if _, isKnown := d.before[member]; !isKnown && n.isChoice() { // it may be a former member under another name
			n.memory.Began = d.in.Now
		}
	}
	if n.target.Kind == Plain {
		n.read(d.in.Read(name))
	} else {
		n.choose(d.in.Now)
		n.notePrefix()
		n.value = n.derive(query{})
		n.inheritHealth()
	}
	n.unchecked = slices.Concat(n.value.Families[IPv4].Addresses, n.value.Families[IPv6].Addresses)
	switch {
	case !n.target.HasCheck || len(n.unchecked) == 0:
	case d.in.Checks != nil:
		n.check(d.in.Checks)
	case n.works() && n.memory.Health != nil && n.memory.Health.State(d.in.Now, time.Time{}, 0) == health.Down:
		n.state, n.why = health.Down, "it has failed its last health check"
	}
	n.delayReturn(d.in.Now)
	d.nodes[name] = n
	return n
}

// read sets the value and the health of a Plain target. A family that is down or unknown has its last addresses.
func (n *Node) read(r Reading) {
	last := ValueOf(n.memory.Last)
	n.value, n.state, n.why = r.Value, health.Up, r.Why
	if r.isEmpty() || r.Why != "" && !r.HasUnknown() {
		n.state = health.Unknown
	}
	for i, f := range r.Families {
		if f.IsUnknown || r.Down[i] != "" {
			mayExist := !r.isEmpty() || last.isEmpty() || len(last.Families[i].Addresses) > 0 || last.Host != ""
			n.value.Families[i] = Family{Addresses: last.Families[i].Addresses, IsUnknown: r.Down[i] == "" && mayExist}
		}
	}
	if n.value.isEmpty() {
		n.value.Host = last.Host
	}
	// Most clients need IPv4, whereas an IPv6 prefix is often missing for a moment.
	hasIPv4 := r.Families[IPv4].IsUnknown || len(r.Families[IPv4].Addresses) > 0
	if down := r.Down[IPv4]; down != "" || !hasIPv4 && r.Down[IPv6] != "" {
		n.state, n.why = health.Down, cmp.Or(down, r.Down[IPv6])
	}
	n.value.PrefixLength = cmp.Or(r.PrefixLength, n.memory.PrefixLength)
	n.memory.Last, n.memory.PrefixLength = n.value.All(), n.value.PrefixLength
	if n.value.isEmpty() {
		n.value = Unknown(n.why)
		n.value.IsPending = r.IsPending
	}
}

func (n *Node) isChoice() bool { return n.target.Kind == First || n.target.Kind == All }

// notePrefix finds out whether the member of HostPart lacks an IPv6 prefix that it has had. A combined member may lack one on purpose.
func (n *Node) notePrefix() {
	if n.target.Kind != HostPart || len(n.members) == 0 || n.members[0].target.Kind != Plain {
		return
	}
	hasPrefix := len(n.members[0].value.Families[IPv6].Addresses) > 0
	n.hasLostPrefix, n.memory.HadPrefix = n.memory.HadPrefix && !hasPrefix, n.memory.HadPrefix || hasPrefix
}

// inheritHealth gives a target the health of its best member in use.
func (n *Node) inheritHealth() {
	n.state = health.Up
	if len(n.members) == 0 {
		return
	}
	candidates := n.chosen
	if len(candidates) == 0 {
		candidates = n.members
	}
	best := slices.MinFunc(candidates, func(a, b *Node) int { return cmp.Compare(a.rank(), b.rank()) })
	if !best.works() {
		n.state, n.why = best.state, best.why
		return
	}
	if host := best.value.Host; n.target.Kind == Resolve && host != "" {
		if lookup := n.lookUp(Host{n.name, host}); !lookup.IsCurrent {
			n.state, n.why = health.Unknown, lookup.Problem
		}
	}
}

func (n *Node) rank() int {
	return slices.Index([]health.State{health.Up, health.Recovering, health.Unknown, health.Down}, n.state)
}

func (n *Node) works() bool { return n.state == health.Up || n.state == health.Recovering }

// check removes the addresses that fail their check beside others. If all of a family fail, the target is down. That needs a check that
// has passed before, because it may be wrong.
func (n *Node) check(checks Checks) {
	if settings := checks.Settings(n.name); settings != "" {
		if n.memory.Check != "" && n.memory.Check != settings {
			n.memory.HasPassed = [2]bool{}
		}
		n.memory.Check = settings
	}
	state, why := health.Unknown, "it has not passed its health check"
	passedBefore := ValueOf(n.memory.Passing)
	for i := range n.value.Families {
		f := &n.value.Families[i]
		allFail, failure := len(f.Addresses) > 0, error(nil)
		for _, address := range f.Addresses {
			result, err := checks.Responds(n.name, address)
			allFail, failure = allFail && result == health.Down, cmp.Or(failure, err)
			if result == health.Up {
				n.memory.HasPassed[i] = true
				state = cmp.Or(state, health.Up)
			}
		}
		if allFail && n.memory.HasPassed[i] {
			state, why = health.Down, "its health check fails: "+failure.Error()
		}
		f.Addresses = health.Choose(f.Addresses, passedBefore.Families[i].Addresses, func(address string) health.State {
			result, _ := checks.Health(n.name, address, 0)
			return result
		})
	}
	n.memory.Passing = n.value.All()
	if state == health.Down && n.state != health.Down || state == health.Unknown && n.state == health.Up {
		n.state, n.why = state, why
	}
}

// delayReturn makes a target that has failed wait until it is used again, and longer after each failure.
func (n *Node) delayReturn(now time.Time) {
	if n.state == health.Unknown {
		return
	}
	var tracker health.Tracker
	if n.memory.Health != nil {
		tracker = *n.memory.Health
	}
	tracker.Record(n.state == health.Up, now)
	n.memory.Health = &tracker
	// A return that is further away than the longest delay was stored while the clock was wrong.
	if at := tracker.InUseAt(0); n.state == health.Up && now.Before(at) && at.Sub(now) <= health.LongestDefaultDelay {
		n.state, n.returnsAt = health.Recovering, at
	}
}

// For returns what the target publishes for an object with these addresses or host name. The caller must not modify the result.
func (n *Node) For(own []string) Value { return n.InView(own, nil) }

// InView is like For, but passes over the members of which a view allows no address. The result can still have such addresses.
func (n *Node) InView(own []string, allows Filter) Value {
	v, from := n.narrowest(query{own: own, allows: allows})
	if from == everyMember {
		v = Unknown("no member works that has an address for this name")
		v.IsPending = n.awaitsMember
	}
	return v
}

// Unchecked returns the addresses that the target's health check must test.
func (n *Node) Unchecked() []string { return n.unchecked }

// IsDown reports whether no member works, so that the target only has its last addresses.
func (n *Node) IsDown() bool { return n.state == health.Down }

// IsTentative reports whether existing records may have the address of a member of which nothing is known yet.
func (n *Node) IsTentative() bool { return n.isTentative }

// Equals reports whether both publish the same for the same lookups, and for the same reasons.
func (n *Node) Equals(o *Node) bool {
	return n.state == o.state && n.isTentative == o.isTentative && n.value.equals(&o.value) && slices.Equal(n.unchecked, o.unchecked) &&
		slices.Equal(n.memory.Chosen, o.memory.Chosen)
}
