package simulation

import (
	"slices"
	"time"
)

// The functions in this file decide which removals may need a confirmation, and which must. They only use the history and the zones,
// and never ask the webhook. The caller must hold mu.

// eventTime is how long after a block the limit assumes that further objects disappear for the same reason.
const eventTime = time.Minute

// exceedsLimit reports whether the removal of some RRsets is more than the rails allow at once.
func (h *intentHistory) exceedsLimit(removed, existing int) bool {
	return removed > h.Rails.MaxDeleteMin && h.exceedsShare(removed, existing)
}

func (h *intentHistory) exceedsShare(removed, existing int) bool {
	return float64(removed) > h.Rails.MaxDeleteShare*float64(existing)
}

// allowConfirmations marks the removals in a view that the last step has made doubtful. Removals count together while their delays
// overlap, or if each begins within a minute of another. Those that are overdue or confirmed were blocked earlier, and do not count against
// later ones.
func (r *intentRun) allowConfirmations(server int) {
	var current []*expectation
	var removed, unreported, staying, hiddenNames int
	continuesEvent, eventBegan := false, r.noteEvent(server)
	for _, e := range r.expectationsOn(server) {
		rrsets := len(r.recordsInZone(e.name))
		isConfirmed := e.confirmedAt > 0
		mayBeUnread := isConfirmed && r.elapsed() < max(e.confirmedAt, r.readyAt)+confirmationPoll
		if wasJustDeleted := rrsets == 0 && !isConfirmed && e.setAt >= eventBegan; wasJustDeleted {
			removed += e.deleted
			if e.wasHidden {
				hiddenNames += e.deleted
			}
			continue
		}
		switch {
		case rrsets == 0:
		case e.reason == isRequested: // it can lose an address family while the removals wait
			staying += min(rrsets, len(r.specs[r.step].requested[e.name]))
		case !e.isRemoval():
			staying += rrsets
		case (!isConfirmed || mayBeUnread) && r.elapsed() < e.countsUntil:
			if !isConfirmed {
				current = append(current, e)
			}
			removed += rrsets
			continuesEvent = continuesEvent || (e.mayBeBlocked || mayBeUnread) && e.reason != isMadeHidden
			if e.delay >= filterDelay {
				unreported += rrsets
			}
			if e.reason == isMadeHidden && (e.step == r.step || e.setAt >= eventBegan) {
				hiddenNames++
			}
		}
	}

	exceeds := r.intents.exceedsLimit(removed, removed+staying)
	for _, e := range current {
		switch e.reason {
		case isMistakenOut:
			e.mayBeBlocked = true
		case isMadeHidden: // The first name of an event that is made internal never needs a confirmation.
			e.mayBeBlocked = e.mayBeBlocked || exceeds && hiddenNames > 1 && e.step == r.step
		default: // rails.maxDeleteMin does not apply to objects that are filtered out.
			isTooManyFiltered := e.delay >= filterDelay && r.intents.exceedsShare(unreported, unreported+staying)
			e.mayBeBlocked = e.mayBeBlocked || exceeds || continuesEvent || isTooManyFiltered
		}
	}
}

// noteEvent returns since when the removals in a view have followed each other within a minute.
func (r *intentRun) noteEvent(server int) (began time.Duration) {
	event := &r.events[server]
	for _, e := range r.expectationsOn(server) {
		if e.isRemoval() && (e.deleted > 0 || r.isPending(e)) && e.setAt < r.elapsed() {
			event.lastAt = max(event.lastAt, e.setAt)
		}
	}
	if r.elapsed() >= event.lastAt+r.reactionTime()+eventTime {
		event.began = r.elapsed()
	}
	if slices.ContainsFunc(r.expectationsOn(server), func(e *expectation) bool { return e.isRemoval() && e.setAt >= r.elapsed() }) {
		event.lastAt = max(r.elapsed(), r.readyAt)
	}
	return event.began
}

// requireConfirmations marks the removals in a view that certainly need a confirmation: those of the first wrong edit, and those of
// deleted objects that exceed the limit by themselves, both in the zone and in their namespace. A repeated edit can count as a revert.
func (r *intentRun) requireConfirmations(server int) {
	isOfThisStep := func(e *expectation) bool { return e.step == r.step && e.wasPublished }
	const zone = "" // the key for all namespaces together
	removed, existing := map[string]int{}, map[string]int{}
	for _, e := range r.expectationsOn(server) {
		rrsets := max(len(r.recordsInZone(e.name)), len(r.specs[r.step].requested[e.name]))
		for _, key := range []string{zone, e.namespace()} {
			existing[key] += rrsets
			if isOfThisStep(e) && e.reason == isGone {
				removed[key] += rrsets
			}
		}
	}

	exceedsIn := func(key string) bool { return r.intents.exceedsLimit(removed[key], existing[key]) }
	for _, e := range r.expectationsOn(server) {
		isMassDeletion := e.reason == isGone && exceedsIn(zone) && exceedsIn(e.namespace())
		isWrongEdit := e.reason == isMistakenOut && r.mistakesSoFar() == 1 && r.specs[r.step-1].mistake == ""
		if isOfThisStep(e) && (isMassDeletion || isWrongEdit) {
			e.mustStay = "its removal looks like a mistake, and was not confirmed"
		}
	}
}

// mayStayExcluded reports whether a step that makes a blocked name internal may leave it blocked. A mistyped rule can be accepted while an
// object is absent or internal, and then excludes it like any other rule. Only a change of that object ends such a block, and the leader
// must have seen the object before.
func (r *intentRun) mayStayExcluded(host string) bool {
	isNewLeader := r.elapsed() < r.readyAt+r.reactionTime()
	for i := r.step; r.specs[i].mistake == mistypedRule; i-- {
		w, hasObject := r.specs[i].requester(host)
		if isEdit := r.specs[i-1].mistake != mistypedRule; !hasObject || isEdit && r.specs[i].isInternal(w) {
			return isNewLeader || hiding(r.intents.Steps[r.step-1].Value) == byHostList
		}
	}
	return false
}

// mistakesSoFar returns how many wrong edits the steps have made.
func (r *intentRun) mistakesSoFar() (count int) {
	for i := 1; i <= r.step; i++ {
		if r.specs[i].mistake != "" && r.specs[i-1].mistake == "" {
			count++
		}
	}
	return count
}
