package main

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Events affect objects, not servers: typing errors, moves, and a cluster that is restored from a backup. They have their own random
// numbers, so the other operations of a seed do not depend on them.

// withEvents adds events to a round. settled contains the DNSRecords that were published before it, as zone and name.
func (p *planner) withEvents(steps []step, settled [][2]string) []step {
	e := &planner{rng: p.events}
	named := map[string]bool{}
	for _, s := range steps {
		named[strings.Join(s.args[:min(2, len(s.args))], " ")] = true
	}

	sequences := [][]step{steps}
	for range e.rng.IntN(3) {
		if len(settled) == 0 {
			break
		}
		// Skip records that this round changes, because the change may or may not be published before the mistake.
		r := settled[e.rng.IntN(len(settled))]
		zone, name := r[0], r[1]
		if !named[zone+" "+name] && !named[zone] {
			kinds := slices.Sorted(maps.Keys(mistakes(zone, name)))
			kind := pick(e.rng, kinds)
			sequences = append(sequences, []step{e.step(time.Second, "mistake", zone, name, kind)})
		}
	}

	z := pick(e.rng, p.zones)
	if e.rng.IntN(2) == 0 && !named[z.name] {
		field := pick(e.rng, []string{"selector", "policy"})
		sequences = append(sequences, []step{e.step(3*time.Second, "typo", z.name, field), e.step(time.Second, "untypo", z.name)})
	}

	steps = e.merge(sequences)
	if e.rng.IntN(4) == 0 {
		steps = slices.Insert(steps, 0, e.step(time.Second, "rebuild"))
	}
	return steps
}

// move returns two rounds. In the first, a zone moves to the other group while programs and servers fail. In the second, all servers are
// backed up, because an older backup would bring the zone back.
func (p *planner) move(z *planned) (moving, after []step) {
	e := &planner{rng: p.events}
	var servers []string
	to := z.group
	for _, g := range groups() {
		servers = append(servers, g.primaries...)
		if g.name != z.group {
			to = g.name
		}
	}
	z.group = to

	s := pick(e.rng, servers)
	outage := pick(e.rng, [][2]string{{"kill", "start"}, {"cut", "open"}})
	beginOutage, endOutage := outage[0], outage[1]
	moving = e.merge([][]step{
		{e.step(time.Second, "move", z.name, to)},
		e.kills("controller"),
		{e.step(5*time.Second, beginOutage, s), e.step(time.Second, endOutage, s)},
	})

	for _, s := range servers {
		after = append(after, e.step(time.Second, "backup", s))
	}
	return moving, after
}

// next returns the steps of the next round, with events.
func (p *planner) next() []step {
	if steps := p.pending; steps != nil {
		p.pending = nil
		return steps
	}

	// The webhook's zones cannot move, because its servers are fixed. A move also cannot finish while the new primary refuses an RRset.
	z := pick(p.events, p.zones)
	canMove := !z.web && z.crowded == ""
	if p.events.IntN(3) == 0 && canMove {
		var steps []step
		steps, p.pending = p.move(z)
		return steps
	}

	var settled [][2]string
	for _, z := range p.zones {
		for _, name := range z.records {
			settled = append(settled, [2]string{z.name, name})
		}
	}
	return p.withEvents(p.round(), settled)
}

func pick[T any](rng *rand.Rand, all []T) T { return all[rng.IntN(len(all))] }
