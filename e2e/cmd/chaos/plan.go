package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// step is one operation and how long to wait after it. It is printed as "write web.pair.example o3 17 +120ms".
type step struct {
	operation string
	args      []string
	pause     time.Duration
}

// String returns the format that parseStep reads.
func (s step) String() string {
	return strings.Join(append([]string{s.operation}, s.args...), " ") + " +" + s.pause.String()
}

// describe explains an operation to the reader of the output.
func describe(operation string) string {
	return map[string]string{
		"zone":      "create a DNSZone",
		"unzone":    "delete a DNSZone",
		"settings":  "apply a DNSZone with another SOA refresh",
		"move":      "move a zone to another group of servers",
		"typo":      "misspell a field of a DNSZone",
		"untypo":    "correct the DNSZone",
		"record":    "create or change a DNSRecord",
		"unrecord":  "delete a DNSRecord",
		"mistake":   "make a DNSRecord invalid",
		"crowd":     "request more values than BIND accepts",
		"uncrowd":   "request fewer values again",
		"ingress":   "create or change an Ingress",
		"uningress": "delete an Ingress",
		"rebuild":   "recreate all objects of the zonecontroller",
		"write":     "write an unmanaged record",
		"erase":     "delete an unmanaged record",
		"meddle":    "change a managed record directly in DNS",
		"kill":      "kill the process",
		"start":     "start the process",
		"crawl":     "start the server slowly",
		"backup":    "back up the server's files",
		"restore":   "restart the server from its backup",
		"catchup":   "send updates until the server has its former serials",
		"empty":     "restart the server without its data",
		"fill":      "fill the server's disk",
		"free":      "free the server's disk",
		"slow":      "delay the server's control channel, in milliseconds",
		"cut":       "disconnect our programs from the server",
		"open":      "end the delay or disconnection",
	}[operation]
}

func parseStep(line string) (step, error) {
	line, _, _ = strings.Cut(line, "#") // the output has a description after each step
	words := strings.Fields(line)
	var pause time.Duration
	if last := len(words) - 1; last > 0 && strings.HasPrefix(words[last], "+") {
		var err error
		if pause, err = time.ParseDuration(words[last][1:]); err != nil {
			return step{}, fmt.Errorf("%q: %w", line, err)
		}
		words = words[:last]
	}
	if len(words) == 0 {
		return step{}, fmt.Errorf("%q: no operation", line)
	}
	return step{operation: words[0], args: append([]string(nil), words[1:]...), pause: pause}, nil
}

// planner generates operations. They depend only on the seed, never on the results of earlier operations.
type planner struct {
	rng        *rand.Rand
	zones      []*planned
	lastNumber int
	events     *rand.Rand // separate random numbers for typing errors, moves and rebuilds
	pending    []step     // the next round, if it is planned already
}

// planned is a zone as it will be when everything planned so far is done.
type planned struct {
	name, group string
	web         bool // external-dns publishes there
	permanent   bool
	records     []string
	ingresses   []string
	others      []string // names of unmanaged records
	crowded     string   // the name with more values than BIND accepts, if any
}

func newPlanner(seed uint64) *planner {
	p := &planner{rng: rand.New(rand.NewPCG(seed, 0)), events: rand.New(rand.NewPCG(seed, 1))}
	for _, group := range groups() {
		for _, zone := range group.zones {
			p.zones = append(p.zones, &planned{name: zone, group: group.name, web: strings.HasPrefix(zone, "web."), permanent: true})
		}
	}
	return p
}

// round returns routine changes mixed with one or two server faults. All processes run when it begins.
func (p *planner) round() []step {
	sequences := [][]step{p.routineSteps(p.between(4, 13))}
	shuffledGroups := p.rng.Perm(len(groups()))
	affected := shuffledGroups[:p.between(1, 2)]
	for _, i := range affected {
		servers := groups()[i].primaries
		sequences = append(sequences, p.serverFault(pick(p.rng, servers), len(servers) > 1))
	}
	if oneIn(p.rng, 2) {
		sequences = append(sequences, p.kills("controller"))
	}
	if oneIn(p.rng, 3) {
		sequences = append(sequences, p.kills("webhook"))
	}
	if oneIn(p.rng, 4) {
		sequences = append(sequences, p.kills("follower"))
	}
	return p.merge(sequences)
}

// between returns a random number from lowest to highest, inclusive.
func (p *planner) between(lowest, highest int) int { return lowest + p.rng.IntN(highest-lowest+1) }

// oneIn returns true with a probability of 1/n.
func oneIn(rng *rand.Rand, n int) bool { return rng.IntN(n) == 0 }

// merge interleaves the sequences randomly, and keeps the order within each.
func (p *planner) merge(sequences [][]step) []step {
	var all []step
	for {
		sequences = slices.DeleteFunc(sequences, func(l []step) bool { return len(l) == 0 })
		if len(sequences) == 0 {
			return all
		}
		i := p.rng.IntN(len(sequences))
		all = append(all, sequences[i][0])
		sequences[i] = sequences[i][1:]
	}
}

// step returns a step with a random pause after it.
func (p *planner) step(maxPause time.Duration, operation string, args ...string) step {
	pause := time.Duration(p.rng.Int64N(int64(maxPause))).Round(time.Millisecond)
	return step{operation: operation, args: args, pause: pause}
}

func (p *planner) kills(program string) []step {
	var all []step
	for range p.between(1, 3) {
		all = append(all, p.step(time.Second, "kill", program), p.step(time.Second, "start", program))
	}
	return all
}

