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

// eventPlanner returns a planner that draws from the random numbers for events.
func (p *planner) eventPlanner() *planner { return &planner{rng: p.events} }

// next returns the steps of the next round, with events.
func (p *planner) next() []step {
	if steps := p.pending; steps != nil {
		p.pending = nil
		return steps
	}

	// The webhook's zones cannot move, because its servers are fixed. A move also cannot finish while the new primary refuses an RRset.
	z := pick(p.events, p.zones)
	hasTooManyValues := z.crowded != ""
	canMove := !z.web && !hasTooManyValues
	if oneIn(p.events, 3) && canMove {
		steps := p.moveRound(z)
		p.pending = p.backupRound() // an older backup would bring the zone back to its former servers
		return steps
	}

	published := p.plannedRecords() // before p.round adds those of this round
	return p.withEvents(p.round(), published)
}

// recordName identifies a DNSRecord.
type recordName struct{ zone, name string }

// plannedRecords returns the DNSRecords that exist after all steps that are planned so far.
func (p *planner) plannedRecords() []recordName {
	var records []recordName
	for _, z := range p.zones {
		for _, name := range z.records {
			records = append(records, recordName{zone: z.name, name: name})
		}
	}
	return records
}

// withEvents adds events to a round. published contains the DNSRecords that were published before it.
func (p *planner) withEvents(steps []step, published []recordName) []step {
	events := p.eventPlanner()
	changed := subjectsOf(steps)
	sequences := [][]step{steps}
	sequences = append(sequences, events.recordMistakes(published, changed)...)

	zone := pick(events.rng, p.zones).name
	if oneIn(events.rng, 2) && !changed[zone] {
		field := pick(events.rng, []string{"selector", "policy"})
		sequences = append(sequences, []step{events.step(3*time.Second, "typo", zone, field), events.step(time.Second, "untypo", zone)})
	}

	steps = events.merge(sequences)
	if oneIn(events.rng, 4) {
		steps = slices.Insert(steps, 0, events.step(time.Second, "rebuild"))
	}
	return steps
}

// subjectsOf returns what the steps change, which is in their first two arguments: "<zone> <name>" for a record, or only "<zone>" for a
// zone that is created or deleted.
func subjectsOf(steps []step) map[string]bool {
	subjects := map[string]bool{}
	for _, s := range steps {
		subject := s.args[:min(2, len(s.args))]
		subjects[strings.Join(subject, " ")] = true
	}
	return subjects
}

// recordMistakes returns up to two sequences, each with one step that makes a published DNSRecord invalid.
func (p *planner) recordMistakes(published []recordName, changed map[string]bool) [][]step {
	count := p.between(0, 2)
	if len(published) == 0 {
		return nil
	}
	var sequences [][]step
	for range count {
		r := pick(p.rng, published)
		if changed[r.zone+" "+r.name] || changed[r.zone] {
			continue // this round's change may or may not be published before the mistake
		}
		kinds := slices.Sorted(maps.Keys(mistakes(r.zone, r.name)))
		kind := pick(p.rng, kinds)
		sequences = append(sequences, []step{p.step(time.Second, "mistake", r.zone, r.name, kind)})
	}
	return sequences
}

// moveRound assigns a zone to the other group. It returns a round in which the zone moves there while the controller and a server fail.
func (p *planner) moveRound(z *planned) []step {
	z.group = otherGroup(z.group)

	events := p.eventPlanner()
	server := pick(events.rng, allPrimaries())
	outage := pick(events.rng, []struct{ begin, end string }{{"kill", "start"}, {"cut", "open"}})
	return events.merge([][]step{
		{events.step(time.Second, "move", z.name, z.group)},
		events.kills("controller"),
		{events.step(5*time.Second, outage.begin, server), events.step(time.Second, outage.end, server)},
	})
}

// backupRound returns a round in which all primaries are backed up.
func (p *planner) backupRound() []step {
	events := p.eventPlanner()
	var steps []step
	for _, server := range allPrimaries() {
		steps = append(steps, events.step(time.Second, "backup", server))
	}
	return steps
}

// otherGroup returns the name of the other of the two groups.
func otherGroup(name string) string {
	others := slices.DeleteFunc(groups(), func(g group) bool { return g.name == name })
	return others[0].name
}

func allPrimaries() []string {
	var primaries []string
	for _, g := range groups() {
		primaries = append(primaries, g.primaries...)
	}
	return primaries
}

func pick[T any](rng *rand.Rand, all []T) T { return all[rng.IntN(len(all))] }
