package ruleedit

import (
	"hash/fnv"
	"maps"
	"slices"
)

// Targets are what the rules of a configuration publish.
type Targets interface {
	// Identity returns a text that changes with the addresses to which a rule rewrites names, or with the way in which it derives them.
	// It returns "" while the addresses are unknown.
	Identity(Rule) string
	// WhyUnusable returns why a rule gives none of its objects an address, or "".
	WhyUnusable(Rule) string
}

// CompareTargets returns the rules that can publish nothing since their target has changed, and the memory for the next call.
func (m Memory) CompareTargets(current []Rule, targets Targets) (dangling []Dangling, next Memory) {
	next = m
	next.Targets = map[uint32]uint32{}
	for _, r := range current {
		if r.View == "" || r.drops() {
			continue
		}
		former, wasUsable := m.Targets[r.selectionID()]
		if wasUsable {
			next.Targets[r.selectionID()] = former
		}
		identity := targets.Identity(r)
		if identity == "" || wasUsable && former == hashOf(identity) {
			continue
		}
		switch why := targets.WhyUnusable(r); {
		case why == "":
			next.Targets[r.selectionID()] = hashOf(identity)
		case wasUsable:
			dangling = append(dangling, Dangling{Rule: r, Former: r, Unusable: why, target: hashOf(identity)})
		}
	}
	return dangling, next
}

// FollowingEdits returns a Memory in which each edited rule has the target of its former version, which is an accepted rule of its view
// that is gone and shares a condition with it. Otherwise an edit of a rule's match would make CompareTargets accept any target.
func (m Memory) FollowingEdits(current []Rule) Memory {
	if slices.EqualFunc(m.Accepted, current, Rule.equals) {
		return m
	}
	isGone := func(former Rule) bool {
		return !slices.ContainsFunc(current, func(r Rule) bool { return r.selectionID() == former.selectionID() })
	}
	m.Targets = maps.Clone(m.Targets)
	for _, former := range filter(m.Accepted, isGone) {
		target, wasUsable := m.Targets[former.selectionID()]
		isOfFormer := func(c Condition) bool { return slices.Contains(former.Conditions, c) }
		for _, r := range current {
			isNew := !slices.ContainsFunc(m.Accepted, func(accepted Rule) bool { return accepted.selectionID() == r.selectionID() })
			_, hasTarget := m.Targets[r.selectionID()]
			if wasUsable && isNew && !hasTarget && r.View == former.View && slices.ContainsFunc(r.Conditions, isOfFormer) {
				m.Targets[r.selectionID()] = target
			}
		}
	}
	return m
}

// withoutTargetOf returns a Memory that does not know that a rule could publish names.
func (m Memory) withoutTargetOf(r Rule) Memory {
	m.Targets = maps.Clone(m.Targets)
	delete(m.Targets, r.selectionID())
	return m
}

// selectionID identifies what a rule selects, regardless of its position and action.
func (r Rule) selectionID() uint32 {
	r.Action = ""
	return r.id()
}

func hashOf(text string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(text))
	return h.Sum32()
}