// serverFault returns a fault of one primary. A primary without peers is never emptied, because its unmanaged records would be lost.
func (p *planner) serverFault(s string, hasPeers bool) []step {
	long, short := 3*time.Second, 500*time.Millisecond
	// The more values of n a case covers, the more frequent its fault is.
	switch n := p.rng.IntN(11); {
	case n == 0:
		return []step{p.step(long, "kill", s), p.step(short, "start", s)}
	case n <= 2:
		return []step{p.step(short, "kill", s), p.step(long, "crawl", s)}
	case n == 3:
		return []step{p.step(long, "restore", s)}
	case n == 4:
		return []step{p.step(short, "restore", s), p.step(short, "catchup", s)}
	case n == 5:
		return []step{p.step(short, "cut", s), p.step(short, "restore", s), p.step(short, "catchup", s), p.step(long, "open", s)}
	case n == 6:
		return []step{
			p.step(short, "kill", "controller"),
			p.step(short, "restore", s),
			p.step(short, "catchup", s),
			p.step(short, "start", "controller"),
		}
	case n == 7:
		return []step{p.step(long, "fill", s), p.step(long, "kill", s), p.step(short, "start", s), p.step(short, "free", s)}
	case n == 8:
		return []step{
			p.step(long, "slow", s, strconv.Itoa(p.between(10, 309))),
			p.step(short, "kill", s),
			p.step(long, "crawl", s),
			p.step(short, "open", s),
		}
	case n == 9:
		return []step{p.step(short, "cut", s), p.step(short, "open", s), p.step(long, "cut", s), p.step(short, "open", s)}
	case hasPeers:
		return []step{p.step(long, "empty", s)}
	}
	return []step{p.step(long, "fill", s), p.step(short, "free", s)}
}

// newName returns a name that was never used, such as r17.
func (p *planner) newName(prefix string) string {
	p.lastNumber++
	return prefix + strconv.Itoa(p.lastNumber)
}

// value returns a number that can be the last octet of an address.
func (p *planner) value() string { return strconv.Itoa(p.rng.IntN(250)) }

// routineSteps returns up to n routine changes by users and programs.
func (p *planner) routineSteps(n int) []step {
	var all []step
	for range n {
		z := pick(p.rng, p.zones)
		s := p.routineStep(z)
		if s.operation != "" {
			all = append(all, s)
		}
	}
	return all
}

// routineStep returns a random change, and notes its result in the plan. The step is empty if it is a deletion with nothing to delete.
func (p *planner) routineStep(z *planned) step {
	short := 400 * time.Millisecond
	// The more values of n a case covers, the more frequent its change is. If no case applies to the zone, a DNSRecord is written.
	switch n := p.rng.IntN(24); {
	case n < 5:
		return p.step(short, "record", z.name, p.pickOrAddName(&z.records, "r"), p.value())
	case n < 7:
		return p.drop(&z.records, "unrecord", z.name)
	case n < 12:
		return p.step(short, "write", z.name, p.pickOrAddName(&z.others, "o"), p.value())
	case n < 14:
		return p.drop(&z.others, "erase", z.name)
	case n < 16 && z.web:
		return p.step(short, "ingress", z.name, p.pickOrAddName(&z.ingresses, "i"), p.value())
	case n == 16 && z.web:
		return p.drop(&z.ingresses, "uningress", z.name)
	case n == 17 && len(z.records) > 0:
		return p.step(short, "meddle", z.name, pick(p.rng, z.records))
	case n == 18:
		return p.crowd(z)
	case n == 19:
		group := pick(p.rng, groups())
		z := &planned{name: p.newName("z") + "." + group.name + ".example", group: group.name}
		p.zones = append(p.zones, z)
		return p.step(short, "zone", z.name)
	case n == 20 && !z.permanent:
		p.zones = slices.DeleteFunc(p.zones, func(o *planned) bool { return o == z })
		return p.step(short, "unzone", z.name)
	case n == 21:
		return p.step(short, "settings", z.name, p.value())
	case n == 22:
		group := pick(p.rng, groups())
		return p.step(short, "backup", pick(p.rng, group.primaries))
	}
	return p.step(short, "record", z.name, p.pickOrAddName(&z.records, "r"), p.value())
}

// pickOrAddName returns one of the names, or adds a new one. Deleted names are not reused, because a backup may restore them without an
// owner.
func (p *planner) pickOrAddName(names *[]string, prefix string) string {
	if len(*names) > 0 && oneIn(p.rng, 2) {
		return pick(p.rng, *names)
	}
	name := p.newName(prefix)
	*names = append(*names, name)
	return name
}

// drop removes one of the names from the list, and returns the step that deletes it. If the list is empty, so is the step.
func (p *planner) drop(names *[]string, operation, zone string) step {
	if len(*names) == 0 {
		return step{}
	}
	i := p.rng.IntN(len(*names))
	name := (*names)[i]
	*names = slices.Delete(*names, i, i+1)
	return p.step(400*time.Millisecond, operation, zone, name)
}

// crowd alternates between requesting more values for an RRset than BIND accepts, and fewer.
func (p *planner) crowd(z *planned) step {
	if z.crowded != "" {
		name := z.crowded
		z.crowded = ""
		return p.step(time.Second, "uncrowd", z.name, name)
	}
	z.crowded = p.newName("many")
	return p.step(time.Second, "crowd", z.name, z.crowded)
}
