package simulation

import (
	"log/slog"
	"testing"
	"time"
)

// withWWW returns a cluster with an internal Ingress for www. share is "true", "false", "" or a priority, of which the lowest is first.
func withWWW(name string, share sharing) spokeSettings {
	return spokeSettings{Name: name, Share: share, Apps: []app{{Host: www}}}
}

// returningHistories returns regression cases in which a shared name must not return to a cluster that no longer requests it. They
// contain no expected records, because simulateFleet checks the same properties in every history.
func returningHistories() map[string]*fleetHistory {
	both := []spokeSettings{withWWW(blue, "true"), withWWW(green, "true")}
	greenLeaves := fleetStep{In: green, Stop: true, Delete: www, Wait: untilLost}
	return map[string]*fleetHistory{
		"the second priority has deleted its object, too": {
			Spokes: []spokeSettings{withWWW(blue, "10"), withWWW(green, "20")},
			Steps:  []fleetStep{{In: blue, Delete: www}, {In: green, Delete: www}},
		},
		"the second priority deletes its object while the first is silent, and that one returns without the name": {
			Spokes: []spokeSettings{withWWW(red, "true"), withWWW(green, "20")},
			Steps: []fleetStep{
				{In: red, Disconnect: []int{internalServer}, Wait: 45 * time.Second},
				{In: green, Delete: www},
				{In: red, Put: &app{Host: www, Class: onlyPublic}, Wait: 12 * time.Second},
			},
		},
		"a cluster has stopped sharing, and deleted its object": {Spokes: both, Steps: []fleetStep{
			{In: green, Share: "false", Wait: time.Minute},
			{In: blue, Delete: www, Wait: 10 * time.Second},
			{In: green, Delete: www},
		}},
		"a cluster stops sharing with a CNAME, while the other one waits to delete": {
			Spokes: []spokeSettings{{Name: green, Apps: []app{{Host: www, Share: "true"}}}, {Name: blue, Apps: []app{{Host: www, Share: "true"}}}},
			Steps:  []fleetStep{{In: green, Delete: www, Wait: 25 * time.Second}, {In: blue, Put: &app{Host: www, Address: "CNAME"}}},
		},
		"a cluster starts again without its object": {Spokes: both, Steps: []fleetStep{
			greenLeaves,
			{In: blue, Delete: www},
			{In: green, Start: true, Pause: true, Wait: time.Minute},
		}},
		"a cluster starts again without its object, just before the other one drops the name": {Spokes: both, Steps: []fleetStep{
			greenLeaves,
			{In: green, Start: true, Wait: time.Second},
			{In: blue, Put: &app{Host: www, Class: onlyPublic}, Wait: time.Minute},
		}},
		"a cluster is rebuilt without its object": {Settings: fleetSettings{Heartbeat: true}, Spokes: both, Steps: []fleetStep{
			greenLeaves,
			{In: green, Rebuild: true, Start: true},
			{In: blue, Delete: www, Wait: untilLost},
		}},
		"a cluster reaches the zone again before it has synchronized": {Spokes: both, Steps: []fleetStep{
			{In: green, Disconnect: []int{internalServer, publicServer}, Put: &app{Host: www, Class: onlyPublic}, Wait: untilLost},
			{In: green, Reconnect: true, Pause: true, Wait: 30 * time.Second},
		}},
		"a stopped cluster remains with one that has stopped sharing": {
			Spokes: []spokeSettings{withWWW(blue, "true"), withWWW(green, "true"), withWWW(red, "true")},
			Steps:  []fleetStep{{In: red, Share: "false"}, greenLeaves, {In: blue, Delete: www}},
		},
		"the cluster that takes over has unused records without an object": {
			Spokes: []spokeSettings{withWWW(blue, "10"), withWWW(green, "20")},
			Steps: []fleetStep{
				{In: green, Stop: true, Delete: www},
				{In: blue, Stop: true, Wait: untilLost},
				{In: green, TakeOver: &takeOver{From: blue}},
			},
		},
		"a stopped cluster remains after a takeover": {
			Spokes: []spokeSettings{withWWW(blue, "true"), withWWW(green, "true"), {Name: red}},
			Steps:  []fleetStep{greenLeaves, {In: blue, Stop: true, Wait: untilLost}, {In: red, TakeOver: &takeOver{From: blue}}},
		},
	}
}

// ownerHistories returns regression cases in which a cluster could take or damage the name of another one.
func ownerHistories() map[string]*fleetHistory {
	exclusive := fleetSettings{Exclusive: true, Heartbeat: true}
	public := &app{Host: www, Class: bothViews}
	return map[string]*fleetHistory{
		"another cluster makes an internal name public": {
			Settings: exclusive,
			Spokes:   []spokeSettings{withWWW(blue, ""), {Name: green}},
			Steps:    []fleetStep{{In: green, Put: public}},
		},
		"the cache lacks the internal name": {
			Settings: exclusive, Spokes: []spokeSettings{{Name: green, Cached: true}, withWWW(blue, "")},
			Steps: []fleetStep{{In: green, Put: public}},
		},
		"the internal name is created during a synchronization": {
			Settings: exclusive, Spokes: []spokeSettings{{Name: blue}, {Name: green, Latency: time.Second, Stopped: true}},
			Steps: []fleetStep{{In: green, Put: public, Start: true}, {In: blue, Stop: true, Put: &app{Host: www}, Start: true}},
		},
		"the cache has only the ownership record of a shared name": {
			Settings: fleetSettings{Exclusive: true},
			Spokes:   []spokeSettings{{Name: blue, Cached: true, Latency: time.Second, Apps: []app{{Host: www}}}, withWWW(red, "true")},
			Steps:    []fleetStep{{In: blue, Share: "true"}},
		},
		"the cache lacks a CNAME that was just taken over": {
			Spokes: []spokeSettings{{Name: blue, Share: "20", Apps: []app{{Host: www, Address: "CNAME"}}}, {Name: green, Cached: true, Share: "10"}},
			Steps:  []fleetStep{{In: blue, Stop: true, Wait: untilLost}, {In: green, Put: &app{Host: www}, TakeOver: &takeOver{From: blue}}},
		},
		"the cache lacks one of the records of a name that becomes shared": {
			Spokes: []spokeSettings{
				{Name: red, Cached: true, Latency: 900 * time.Millisecond, Apps: []app{{Host: www}}},
				{Name: blue, Apps: []app{{Host: www, Address: "dual-stack"}}},
			},
			Steps: []fleetStep{{In: red, Share: "true"}, {In: red, TakeOver: &takeOver{From: blue}}},
		},
		"a cluster copies the owner ID of the second priority": {
			Settings: exclusive,
			Spokes:   []spokeSettings{withWWW(blue, "10"), withWWW(green, "20")},
			Steps:    []fleetStep{{In: green, Copy: true}},
		},
		"a shared name is taken over, and needs another type of record": {
			Spokes: []spokeSettings{{Name: blue, Namespace: "b", Share: "true", Apps: []app{{Host: www, Address: "CNAME"}}}, withWWW(green, "")},
			Steps:  []fleetStep{{In: blue, Stop: true, Wait: untilLost}, {In: green, TakeOver: &takeOver{From: blue}}},
		},
	}
}

func TestRegressionFleetsKeepAllProperties(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	for _, all := range []map[string]*fleetHistory{returningHistories(), ownerHistories()} {
		for name, h := range all {
			t.Run(name, func(t *testing.T) {
				for _, f := range simulateFleet(t, h, slog.New(slog.DiscardHandler)) {
					t.Errorf("%s: %s\n%s", f.property, f.message, h)
				}
			})
		}
	}
}
