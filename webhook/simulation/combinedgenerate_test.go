package simulation

import (
	"math/rand/v2"
	"slices"
	"time"
)

// generateCombined returns the history of a seed.
func generateCombined(seed uint64) *combinedHistory {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	for {
		if h := g.combinedHistory(); h.valid() { // a check of one address is refused outside of first and all
			return h
		}
	}
}

func (g *generator) combinedHistory() *combinedHistory {
	h := &combinedHistory{Labelled: g.chance(60), TwoReplicas: g.chance(10)}
	h.Target = g.combination(pick(g, firstMember, firstMember, firstMember, allMember, allMember, resolveMember, hostPartMember), place{
		depth: pick(g, 0, 1, 1, 2), allowsHostName: true,
	})
	h.Shared = g.chance(15) && !h.Target.mayBeHostName()
	h.Objects = some(g, pick(g, 1, 2, 3), mappedAddress, unmappedAddress, bothFamilies, bothFamilies, ownHostName)
	for range pick(g, 2, 3, 4, 6, 8) {
		h.Steps = append(h.Steps, g.combinedStep(h.Target))
	}
	return h
}

// place describes which members make sense at a position in a target.
type place struct {
	depth          int  // how many levels of combinations may follow
	allowsHostName bool // the member is not one of several whose addresses are joined
	isResolved     bool
	needsPrefix    bool
}

// combination returns a member that has members.
func (g *generator) combination(kind memberKind, at place) member {
	g.count++
	m := member{Kind: kind, Number: g.count}
	count := 1
	switch kind {
	case resolveMember:
		at.allowsHostName, at.isResolved = true, true
	case hostPartMember:
		at.needsPrefix = true
		m.Length, m.IsFixed = pick(g, 0, 0, 48, 56, 64), g.chance(40)
	default:
		count = pick(g, 2, 2, 3)
		at.allowsHostName = at.allowsHostName && kind == firstMember
	}
	for range count {
		m.Members = append(m.Members, g.member(at))
	}
	return m
}

func (g *generator) member(at place) member {
	combinations := []memberKind{firstMember, allMember, resolveMember, hostPartMember}
	others := []memberKind{staticMember, checkedMember, checkedMember, serviceMember, lineMember, dualLineMember, natMember, ownMember}
	switch {
	case at.needsPrefix:
		combinations, others = []memberKind{firstMember, allMember}, []memberKind{dualLineMember}
	case at.allowsHostName && at.isResolved:
		others = append(others, slices.Repeat([]memberKind{balancerMember}, len(others))...)
	case at.allowsHostName:
		others = append(others, balancerMember)
	}
	if at.depth > 0 && g.chance(45) {
		at.depth--
		return g.combination(pick(g, combinations...), at)
	}
	g.count++
	return member{Kind: pick(g, others...), Number: g.count}
}

func (g *generator) combinedStep(target member) combinedStep {
	s := combinedStep{Wait: pick(g, 0, time.Second, 10*time.Second, timeToFollow, timeToFollow, timeToFollow, 6*time.Minute)}
	var changes []sourceChange
	for _, m := range target.flattened() {
		changes = append(changes, m.changes()...)
	}
	switch n := g.IntN(100); {
	case n < 15 || len(changes) == 0:
		s.Restart = true
	case n < 20:
		s.Reload = true
	default:
		s.Change = new(pick(g, changes...))
		for range pick(g, 0, 0, 0, 1, 2) {
			other := pick(g, changes...)
			if !slices.ContainsFunc(append(s.Others, *s.Change), func(c sourceChange) bool { return c.Number == other.Number }) {
				s.Others = append(s.Others, other)
			}
		}
		s.Outage = maybe(g, 10, serverDown, apiDown)
	}
	return s
}

// changes returns what can happen to the source of a member. Repeating a change makes it more likely.
func (m member) changes() []sourceChange {
	to := func(c sourceCondition) sourceChange { return sourceChange{Number: m.Number, Condition: c} }
	moved := func(c sourceCondition) sourceChange { return sourceChange{Number: m.Number, Condition: c, Moves: true} }
	line := []sourceChange{to(works), moved(works), to(isDown), to(isDown), to(behindCGNAT), to(isUnknown)}
	return map[memberKind][]sourceChange{
		checkedMember:  {to(works), to(works), to(isDown), to(isDown), to(isDown), to(isMistyped), to(isMistyped)},
		serviceMember:  {to(works), moved(works), to(isDown), to(isDeleted)},
		balancerMember: {to(works), moved(works), to(isDown), to(isDeleted), to(isUnknown)},
		lineMember:     line,
		dualLineMember: append(slices.Clip(line), moved(lacksPrefix)),
		ownMember:      {{Number: ownHostSource, Condition: works, Moves: true}, {Number: ownHostSource, Condition: isUnknown}},
	}[m.Kind]
}
