package simulation

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// A run executes the steps of a random history. A moment is the period from one step to the next, and r.now is the index of the current
// moment. The checks in this file compare the zones with settled states: what a new webhook would publish in empty zones. Each moment has
// two of them: actual for the objects as they are, and wanted if no address, Gateway, class or status were missing.

// property is something that must be true in every history, apart from the exceptions.
type property string

const (
	// A name in a view's settled states before and after a step is never missing in between, even during faults or if its replacement is
	// refused, unless the setting addresses no longer allows its records.
	noGap property = "no gap"
	// A view never gets a value for a name that it has in no settled state so far.
	noLeak property = "no leak"
	// A name never gets an address that the setting addresses excludes, without exceptions. After a reload, it loses those that it has.
	inAddresses property = "no address outside addresses"
	// When all faults have ended and all delays have passed, the zones equal the settled state. A missing name appears within a few
	// synchronizations.
	noMemory property = "no memory"
	// Without the outage of one view's server, the other views have the same records at the same times.
	independence property = "views are independent"
	// Without the objects that are refused, filtered out, dropped or only kept by a finalizer, a view has the same records at the same times.
	noEffect property = "excluded objects have no effect"
	// With evenWithoutAddress, an object has the same records and properties with an address and without.
	addressOnly property = "an address changes nothing else"
	// Each of our records has its ownership record, and the reverse.
	ownershipIntact property = "ownership is complete"
	// For the same objects and flags, the webhook and external-dns find the same host names.
	agreement property = "the webhook agrees with external-dns"
	// A name that explain reports as published has the values shown, and those of a settled state.
	truthful property = "explain tells the truth"
	// After five synchronizations, external-dns requests no more changes.
	settles property = "a new webhook settles"
	// An address that has passed its check, and then fails it, leaves the published names.
	deadRemoved property = "a dead address is removed"
	// A route that a rule drops is not published because its Gateway, its status or an address is missing.
	nothingNew property = "unknown publishes nothing new"
	// If a rule drops the only object of a name, the name loses its address within two synchronizations, also while it is refused or
	// external-dns is behind, and after a restore.
	excludedWins property = "excluded wins"
	// By default, a name is never denied to the unchanged object for which alone it was published.
	keepsNamespace property = "a name stays with its namespace"
	// If noMemory, independence, noEffect, addressOnly or converges is violated, the name does not stay missing, or keep a value that it
	// should not have. It also gets no value that it never has in the compared run.
	noHarm property = "no difference loses or leaks a name"
	// The webhook neither changes nor deletes another program's records.
	foreignIntact property = "records of other programs are unchanged"
)

// isLossOrLeak reports whether a violation means that a name is lost or leaked. That is true of a new property until it is listed here.
func (v violation) isLossOrLeak() bool {
	harmless := []property{
		ownershipIntact, agreement, truthful, settles, deadRemoved, takesOver, noDeadBesideWorking,
		noMemory, independence, noEffect, addressOnly, converges, // their checks also report noHarm if it is violated
	}
	return !slices.Contains(harmless, v.property)
}

// losesOrLeaks reports whether a name is missing, or has a value that is not wanted.
func losesOrLeaks(got, want []string) bool {
	isLost := len(got) == 0 && len(want) > 0
	return isLost || slices.ContainsFunc(got, func(value string) bool { return !slices.Contains(want, value) })
}

// violated reports the violation of a property for a name, unless an exception applies. The caller must hold mu.
func (r *run) violated(p property, at name, format string, args ...any) {
	if !r.hasException(p, at) {
		r.fail(p, "after step %d, at %v, %s on server %d %s", r.now, r.elapsed().Round(time.Second), at.host, at.server,
			fmt.Sprintf(format, args...))
	}
}

// recordsInZone returns the webhook's records that a name has on its DNS server now.
func (r *run) recordsInZone(at name) records {
	return r.network.servers[at.server].records().at(at.host)
}

// momentsSoFar returns all moments up to and including the current one.
func (r *run) momentsSoFar() []moment { return r.moments[:r.now+1] }

// recentMoments returns the moments that the webhook or external-dns may still treat as current.
func (r *run) recentMoments() []moment { return r.moments[r.lastProcessed : r.now+1] }

