// Package preview describes what a synchronization of external-dns would change in the zones, name by name, and why.
//
// It is pure: callers pass the existing records, the records after the synchronization, and the decisions.
package preview

import (
	"cmp"
	"encoding/json"
	"io"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/dryrun/placeholder"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// Action is what would happen to a name.
type Action string

// The first four actions change records. The other actions say why a name does not change.
const (
	Create          Action = "create"
	Change          Action = "change"
	Delete          Action = "delete"
	ChangeOwnership Action = "note" // only the ownership record changes
	Fail            Action = "fail"
	Refuse          Action = "refuse"
	Hold            Action = "hold"
	LeaveUnowned    Action = "leave" // external-dns does not own the records
	Wait            Action = "wait"  // Name.Why says what the name waits for
	Drop            Action = "drop"
	Keep            Action = "keep"
)

// Excluded is the decision for a dropped name that external-dns is not meant to publish.
const Excluded = "excluded"

// Actions returns all actions in the order in which they are shown.
func Actions() []Action {
	return []Action{Create, Change, Delete, ChangeOwnership, Fail, Refuse, Hold, LeaveUnowned, Wait, Drop, Keep}
}

// Changes reports whether the action changes records.
func (a Action) Changes() bool {
	return a == Create || a == Change || a == Delete || a == ChangeOwnership
}

// Plan contains everything that a synchronization would do.
type Plan struct {
	Views []View   `json:"views"`
	Notes []string `json:"notes,omitempty"` // general messages
	// Warnings are about the configuration. Write adds the warnings about names.
	Warnings []string `json:"warnings,omitempty"`

	Errors       []string         `json:"errors,omitempty"` // errors in the input, which make the plan incomplete
	Assumed      string           `json:"-"`                // the address that is assumed for objects without an address
	Placeholders *placeholder.Set `json:"-"`                // unknown addresses in values and messages; Write replaces them
	InvalidBase  bool             `json:"-"`                // the files with which the plan is compared have errors
}

// isOfManifests reports whether the objects come from manifests. For the objects of a cluster, no address is assumed.
func (p *Plan) isOfManifests() bool { return p.Assumed != "" }

// SetErrors marks the plan as incomplete if there are errors. Names without an object are then held instead of deleted, because their
// objects may be in the invalid input.
func (p *Plan) SetErrors(messages []string) {
	p.Errors = messages
	if len(messages) == 0 {
		return
	}
	for _, v := range p.Views {
		for i := range v.Names {
			if n := &v.Names[i]; n.Action == Delete && len(n.Claims) == 0 {
				n.Action = Hold
				n.After = n.Before
				n.Why = "no valid manifest requests the name, but an invalid one may"
			}
		}
	}
}

// View contains what would change in one view.
type View struct {
	Name    string   `json:"name"`
	Zones   []string `json:"zones"`
	Backend string   `json:"backend"`
	Service string   `json:"-"`                // the backend in the words of the user; "": Backend
	Empty   bool     `json:"empty,omitempty"`  // the zones were not read, but assumed to be empty
	Public  bool     `json:"public,omitempty"` // the view has "addresses: public", or its DNS service is public
	Names   []Name   `json:"names"`
	Others  int      `json:"others"` // number of existing names that no object requests
}

// Name contains what would change at one name.
type Name struct {
	Host     string          `json:"host"`
	Action   Action          `json:"action"`
	Before   []status.Record `json:"before,omitempty"`
	After    []status.Record `json:"after,omitempty"`
	Why      string          `json:"why,omitempty"`
	Decision string          `json:"decision,omitempty"`
	Claims   []string        `json:"claims,omitempty"`
	Owner    string          `json:"owner,omitempty"`
	Parts    []status.Part   `json:"parts,omitempty"`   // the records of the clusters that share the name
	Ignored  []string        `json:"ignored,omitempty"` // settings of its objects that have no effect
	Dropped  []string        `json:"dropped,omitempty"` // objects that the view drops, while it publishes the name for another object
	Denied   []string        `json:"denied,omitempty"`  // objects that are not allowed to use the name
	Unknown  []string        `json:"unknown,omitempty"` // the addresses in After that are only assumed; Write sets it

	InNoView string `json:"inNoView,omitempty"` // a warning that annotations leave the name in no view

	Preexisting bool `json:"preexisting,omitempty"` // it is not published as requested, for the same reasons as before the change

	State     status.State `json:"-"` // the state after the synchronization
	OldObject string       `json:"-"` // the object in the ownership record before the synchronization
	Object    string       `json:"-"` // the object in the ownership record after the synchronization
	Conflict  string       `json:"-"` // how its objects contradict each other
	Notable   bool         `json:"-"` // the name is shown even if it is unchanged

	DeletionBlocked bool `json:"-"`
}

// Of returns what would happen to the names of one view. before and after are its zones, and names the state of each name after the
// synchronization. unfilled lists the objects, such as ingress/shop/www, whose host names are only filled in when they are applied.
// others is the number of names that no object requests.
func Of(names []status.Name, before, after []backend.RRset, format ownername.Format, unfilled []string) (all []Name, others int) {
	oldHosts, newHosts := recordsByHost(before, format), recordsByHost(after, format)
	all = slices.Grow(all, len(names))
	for _, n := range names {
		old, current := oldHosts[n.Host], newHosts[n.Host]
		name := newName(n, old, current)
		switch {
		case !slices.EqualFunc(old.records, current.records, sameRecord):
			name.Action = changeOf(old.records, current.records)
			if name.Action == Delete && n.State == status.Held { // the plan began with empty zones, which had nothing to hold
				name.Action, name.After = Hold, old.records
			}
			if name.Action == Delete && slices.Contains(unfilled, old.object) {
				name.Action = Hold
				name.After = old.records
				name.Why = old.object + " has host names that are filled in when it is applied"
			}
		case !slices.Equal(old.ownership, current.ownership):
			name.Action = ChangeOwnership
			name.Why = strings.TrimSuffix("only external-dns's ownership record changes; "+n.Why, "; ")
		case n.State == status.Foreign: // no object requests it
			others++
			continue
		}
		all = append(all, name)
	}
	if len(all) == 0 {
		return nil, others
	}
	return all, others
}

// newName returns a Name with the action that applies if its records do not change.
func newName(n status.Name, old, current hostRecords) Name {
	name := Name{
		Host:      n.Host,
		Action:    actionOf(n.State),
		Before:    old.records,
		After:     current.records,
		Why:       n.Why,
		Decision:  n.Decision,
		Owner:     n.Owner,
		Ignored:   n.Doubts,
		InNoView:  n.InNoView,
		Conflict:  n.Conflict,
		Parts:     n.Parts,
		State:     n.State,
		OldObject: old.object,
		Object:    current.object,

		DeletionBlocked: n.DeletionBlocked,
	}
	for _, d := range n.Denied {
		name.Denied = append(name.Denied, d.Object.String())
	}
	if len(n.Denied) > 0 && name.Action == Keep {
		name.Action = Refuse
	}
	for _, c := range n.Claims {
		name.Claims = append(name.Claims, c.String())
	}
	for _, c := range n.Dropped {
		name.Dropped = append(name.Dropped, c.String())
	}
	return name
}

// Sort orders the names of each view by action and host.
func (p *Plan) Sort() {
	actions := Actions()
	for _, v := range p.Views {
		slices.SortStableFunc(v.Names, func(a, b Name) int {
			byAction := cmp.Compare(slices.Index(actions, a.Action), slices.Index(actions, b.Action))
			return cmp.Or(byAction, strings.Compare(a.Host, b.Host))
		})
	}
}

// hostRecords contains the records of a host name.
type hostRecords struct {
	records   []status.Record
	ownership []string // its ownership records, and the records of each cluster that shares it
	object    string   // the object in the ownership records
}

// recordsByHost groups a zone by host name. A TXT record about a host, such as a-www or _shared.www, counts for that host.
func recordsByHost(zone []backend.RRset, format ownername.Format) map[string]hostRecords {
	names := make(map[string]hostRecords, len(zone))
	for _, r := range zone {
		if name, hasClusterRecords := share.HostOf(r.Name); hasClusterRecords {
			host := names[name]
			host.ownership = append(host.ownership, r.Values...)
			names[name] = host
			continue
		}
		if isOwnershipRecord := ownership.Noted(r.Type, r.Values); !isOwnershipRecord {
			host := names[r.Name]
			host.records = append(host.records, status.RecordOf(r))
			names[r.Name] = host
		}
	}
	ownerOf := func(r *backend.RRset) (string, bool) {
		id := ownership.OwnerOf(r.Type, r.Values)
		return id, id != ""
	}
	for text, m := range backend.OwnershipRecords(zone, format, ownerOf) {
		if m.IsPlausible() {
			host := names[m.Host]
			host.ownership = append(host.ownership, text.Name+" "+strings.Join(text.Values, " "))
			host.object = ownership.Labels(text.Values[0])[endpoint.ResourceLabelKey]
			names[m.Host] = host
		}
	}
	for _, host := range names {
		slices.SortFunc(host.records, status.Record.Compare)
		slices.Sort(host.ownership)
	}
	return names
}

func changeOf(before, after []status.Record) Action {
	switch {
	case len(before) == 0:
		return Create
	case len(after) == 0:
		return Delete
	}
	return Change
}

func actionOf(s status.State) Action {
	switch s {
	case status.Failed:
		return Fail
	case status.Refused:
		return Refuse
	case status.Held:
		return Hold
	case status.LeftAlone:
		return LeaveUnowned
	case status.Waiting, status.Unasked, status.Leaving:
		return Wait
	case status.Dropped:
		return Drop
	}
	return Keep
}

// Write writes the plan as text, json or markdown. Unchanged names are omitted unless all is set. Text does not contain the errors,
// because a terminal shows them below it.
func (p *Plan) Write(to io.Writer, format string, all bool) error {
	p = p.withoutPlaceholders(format == "json")
	switch format {
	case "json":
		e := json.NewEncoder(to)
		e.SetIndent("", "  ")
		p.Notes = slices.Concat(p.Errors, p.Notes) // for programs that only read the notes
		return e.Encode(p)
	case "markdown":
		return p.markdown(to, all)
	}
	return p.text(to, all)
}
