package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/status"
)

// The properties of an intentHistory have no exceptions. The callers of the methods in this file must hold mu.

const (
	// A name reaches its settled state within the documented delay and two synchronizations, and stays there. A restart begins the delay
	// again. A paused name does not change, unless it is made internal or its object is deleted or filtered out. A removal that may need a
	// confirmation is offered for one by that time, and needs no second one.
	arrives property = "an intended change arrives"
	// The names of a wrong edit, of a clear mass deletion, and of a namespace that a confirmation has left out, stay until they are
	// confirmed. Restarts, partial restores and earlier confirmations do not change that.
	releasesExactly property = "a confirmation releases exactly its names"
)

// expectation is the goal of a name, with what has happened since a step has set that goal.
type expectation struct {
	name
	goal
	step         int
	namespaces   []string // in which its object has been since its records were written, the last one at the end
	wasPublished bool     // before the step, the name had the records that its object requested
	isFrozen     bool     // the name was paused while no change of it was under way

	setAt       time.Duration // from when a leader can see the goal
	deleted     int           // how many RRsets have been deleted for the goal
	wasHidden   bool          // they were deleted because the name is internal
	notBefore   time.Duration // the name keeps its records until then, even if its removal is confirmed
	due         time.Duration // the name has reached its goal by then, unless it awaits a confirmation
	countsUntil time.Duration // until then, the removal counts towards the limit together with later ones
	sentUntil   time.Duration // until then, an allowed deletion can arrive from a synchronization that began before the step

	mayBeBlocked bool          // the removal may need a confirmation
	mustStay     string        // why the name must keep its records; "": it may reach its goal
	confirmedAt  time.Duration // 0: it is not confirmed
}

// namespace returns where the object of a name is, or was last.
func (e *expectation) namespace() string {
	if len(e.namespaces) == 0 {
		return ""
	}
	return e.namespaces[len(e.namespaces)-1]
}

func (r *intentRun) expectationsOn(server int) []*expectation {
	return slices.DeleteFunc(slices.Clone(r.expectations), func(e *expectation) bool { return e.server != server })
}

// dueAfter returns when a change must have arrived whose delay begins now.
func (r *intentRun) dueAfter(delay time.Duration) time.Duration {
	return max(r.elapsed(), r.readyAt) + delay + r.reactionTime()
}

// expect sets the goals of the current spec.
func (r *intentRun) expect() {
	r.processedAt = r.dueAfter(0)
	for _, e := range r.expectations {
		r.updateGoal(e)
	}
	for _, server := range []int{publicSide, internalSide} {
		r.allowConfirmations(server)
		r.requireConfirmations(server)
	}
	r.expectQuiet()
}

// updateGoal sets the goal of a name. Its deadline stays unless the goal changes, or the object of a name that waits.
func (r *intentRun) updateGoal(e *expectation) {
	existing := r.recordsInZone(e.name)
	next := r.intents.goalOf(r.specs[r.step], e.name, r.network.servers[e.server].records())
	w, hasObject := r.specs[r.step].requester(e.host)
	if hasObject {
		e.namespaces = slices.Compact(append(e.namespaces, w.Namespace))
	}
	if isWritten := next.reason == isRequested && !w.lacksAddress(); isWritten {
		e.namespaces = []string{w.Namespace}
	}
	if len(e.namespaces) > 1 {
		next = r.intents.afterMove(next)
	}

	before, hadObject := r.specs[max(0, r.step-1)].requester(e.host)
	// A confirmation does not cover an object that only gives up its name afterwards (docs/design/records.md), so the block can stay.
	givesUpAfterConfirmation := e.reason == isGone && e.confirmedAt > 0 && hadObject && !hasObject
	if mayHaveNewCause := before != w && next.delay > 0; next != e.goal || mayHaveNewCause {
		r.setGoal(e, next, existing)
		e.mayBeBlocked = e.mayBeBlocked || givesUpAfterConfirmation
	}
}

func (r *intentRun) setGoal(e *expectation, next goal, existing records) {
	before := *e
	*e = expectation{name: e.name, goal: next, step: r.step, namespaces: e.namespaces, due: r.dueAfter(next.delay)}
	e.wasPublished = before.reason == isRequested && before.records == existing.String() && len(e.namespaces) == 1
	e.isFrozen = next.reason == isPaused && (e.wasPublished || before.mustStay != "")
	e.setAt, e.countsUntil = max(r.elapsed(), r.readyAt), e.due+eventTime
	if staysDeleted := len(existing) == 0 && next.reason != isRequested && before.confirmedAt == 0; staysDeleted && before.deleted > 0 {
		e.deleted, e.wasHidden, e.setAt = before.deleted, before.wasHidden, before.setAt // the deletion counts, whatever becomes of the object
	}
	if e.wasPublished && next.reason == isGone {
		e.notBefore = r.elapsed() + next.delay
	}
	if wasAllowed := before.isRemoval() && before.mustStay == "" && r.elapsed() >= before.notBefore; wasAllowed {
		e.sentUntil = r.elapsed() + 2*r.Installation.Latency // before Adjust and before Apply
	}
	// A blocked removal stays blocked if only its reason changes or it is paused, unless the step makes the name internal.
	isMadeInternal := next.reason == isMadeHidden && r.step > 0 && r.intents.Steps[r.step-1].Action == makeInternal
	e.mayBeBlocked = before.mayBeBlocked && (next.isRemoval() || next.reason == isPaused) && (!isMadeInternal || r.mayStayExcluded(e.host))
	if next == before.goal {
		e.step = before.step
	}
}

