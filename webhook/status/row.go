package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status/report"
)

// Row is one host name for one object, in all views.
type Row struct {
	Host string `json:"host"` // "" for an object that is meant to request a name, and has none
	// Intended is the host that such an object has in a place where it has no effect, if any.
	Intended string    `json:"intendedHost,omitempty"`
	Object   claim.Ref `json:"object,omitzero"` // zero for a name that no object of this cluster requests, or has requested
	// IsFormer is true if the name was published for the object, which is gone or no longer requests it.
	IsFormer bool `json:"former,omitempty"`

	State     State         `json:"state"`            // the most urgent state of the views, or Outside
	IsProblem bool          `json:"problem"`          // somebody must act. If the object exists, it has a Warning
	Reason    report.Reason `json:"reason,omitempty"` // that of the object's most important Event
	Why       string        `json:"why,omitempty"`    // of a published name, only what is doubtful, or the members of its target
	// Since is when the name has got its state or, if it is published, its records. It is zero if that is unknown, as after a restart.
	Since time.Time `json:"since,omitzero"`

	Views []RowView `json:"views,omitempty"` // those that have a zone for the name, in the order of the configuration
}

// RowView is a Row in one view.
type RowView struct {
	View      string    `json:"view"`
	Zone      string    `json:"zone"`
	State     State     `json:"state"`
	Situation Situation `json:"situation,omitempty"`
	// Records are the view's answer. They are omitted if the name is only published for another object.
	Records        []Record  `json:"records,omitempty"`
	RecordsUnknown bool      `json:"recordsUnknown,omitempty"` // the zone cannot be read
	Wildcard       *Wildcard `json:"wildcard,omitempty"`       // answers instead, if the name has no records

	Owners     []string `json:"-"` // the owner IDs that have records of the name
	Why        string   `json:"-"` // why the view does not publish the name for the object; only from RowsWithReasons
	IsAnswered bool     `json:"-"` // clients get records of the name, also if Records omits them
	IsOwn      bool     `json:"-"` // the Records were published for the namespace of the object
}

// RowStates returns all states of rows, beginning with those that users should check.
func RowStates() []State {
	states := States()
	return slices.Insert(states, slices.Index(states, Published), Outside)
}

// Compare orders rows by namespace, host and object.
func (r Row) Compare(other Row) int {
	return cmp.Or(
		strings.Compare(r.Object.Namespace, other.Object.Namespace), strings.Compare(r.Host, other.Host), r.Object.Compare(other.Object))
}

// StateText returns the state in texts for people.
func (r Row) StateText() string {
	if r.IsProblem && r.State == Published {
		return "published with a warning"
	}
	return r.State.Text()
}

// In returns the row in a view, or nil if the view does not have its name.
func (r Row) In(view string) *RowView {
	if i := slices.IndexFunc(r.Views, func(v RowView) bool { return v.View == view }); i >= 0 {
		return &r.Views[i]
	}
	return nil
}

// MostUrgent returns the state of some views that users should check first. Without views, it is Outside.
func MostUrgent(views []RowView) State {
	for _, state := range States() {
		if slices.ContainsFunc(views, func(v RowView) bool { return v.State == state }) {
			return state
		}
	}
	return Outside
}
