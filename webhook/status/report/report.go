// Package report describes what the users of an object should know about its names. A report has the words of explain, and becomes an
// Event on the object.
package report

import (
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Reason is the reason of an Event.
type Reason string

// The reasons. docs/reference/states.md describes them.
const (
	Published      Reason = "NamePublished"
	Pending        Reason = "NamePending"
	Failed         Reason = "NameFailed"
	NotRequested   Reason = "NameNotRequested"
	Dropped        Reason = "NameDropped"
	Held           Reason = "NameHeld"
	Refused        Reason = "NameRefused"
	LeftAlone      Reason = "NameLeftAlone"
	OutsideZones   Reason = "NameOutsideZones"
	WithoutAddress Reason = "NameWithoutAddress"
	Doubtful       Reason = "NameDoubtful"
	StillPublished Reason = "NameStillPublished"
	Contested      Reason = "NameContested"
	Defended       Reason = "NameDefended"
	Unresolvable   Reason = "NameUnresolvable"
)

// Level is how much attention a report needs.
type Level int8

// The levels.
const (
	Unchanged Level = iota // the names are published, and their records have not changed
	Changed                // their records have just been written
	Intended               // the names are not published in the view, probably on purpose
	Remark                 // users should be able to read it for as long as it is true, although it may be intended
	Warning                // something is wrong
)

// Patience is how long a state must last before users hear of it.
type Patience int8

// The values of Patience.
const (
	Brief Patience = iota // it only ends if something is corrected
	Long                  // it is normal for a while, such as until the next synchronization
)

// Duration returns how long a state must last.
func (p Patience) Duration() time.Duration {
	if p == Long {
		return 70 * time.Second // longer than the default interval of external-dns
	}
	return 4 * time.Second
}

// Subject is what the names in one report have in common.
type Subject struct {
	View     string // "" if it concerns all views
	Reason   Reason
	Level    Level
	Patience Patience
}

// Report is the state of some names of an object.
type Report struct {
	Subject
	Object *claim.Claim
	Hosts  []string
	Why    string // the reason for the first host, as far as it is known without Survey.Message
}

// Survey has the reports of all objects at one moment.
type Survey struct {
	// Reports yields the reports of each object. A slice is only valid until the next one is requested.
	Reports iter.Seq[[]Report]
	// Message returns the complete text of a report, which takes too long for all reports.
	Message func(*Report) string
	// Records returns the records of a host in a view as text.
	Records func(view, host string) string
	// Objects are the objects that the reports are about.
	Objects claim.Facts
	// ListedAt is when the zones were read. The next survey reports the changes since then.
	ListedAt time.Time
	// IsDecided is false until external-dns has synchronized with the current configuration, so that most states are unknown.
	IsDecided bool
}

// ListHosts returns the first hosts as text, and the number of the remaining ones.
func ListHosts(hosts []string) string {
	const maxHosts = 5
	if len(hosts) <= maxHosts {
		return strings.Join(hosts, ", ")
	}
	return fmt.Sprintf("%s and %d more names", strings.Join(hosts[:maxHosts], ", "), len(hosts)-maxHosts)
}