// unprocessedMoments returns the moments after the last one that the webhook and external-dns have certainly processed.
func (r *run) unprocessedMoments() []moment { return r.recentMoments()[1:] }

// hasSettledValue reports whether a name has a value in a settled state of the moment.
func (m moment) hasSettledValue(at name, value string) bool {
	hasValue := func(s *settled) bool { return slices.Contains(s.records[at].values(), value) }
	return slices.ContainsFunc(slices.Concat(m.actual.forAnyOwner(at.host), m.wanted.forAnyOwner(at.host)), hasValue)
}

// checkChange checks a change of a name by the webhook. The caller must hold mu.
func (r *run) checkChange(at name, before, after records) {
	if before.hasAddress() && !after.hasAddress() {
		r.checkRemoval(at, before)
	}
	for _, value := range after.values() {
		if !slices.Contains(before.values(), value) {
			r.checkNewValue(at, value)
		}
	}
}

// checkRemoval checks that a name has lost its address for a reason: its view forbids all its values, or it was recently not wanted.
func (r *run) checkRemoval(at name, removed records) {
	isAllowed := func(value string) bool { return r.moments[r.now].config.allows(at.server, value) }
	// Records of a former sibling belong to another object than the one that requests the name now, so they may be removed, too.
	isUnwanted := func(m moment) bool { return !m.wants(at) || r.isOfFormerSibling(m, at, removed) }
	if slices.ContainsFunc(removed.values(), isAllowed) && !slices.ContainsFunc(r.recentMoments(), isUnwanted) {
		r.violated(noGap, at, "has lost its records %v", removed)
	}
}

// checkNewValue checks that a new value of a name is from a settled state, and that the setting addresses of its view allows it.
func (r *run) checkNewValue(at name, value string) {
	if !slices.ContainsFunc(r.momentsSoFar(), func(m moment) bool { return m.hasSettledValue(at, value) }) {
		r.violated(noLeak, at, "has %s, which it has in no settled state so far", value)
	}

	current := r.moments[r.now]
	if current.config.allows(at.server, value) {
		return
	}
	// A write that began before a reload can end after it.
	mayPrecedeReload := current.Reload != nil && r.elapsed()-current.start < time.Second
	if mayPrecedeReload && r.moments[r.now-1].config.allows(at.server, value) {
		return
	}
	r.fail(inAddresses, "after step %d, %s on server %d has got %s", r.now, at.host, at.server, value) // unlike violated, allows no exception
}

// allows reports whether the view on a server allows a value. It only supports the values that occur in histories.
func (c configuration) allows(server int, value string) bool {
	i := slices.IndexFunc(c.Views, func(v viewSettings) bool { return v.Server == server })
	addr, err := netip.ParseAddr(value)
	if i < 0 || c.Views[i].Addresses == nil || err != nil { // no view, no restriction, or a host name
		return true
	}
	return slices.ContainsFunc(c.Views[i].Addresses, func(allowed string) bool {
		isPrivate := strings.HasPrefix(value, "10.")
		switch allowed {
		case "private":
			return isPrivate
		case "public":
			return !isPrivate
		}
		return netip.MustParsePrefix(allowed).Contains(addr)
	})
}

// outsideAddresses returns a value of the webhook's records at a name that its view does not allow now, or "".
func (r *run) outsideAddresses(at name) string {
	for _, value := range r.recordsInZone(at).values() {
		if !r.moments[r.now].config.allows(at.server, value) {
			return value
		}
	}
	return ""
}

// checkAfterStep checks what must be true whenever no request is in progress.
func (r *run) checkAfterStep() {
	leader := r.leader()
	standby := leader.PageSource().Health().Standby != ""
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.network.servers {
		r.checkOwnership(s.number, s.records())
	}

	current := r.moments[r.now]
	for _, at := range namesIn(current.config, r.hosts) {
		explained := leader.explain(current.config, at.server, at.host)
		if standby || current.isServerDown(at.server) || r.wasJustRestored(at.server) {
			continue
		}
		r.checkExcluded(at, explained)
		r.checkNamespace(at, explained)
		if explained.State == status.Published {
			r.checkPublished(at, explained)
		}
	}
}

// wasJustRestored reports whether the webhook may not have read the zones of a server since they were restored.
func (r *run) wasJustRestored(server int) bool {
	return slices.ContainsFunc(r.unprocessedMoments(), func(m moment) bool { return m.Restore != nil && m.Restore.Server == server })
}

