package simulation

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// checkTwins repeats a run without its excluded objects, and without a DNS server's outage, and compares the results.
func (r *run) checkTwins(ctx context.Context) {
	hasExcluded := func(m moment) bool { return slices.ContainsFunc(m.objects, func(o object) bool { return o.Excluded }) }
	if slices.ContainsFunc(r.moments, hasExcluded) {
		r.compare(ctx, noEffect, "the excluded objects", r.excludesOn, func(w *world) {
			w.objects = slices.DeleteFunc(slices.Clone(w.objects), func(o object) bool { return o.Excluded })
		})
	}

	i := slices.IndexFunc(r.moments, func(m moment) bool { return m.has(serverDown) && len(m.config.Views) > 1 && m.Begin != nil })
	if i < 0 || r.moments[i].Begin.Kind != serverDown {
		return
	}
	outage := *r.moments[i].Begin
	alwaysUp := func(server int) bool {
		return !slices.ContainsFunc(r.moments, func(m moment) bool { return m.faults[fault{serverDown, strconv.Itoa(server)}] })
	}
	r.compare(ctx, independence, "the outage", alwaysUp, func(w *world) {
		w.faults = maps.Clone(w.faults)
		delete(w.faults, outage)
	})
}

// compare repeats a run with changed worlds. The names on the concerned servers may only differ for as long as a synchronization takes.
func (r *run) compare(ctx context.Context, p property, without string, concerned func(server int) bool, change func(*world)) {
	twin := &run{cluster: r.cluster, hosts: r.hosts, moments: slices.Clone(r.moments), twin: true}
	for i := range twin.moments {
		change(&twin.moments[i].world)
	}
	twin.execute(ctx, func() {
		for twin.elapsed() < r.duration {
			twin.wait(min(time.Minute, r.duration-twin.elapsed()))
		}
	})

	changedNames := slices.Concat(slices.Collect(maps.Keys(r.timelines)), slices.Collect(maps.Keys(twin.timelines)))
	for _, at := range changedNames {
		var since time.Duration // the last time at which the runs were equal, or allowed to differ
		for now := time.Second; now < r.duration && concerned(at.server) && !r.hasFailed(); now += time.Second {
			with := r.recordsAt(at, now).String()
			other := twin.recordsAt(at, now).String()
			if with == other || r.isDisturbed(at.server, now) || r.followsBriefState(at, now, with, other) || !r.hasView(at.server, now) {
				since = now
			}
			if p == independence && r.hasJustRestarted(now) { // the new process waits for the server again
				since = now
			}
			if now-since > r.reactionTime()+r.Installation.MaxWait && !r.hadException(p, at, since, now) {
				r.fail(p, "from %v to %v, %s on server %d has %s, but without %s %s", since, now, at.host, at.server, with, without, other)
			}
		}
	}
}

func (r *run) hasJustRestarted(when time.Duration) bool {
	return slices.ContainsFunc(r.moments, func(m moment) bool { return m.Restart && m.start <= when && when < m.start+time.Second })
}

// followsBriefState reports whether one of two runs keeps the records of a state that was too brief for both to see it, and the name has
// had no settled address since. Which run sees such a state only depends on when it synchronizes.
func (r *run) followsBriefState(at name, when time.Duration, either ...string) bool {
	last := -1 // the last moment with an address
	for i, m := range r.moments {
		if m.start <= when && m.actual.records[at].hasAddress() {
			last = i
		}
	}
	if last < 1 { // never, or only before the first step
		return false
	}
	hasEnded := last+1 < len(r.moments) && r.moments[last+1].start <= when
	if !hasEnded {
		return false
	}

	brief := r.moments[last].actual.records[at].String()
	first := last
	for first > 0 && r.moments[first-1].actual.records[at].String() == brief {
		first--
	}
	wasBrief := first > 0 && r.moments[last+1].start-r.moments[first].start < r.reactionTime()
	return (wasBrief || r.isBrieflyWithoutObject(at, last+1)) && slices.Contains(either, brief)
}

