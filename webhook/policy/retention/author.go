package retention

// Author is who has written a record that has our owner ID, as far as its history shows. Ownership records do not show that, if an owner
// ID was copied.
type Author int8

// The authors.
const (
	ThisCluster   Author = iota // it has requested the record, or has found it at its start
	BackupOrOther               // the record has appeared without a request: it comes from a restored backup, or from another cluster
	User                        // a user has replaced the record
	RunningOther                // the record has appeared again after this cluster had deleted it
)

// allowsRemoval reports whether this cluster may remove a record of that author. isItsObject means that the record names an object of this
// cluster.
//
// A cluster whose zone was restored must be able to replace its records and to make its names internal. So a record that contradicts the
// rules is removed once. Only another cluster would write it again, and it is then kept.
func (a Author) allowsRemoval(isExcluded, isReplaced, isItsObject bool) bool {
	switch a {
	case ThisCluster:
		return true
	case BackupOrOther:
		return (isReplaced || isExcluded) && isItsObject
	case User:
		return isReplaced
	}
	return false
}

// besideOtherCluster returns what becomes of a finding if another cluster may have created the record, for this reason.
//
// A replacement counts as an update, which a rebuilt cluster has to make. Users are only asked about records that no object needs.
func (f Finding) besideOtherCluster(why string) Finding {
	switch f.Cause {
	case Replaced, ReplacementUnwritten, OtherPublisher:
		return f
	case ObjectIncomplete, Held, ReplacementRefused:
		return Finding{Cause: OtherPublisher, Ground: f.Ground, Reason: f.Reason + ". Also, " + why}
	}
	isExcluded := f.Cause == ExcludedByRule
	return Finding{Cause: OtherCluster, Ground: f.Ground, Reason: f.Reason + ", but " + why, Object: f.Object, IsExcluded: isExcluded}
}