func (r *run) checkOwnership(server int, all records) {
	if r.Installation.NoRegistry {
		return
	}
	r.checkOwnershipRecords(server, all)
	r.checkForeignRecords(server, all)
}

// checkOwnershipRecords checks that each record of the webhook has its ownership record, and the reverse.
func (r *run) checkOwnershipRecords(server int, all records) {
	expected := map[backend.Key]bool{}
	for _, host := range r.hosts {
		for _, record := range all.at(host) {
			key := backend.Key{Name: r.registry.TextName(host, record.Type), Type: "TXT", SetID: record.SetID}
			expected[key] = true
			if !slices.ContainsFunc(all, func(other backend.RRset) bool { return other.Key == key }) {
				r.violated(ownershipIntact, name{server, host}, "has no ownership record for %v", records{record})
			}
		}
	}

	for _, record := range all {
		isOwnershipRecord := ownership.Noted(record.Type, record.Values)
		if isOwnershipRecord && !expected[record.Key] {
			r.violated(ownershipIntact, name{server, record.Name}, "is an ownership record without its record")
		}
	}
}

// checkForeignRecords checks that the records of other programs are unchanged.
func (r *run) checkForeignRecords(server int, all records) {
	for _, f := range r.foreign {
		isUnchanged := func(record backend.RRset) bool {
			return record.Key == backend.Key{Name: f.Host, Type: f.Type} && slices.Equal(record.Values, []string{f.Value})
		}
		if f.Server == server && !slices.ContainsFunc(all, isUnchanged) {
			r.fail(foreignIntact, "after step %d, the record %s of another program was changed", r.now, compact(f))
		}
	}
}

// checkPublished checks a name that explain reports as published.
func (r *run) checkPublished(at name, explained status.Name) {
	inZone := r.recordsInZone(at)
	r.checkShownValues(at, explained, inZone)
	r.checkSettledValues(at, inZone)
	r.checkDeadAddresses(at, inZone)
}

// checkShownValues checks that explain shows the values that are in the zone.
func (r *run) checkShownValues(at name, explained status.Name, inZone records) {
	var shown records
	for _, record := range explained.Records {
		shown = append(shown, backend.RRset{Key: backend.Key{Name: at.host, Type: record.Type}, Values: record.Values})
	}
	// explain shows the last listing, which follows a change within a synchronization.
	isListingCurrent := r.elapsed()-r.changedAt > r.reactionTime() && r.lastProcessed == r.now
	if isListingCurrent && !slices.Equal(shown.at(at.host).values(), inZone.values()) {
		r.violated(truthful, at, "is reported as published with %v, but has %v", shown.values(), inZone)
	}
}

// checkSettledValues checks that each value in the zone is from a recent settled state. Once all steps are processed and nothing is
// missing, the values must be exactly those of the current one.
func (r *run) checkSettledValues(at name, inZone records) {
	isOutdated := func(value string) bool {
		return !slices.ContainsFunc(r.recentMoments(), func(m moment) bool { return m.hasSettledValue(at, value) })
	}
	current := r.moments[r.now]
	want := current.actual.records[at]
	mustBeExact := r.lastProcessed >= r.now && current.actual == current.wanted
	isExact := func(s *settled) bool { return slices.Equal(s.records[at].values(), inZone.values()) }
	differs := mustBeExact && !slices.ContainsFunc(current.actual.forAnyOwner(at.host), isExact)
	if differs || slices.ContainsFunc(inZone.values(), isOutdated) {
		r.violated(truthful, at, "is reported as published, but has %v instead of %v", inZone, want)
	}
}

// detectionTime is the time in which the health checks of all generated targets notice a failure.
const detectionTime = 8 * time.Second

