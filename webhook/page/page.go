// Package page shows the names that the webhook publishes, as web pages, as JSON, and as text for a terminal. It is read-only.
package page

import (
	"cmp"
	"context"
	"iter"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Source provides the names. *status.Judge implements it.
type Source interface {
	Names(status.Query) status.Listing
	Rows() iter.Seq[status.Row]
	RowsOf(host string) []status.Row
	Owners(status.Query) []view.Owner
	Explain(host string) []status.Name
	Ask(ctx context.Context, names []status.Name)
	Health() view.Health
	Zones() []string
	ZoneTable() zones.Table
}

// Objects is a Source that can also read the current Kubernetes objects, because the watch may report changes a little later.
type Objects interface {
	// Refresh reads the objects that request a host name.
	Refresh(ctx context.Context, host string) error
	// Hosts reads an object, and returns the host names that it requests. If there are none, it returns a NotFound error with the reason.
	Hosts(ctx context.Context, object claim.Ref) ([]string, error)
}

// Cached is a Source whose records can come from a cache. *view.Provider implements it.
type Cached interface {
	// Reread reads the records of a host name from the DNS services.
	Reread(ctx context.Context, host string) error
}

// NotFound is an error for names and objects that cannot be explained. Unlike other errors, it is permanent.
type NotFound string

func (n NotFound) Error() string { return string(n) }

// Names is the JSON of /names.
type Names struct {
	Health view.Health `json:"health"`
	status.Listing
}

// Explanation is the JSON of /names/{name}, which describes the state of a host name.
type Explanation struct {
	Host    string    `json:"host"`
	At      time.Time `json:"at"`
	Asked   time.Time `json:"asked,omitzero"`    // when external-dns last sent its desired records
	Standby string    `json:"standby,omitempty"` // set if another replica is the leader, and has more information
	Unread  string    `json:"unread,omitempty"`  // why the objects that request the name could not be read
	Cached  string    `json:"cached,omitempty"`  // why its records come from a cache
	Notes   []string  `json:"notes,omitempty"`   // the problems that concern all names, such as an invalid configuration
	// FromDNSNames is true if the user may not ask the webhook. Outdated is then why they may not show the present objects.
	FromDNSNames bool   `json:"fromDNSNames,omitempty"`
	Outdated     string `json:"outdated,omitempty"`

	Views []status.Name `json:"views"` // the name in each view that has a zone for it

	WithoutZone []string `json:"viewsWithoutZone,omitempty"` // the other views, which have no zone for the name

	// Problems are the rows with a problem of the objects that request the name, or are meant to.
	Problems []status.Row `json:"problems,omitempty"`
}

// ExplanationOf returns the Explanation for the row of a DNSName.
func ExplanationOf(row status.Row, now time.Time, outdated string) Explanation {
	e := Explanation{Host: row.Host, At: now.UTC(), FromDNSNames: true, Outdated: outdated}
	for _, v := range row.Views {
		n := status.Name{
			View: v.View, Host: row.Host, Zone: v.Zone, State: v.State, Why: v.Why, Records: v.Records, Wildcard: v.Wildcard,
			RecordsUnknown: len(v.Records) == 0,
		}
		if v.State == row.State && v.State != status.Published {
			n.Why = cmp.Or(n.Why, row.Why)
		}
		if !row.IsFormer {
			n.Claims = []claim.Ref{row.Object}
		}
		e.Views = append(e.Views, n)
	}
	if row.IsProblem {
		e.Problems = []status.Row{row}
	}
	return e
}

// Hosts is the JSON of /objects/{kind}/{namespace}/{name}: the host names that an object requests.
type Hosts struct {
	Object  claim.Ref `json:"object"`
	Hosts   []string  `json:"hosts"`
	Outside []string  `json:"outside,omitempty"` // host names that are in no zone of the views
	// Mistakes describes those of Outside that have a problem, such as a misspelled zone. Another installation may have the others.
	Mistakes []string `json:"mistakes,omitempty"`
}

// AddOutside adds the row of a host that is in no zone.
func (h *Hosts) AddOutside(row status.Row) {
	if h.Outside = append(h.Outside, row.Host); row.IsProblem {
		h.Mistakes = append(h.Mistakes, row.Host+": "+row.Why)
	}
}

// Problem is the JSON of an error response.
type Problem struct {
	Error string `json:"error"`
}
