package simulation

import (
	"log/slog"
	"testing"
	"time"
)

// Each history in this file once revealed a bug. Clusters (Spokes) publish Ingresses (Apps) in an internal and a public view of the same
// zone. Each step is an event in one cluster. Within a step, Stop comes first, then changes of objects and rules, Start, and Wait.
//
// A step that waits untilLost lasts until the other clusters have missed the heartbeat of a stopped or disconnected one. The other waits
// and latencies are no limits of the webhook: they only reproduce the order of events that revealed the bug.

// The settings of share in these histories. The answer has the addresses of the clusters with the lowest priority number.
const (
	shareUnset    sharing = ""
	shareDisabled sharing = "false"
	shareEnabled  sharing = "true"
	shareAsFirst  sharing = "10"
	shareAsSecond sharing = "20"
)

// withWWW returns a cluster with an Ingress for www, which only the internal view publishes. share is the setting of its rules.
func withWWW(name string, share sharing) spokeSettings {
	return spokeSettings{Name: name, Share: share, Apps: []app{{Host: www}}}
}

// returningHistories returns regression cases in which a shared name must not return to a cluster that no longer requests it. They
// contain no expected records, because simulateFleet checks the same properties in every history.
func returningHistories() map[string]*fleetHistory {
	blueAndGreen := []spokeSettings{withWWW(blue, shareEnabled), withWWW(green, shareEnabled)}
	droppedFromInternalView := func() *app { return &app{Host: www, Class: onlyPublic} }
	// The object is deleted while green is stopped, so the zone still has the records that green has stored for the shared name.
	greenIsLostWithoutWWW := fleetStep{In: green, Stop: true, Delete: www, Wait: untilLost}
	return map[string]*fleetHistory{
		"the second priority has deleted its object, too": {
			Spokes: []spokeSettings{withWWW(blue, shareAsFirst), withWWW(green, shareAsSecond)},
			Steps:  []fleetStep{{In: blue, Delete: www}, {In: green, Delete: www}},
		},
		"the second priority deletes its object while the first is silent, and that one returns without the name": {
			Spokes: []spokeSettings{withWWW(red, shareEnabled), withWWW(green, shareAsSecond)},
			Steps: []fleetStep{
				{In: red, Disconnect: []int{internalServer}, Wait: 45 * time.Second},
				{In: green, Delete: www},
				{In: red, Put: droppedFromInternalView(), Wait: 12 * time.Second},
			},
		},
		"a lost cluster reaches the DNS server again before it has read that its object is gone": {
			Spokes: []spokeSettings{withWWW(blue, shareAsFirst), withWWW(green, shareAsSecond)},
			Steps: []fleetStep{
				{In: blue, Disconnect: []int{internalServer, publicServer}},
				{In: blue, Delete: www},
				{In: blue, LoseAPI: true, Wait: 70 * time.Second},
			},
		},
		"a lost cluster reaches the DNS server again while its watch is interrupted": {Spokes: blueAndGreen, Steps: []fleetStep{
			{In: green, Disconnect: []int{internalServer, publicServer}, Wait: 25 * time.Second},
			{In: green, Delete: www, Wait: 45 * time.Second},
			{In: green, LoseAPI: true, Wait: 12 * time.Second},
		}},
		"an object returns without sharing, while the other cluster waits to delete": {
			Spokes: []spokeSettings{
				withWWW(blue, shareAsFirst), {Name: green, MaxWait: 10 * time.Second, Apps: []app{{Host: www, Share: shareAsFirst}}},
			},
			Steps: []fleetStep{{In: green, Delete: www}, {In: blue, Delete: www}, {In: green, Put: &app{Host: www}}},
		},
		"a cluster has stopped sharing, and deleted its object": {Spokes: blueAndGreen, Steps: []fleetStep{
			{In: green, Share: shareDisabled, Wait: time.Minute},
			{In: blue, Delete: www, Wait: 10 * time.Second},
			{In: green, Delete: www},
		}},
		"a cluster stops sharing with a CNAME, while the other one waits to delete": {
			Spokes: []spokeSettings{
				{Name: green, Apps: []app{{Host: www, Share: shareEnabled}}},
				{Name: blue, Apps: []app{{Host: www, Share: shareEnabled}}},
			},
			Steps: []fleetStep{
				{In: green, Delete: www, Wait: 25 * time.Second},
				{In: blue, Put: &app{Host: www, Address: "CNAME"}},
			},
		},
		"a cluster starts again without its object": {Spokes: blueAndGreen, Steps: []fleetStep{
			greenIsLostWithoutWWW,
			{In: blue, Delete: www},
			{In: green, Start: true, Pause: true, Wait: time.Minute},
		}},
		"a cluster starts again without its object, just before the other one drops the name": {Spokes: blueAndGreen, Steps: []fleetStep{
			greenIsLostWithoutWWW,
			{In: green, Start: true, Wait: time.Second},
			{In: blue, Put: droppedFromInternalView(), Wait: time.Minute},
		}},
		"a cluster is rebuilt without its object": {Settings: fleetSettings{Heartbeat: true}, Spokes: blueAndGreen, Steps: []fleetStep{
			greenIsLostWithoutWWW,
			{In: green, Rebuild: true, Start: true},
			{In: blue, Delete: www, Wait: untilLost},
		}},
		"a cluster reaches the zone again before it has synchronized": {Spokes: blueAndGreen, Steps: []fleetStep{
			{In: green, Disconnect: []int{internalServer, publicServer}, Put: droppedFromInternalView(), Wait: untilLost},
			{In: green, Reconnect: true, Pause: true, Wait: 30 * time.Second},
		}},
		"a stopped cluster remains with one that has stopped sharing": {
			Spokes: []spokeSettings{withWWW(blue, shareEnabled), withWWW(green, shareEnabled), withWWW(red, shareEnabled)},
			Steps:  []fleetStep{{In: red, Share: shareDisabled}, greenIsLostWithoutWWW, {In: blue, Delete: www}},
		},
		"the cluster that takes over has unused records without an object": {
			Spokes: []spokeSettings{withWWW(blue, shareAsFirst), withWWW(green, shareAsSecond)},
			Steps: []fleetStep{
				{In: green, Stop: true, Delete: www},
				{In: blue, Stop: true, Wait: untilLost},
				{In: green, TakeOver: &takeOver{From: blue}},
			},
		},
		"a stopped cluster remains after a takeover": {
			Spokes: []spokeSettings{withWWW(blue, shareEnabled), withWWW(green, shareEnabled), {Name: red}},
			Steps: []fleetStep{
				greenIsLostWithoutWWW,
				{In: blue, Stop: true, Wait: untilLost},
				{In: red, TakeOver: &takeOver{From: blue}},
			},
		},
	}
}

