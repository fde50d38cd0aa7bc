package simulation

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	blue, green, red = "blue", "green", "red"
	challenge        = "_acme-challenge." + www
)

func spokeNames() []string { return []string{blue, green, red} }

// fleetGenerator creates one history of several clusters.
type fleetGenerator struct {
	random *generator
	fleetHistory
	clusters, hosts []string
	sharings        []sharing             // the values of webhook-share to draw from: true, false or a priority
	states          map[string]spokeState // by cluster, after the steps so far
}

// generateFleet returns the history of a seed. pick draws one of its values, and some(r, n, …) draws n of them. maybe(r, 40, …) draws one
// in 40 percent of the calls, and otherwise returns the zero value. Repeating a value makes it more likely.
func generateFleet(seed uint64) *fleetHistory {
	r := &generator{Rand: rand.New(rand.NewPCG(seed, 2))}
	g := &fleetGenerator{random: r, clusters: some(r, pick(r, 2, 3), spokeNames()...), states: map[string]spokeState{}}
	g.hosts = append([]string{www}, maybe(r, 40, []string{shop}, []string{challenge}, []string{"*." + parentZone})...)
	g.sharings = pick(r, []sharing{"false"}, []sharing{"true", "true", "true", "false"}, []sharing{"true", "10", "10", "20", "20", "false"})
	g.Settings = fleetSettings{
		Exclusive: r.chance(50),
		ToHub:     r.chance(60),
		Labelled:  r.chance(60),
		TXTPrefix: maybe(r, 80, "_owner-%{record_type}."),
		Heartbeat: r.chance(50),
		Encrypted: r.chance(10),
	}

	for _, name := range g.clusters {
		g.addSpoke(name)
	}

	events := pick(r, 1, 2, 2, 3, 3, 4, 6)
	for range events {
		pair := some(r, 2, g.clusters...)
		for _, step := range g.steps(pair[0], pair[1]) {
			if step.Wait == 0 {
				step.Wait = time.Duration(pick(r, 0, 0, 1, 4, 12, 12, 25, 45)) * time.Second
			}
			g.Steps = append(g.Steps, step)
			g.states[step.In] = g.states[step.In].after(step)
		}
	}
	return &g.fleetHistory
}

func (g *fleetGenerator) addSpoke(name string) {
	r := g.random
	s := spokeSettings{
		Name:      name,
		Namespace: maybe(r, 30, "b"),
		Cached:    r.chance(20),
		Stopped:   r.chance(10),
		Share:     pick(r, g.sharings...),
		Latency:   maybe(r, 30, 900*time.Millisecond),
		MaxWait:   maybe(r, 25, 10*time.Second),
	}
	for _, host := range g.hosts {
		if r.chance(70) {
			s.Apps = append(s.Apps, *g.app(host))
		}
	}
	g.Spokes = append(g.Spokes, s)
	g.states[name] = s.initialState()
}

func (g *fleetGenerator) app(host string) *app {
	r := g.random
	return &app{
		Host:    host,
		Class:   maybe(r, 55, bothViews, bothViews, onlyPublic),
		Address: maybe(r, 30, "second", "dual-stack", "CNAME"),
		Share:   maybe(r, 15, g.sharings...),
	}
}

// untilLost is a time after which all other clusters have noticed that one has stopped.
const untilLost = leaveOutAfter + 35*time.Second

// steps returns the steps of one event in a cluster, such as the move of a name to the other cluster.
func (g *fleetGenerator) steps(cluster, other string) []fleetStep {
	r := g.random
	state := g.states[cluster]
	host := pick(r, g.hosts...)
	if !state.works() && r.chance(50) {
		return []fleetStep{{In: cluster, Delete: maybe(r, 40, host), Start: true, Reconnect: true, Pause: r.chance(15)}}
	}

	put := fleetStep{In: other, Put: g.app(host)}
	remove := fleetStep{In: cluster, Delete: host}
	stop := fleetStep{In: cluster, Stop: true, Delete: maybe(r, 40, host), Wait: maybe(r, 60, untilLost)}
	take := fleetStep{In: other, TakeOver: &takeOver{From: cluster, DeleteUnrequested: r.chance(40), Stopped: r.chance(80)}}

	// The more numbers a case has, the more likely is its event. The remaining numbers are takeovers.
	const totalWeight = 19
	switch r.IntN(totalWeight) {
	case 0, 1, 2:
		return []fleetStep{put}
	case 3, 4:
		return []fleetStep{remove}
	case 5, 6:
		return some(r, 2, put, remove) // both, in random order
	case 7:
		return []fleetStep{remove, {In: other, Delete: host}}
	case 8, 9, 10:
		return []fleetStep{{In: cluster, Share: pick(r, append(slices.Clone(g.sharings), "true", "false", "false")...)}}
	case 11, 12:
		return []fleetStep{stop}
	case 13:
		return []fleetStep{{In: cluster, Stop: true, Rebuild: r.chance(70), Delete: maybe(r, 50, host), Start: true}}
	case 14:
		return []fleetStep{{In: cluster, Pause: true, Delete: maybe(r, 50, host)}}
	case 15:
		return []fleetStep{{In: cluster, Copy: true}}
	case 16:
		return []fleetStep{{In: cluster, Disconnect: some(r, pick(r, 1, 2), internalServer, publicServer), Wait: maybe(r, 40, untilLost)}}
	}
	return pick(r, []fleetStep{take}, []fleetStep{stop, take}, []fleetStep{stop, put, take})
}
