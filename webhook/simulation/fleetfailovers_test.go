package simulation

import (
	"math/rand/v2"
	"time"
)

// generateFailovers returns a history of clusters that share all their names, and fail in the ways against which users share them.
func generateFailovers(seed uint64) *fleetHistory {
	r := &generator{Rand: rand.New(rand.NewPCG(seed, 7))}
	g := &fleetGenerator{random: r, clusters: some(r, pick(r, 2, 2, 3), spokeNames()...), hosts: []string{www, shop}}
	g.sharings = pick(r, []sharing{shareEnabled}, []sharing{shareAsFirst, shareAsSecond})
	g.Settings = fleetSettings{ToHub: r.chance(30), Labelled: r.chance(60), Heartbeat: r.chance(50), LowLimit: r.chance(50)}
	for _, name := range g.clusters {
		g.Spokes = append(g.Spokes, spokeSettings{
			Name: name, Share: pick(r, g.sharings...), Cached: r.chance(40), StateLease: true, Elected: r.chance(40),
			Latency: maybe(r, 20, 900*time.Millisecond), MaxWait: maybe(r, 50, 10*time.Second),
			Apps: []app{g.appInBothViews(www), g.appInBothViews(shop)},
		})
	}

	for range pick(r, 1, 2, 2, 3, 4) {
		pair := some(r, 2, g.clusters...)
		g.Steps = append(g.Steps, g.failure(pair[0], pair[1])...)
	}
	return &g.fleetHistory
}

func (g *fleetGenerator) appInBothViews(host string) app {
	return app{Host: host, Class: bothViews, Address: maybe(g.random, 25, "second", "dual-stack", "CNAME")}
}

// failure returns the steps of one event in a cluster, and of what happens in another one meanwhile.
func (g *fleetGenerator) failure(cluster, other string) []fleetStep {
	r := g.random
	wait := func() time.Duration { return time.Duration(pick(r, 0, 1, 4, 12, 25, 45, 55, 95)) * time.Second }
	evict := func(in string) fleetStep { return fleetStep{In: in, Stop: true, Start: true, Wait: wait()} }
	event := func(in string) fleetStep {
		step := pick(r,
			fleetStep{LoadBalancer: loadBalancerLost},
			fleetStep{LoadBalancer: loadBalancerLost},
			fleetStep{DeleteAll: true},
			fleetStep{Delete: www},
			fleetStep{Stop: true},
			fleetStep{Disconnect: []int{internalServer, publicServer}},
			evict(in),
		)
		step.In, step.Wait = in, wait()
		return step
	}
	repair := fleetStep{
		In: cluster, Put: new(g.appInBothViews(www)), LoadBalancer: loadBalancerBack, Reconnect: true, Start: true, Wait: wait(),
	}

	first := event(cluster)
	sameInOther := first
	sameInOther.In, sameInOther.Wait = other, wait()
	return pick(r,
		[]fleetStep{first},
		[]fleetStep{first, repair},
		[]fleetStep{{In: cluster, Pause: true, Wait: wait()}, first, {In: other, Wait: 70 * time.Second}, repair},
		[]fleetStep{first, sameInOther, repair},
		[]fleetStep{first, event(other), repair},
		[]fleetStep{{In: cluster, Stop: true, Wait: wait()}, evict(other), evict(other), repair, event(other)},
		[]fleetStep{{In: cluster, LoseAPI: true, Wait: pick(r, wait(), untilLost)}, pick(r, evict(cluster), event(other)), repair},
	)
}
