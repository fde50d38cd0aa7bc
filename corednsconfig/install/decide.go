package install

import (
	"fmt"
	"time"
)

// Step is an action for a release.
type Step string

// The steps.
const (
	DoNothing Step = ""
	Install   Step = "Installed"   // create the release
	Upgrade   Step = "Upgraded"    // apply a changed specification
	Repair    Step = "Repaired"    // restore objects that others have changed
	Retry     Step = "Retried"     // repeat a failed action
	Rollback  Step = "RolledBack"  // return to the previous revision after an interrupted upgrade
	Release   Step = "Released"    // mark an interrupted installation as failed
	Drain     Step = "Drained"     // let external-dns withdraw its records
	Uninstall Step = "Uninstalled" // uninstall the release
	Wait      Step = "Waiting"     // for another process, or for the withdrawal of the records
	Refuse    Step = "Refused"     // another program manages the release
)

// Status is the status of a release.
type Status int

// The statuses.
const (
	Absent  Status = iota // there is no release
	Stands                // the last action succeeded
	Broken                // the last action failed
	Pending               // an action was started and is not complete
	Leaving               // an uninstallation was started and is not complete
)

// Found is the state of a release in a cluster.
type Found struct {
	Status Status
	// Ours reports whether this program installed the release.
	Ours bool
	// Digest of the specification from which the release was installed.
	Digest string
	// Age is the time since the last action started.
	Age time.Duration
	// Good is the newest revision before the last action that was once deployed; 0: none.
	Good int
	// Drifted reports whether others have changed the release's objects.
	Drifted bool
	// Drains reports whether records are being withdrawn, since DrainingFor. Drained reports whether none is left.
	Drains      bool
	DrainingFor time.Duration
	Drained     bool
	// Keeps reports whether the records remain after an uninstallation: external-dns never deletes any, or does not know
	// which ones it owns, or its chart has no value drain.
	Keeps bool
}

// pendingTimeout is the time after which an incomplete action is considered to be interrupted. Our own actions take seconds.
const pendingTimeout = 5 * time.Minute

// Decide returns the next step for a release, and the reason. wanted is the digest of the specification, or empty if there
// should be no release.
//
// A release that another program installed is never changed. Interrupted actions are completed or rolled back first. A
// release is only uninstalled after its records are withdrawn, or after the timeout for that.
func Decide(wanted string, f Found, drainTimeout time.Duration) (Step, string) {
	wasOnceDeployed := f.Good > 0
	isWantedAgain := wanted != "" && f.Drains // the upgrade ends the withdrawal of its records
	switch {
	case f.Status == Absent && wanted == "":
		return DoNothing, "there is no release"
	case f.Status == Absent:
		return Install, "there is no release yet"
	case !f.Ours && wanted == "":
		return DoNothing, "another program manages the release"
	case !f.Ours:
		return Refuse, "corednsconfig did not install the existing release of that name: choose another releaseName or " +
			"namespace, or uninstall that release"
	case f.Status == Leaving:
		return Uninstall, "an uninstallation was not completed"
	case f.Status == Pending && f.Age < pendingTimeout:
		return Wait, fmt.Sprintf(
			"an attempt began %s ago and is still running; corednsconfig waits until it is %s old", f.Age.Round(time.Second),
			pendingTimeout,
		)
	case f.Status == Pending && wasOnceDeployed:
		return Rollback, fmt.Sprintf(
			"an attempt began %s ago and was not completed: rolling back to revision %d", f.Age.Round(time.Second), f.Good,
		)
	case f.Status == Pending:
		return Release, fmt.Sprintf("the first attempt began %s ago and was not completed", f.Age.Round(time.Second))
	case wanted == "":
		return decideRemoval(f, drainTimeout)
	case f.Status == Broken:
		return Retry, "the last attempt failed"
	case f.Digest != wanted || isWantedAgain:
		return Upgrade, "the specification has changed since it was installed"
	case f.Drifted:
		return Repair, "its objects were changed or deleted"
	}
	return DoNothing, "it is installed as specified"
}

// decideRemoval returns the next step for a release that is no longer specified.
func decideRemoval(f Found, drainTimeout time.Duration) (Step, string) {
	switch {
	case f.Keeps:
		return Uninstall, "records stay: the policy of external-dns forbids deletions, its registry does not track ownership, or " +
			"its chart has no value drain"
	case !f.Drains:
		return Drain, "its records are withdrawn first"
	case f.Status == Stands && f.Drained:
		return Uninstall, "external-dns has withdrawn all its records"
	case f.DrainingFor >= drainTimeout:
		return Uninstall, fmt.Sprintf("external-dns did not withdraw all its records within %s: some may be left", drainTimeout)
	case f.Status == Broken:
		return Drain, "the withdrawal of its records could not be started, and is tried again"
	}
	return Wait, fmt.Sprintf("external-dns has been withdrawing its records for %s, and may take %s",
		f.DrainingFor.Round(time.Second), drainTimeout)
}
