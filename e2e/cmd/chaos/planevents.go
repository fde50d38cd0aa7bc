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

// recordName identifies a DNSRecord.
type recordName struct{ zone, name string }

// withEvents adds events to a round. settled contains the DNSRecords that were published before it.
func (p *planner) withEvents(steps []step, settled []recordName) []step {
	e := &planner{rng: p.events}
	touched := map[string]bool{}
	for _, s := range steps {
		zoneAndName := s.args[:min(2, len(s.args))] // some steps have fewer arguments
		touched[strings.Join(zoneAndName, " ")] = true
	}

	sequences := [][]step{steps}
	for range e.between(0, 2) {
		if len(settled) == 0 {
			break
		}
		// Skip records that this round changes, because the change may or may not be published before the mistake.
		r := pick(e.rng, settled)
		zone, name := r.zone, r.name
		if !touched[zone+" "+name] && !touched[zone] {
			kinds := slices.Sorted(maps.Keys(mistakes(zone, name)))
			kind := pick(e.rng, kinds)
			sequences = append(sequences, []step{e.step(time.Second, "mistake", zone, name, kind)})
		}
	}

	z := pick(e.rng, p.zones)
	if oneIn(e.rng, 2) && !touched[z.name] {
		field := pick(e.rng, []string{"selector", "policy"})
		sequences = append(sequences, []step{e.step(3*time.Second, "typo", z.name, field), e.step(time.Second, "untypo", z.name)})
	}

	steps = e.merge(sequences)
	if oneIn(e.rng, 4) {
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
	if oneIn(p.events, 3) && canMove {
		var steps []step
		steps, p.pending = p.move(z)
		return steps
	}

	var settled []recordName
	for _, z := range p.zones {
		for _, name := range z.records {
			settled = append(settled, recordName{zone: z.name, name: name})
		}
	}
	return p.withEvents(p.round(), settled)
}

func pick[T any](rng *rand.Rand, all []T) T { return all[rng.IntN(len(all))] }
