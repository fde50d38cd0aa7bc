package simulation

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// checkTwins compares a run with its twins. A twin repeats the run without something that must have no effect.
//
// A run consists of moments, which are the periods between its steps. The settled records of a moment (moment.actual) are those that a new
// webhook would publish for its objects. The timeline of a name has the records that the run really published.
func (r *run) checkTwins(ctx context.Context) {
	r.checkTwinWithoutExcluded(ctx)
	r.checkTwinWithoutOutage(ctx)
	r.checkTwinWithoutFinalizers(ctx)
}

// twinCheck describes how a twin differs from its run, and where both must have the same records.
type twinCheck struct {
	property       property
	without        string       // what the twin lacks, for messages
	remove         func(*world) // removes that from a world
	comparesServer func(server int) bool
}

func (r *run) checkTwinWithoutExcluded(ctx context.Context) {
	isExcluded := func(o object) bool { return o.Excluded }
	if !slices.ContainsFunc(r.moments, func(m moment) bool { return slices.ContainsFunc(m.objects, isExcluded) }) {
		return
	}
	r.compareWithTwin(ctx, twinCheck{
		property:       noEffect,
		without:        "the excluded objects",
		remove:         func(w *world) { w.objects = slices.DeleteFunc(slices.Clone(w.objects), isExcluded) },
		comparesServer: r.excludesOn,
	})
}

// checkTwinWithoutFinalizers checks that a deleted object without an address has no effect while a finalizer keeps it.
func (r *run) checkTwinWithoutFinalizers(ctx context.Context) {
	if slices.ContainsFunc(r.moments, func(m moment) bool { return len(m.stuck) > 0 }) {
		r.compareWithTwin(ctx, twinCheck{
			property: noEffect, without: "the finalizers", remove: func(w *world) { w.stuck = nil }, comparesServer: func(int) bool { return true },
		})
	}
}

// checkTwinWithoutOutage checks that the first outage of a DNS server does not affect the views on the other servers.
func (r *run) checkTwinWithoutOutage(ctx context.Context) {
	// Begin is the fault that the step of a moment starts, if any.
	i := slices.IndexFunc(r.moments, func(m moment) bool { return m.has(serverDown) && len(m.config.Views) > 1 && m.Begin != nil })
	if i < 0 || r.moments[i].Begin.Kind != serverDown {
		return
	}
	outage := *r.moments[i].Begin
	alwaysUp := func(server int) bool {
		return !slices.ContainsFunc(r.moments, func(m moment) bool { return m.isServerDown(server) })
	}
	removeOutage := func(w *world) {
		w.faults = maps.Clone(w.faults)
		delete(w.faults, outage)
	}
	r.compareWithTwin(ctx, twinCheck{property: independence, without: "the outage", remove: removeOutage, comparesServer: alwaysUp})
}

// compareWithTwin runs a twin, and compares each name that one of the two runs has changed.
func (r *run) compareWithTwin(ctx context.Context, check twinCheck) {
	twin := &run{cluster: r.cluster, hosts: r.hosts, moments: slices.Clone(r.moments), isTwin: true}
	for i := range twin.moments {
		check.remove(&twin.moments[i].world)
	}
	lastAsLongAsRun := func() {
		for twin.elapsed() < r.duration {
			twin.wait(min(time.Minute, r.duration-twin.elapsed()))
		}
	}
	twin.execute(ctx, lastAsLongAsRun)

	changedNames := slices.Concat(slices.Collect(maps.Keys(r.timelines)), slices.Collect(maps.Keys(twin.timelines)))
	for _, at := range changedNames {
		if check.comparesServer(at.server) {
			r.compareTimelines(twin, at, check)
		}
	}
}

