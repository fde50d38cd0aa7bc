package tree

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/health"
)

// tentativeTime is how long a choice without a former one waits for members of which nothing is known.
const tentativeTime = 10 * time.Minute

// WhyNoAddress is the Value.Why of a source that is known to have no address.
const WhyNoAddress = "it has no address"

// Node is the state of a target at one time. This file decides it. Afterwards it is immutable, and answers the queries of query.go.
type Node struct {
	*definition
	members, chosen []*Node
	memory          remembered

	lookups Lookups
	reading Reading // of a source
	usable  Value   // the reading, with the last addresses of each family that is down or unknown
	results map[string]health.Result

	value     Value    // as a member, without an object's addresses
	unchecked []string // the addresses that the check tests
	current   []string // see Current

	state        health.State
	why          string    // it is down or unknown
	returnsAt    time.Time // while it is recovering
	isUnproven   bool      // it only counts as working because its check has never passed, and so may be wrong
	isTentative  bool
	awaitsMember bool // like isTentative, but for any member, also one that is not in use
}

// decide sets the state, after that of the members.
func (n *Node) decide(in *Input) {
	n.choose(in.Now)
	n.inheritHealth()
	if n.IsRead && in.Read != nil {
		n.read(in.Read(n.name))
	} else if n.IsRead {
		n.read(Reading{Value: Unknown("")})
	}
	if o, hasState := n.kind.(observer); hasState {
		o.observe(n)
	}
	all, alone := n.kind.derive(n, query{isMember: true}), n.kind.derive(n, query{})
	n.unchecked, n.current = slices.Concat(all.Families[IPv4].Addresses, all.Families[IPv6].Addresses), alone.All()

	last := cmp.Or(n.memory.Health, &health.Tracker{}).State(in.Now, time.Time{}, 0)
	switch {
	case !n.hasCheck || len(n.unchecked) == 0:
	case in.Checks != nil:
		n.check(&all, in.Checks(n.name), last == health.Down || last == health.Recovering)
	case n.works() && last == health.Down:
		n.state, n.why = health.Down, "it has failed its last health check"
	}
	n.value = n.passing(all, query{})
	n.delayReturn(in.Now, in.Released[n.name])
}

// choose sets the members in use. A member that is only unknown is neither added nor removed.
func (n *Node) choose(now time.Time) {
	n.chosen = n.members
	if c, isChoice := n.kind.(chooser); isChoice {
		former := n.membersWhere(func(m *Node) bool { return slices.Contains(n.memory.Chosen, m.name) })
		before := n.memory
		isOpen := len(former) == 0 || before.IsProvisional // no name needs to be protected from an unproven member
		usable := n.membersWhere(func(m *Node) bool {
			if m.isUnproven {
				return isOpen || slices.Contains(former, m) && !slices.Contains(before.Stopgaps, m.name)
			}
			return m.state == health.Up || m.state != health.Down && slices.Contains(former, m)
		})
		n.chosen, n.memory.Chosen, n.memory.Stopgaps = c.choose(n, usable, former), nil, nil
		for _, m := range n.chosen {
			if n.memory.Chosen = append(n.memory.Chosen, m.name); m.isUnproven && !slices.Contains(usable, m) {
				n.memory.Stopgaps = append(n.memory.Stopgaps, m.name)
			}
		}

		if len(former) == 0 && n.memory.Began.IsZero() {
			n.memory.Began = now
		}
		isAwaited := func(m *Node) bool { return m.memory.Health == nil && now.Sub(n.memory.Began).Abs() < tentativeTime }
		n.isTentative, n.awaitsMember = slices.ContainsFunc(c.preferredTo(n, n.chosen), isAwaited), slices.ContainsFunc(n.members, isAwaited)
		n.memory.IsProvisional = isOpen && n.awaitsMember
		if len(n.chosen) == 0 { // a member that is not known to work is better than no address
			n.chosen = c.choose(n, n.membersWhere(func(m *Node) bool { return m.state != health.Down && !m.value.IsEmpty() }), nil)
		}
	}
	n.isTentative = n.isTentative || slices.ContainsFunc(n.chosen, (*Node).IsTentative)
	n.awaitsMember = n.awaitsMember || slices.ContainsFunc(n.members, func(m *Node) bool { return m.awaitsMember })
}

