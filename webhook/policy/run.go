package policy

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// run is the state of one call of Adjust, or of a Parts: the facts, and the lookups that are kept for all hosts.
type run struct {
	policy        *Policy
	facts         Facts
	danglingEdits []danglingEdit // the names that these edits would change are held

	grants      grants
	suggestions map[string]string // similar classes, by the unknown class
	replies     map[question]*reply
	unreadable  map[string]string          // why objects cannot be read, by kind; only if rules include objects without an address
	addresses   map[namespacedAddress]bool // of all objects; nil until they are needed
	selecting   map[conditionIn]bool       // whether a condition selects any object; nil until it is needed
	standings   standings                  // what Parts.Owners needs of the decisions so far
}

func newRun(p *Policy, f Facts) *run {
	return &run{
		policy:        p,
		facts:         f,
		danglingEdits: compileEdits(f.Dangling),
		grants:        grants{all: p.grants, namespaceLabels: f.NamespaceLabels, permissions: map[string][]permission{}},
		suggestions:   map[string]string{},
		replies:       map[question]*reply{},
		unreadable:    p.unreadableKinds(f.Claims),
	}
}

// covers reports whether the canonical name is in one of the view's zones.
func (r *run) covers(v *view, name string) bool {
	if r.facts.Covers != nil {
		return r.facts.Covers(v.name, name)
	}
	return slices.ContainsFunc(v.zones, func(zone string) bool { return backend.InZone(name, zone) })
}

// isApex reports whether the canonical name is a zone of any view.
func (r *run) isApex(name string) bool {
	if r.facts.IsApex != nil {
		return r.facts.IsApex(name)
	}
	return slices.ContainsFunc(r.policy.views, func(v view) bool { return slices.Contains(v.zones, name) })
}

// isUnreadable reports whether the view's zone for the canonical name cannot be read now.
func (r *run) isUnreadable(v *view, name string) bool {
	return r.facts.Unreadable != nil && r.facts.Unreadable(v.name, name)
}
