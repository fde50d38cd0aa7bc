// Package preview describes what a synchronization of external-dns would change in the zones, name by name, and why.
//
// It is pure: callers pass the existing records, the records after the synchronization, and the decisions.
package preview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// Action is what would happen to a name.
type Action string

// The actions. First those that change records, then the reasons for no change.
const (
	Create Action = "create"
	Change Action = "change"
	Delete Action = "delete"
	Note   Action = "note" // only the ownership record changes
	Fail   Action = "fail"
	Refuse Action = "refuse"
	Hold   Action = "hold"
	Leave  Action = "leave" // external-dns does not own it
	Wait   Action = "wait"  // its Why is what it waits for
	Drop   Action = "drop"
	Keep   Action = "keep"
)

// Actions returns all actions in the order in which they are shown.
func Actions() []Action {
	return []Action{Create, Change, Delete, Note, Fail, Refuse, Hold, Leave, Wait, Drop, Keep}
}

// Changes reports whether the action changes records.
func (a Action) Changes() bool { return a == Create || a == Change || a == Delete || a == Note }

// Plan contains everything that a synchronization would do.
type Plan struct {
	Views []View   `json:"views"`
	Notes []string `json:"notes,omitempty"` // general messages
	// Warnings are about the configuration. Write adds those about names.
	Warnings []string `json:"warnings,omitempty"`

	Errors      []string `json:"errors,omitempty"` // about input that was not understood, so that the plan is incomplete
	Assumed     string   `json:"-"`                // the address that objects without one have got; "": there are none
	InvalidBase bool     `json:"-"`                // the files with which the plan is compared have errors
}

// SetErrors marks the plan as incomplete if there are errors. Names without an object are then held instead of deleted, because their
// objects may be in the invalid input.
func (p *Plan) SetErrors(messages []string) {
	if p.Errors = messages; len(messages) == 0 {
		return
	}
	for _, v := range p.Views {
		for i := range v.Names {
			if n := &v.Names[i]; n.Action == Delete && len(n.Claims) == 0 {
				n.Action, n.After, n.Why = Hold, n.Before, "no valid manifest requests the name, but an invalid one may"
			}
		}
	}
}

// View contains what would change in one view.
type View struct {
	Name    string   `json:"name"`
	Zones   []string `json:"zones"`
	Backend string   `json:"backend"`
	Empty   bool     `json:"empty,omitempty"`  // the zones were not read, but assumed to be empty
	Public  bool     `json:"public,omitempty"` // it has addresses: public
	Names   []Name   `json:"names"`
	Others  int      `json:"others"` // number of existing names that no object requests
}

// Name contains what would change at one name.
type Name struct {
	Host     string        `json:"host"`
	Action   Action        `json:"action"`
	Before   []view.Record `json:"before,omitempty"`
	After    []view.Record `json:"after,omitempty"`
	Why      string        `json:"why,omitempty"`
	Decision string        `json:"decision,omitempty"`
	Claims   []string      `json:"claims,omitempty"`
	Owner    string        `json:"owner,omitempty"`
	Parts    []view.Part   `json:"parts,omitempty"`   // the records of the clusters that share the name
	Ignored  []string      `json:"ignored,omitempty"` // settings of its objects that have no effect
	Dropped  []string      `json:"dropped,omitempty"` // objects that the view drops, although it publishes the name for another one
}

// Of returns what would happen to the names of one view. before and after are its zones, and names the state of each name after the
// synchronization. unfilled are objects, as in ownership records, with host names that are only filled in when they are applied. others is
// the number of names that no object requests.
func Of(names []view.Name, before, after []backend.RRset, unfilled []string) (all []Name, others int) {
	oldHosts, newHosts := recordsByHost(before), recordsByHost(after)
	for _, n := range names {
		old, current := oldHosts[n.Host], newHosts[n.Host]
		name := Name{
			Host:     n.Host,
			Action:   actionOf(n.State),
			Before:   old.records,
			After:    current.records,
			Why:      n.Why,
			Decision: n.Decision,
			Owner:    n.Owner,
			Ignored:  n.Doubts,
			Parts:    n.Parts,
		}
		for _, c := range n.Claims {
			name.Claims = append(name.Claims, c.String())
		}
		for _, c := range n.Dropped {
			name.Dropped = append(name.Dropped, c.String())
		}
		switch {
		case !slices.EqualFunc(old.records, current.records, same):
			name.Action = changeOf(old.records, current.records)
			if name.Action == Delete && slices.Contains(unfilled, old.object) {
				name.Action, name.After, name.Why = Hold, old.records, old.object+" has host names that are filled in when it is applied"
			}
		case !slices.Equal(old.ownership, current.ownership):
			name.Action, name.Why = Note, "only external-dns's ownership record changes"
		case n.State == view.Foreign:
			others++
			continue
		}
		all = append(all, name)
	}
	slices.SortStableFunc(all, func(a, b Name) int {
		return cmp.Or(cmp.Compare(slices.Index(Actions(), a.Action), slices.Index(Actions(), b.Action)), strings.Compare(a.Host, b.Host))
	})
	return all, others
}

