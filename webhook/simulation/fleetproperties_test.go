package simulation

import (
	"reflect"
	"slices"
	"time"
)

const (
	// A cluster only changes its own records, and leaves out those of a silent one. With names.exclusive, it takes no name of another. With
	// heartbeat, this includes a cluster with a copied owner ID. takeover refuses a cluster with a recent heartbeat.
	othersUnchanged property = "no cluster changes another's name"
	// The answer gets no address of a cluster whose object has been deleted or dropped for 20 seconds.
	neverReturns property = "a name does not return without its object"
	// Within five minutes, each running cluster has exactly the requested names that no other one has, and shared names have the documented
	// answer.
	converges property = "the clusters converge"
)

// nameChange is one write of a name, by the webhook of a cluster (a spoke) or by the command takeover. In before and after, parts has
// the stored records of each cluster, and answer is what clients get. A cluster is silent while it writes no heartbeats.
type nameChange struct {
	by            writer
	at            name
	before, after storedName
}

// checkChange checks a write. The caller must hold mu.
func (f *fleet) checkChange(c nameChange) {
	report := func(p property, what string) {
		f.violated(p, c.at, "%s: %s has changed %v to %v", what, c.by.Name, c.before, c.after)
	}
	for _, s := range f.spokes {
		if !c.respects(s) {
			report(othersUnchanged, "has other records of "+s.Name)
		}
		if c.returnsTo(s) && !c.leavesToBlocked(s) {
			report(neverReturns, "has returned to "+s.Name)
		}
		if c.interrupts(s) {
			report(noGap, "is still requested by "+s.Name)
		}
	}

	c.noteRelease()
	if f.takesNameOfOther(c) {
		report(othersUnchanged, "belongs to another cluster")
	}
}

// noteRelease stores the time if the writer has deleted its own records of the name.
func (c nameChange) noteRelease() {
	if c.before.has(c.by.Name) && !c.after.has(c.by.Name) {
		c.by.releasedAt[c.at.host] = time.Now()
	}
}

// takesNameOfOther reports whether a webhook begins to publish a name, although it must know that another cluster has it.
func (f *fleet) takesNameOfOther(c nameChange) bool {
	s := c.by.spoke
	beginsToPublish := !c.before.has(s.Name) && c.after.has(s.Name)
	isTakeover := c.by.takesFrom != ""
	if !beginsToPublish || isTakeover {
		return false
	}
	mayBeUnawareOfOthers := f.mayMissOthers(s) || f.reliesOnHost(s, c.at)
	if mayBeUnawareOfOthers && !c.before.hasOwner() {
		return false
	}
	wantsToShare := s.ever(s.recentStates(), c.at, request.shares)
	return f.isTaken(c.at, s, wantsToShare)
}

// respects reports whether the writer has left the records of a cluster as they were, or was allowed to change them.
func (c nameChange) respects(s *spoke) bool {
	hasRecords := c.before.has(s.Name) || c.after.has(s.Name)
	if s == c.by.spoke || !hasRecords {
		return true
	}
	if c.by.takesFrom == s.Name {
		return c.mayTakeOverFrom(s)
	}
	if !c.before.shared { // only its owner may change such a name
		return false
	}
	isUnchanged := reflect.DeepEqual(c.before.parts[s.Name], c.after.parts[s.Name])
	return isUnchanged || c.leavesOutSilent(s)
}

// mayTakeOverFrom reports whether the command takeover may change the records of a cluster. It must not if the name is shared, the
// cluster works, and the command has read its heartbeat.
func (c nameChange) mayTakeOverFrom(s *spoke) bool {
	_, hasReadHeartbeat := s.sharingHeartbeatIn(c.by.hasRead[c.at.server])
	mustRefuse := c.before.shared && !s.mayBeSilent() && hasReadHeartbeat
	return !mustRefuse
}

// leavesOutSilent reports whether the write only takes a cluster without heartbeats out of a shared name. Its records are either deleted,
// or marked as Away, which keeps them stored but out of the answer.
func (c nameChange) leavesOutSilent(s *spoke) bool {
	before, after := c.before.parts[s.Name], c.after.parts[s.Name]
	isMissed := before.Away || s.mayBeSilent() || s.isStillMissed(c.at.server)
	if !isMissed {
		return false
	}
	isDeleted := after.Values == nil
	isMarkedAway := after.Away && slices.Equal(before.Values, after.Values)
	return isDeleted || isMarkedAway
}

// returnsTo reports whether clients begin to get the records of a cluster whose object is gone.
func (c nameChange) returnsTo(s *spoke) bool {
	joinsAnswer := func(value string) bool {
		return slices.Contains(c.after.answer, value) && !slices.Contains(c.before.answer, value)
	}
	if !slices.ContainsFunc(c.after.parts[s.Name].Values, joinsAnswer) {
		return false
	}
	// A rebuilt cluster keeps its predecessor's records while the zone has that one's heartbeat, so they can get into the answer.
	mayBeFromBeforeRebuild := s.hasFormerHeartbeat(c.at.server) && !c.before.parts[s.Name].Away
	if mayBeFromBeforeRebuild {
		return false
	}
	return !s.ever(c.statesTakenAsCurrent(s), c.at, request.exists)
}

// leavesToBlocked reports whether the writer leaves the name, and the limit of a cluster keeps it. docs/design/clusters.md has that rule.
func (c nameChange) leavesToBlocked(s *spoke) bool {
	const blockedPriority = 1_000_000_000
	return s.common.LowLimit && !c.after.has(c.by.Name) && c.before.parts[s.Name].Priority == blockedPriority
}

// statesTakenAsCurrent returns the states of a cluster on which the writer may base its change.
func (c nameChange) statesTakenAsCurrent(s *spoke) []spokeState {
	if s == c.by.spoke || !s.mayBeSilent() && !s.mayLackAPI() {
		return s.statesWithin(spokeReactionTime)
	}
	// Other clusters have to rely on what a silent one has stored, until they miss its heartbeats. One without its API server is never
	// excluded, because its application may still run (docs/shared-names.md).
	if isMissed := c.before.parts[s.Name].Away; isMissed {
		return s.statesWithin(spokeReactionTime + leaveOutAfter/2)
	}
	return s.recentStates()
}

// interrupts reports whether a name is deleted although a working cluster had it, and still requests it.
func (c nameChange) interrupts(s *spoke) bool {
	isDeleted := c.before.has(s.Name) && c.after.answer == nil
	return isDeleted && c.by.takesFrom != s.Name && !s.mayBeSilent() && s.always(s.recentStates(), c.at, request.exists)
}