// isBrieflyWithoutObject reports whether a name has no object from a moment on, and gets one before each run must have noticed that.
func (r *run) isBrieflyWithoutObject(at name, from int) bool {
	next := slices.IndexFunc(r.moments[from:], func(m moment) bool { return len(m.requesting(at.host)) > 0 })
	return next > 0 && r.moments[from+next].start-r.moments[from].start < r.reactionTime()
}

// hadException reports whether an exception applied when a difference began. The run must have ended.
func (r *run) hadException(p property, at name, from, to time.Duration) bool {
	// Exceptions apply to the current moment, so the run is set back to each moment in turn.
	now, seen := r.now, r.seen
	defer func() { r.now, r.seen = now, seen }()
	for i, m := range r.moments {
		hasEnded := i+1 < len(r.moments) && r.moments[i+1].start < from
		r.now, r.seen = i, m.seen
		if !hasEnded && m.start <= to && r.exception(p, at) != "" {
			return true
		}
	}
	return false
}

// hasView reports whether a view is on a server at a time. Without a view, the records stay as the last synchronization has left them.
func (r *run) hasView(server int, when time.Duration) (has bool) {
	for _, m := range r.moments {
		if m.start <= when {
			has = slices.ContainsFunc(m.config.Views, func(v viewSettings) bool { return v.Server == server })
		}
	}
	return has
}

// recordsAt returns the records that a name had at a time.
func (r *run) recordsAt(at name, when time.Duration) (then records) {
	for _, c := range r.timelines[at] {
		if c.at <= when {
			then = c.records
		}
	}
	return then
}

// isDisturbed reports whether a fault stops the changes of a server. Two runs then differ if only one made a change before the fault.
func (r *run) isDisturbed(server int, when time.Duration) bool {
	for i, m := range r.moments[:len(r.moments)-1] {
		stopsChanges := m.has(apiDown, forbidden, externalDNSLags, updatesRejected) || m.faults[fault{serverDown, strconv.Itoa(server)}]
		if stopsChanges && m.start <= when && when < r.moments[i+1].start+recoveryTime {
			return true
		}
	}
	return false
}

// checkAddressOnly compares what an object publishes with its address and without it, in views that include objects without an address.
func (s *settler) checkAddressOnly(ctx context.Context, w world) {
	// Pods and DNSEndpoints always have an address, and Routes lose theirs with their Gateways. A template needs an address.
	i := slices.IndexFunc(w.objects, func(o object) bool { return o.Kind != "pod" && o.Kind != "crd" && !o.Templated })
	if i < 0 || !s.file(w.config).Policy().IncludesWithoutAddress() {
		return
	}

	o := w.objects[i]
	if len(o.Addresses) == 0 && !isRoute(o.Kind) {
		o.Addresses = []string{"10.1.0.1"}
	}
	w.objects = []object{o}
	w.faults = nil
	with := s.settle(ctx, w)

	w.faults = map[fault]bool{}
	for _, subject := range o.Gateways {
		w.faults[fault{addressLost, subject}] = true
	}
	w.faults[fault{addressLost, o.Name}] = !isRoute(o.Kind) // for a route, this fault would mean that its Gateways reject it
	without := s.settle(ctx, w)

	for _, v := range s.file(w.config).Views {
		dependsOnAddress := func(r policy.Rule) bool {
			_, followed := w.config.Targets[r.Target].Follows()
			followsLostAddress := followed != nil && w.lost(followed.Name)
			return len(r.Match.TargetCIDRs) > 0 || r.KeepIPv6 || followsLostAddress
		}
		if slices.ContainsFunc(v.Rules, dependsOnAddress) {
			continue
		}
		for at, explained := range with.states {
			if explained.View != v.Name {
				continue
			}
			// Rule counts from 1.
			included := explained.State == view.Published && explained.Rule > 0 && v.Rules[explained.Rule-1].EvenWithoutAddress
			a, b := with.records[at], without.records[at]
			mustBeEqual := included || len(b) > 0
			if mustBeEqual && a.String() != b.String() {
				s.fail(addressOnly, "%s on server %d has %v, but %v while %s has no address", at.host, at.server, a, b, o.Name)
			}
		}
	}
}