// hostRecords contains the records of a host name.
type hostRecords struct {
	records   []view.Record
	ownership []string // its ownership records
	object    string   // the object in the ownership records
}

func recordsByHost(zone []backend.RRset) map[string]hostRecords {
	names := make(map[string]hostRecords, len(zone))
	for _, r := range zone {
		if !ownership.Noted(r.Type, r.Values) {
			host := names[r.Name]
			host.records = append(host.records, view.RecordOf(r))
			names[r.Name] = host
			continue
		}
		for name := range ownership.Records(r.Name) {
			host := names[name]
			host.ownership = append(host.ownership, r.Name+" "+strings.Join(r.Values, " "))
			host.object = ownership.Labels(r.Values[0])[endpoint.ResourceLabelKey]
			names[name] = host
		}
	}
	for _, host := range names {
		slices.SortFunc(host.records, view.Record.Compare)
		slices.Sort(host.ownership)
	}
	return names
}

func same(a, b view.Record) bool {
	return a.Type == b.Type && a.SetID == b.SetID && a.TTL == b.TTL && slices.Equal(a.Values, b.Values)
}

func changeOf(before, after []view.Record) Action {
	switch {
	case len(before) == 0:
		return Create
	case len(after) == 0:
		return Delete
	}
	return Change
}

func actionOf(s view.State) Action {
	switch s {
	case view.Failed:
		return Fail
	case view.Refused:
		return Refuse
	case view.Held:
		return Hold
	case view.LeftAlone:
		return Leave
	case view.Waiting, view.Unasked, view.Leaving:
		return Wait
	case view.Dropped:
		return Drop
	}
	return Keep
}

// Count returns the number of names with this action, in all views.
func (p *Plan) Count(a Action) (n int) {
	for _, v := range p.Views {
		for i := range v.Names {
			if v.Names[i].Action == a {
				n++
			}
		}
	}
	return n
}

// Changes reports whether any record would change.
func (p *Plan) Changes() bool {
	return slices.ContainsFunc(Actions(), func(a Action) bool { return a.Changes() && p.Count(a) > 0 })
}

// Unpublished returns the number of requested names that would not be published as requested.
func (p *Plan) Unpublished() int {
	return p.Count(Fail) + p.Count(Refuse) + p.Count(Hold) + p.Count(Leave) + p.Count(Wait) + p.ignored()
}

// ignored returns the number of published names whose objects have settings that are ignored, such as misspelt annotations.
func (p *Plan) ignored() (n int) {
	for _, v := range p.Views {
		for i := range v.Names {
			if a := v.Names[i].Action; len(v.Names[i].Ignored) > 0 && (a.Changes() || a == Keep) {
				n++
			}
		}
	}
	return n
}

// Summary returns the numbers of names in one line.
func (p *Plan) Summary() string {
	var changes []string
	for _, a := range Actions() {
		if n := p.Count(a); a.Changes() && n > 0 {
			changes = append(changes, fmt.Sprintf("%d to %s", n, a))
		}
	}
	text := strings.Join(changes, ", ")
	switch {
	case len(p.Errors) > 0:
		text = strings.TrimSuffix("The plan is incomplete because of errors; "+text, "; ")
	case text != "":
	case p.InvalidBase:
		text = "No change was found, but the files of --diff have errors"
	case p.Unpublished() > 0:
		text = "No record would change"
	default:
		text = "Nothing to do"
	}
	return text + p.unchanged() + "."
}

// unchanged returns the numbers of names that are not changed.
func (p *Plan) unchanged() string {
	words := map[Action]string{
		Fail:   "would fail",
		Refuse: "refused",
		Hold:   "held",
		Leave:  "not changed, because external-dns does not own them",
		Wait:   "waiting",
		Drop:   "not in their view",
		Keep:   "unchanged",
	}
	var parts []string
	for _, a := range Actions() {
		if n := p.Count(a); !a.Changes() && n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, words[a]))
		}
	}
	if n := p.ignored(); n > 0 {
		parts = append(parts, fmt.Sprintf("%d with a setting that is ignored", n))
	}
	if len(parts) == 0 {
		return ""
	}
	return "; " + strings.Join(parts, ", ")
}
