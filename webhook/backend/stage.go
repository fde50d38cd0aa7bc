package backend

import "slices"

// Stage classifies a unit by the room that it needs in its zone. If the zone may be full, lower stages are sent first, so that new names
// get what the published ones leave.
type Stage int

// The stages, in their order.
const (
	OnlyDeleting Stage = iota - 1
	NeedingNoRoom
	ExtendingName
	AddingName
)

// StageOf returns the stage of a unit's changes.
func StageOf(unit []Change) Stage {
	switch {
	case !slices.ContainsFunc(unit, func(c Change) bool { return c.New != nil }):
		return OnlyDeleting
	case Growth(unit...) <= 0:
		return NeedingNoRoom
	case slices.ContainsFunc(unit, func(c Change) bool { return c.Old != nil }):
		return ExtendingName
	}
	return AddingName
}
