package preview

import (
	"slices"
)

// problem is one reason why a name is not published as requested.
type problem struct {
	view, host string
	object     string // "" if the reason applies to the whole name, or its text already names the object
	reason     string
}

// problems returns the problems of a name in a form that does not depend on whether its records already exist.
func (v *View) problems(n *Name) (all []problem) {
	add := func(object, reason string) { all = append(all, problem{v.Name, n.Host, object, reason}) }
	for _, setting := range n.Ignored {
		add("", setting)
	}
	if n.isInNoView() {
		add("", "in no view") // not the warning, because it has the numbers of rules, which other edits change
	}
	for _, object := range n.Denied {
		add(object, "denied")
	}
	// A name also has the action Refuse if only some of its objects are denied, while it is published for the others. Its state is then
	// normal, and the denied objects above are its only problem.
	refusesOnlyDenied := n.Action == Refuse && actionOf(n.State) == Keep
	if n.Action.isProblem() && !refusesOnlyDenied {
		add("", n.Why)
		for _, object := range n.Claims {
			add(object, string(n.Action))
		}
	}
	return all
}

// MarkPreexisting marks the names that only have problems which they also have in base, the plan without the change.
func (p *Plan) MarkPreexisting(base *Plan) {
	existed := map[problem]bool{}
	for _, v := range base.Views {
		for i := range v.Names {
			if n := &v.Names[i]; n.isUnpublished() {
				for _, found := range v.problems(n) {
					existed[found] = true
				}
			}
		}
	}
	isNew := func(found problem) bool { return !existed[found] }
	for _, v := range p.Views {
		for i := range v.Names {
			n := &v.Names[i]
			n.Preexisting = n.isUnpublished() && !slices.ContainsFunc(v.problems(n), isNew)
		}
	}
}

// NewlyUnpublished is like Unpublished, but does not count the names that MarkPreexisting has marked.
func (p *Plan) NewlyUnpublished() int { return p.count((*Name).isNewlyUnpublished) }

func (n *Name) isNewlyUnpublished() bool { return n.isUnpublished() && !n.Preexisting }