// ownerHistories returns regression cases in which a cluster could take or damage the name of another one. A Cached cluster
// lists the zones from a cache, so it sees the writes of other clusters late.
func ownerHistories() map[string]*fleetHistory {
	exclusive := fleetSettings{Exclusive: true, Heartbeat: true}
	inBothViews := &app{Host: www, Class: bothViews}
	return map[string]*fleetHistory{
		"a name whose object was deleted during a restart goes when the heartbeat of a copy ends": {
			Settings: fleetSettings{Heartbeat: true},
			Spokes:   []spokeSettings{{Name: green, Apps: []app{*inBothViews}}},
			Steps:    []fleetStep{{In: green, Stop: true, Delete: www, Start: true}, {In: green, Copy: true}},
		},
		"the owners are read again for a second view": {
			Settings: fleetSettings{Exclusive: true},
			Spokes:   []spokeSettings{{Name: green, Cached: true, Apps: []app{{Host: challenge}}}, withWWW(blue, shareUnset)},
			Steps:    []fleetStep{{In: green, Put: &app{Host: challenge, Class: bothViews}}},
		},
		"another cluster makes an internal name public": {
			Settings: exclusive,
			Spokes:   []spokeSettings{withWWW(blue, shareUnset), {Name: green}},
			Steps:    []fleetStep{{In: green, Put: inBothViews}},
		},
		"the cache lacks the internal name": {
			Settings: exclusive,
			Spokes:   []spokeSettings{{Name: green, Cached: true}, withWWW(blue, shareUnset)},
			Steps:    []fleetStep{{In: green, Put: inBothViews}},
		},
		"the internal name is created during a synchronization": {
			Settings: exclusive,
			Spokes:   []spokeSettings{{Name: blue}, {Name: green, Latency: time.Second, Stopped: true}},
			Steps:    []fleetStep{{In: green, Put: inBothViews, Start: true}, {In: blue, Stop: true, Put: &app{Host: www}, Start: true}},
		},
		"the cache has only the ownership record of a shared name": {
			Settings: fleetSettings{Exclusive: true},
			Spokes: []spokeSettings{
				{Name: blue, Cached: true, Latency: time.Second, Apps: []app{{Host: www}}},
				withWWW(red, shareEnabled),
			},
			Steps: []fleetStep{{In: blue, Share: shareEnabled}},
		},
		"the cache lacks the TXT record of a shared name that is taken over": {
			Spokes: []spokeSettings{
				{Name: blue, Latency: 900 * time.Millisecond, Share: shareEnabled, Apps: []app{{Host: www}}},
				{Name: red, Latency: 900 * time.Millisecond, Cached: true, Apps: []app{{Host: www}}},
			},
			Steps: []fleetStep{
				{In: blue, Stop: true, Wait: untilLost},
				{In: red, TakeOver: &takeOver{From: blue}},
				{In: blue, Start: true, Wait: untilLost},
			},
		},
		"the cache lacks a CNAME that was just taken over": {
			Spokes: []spokeSettings{
				{Name: blue, Share: shareAsSecond, Apps: []app{{Host: www, Address: "CNAME"}}},
				{Name: green, Cached: true, Share: shareAsFirst},
			},
			Steps: []fleetStep{
				{In: blue, Stop: true, Wait: untilLost},
				{In: green, Put: &app{Host: www}, TakeOver: &takeOver{From: blue}},
			},
		},
		"the cache lacks one of the records of a name that becomes shared": {
			Spokes: []spokeSettings{
				{Name: red, Cached: true, Latency: 900 * time.Millisecond, Apps: []app{{Host: www}}},
				{Name: blue, Apps: []app{{Host: www, Address: "dual-stack"}}},
			},
			Steps: []fleetStep{{In: red, Share: shareEnabled}, {In: red, TakeOver: &takeOver{From: blue}}},
		},
		"a clone makes a public name internal": {
			Settings: fleetSettings{Heartbeat: true, ToHub: true},
			Spokes:   []spokeSettings{{Name: blue, Apps: []app{{Host: www, Class: bothViews}}}},
			Steps:    []fleetStep{{In: blue, Wait: time.Minute}, {In: blue, Copy: true}},
		},
		"a cluster copies the owner ID of the second priority": {
			Settings: exclusive,
			Spokes:   []spokeSettings{withWWW(blue, shareAsFirst), withWWW(green, shareAsSecond)},
			Steps:    []fleetStep{{In: green, Copy: true}}, // for a while, a cluster without objects runs with the owner ID of green
		},
		"a shared name is taken over, and needs another type of record": {
			Spokes: []spokeSettings{
				{Name: blue, Namespace: "b", Share: shareEnabled, Apps: []app{{Host: www, Address: "CNAME"}}},
				withWWW(green, shareUnset),
			},
			Steps: []fleetStep{{In: blue, Stop: true, Wait: untilLost}, {In: green, TakeOver: &takeOver{From: blue}}},
		},
	}
}

