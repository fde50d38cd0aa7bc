package retention

import "slices"

// Ground is why a record would be deleted, in the terms that a block and a confirmation remember. A block lasts while its ground is the
// same or hidden, and a confirmation only applies to the ground that the user has seen.
type Ground byte

// The grounds. Their letters are stored in the Lease.
const (
	Undecided  Ground = 0   // information is missing, or a pause hides it
	Kept       Ground = 'k' // there is none: the record is requested, is somebody else's, or lacks its replacement
	Gone       Ground = 'g' // no object requests it
	Filtered   Ground = 'f' // external-dns does not select its object
	Incomplete Ground = 'i' // its object lacks an address, a Gateway or a class

	// These are the grounds of the records that must go.
	Dropped    Ground = 'd' // a rule or an annotation drops its object
	NoAddress  Ground = 'n' // the rules leave its object no address that the view allows
	Forbidden  Ground = 'o' // the view allows none of its values
	Presumed   Ground = 'p' // only a default excludes it, or a rule that looks misspelled
	Reverted   Ground = 'r' // the edit that allowed its name was reverted
	Revoked    Ground = 'w' // a webhook in front of this one deletes it
	Superseded Ground = 's' // another record takes its place
)

// Hides reports whether an earlier ground may still apply. An incomplete object is not gone, but it may still be filtered out or excluded.
func (f Finding) Hides(earlier Ground) bool {
	mayApply := earlier == Dropped && !f.IsUndropped || slices.Contains([]Ground{Filtered, NoAddress, Forbidden, Presumed, Reverted}, earlier)
	return f.Ground == Undecided || f.Ground == Incomplete && mayApply
}

// ground returns the ground of a record that the object keeps for a cause.
func (o Object) ground(cause Cause) Ground {
	switch {
	case o.IsPaused:
		return Undecided
	case cause == DefinitionMissing:
		return Gone
	case cause == NotSelected:
		return Filtered
	case cause == ObjectIncomplete:
		return Incomplete
	}
	return Undecided
}