// compareTimelines compares the records of a name second by second. They may only differ for as long as a synchronization takes.
func (r *run) compareTimelines(twin *run, at name, check twinCheck) {
	tolerance := r.reactionTime() + r.Installation.MaxWait
	var lastAgreed time.Duration // the last time at which the runs were equal, or allowed to differ
	for now := time.Second; now < r.duration && !r.hasLostOrLeaked(); now += time.Second {
		inRun := r.recordsAt(at, now).String()
		inTwin := twin.recordsAt(at, now).String()
		switch {
		case inRun == inTwin:
			lastAgreed = now
		case r.isDisturbed(at.server, now), r.followsBriefState(at, now, inRun, inTwin), !r.hasView(at.server, now): // they may differ
			lastAgreed = now
		case inRun == noRecords && twin.blocksLeftover(at, now): // only the twin has synchronized during a brief mass deletion
			lastAgreed = now
		case r.onlyTwinAwaitsRestore(twin, at, now):
			lastAgreed = now
		case check.property == independence && r.hasJustRestarted(now): // the new process waits for the server again
			lastAgreed = now
		case now-lastAgreed > tolerance && !r.hadException(check.property, at, lastAgreed, now):
			r.fail(check.property, "from %v to %v, %s on server %d has %s, but without %s %s",
				lastAgreed, now, at.host, at.server, inRun, check.without, inTwin)
			if r.isHarmedComparedWith(twin, at, now) {
				r.fail(noHarm, "at %v, %s on server %d has %s, but without %s %s", now, at.host, at.server, inRun, check.without, inTwin)
			}
			lastAgreed = now // a later difference is compared on its own
		}
	}
}

// isHarmedComparedWith reports whether the difference of a name from a twin at a time is more than a delay: the name has a value that it
// never has in the twin, or it is lost or leaked and both runs end like that.
func (r *run) isHarmedComparedWith(twin *run, at name, when time.Duration) bool {
	got, want := r.recordsAt(at, when).values(), twin.recordsAt(at, when).values()
	isNeverInTwin := func(value string) bool {
		return !slices.ContainsFunc(twin.timelines[at], func(c change) bool { return slices.Contains(c.records.values(), value) })
	}
	isLasting := slices.Equal(got, r.recordsAt(at, r.duration).values()) && slices.Equal(want, twin.recordsAt(at, r.duration).values())
	staysLostOrLeaked := isLasting && losesOrLeaks(got, want)
	return staysLostOrLeaked || slices.ContainsFunc(got, isNeverInTwin)
}

// blocksLeftover reports whether a name is not to be published from a time on, and the limit may have blocked its deletion. The run must
// have ended.
func (r *run) blocksLeftover(at name, from time.Duration) bool {
	isRequested := false
	for _, m := range r.moments {
		isRequested = isRequested && m.start > from || len(m.wanted.records[at]) > 0
	}
	return !isRequested && r.mayBeBlocked(at)
}

// onlyTwinAwaitsRestore reports whether a twin keeps the records of a deleted object since a restart, while the run has the settled ones.
// A finalizer shows the new process that the object was deleted. Without it, the object may still be restored (docs/design/records.md).
func (r *run) onlyTwinAwaitsRestore(twin *run, at name, when time.Duration) bool {
	hasHost := func(o object) bool { return slices.Contains(o.hosts(), at.host) }
	kept := twin.recordsAt(at, when)
	var isAwaited bool
	var settledRecords records
	for i, m := range r.moments {
		if m.start > when {
			break
		}
		settledRecords = m.actual.records[at]
		onlyRunSeesObject := slices.ContainsFunc(m.stuck, hasHost) && !slices.ContainsFunc(twin.moments[i].stuck, hasHost)
		if m.Restart && onlyRunSeesObject && when < m.start+view.RestoreTime+r.reactionTime() {
			isAwaited = isAwaited || len(kept) > 0 && kept.String() == twin.recordsAt(at, m.start).String()
		}
	}
	return isAwaited && r.recordsAt(at, when).String() == settledRecords.String()
}

func (r *run) hasJustRestarted(when time.Duration) bool {
	return slices.ContainsFunc(r.moments, func(m moment) bool { return m.Restart && m.start <= when && when < m.start+time.Second })
}

// followsBriefState reports whether one of two runs keeps the records of a state that was too brief for both to see it, and the name has
// had no settled address since. Which run sees such a state only depends on when it synchronizes.
//
// For example, an Ingress gets a new address, and loses it a second later. The run that synchronizes in that second keeps the new address,
// and the other run keeps the old one.
func (r *run) followsBriefState(at name, when time.Duration, inRun, inTwin string) bool {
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

	lastRecords := r.moments[last].actual.records[at].String()
	if inRun != lastRecords && inTwin != lastRecords {
		return false
	}
	return r.hadRecordsBriefly(at, last) || r.isBrieflyWithoutObject(at, last+1)
}

