package simulation

import (
	"reflect"
	"slices"
	"strings"
	"time"
)

const (
	othersUnchanged property = "no cluster changes another's name"
	neverReturns    property = "a name does not return without its object"
	converges       property = "the clusters converge"
)

// nameChange is one write of a name.
type nameChange struct {
	by            writer
	at            name
	before, after storedName
}

// checkChange checks a write. The caller must hold mu.
func (f *fleet) checkChange(c nameChange) {
	check := func(p property, holds bool, what string) {
		if !holds {
			f.violated(p, c.at, "%s: %s has changed %v to %v", what, c.by.Name, c.before, c.after)
		}
	}
	for _, s := range f.spokes {
		check(othersUnchanged, c.respects(s), "has other records of "+s.Name)
		check(neverReturns, !c.returnsTo(s), "has returned to "+s.Name)
		check(noGap, !c.interrupts(s), "is still requested by "+s.Name)
	}

	if c.before.has(c.by.Name) && !c.after.has(c.by.Name) {
		c.by.releasedAt[c.at.host] = time.Now()
	}
	isNew := !c.before.has(c.by.Name) && c.after.has(c.by.Name)
	if isNew && c.by.takesFrom == "" {
		shares := c.by.ever(c.by.recent(), c.at, request.shares)
		isUnnoticed := c.before.parts == nil && (f.mayMissOthers(c.by.spoke) || f.reliesOnHost(c.by.spoke, c.at))
		check(othersUnchanged, isUnnoticed || !f.isTaken(c.at, c.by.spoke, shares), "belongs to another cluster")
	}
}

// respects reports whether the writer has left the records of a cluster as they were, or was allowed to change them.
func (c nameChange) respects(s *spoke) bool {
	before, after := c.before.parts[s.Name], c.after.parts[s.Name]
	hasRecords := c.before.has(s.Name) || c.after.has(s.Name)
	switch {
	case s == c.by.spoke, !hasRecords:
		return true
	case c.by.takesFrom == s.Name:
		heartbeats := strings.Join(c.by.hasRead[c.at.server].valuesOf("_clusters."+parentZone, "TXT"), " ")
		return s.mayBeSilent() || !c.before.shared || !strings.Contains(heartbeats, s.Name)
	case !c.before.shared:
		return false
	case reflect.DeepEqual(before, after):
		return true
	}
	isMarkedAway := after.Away && slices.Equal(before.Values, after.Values)
	isLeftOut := after.Values == nil || isMarkedAway
	return isLeftOut && (before.Away || s.mayBeSilent())
}

// returnsTo reports whether clients begin to get the records of a cluster whose object is gone.
func (c nameChange) returnsTo(s *spoke) bool {
	isNew := func(value string) bool {
		return slices.Contains(c.after.answer, value) && !slices.Contains(c.before.answer, value)
	}
	if !slices.ContainsFunc(c.after.parts[s.Name].Values, isNew) {
		return false
	}
	mayBeFromBeforeRebuild := s.hasFormerHeartbeat(c.at.server) && !c.before.parts[s.Name].Away
	if mayBeFromBeforeRebuild {
		return false
	}

	// Other clusters have to rely on what a silent one has stored, until they miss its heartbeats.
	states := s.within(spokeReactionTime)
	if s != c.by.spoke && s.mayBeSilent() {
		states = s.recent()
		if c.before.parts[s.Name].Away {
			states = s.within(spokeReactionTime + leaveOutAfter/2)
		}
	}
	return !s.ever(states, c.at, request.exists)
}

// interrupts reports whether a name is deleted although a working cluster had it, and still requests it.
func (c nameChange) interrupts(s *spoke) bool {
	isDeleted := c.before.has(s.Name) && c.after.answer == nil
	return isDeleted && c.by.takesFrom != s.Name && !s.mayBeSilent() && s.always(s.recent(), c.at, request.exists)
}