// inheritHealth gives a target the health of its best member in use.
func (n *Node) inheritHealth() {
	n.state = health.Up
	candidates := n.chosen
	if len(candidates) == 0 {
		candidates = n.members
	}
	if len(candidates) == 0 {
		return
	}
	rank := func(m *Node) int {
		return slices.Index([]health.State{health.Up, health.Recovering, health.Unknown, health.Down}, m.state)
	}
	if best := slices.MinFunc(candidates, func(a, b *Node) int { return cmp.Compare(rank(a), rank(b)) }); !best.works() {
		n.state, n.why = best.state, best.why
	} else {
		n.isUnproven = !slices.ContainsFunc(candidates, (*Node).IsProven)
	}
}

// read sets the addresses and the health of a source.
func (n *Node) read(r Reading) {
	if r.HasUnknown() {
		r.Why = cmp.Or(r.Why, "nothing has been read yet")
	} else if r.IsEmpty() { // that must not delete its names
		r.Value = Unknown(WhyNoAddress)
	}
	last := ValueOf(n.memory.Last)
	n.reading, n.usable, n.why = r, r.Value, r.Why
	if r.IsEmpty() || r.Why != "" && !r.HasUnknown() {
		n.state = health.Unknown
	}
	for i, f := range r.Families {
		if f.IsUnknown || r.Down[i] != "" {
			mayExist := !r.IsEmpty() || last.IsEmpty() || len(last.Families[i].Addresses) > 0 || last.Host != ""
			n.usable.Families[i] = Family{Addresses: last.Families[i].Addresses, IsUnknown: r.Down[i] == "" && mayExist}
		}
	}
	if n.usable.IsEmpty() {
		n.usable.Host = last.Host
	}
	// Most clients need IPv4, whereas an IPv6 prefix is often missing for a moment.
	hasIPv4 := r.Families[IPv4].IsUnknown || len(r.Families[IPv4].Addresses) > 0
	if down := r.Down[IPv4]; down != "" || !hasIPv4 && r.Down[IPv6] != "" {
		n.state, n.why = health.Down, cmp.Or(down, r.Down[IPv6])
	}
	n.usable.PrefixLength = cmp.Or(r.PrefixLength, n.memory.PrefixLength)
	n.memory.Last, n.memory.PrefixLength = n.usable.All(), n.usable.PrefixLength
	if n.usable.IsEmpty() {
		n.usable = Unknown(n.why)
		n.usable.IsPending = r.IsPending
	}
}

// check applies the results of the health check. The target is down if all addresses of a family fail. That needs a check that has passed
// with its present settings, because it may be wrong. For the same reason, a target that was out only returns after a pass.
func (n *Node) check(all *Value, results CheckResults, wasOut bool) {
	if results.Settings != "" {
		if n.memory.Check != "" && n.memory.Check != results.Settings {
			n.memory.HasPassed = [2]bool{}
		}
		n.memory.Check = results.Settings
	}
	n.results = results.ByAddress
	passes := func(address string) bool { return n.results[address].Last == health.Up }
	mayPass := func(address string) bool { return n.results[address].Last != health.Down }
	var failure error
	for i, f := range all.Families {
		n.memory.HasPassed[i] = n.memory.HasPassed[i] || slices.ContainsFunc(f.Addresses, passes)
		if len(f.Addresses) > 0 && n.memory.HasPassed[i] && !slices.ContainsFunc(f.Addresses, mayPass) {
			failure = cmp.Or(failure, n.results[f.Addresses[0]].Err)
		}
	}
	switch {
	case failure != nil && n.state != health.Down:
		n.state, n.why = health.Down, "its health check fails: "+failure.Error()
	case n.state != health.Up:
	case slices.ContainsFunc(n.unchecked, passes):
		n.isUnproven = false
	case n.memory.HasPassed == [2]bool{} && !wasOut:
		n.isUnproven = true
	default:
		n.state, n.why = health.Unknown, "it has not passed its health check"
	}
}