// failoverHistories returns regression cases in which the answer had a dead address, or lacked a working one.
func failoverHistories() map[string]*fleetHistory {
	primary, standby := withWWW(blue, shareAsFirst), withWWW(green, shareAsSecond)
	primary.Elected, standby.Elected, standby.Cached = true, true, true
	withSteps := func(steps ...fleetStep) *fleetHistory {
		return &fleetHistory{Spokes: []spokeSettings{primary, standby}, Steps: append([]fleetStep{{In: blue, Wait: time.Minute}}, steps...)}
	}
	evictStandby := fleetStep{In: green, Stop: true, Start: true, Wait: 20 * time.Second}
	return map[string]*fleetHistory{
		"the primary loses its load balancer": withSteps(fleetStep{In: blue, LoadBalancer: loadBalancerLost, Wait: time.Minute}),
		"the primary loses its API server, and its pod restarts": withSteps(
			fleetStep{In: blue, LoseAPI: true, Wait: untilLost}, fleetStep{In: blue, Stop: true, Start: true, Wait: untilLost}),
		"the standby loses its API server before it has removed a name": withSteps(fleetStep{In: green, Delete: www},
			fleetStep{In: green, LoseAPI: true, Wait: untilLost}, fleetStep{In: blue, LoadBalancer: loadBalancerLost, Wait: time.Minute}),
		"the standby's pod is evicted while the primary's timeout runs": withSteps(
			fleetStep{In: blue, Stop: true, Wait: 15 * time.Second}, evictStandby, evictStandby, evictStandby, evictStandby),
		"the standby drops the name when the primary has just returned": withSteps(
			fleetStep{In: blue, Stop: true, Wait: untilLost}, fleetStep{In: green, Delete: www},
			fleetStep{In: blue, Start: true, Wait: time.Minute}),
	}
}

// In no history may a cluster change the name of another one, a name return without its object, or a requested name disappear.
// fleetproperties_test.go describes these properties.
func TestRegressionFleetsKeepAllProperties(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	for _, all := range []map[string]*fleetHistory{returningHistories(), ownerHistories(), failoverHistories()} {
		for name, h := range all {
			t.Run(name, func(t *testing.T) {
				for _, f := range simulateFleet(t, h, slog.New(slog.DiscardHandler)) {
					t.Errorf("%s: %s\n%s", f.property, f.message, h)
				}
			})
		}
	}
}