// expectRestart extends the deadlines, because a new leader begins all delays again.
func (r *intentRun) expectRestart() {
	for _, e := range r.expectations {
		if isWaiting := r.elapsed() < e.due; isWaiting && r.elapsed() < e.countsUntil {
			e.countsUntil = r.dueAfter(e.delay) + eventTime
		}
		e.due = r.dueAfter(e.delay)
		if r.isPending(e) {
			e.setAt = r.readyAt
		}
	}
}

// expectConfirmation notes that the listed names of a namespace, or all, are confirmed. The others have to stay.
func (r *intentRun) expectConfirmation(namespace string, listed, confirmed []name) {
	var released []*expectation
	for _, e := range r.expectations {
		switch {
		case slices.Contains(confirmed, e.name) && r.isPending(e):
			if e.confirmedAt == 0 {
				e.confirmedAt = r.elapsed()
				e.due = max(e.due, r.dueAfter(confirmationPoll+r.delayAfterConfirmation(e)))
			}
			e.mayBeBlocked, e.mustStay = false, ""
			released = append(released, e)
		case slices.Contains(listed, e.name) && e.mayBeBlocked && e.reason != isPaused:
			e.mustStay = "it awaited a confirmation, and only other names were confirmed"
		}
	}

	// One confirmation of all names is enough for a step, so its other names must not be blocked later. An edit only holds the names that
	// objects request now, so a former host can need its own confirmation (docs/design/records.md).
	for _, e := range r.expectations {
		isOfSameChange := func(other *expectation) bool { return other.step == e.step && other.goal == e.goal }
		_, hasObject := r.specs[r.step].requester(e.host)
		isFormerHost := e.reason == isMistakenOut && !hasObject
		if namespace == "" && !isFormerHost && slices.ContainsFunc(released, isOfSameChange) {
			e.mayBeBlocked = false
		}
	}
}

// delayAfterConfirmation returns the delay that only begins with a confirmation. While a wrong edit holds the name for an object that has
// moved, its records do not wait for their deletion yet.
func (r *intentRun) delayAfterConfirmation(e *expectation) time.Duration {
	if e.reason == isMistakenOut && len(e.namespaces) > 1 {
		return r.intents.Rails.DeleteAfter
	}
	return 0
}

// checkListing checks that no name is offered for a confirmation without need, and that the names of a namespace are its own. The record
// of an object that has moved can belong to either namespace.
func (r *intentRun) checkListing(namespace string, listed, chosen []name) {
	for _, e := range r.expectations {
		if !slices.Contains(listed, e.name) {
			continue
		}
		if r.isPending(e) && !e.mayBeBlocked && e.confirmedAt == 0 {
			r.report(arrives, e, "needs no confirmation, but is offered for one")
		}
		mayBeInside := namespace == "" || slices.Contains(e.namespaces, namespace)
		mayBeOutside := namespace != "" && !slices.Equal(e.namespaces, []string{namespace})
		if isChosen := slices.Contains(chosen, e.name); isChosen && !mayBeInside || !isChosen && !mayBeOutside {
			r.report(releasesExactly, e, "is of the namespaces %v, and the names of %q are %v", e.namespaces, namespace, chosen)
		}
	}
}

// checkWrite checks a change of a name by the webhook.
func (r *intentRun) checkWrite(e *expectation, before, after records) {
	if len(after) == 0 {
		e.deleted, e.wasHidden = len(before), e.reason == isMadeHidden
	}
	switch {
	case len(after) == 0 && r.elapsed() < e.sentUntil: // the deletion has crossed the step
	case e.mustStay != "" && len(after) == 0:
		r.report(releasesExactly, e, "has lost its records, although %s", e.mustStay)
	case len(after) == 0 && r.elapsed() < e.notBefore:
		r.report(noGap, e, "has lost its records %v before the end of its delay", e.notBefore-r.elapsed())
	case len(after) == 0 && e.reason == isRequested:
		r.report(noGap, e, "has lost its records %v", before)
	case before.String() == e.records:
		r.report(arrives, e, "had arrived, and has changed to %v", after)
	case e.reason == isPaused && e.isFrozen && (r.specs[r.step].mistake == "" || r.mistakesSoFar() == 1):
		r.report(arrives, e, "has changed from %v to %v", before, after)
	}
}

// isPending reports whether a name has not reached its goal.
func (r *intentRun) isPending(e *expectation) bool {
	return e.reason != isPaused && r.recordsInZone(e.name).String() != e.records
}

// checkDeadlines checks that each overdue name has reached its goal, or may need a confirmation and is offered for one.
func (r *intentRun) checkDeadlines(leader *replica) {
	for _, e := range r.expectations {
		if r.elapsed() < e.due || !r.isPending(e) {
			continue
		}
		explained := leader.explain(r.Config, e.server, e.host)
		difference := fmt.Sprintf("has %v instead of %s (%s: %s)", r.recordsInZone(e.name), e.records, explained.State,
			cmp.Or(explained.Why, explained.Decision))
		switch {
		case e.confirmedAt > 0:
			r.report(arrives, e, "was confirmed at %v, but %s", e.confirmedAt.Round(time.Second), difference)
		case !e.mayBeBlocked:
			r.report(arrives, e, "needs no confirmation, but %s", difference)
		case explained.Situation != status.Suspicious && r.elapsed() >= r.processedAt:
			r.report(arrives, e, "cannot be confirmed, and %s", difference)
		}
	}
}

func (r *intentRun) report(p property, e *expectation, format string, args ...any) {
	r.fail(p, "after step %d, at %v, %s on server %d %s; since step %d, %s", r.step, r.elapsed().Round(time.Second), e.host, e.server,
		fmt.Sprintf(format, args...), e.step, e.reason)
}
