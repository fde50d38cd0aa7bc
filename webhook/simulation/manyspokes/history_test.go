package manyspokes

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
)

// team is the subzone to which the permissions of the second spoke can be limited.
const team = "team."

// history is the settings of two spokes, and what their users do.
// It has small zones, and no shared names, restarts, throttling or denied reads.
type history struct {
	Seed                 uint64
	Cloud                string
	Cache, ZoneCache     time.Duration
	Exclusive, Heartbeat bool
	FindsZones           bool // Otherwise, the views list their zones.
	TeamHasZones         bool // Otherwise, the team's names are in the usual zones.
	IsNarrow             bool // The second spoke may only write the team's names, and only to their own zones.
	Stories              []story
}

// story is what users do with one host. The stories of a history overlap.
type story struct {
	Plot   string
	Number int // of the Ingress
	Spoke  int
	Start  time.Duration // The first act of a story that starts at 0 precedes the spokes, so their caches know its result.
	// Lead is the time before the obstacle matters, and Wait the time for which it stays.
	Lead, Wait time.Duration
	Kinds      []string // These zones are changed by hand.
	Variant    bool     // Each plot says what this means.
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// generate returns the history of a seed. Consecutive seeds go through all clouds and plots.
func generate(seed uint64) history {
	random := rand.New(rand.NewPCG(seed, 0))
	cloudNames, plotNames := slices.Sorted(maps.Keys(clouds())), slices.Sorted(maps.Keys(plots()))
	h := history{
		Seed: seed, Cloud: cloudNames[seed%uint64(len(cloudNames))],
		Cache: oneOf(random, 5*time.Minute, 19*time.Minute, time.Hour), ZoneCache: oneOf(random, 5*time.Minute, 24*time.Hour),
		Exclusive: oneOf(random, true, false), Heartbeat: oneOf(random, true, true, false), FindsZones: oneOf(random, true, false),
		TeamHasZones: oneOf(random, true, false), IsNarrow: oneOf(random, true, true, false),
	}
	upTo := func(limits ...time.Duration) time.Duration {
		return time.Duration(random.Int64N(int64(oneOf(random, limits...)))).Round(time.Millisecond)
	}
	for n := range oneOf(random, 1, 1, 2, 4) { // A read for one story can hide that another one lacks its own, so many are alone.
		s := story{
			Plot: oneOf(random, plotNames...), Number: 5 * (n + 2), Spoke: random.IntN(2), Start: oneOf(random, 0, upTo(time.Minute)),
			Lead: upTo(5*time.Second, time.Minute, 3*time.Minute), Wait: upTo(5*time.Second, time.Minute, 5*time.Minute),
			Kinds: oneOf(random, []string{public}, []string{private}, []string{public, private}), Variant: oneOf(random, true, false),
		}
		if n == 0 {
			s.Plot = plotNames[seed%uint64(len(plotNames))]
		}
		switch s.Plot {
		case childZone:
			s.Spoke, h.FindsZones = 0, true
		case permissionGranted: // The second spoke must have no reason for a denied write.
			s.Spoke = 0
		}
		h.Stories = append(h.Stories, s)
	}
	return h
}

// withDefaultCache returns the same history for spokes without the setting cache.
func (h history) withDefaultCache() history {
	h.Cache = setting.Automatic
	return h
}

// withoutCaches returns the same history for spokes that read everything in each synchronization.
func (h history) withoutCaches() history {
	h.Cache, h.ZoneCache = 0, 0
	return h
}

// edit changes the configuration of the example.
func (h history) edit(config fields) {
	config["names"], config["heartbeat"] = fields{"exclusive": h.Exclusive}, h.Heartbeat
	config["rails"] = fields{"maxDeleteShare": 1} // The histories of intended changes cover the deletion limit.
	for _, v := range config["views"].(fields) {
		view := v.(fields)
		for _, b := range view["backend"].(fields) {
			settings := b.(fields)
			settings["cache"], settings["zoneCache"] = h.Cache.String(), h.ZoneCache.String()
			if h.Cache == setting.Automatic {
				delete(settings, "cache")
			}
		}
		if h.FindsZones {
			delete(view, "zones")
			view["domainFilter"] = fields{"include": []string{zone}}
		} else if h.TeamHasZones {
			view["zones"] = []string{zone, team + zone}
		}
	}
}

// teamSubzone returns the subzone of the zones that have the team's names.
func (h history) teamSubzone() string {
	if h.TeamHasZones {
		return team
	}
	return ""
}

// cacheName describes the setting cache in messages.
func (h history) cacheName() string {
	if h.Cache == setting.Automatic {
		return "by default"
	}
	return h.Cache.String()
}
