package retention

// Author is who may have written a record that has our owner ID. Ownership records do not show that, if an owner ID was copied.
type Author int8

// The authors. The sign of another cluster is a heartbeat with our owner ID, or a record that appears although we have not requested it.
const (
	ThisCluster   Author = iota // it has created the record, or there is no sign of another cluster
	EitherCluster               // this cluster has published the record, but not created it, and another one has a heartbeat
	BackupOrOther               // the record has appeared: it comes from a restored backup, or from another cluster
	Other                       // a user, or the cluster that has the heartbeat
	RunningOther                // the record has appeared again after this cluster had deleted it
)

// allowsRemoval reports whether this cluster may remove a record of that author. isItsObject means that the record names an object of this
// cluster.
//
// A rebuilt cluster must be able to replace its records and to make its names internal, and so must a cluster whose zone was restored. So
// a record that contradicts the rules is removed once. Only another cluster would write it again, and it is then kept.
func (a Author) allowsRemoval(isExcluded, isReplaced, isItsObject bool) bool {
	switch a {
	case ThisCluster:
		return true
	case EitherCluster:
		return isReplaced || isExcluded && isItsObject
	case BackupOrOther:
		return (isReplaced || isExcluded) && isItsObject
	case Other:
		return isReplaced
	}
	return false
}