// hadRecordsBriefly reports whether the settled records that a name had until the end of the moment last were caused by a step, and
// lasted less than reactionTime.
func (r *run) hadRecordsBriefly(at name, last int) bool {
	settledAt := func(i int) string { return r.moments[i].actual.records[at].String() }
	first := last
	for first > 0 && settledAt(first-1) == settledAt(last) {
		first--
	}
	return first > 0 && r.moments[last+1].start-r.moments[first].start < r.reactionTime()
}

// isBrieflyWithoutObject reports whether a name has no object from a moment on, and gets one before each run must have noticed that.
func (r *run) isBrieflyWithoutObject(at name, from int) bool {
	momentsWithout := slices.IndexFunc(r.moments[from:], func(m moment) bool { return len(m.requesting(at.host)) > 0 })
	return momentsWithout > 0 && r.moments[from+momentsWithout].start-r.moments[from].start < r.reactionTime()
}

// hadException reports whether a documented exception to a property applied at any time between from and to. The run must have ended.
func (r *run) hadException(p property, at name, from, to time.Duration) bool {
	// Exceptions apply to the current moment, so the run is set back to each moment in turn.
	now, lastProcessed := r.now, r.lastProcessed
	defer func() { r.now, r.lastProcessed = now, lastProcessed }()
	for i, m := range r.moments {
		hasEnded := i+1 < len(r.moments) && r.moments[i+1].start < from
		r.now, r.lastProcessed = i, m.lastProcessedAtStart
		if !hasEnded && m.start <= to && r.hasException(p, at) {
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
		stopsChanges := m.has(apiDown, forbidden, externalDNSLags, updatesRejected) || m.isServerDown(server)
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
	if isAlone := !slices.ContainsFunc(w.objects[i].hosts(), w.lists); !isAlone {
		return
	}

	o := w.objects[i]
	if len(o.Addresses) == 0 && !isRoute(o.Kind) {
		o.Addresses = []string{"10.1.0.1"}
	}
	w.objects = []object{o}
	w.faults = nil
	withAddress := s.settle(ctx, w)

	w.faults = map[fault]bool{}
	for _, subject := range o.Gateways {
		w.faults[fault{addressLost, subject}] = true
	}
	w.faults[fault{addressLost, o.Name}] = !isRoute(o.Kind) // for a route, this fault would mean that its Gateways reject it
	withoutAddress := s.settle(ctx, w)

	for _, v := range s.file(w.config).Views {
		if !slices.ContainsFunc(v.Rules, w.dependsOnAddress) {
			s.compareWithoutAddress(v.View, o, withAddress, withoutAddress)
		}
	}
}

// dependsOnAddress reports whether a rule is meant to have another result when an address is lost.
func (w world) dependsOnAddress(rule policy.Rule) bool {
	_, followed := w.config.Targets[rule.Target].Follows()
	followsLostAddress := followed != nil && w.lost(followed.Name)
	return len(rule.Match.TargetCIDRs) > 0 || rule.KeepIPv6 || followsLostAddress
}

// compareWithoutAddress checks that the names of a view have the same records in both states. Without an address, a name may also be
// absent, unless its rule has evenWithoutAddress.
func (s *settler) compareWithoutAddress(v policy.View, o object, withAddress, withoutAddress *settled) {
	for at, explained := range withAddress.states {
		if explained.View != v.Name {
			continue
		}
		isPublishedByRule := explained.State == status.Published && explained.Rule > 0 // Rule counts from 1
		mustExist := isPublishedByRule && v.Rules[explained.Rule-1].EvenWithoutAddress
		want, got := withAddress.records[at], withoutAddress.records[at]
		if len(got) == 0 && !mustExist {
			continue
		}
		if got.String() != want.String() {
			s.fail(addressOnly, "%s on server %d has %v, but %v while %s has no address", at.host, at.server, want, got, o.Name)
		}
		if losesOrLeaks(got.values(), want.values()) {
			s.fail(noHarm, "%s on server %d has %v instead of %v while %s has no address", at.host, at.server, got, want, o.Name)
		}
	}
}