// delayReturn makes a target that has failed wait until it is used again, and longer after each failure.
func (n *Node) delayReturn(now, released time.Time) {
	if n.state == health.Unknown {
		return
	}
	tracker := *cmp.Or(n.memory.Health, &health.Tracker{})
	tracker.Record(n.state == health.Up, now)
	tracker.Release(released)
	n.memory.Health = &tracker
	// A return that is further away than the longest delay was stored while the clock was wrong.
	if at := tracker.InUseAt(0); n.state == health.Up && now.Before(at) && at.Sub(now) <= health.LongestDefaultDelay {
		n.state, n.returnsAt = health.Recovering, at
	}
}

// releaseUnknown makes the members of a target that is down forget their own choice, if that keeps them from using a member that works. It
// reports whether there was such a choice.
func (n *Node) releaseUnknown(memory Memory) (hasReleased bool) {
	for _, m := range n.members {
		if remembered := memory[m.name]; !m.works() && len(remembered.Chosen) > 0 && slices.ContainsFunc(m.members, (*Node).works) {
			remembered.Chosen = nil
			memory[m.name], hasReleased = remembered, true
		}
		hasReleased = m.releaseUnknown(memory) || hasReleased
	}
	return hasReleased
}

func (n *Node) works() bool { return n.state == health.Up || n.state == health.Recovering }

// IsProven reports whether the target is known to work.
func (n *Node) IsProven() bool { return n.works() && !n.isUnproven }

func (n *Node) isChoice() bool {
	_, isChoice := n.kind.(chooser)
	return isChoice
}

func (n *Node) membersWhere(matches func(*Node) bool) []*Node {
	return slices.DeleteFunc(slices.Clone(n.members), func(m *Node) bool { return !matches(m) })
}

// Name returns the name of the target.
func (n *Node) Name() string { return n.name }

// Current returns what the target has now, without an object's addresses, and before its own check. The caller must not modify it.
func (n *Node) Current() []string { return n.current }

// Unchecked returns the addresses that the target's health check must test.
func (n *Node) Unchecked() []string { return n.unchecked }

// IsFixed reports whether only an edit can change what the target gives an object.
func (n *Node) IsFixed() bool { return !n.IsRead && !n.IsCombined() && !n.hasCheck }

// IsAlone reports whether the target neither takes another one, nor is taken by one.
func (n *Node) IsAlone() bool { return !n.isMember && len(n.members) == 0 }

// NeedsOwn reports whether the target or one of its members uses the addresses of the object that requests a name.
func (n *Node) NeedsOwn() bool { return n.usesOwn }

// UsesRecords reports whether the result of a Question depends on the name's records.
func (n *Node) UsesRecords() bool { return n.usesRecords }

// IsGone reports whether the target only has its last addresses, because its object has none, or no member works.
func (n *Node) IsGone() bool { return n.reading.IsGone || n.IsCombined() && n.state == health.Down }

// IsTentative reports whether existing records may have the address of a member of which nothing is known yet.
func (n *Node) IsTentative() bool { return n.isTentative }

// IsDelayed reports whether the target or one of its addresses works again, and may still wait for its return.
func (n *Node) IsDelayed() bool {
	mayWait := func(r health.Result) bool { return r.MayWait }
	return n.isMember && n.state == health.Recovering || slices.ContainsFunc(slices.Collect(maps.Values(n.results)), mayWait)
}

// HasSettingsOf reports whether both have the same settings, apart from their checks. n may be nil.
func (n *Node) HasSettingsOf(o *Node) bool { return n != nil && n.fingerprint == o.fingerprint }

// Equals reports whether both publish the same, and for the same reasons. n may be nil.
func (n *Node) Equals(o *Node) bool {
	return n == o || n.HasSettingsOf(o) && n.state == o.state && n.isTentative == o.isTentative && n.isUnproven == o.isUnproven &&
		n.value.Equals(&o.value) && n.reading.Equals(&o.reading.Value) && n.reading.IsGone == o.reading.IsGone &&
		slices.Equal(n.memory.Chosen, o.memory.Chosen) && slices.EqualFunc(n.members, o.members, (*Node).Equals) &&
		maps.EqualFunc(n.results, o.results, health.Result.Equals) && (!n.usesOwn || !n.LooksUp || n.lookups == o.lookups)
}