// checkDeadAddresses checks that a name has no address that has passed its health check, and has since failed for long enough.
func (r *run) checkDeadAddresses(at name, inZone records) {
	for i := 1; i <= r.now; i++ {
		m := r.moments[i]
		if m.Begin == nil || m.Begin.Kind != addressDown || !slices.Contains(inZone.values(), m.Begin.Subject) {
			continue
		}
		failure := *m.Begin // the fault that begins with this step; its Subject is the address
		hasOtherEvent := func(later moment) bool {
			isOnlyFault := len(later.faults) == 1 && later.faults[failure]
			return !isOnlyFault || later.Restart || later.Reload != nil || later.Move != nil
		}
		hadEarlierFault := slices.ContainsFunc(r.moments[:i], func(earlier moment) bool { return len(earlier.faults) > 0 })
		if hadEarlierFault || slices.ContainsFunc(r.moments[i:r.now+1], hasOtherEvent) {
			continue // the address may never have passed its check, or the failure is not the only event since then
		}
		if r.elapsed()-m.start > detectionTime+r.reactionTime() {
			r.violated(deadRemoved, at, "still has %s", failure.Subject)
		}
	}
}

// longestDelay is longer than all delays of generated configurations together, including those of addresses that have failed repeatedly.
const longestDelay = time.Hour

// newZoneDelay is how long nothing is deleted in a zone that has joined a view, with the longest rails.deleteAfter.
const newZoneDelay = zones.Settled + longestDeleteAfter

const longestDeleteAfter = 30 * time.Second

// timeToAppear returns the time in which a missing name must appear. If it comes from a template, the webhook cannot know that external-dns
// is behind, and may let it wait for server.idleWait.
func (r *run) timeToAppear(at name) time.Duration {
	usual := 2*r.reactionTime() + recoveryTime
	isTemplated := slices.ContainsFunc(r.moments[r.now].requesting(at.host), func(o object) bool { return o.Templated })
	if isTemplated && slices.ContainsFunc(r.moments, func(m moment) bool { return m.has(externalDNSLags) }) {
		return usual + r.Installation.IdleWait
	}
	return usual
}

// checkFinalState waits until the zones equal the settled state, and stay so.
func (r *run) checkFinalState() {
	start := r.elapsed()
	pause := r.Installation.interval()
	for !r.hasLostOrLeaked() {
		r.wait(pause)
		if done := r.checkProgress(start); done {
			r.checkAfterStep()
			return
		}
		// The longer the wait, the rarer the checks.
		thirdOfWait := (r.elapsed() - start) / 3
		longerPause := min(thirdOfWait, time.Minute)
		pause = max(pause, longerPause)
	}
}

// checkProgress checks all names during the wait that began at start. done is true if all steps are processed, and all names are final.
func (r *run) checkProgress(start time.Duration) (done bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	waited := r.elapsed() - start
	done = r.lastProcessed == r.now
	for _, at := range namesIn(r.moments[r.now].config, r.hosts) {
		isAllowed := r.checkFinalAddresses(at, waited)
		isFinal := r.checkFinalRecords(at, waited)
		done = done && isAllowed && isFinal
	}
	return done
}

// checkFinalAddresses reports whether a name has only addresses that its view allows. Others are a violation once their time is up.
func (r *run) checkFinalAddresses(at name, waited time.Duration) bool {
	outside := r.outsideAddresses(at)
	if outside == "" || r.hasException(inAddresses, at) {
		return true
	}
	if waited > 2*r.reactionTime()+recoveryTime+newZoneDelay {
		r.violated(inAddresses, at, "still has %s", outside)
	}
	return false
}

// checkFinalRecords reports whether a name has the records of the settled state, or all delays have passed. A difference is a violation
// once its time is up. The wait for a late name continues, because only a name that never appears is lost.
func (r *run) checkFinalRecords(at name, waited time.Duration) bool {
	final := r.moments[r.now]
	got, want := r.recordsInZone(at), final.actual.records[at]
	isEqual := func(s *settled) bool { return s.records[at].String() == got.String() }
	if slices.ContainsFunc(final.actual.forAnyOwner(at.host), isEqual) || r.hasException(noMemory, at) {
		return true
	}
	isMissingForTooLong := len(got) == 0 && waited > r.timeToAppear(at)
	isLasting := waited > longestDelay
	if isLasting || isMissingForTooLong {
		explained := r.replicas[0].explain(final.config, at.server, at.host)
		r.violated(noMemory, at, "has %v instead of %v (%s: %s)", got, want, explained.State, cmp.Or(explained.Why, explained.Decision))
	}
	if isLasting && losesOrLeaks(got.values(), want.values()) {
		r.violated(noHarm, at, "still has %v instead of %v", got, want)
	}
	return isLasting
}
