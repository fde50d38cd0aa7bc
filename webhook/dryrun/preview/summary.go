package preview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/status"
)

// Count returns the number of names with this action, in all views.
func (p *Plan) Count(a Action) int {
	return p.count(func(n *Name) bool { return n.Action == a && !n.isExcludedByExternalDNS() })
}

func (p *Plan) count(selected func(*Name) bool) (count int) {
	for i := range p.Views {
		count += len(p.Views[i].hosts(selected))
	}
	return count
}

// Changes reports whether any record would change.
func (p *Plan) Changes() bool {
	return slices.ContainsFunc(Actions(), func(a Action) bool { return a.Changes() && p.Count(a) > 0 })
}

// Unpublished returns the number of requested names that would not be published as requested.
func (p *Plan) Unpublished() int { return p.count((*Name).isUnpublished) }

func (a Action) isProblem() bool {
	return slices.Contains([]Action{Fail, Refuse, Hold, LeaveUnowned, Wait}, a)
}

func (n *Name) isUnpublished() bool {
	return n.Action.isProblem() || n.hasIgnoredSettings() || n.changesWithDeniedObject() || n.isInNoView()
}

// isInNoView reports whether annotations leave a name in no view, although the rules alone would publish it in this one.
func (n *Name) isInNoView() bool { return n.InNoView != "" }

// hasIgnoredSettings reports whether the objects of a published name have settings that are ignored, such as misspelt annotations.
func (n *Name) hasIgnoredSettings() bool {
	isChangedOrKept := n.Action.Changes() || n.Action == Keep
	return isChangedOrKept && len(n.Ignored) > 0
}

// changesWithDeniedObject reports whether the records of a name change, while one of its objects is not allowed to use the name.
func (n *Name) changesWithDeniedObject() bool { return len(n.Denied) > 0 && n.Action.Changes() }

// isExcludedByExternalDNS reports whether external-dns itself excludes the name. The summary counts it apart from the names that a
// rule drops.
func (n *Name) isExcludedByExternalDNS() bool { return n.Action == Drop && n.Decision == Excluded }

// Summary returns the numbers of names in one line.
func (p *Plan) Summary() string { return p.headline() + p.unchanged() + "." }

// headline returns the beginning of the summary: whether the plan is complete, and what would change.
func (p *Plan) headline() string {
	changes := p.changeCounts()
	switch {
	case len(p.Errors) > 0:
		return strings.TrimSuffix("The plan is incomplete because of errors; "+changes, "; ")
	case changes != "":
		return changes
	case p.InvalidBase:
		return "No change was found, but the files of --diff have errors"
	case p.Unpublished() > 0:
		return "No record would change"
	}
	return "Nothing to do"
}

// changeCounts returns a text such as "2 to create, 1 to delete", or "" if nothing would change.
func (p *Plan) changeCounts() string {
	var parts []string
	for _, a := range Actions() {
		n := p.Count(a)
		if !a.Changes() || n == 0 {
			continue
		}
		if a == ChangeOwnership {
			parts = append(parts, fmt.Sprintf("%d with a new ownership record", n))
		} else {
			parts = append(parts, fmt.Sprintf("%d to %s", n, a))
		}
	}
	return strings.Join(parts, ", ")
}

// text returns the action as users read it. Most actions that change nothing use the word for the state of the name.
func (a Action) text() string {
	switch a {
	case Fail:
		return "would fail"
	case Refuse:
		return status.Refused.Text()
	case Hold:
		return status.Held.Text()
	case LeaveUnowned:
		return status.LeftAlone.Text()
	case Wait:
		return status.Waiting.Text()
	case Drop:
		return status.Dropped.Text()
	case Keep:
		return "unchanged"
	}
	return string(a)
}

// unchanged returns the end of the summary, such as "; 3 unchanged, 1 with a setting that is ignored", or "".
func (p *Plan) unchanged() string {
	var parts []string
	for _, a := range Actions() {
		if n := p.Count(a); !a.Changes() && n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, a.text()))
		}
	}
	if n := p.count((*Name).isExcludedByExternalDNS); n > 0 {
		parts = append(parts, fmt.Sprintf("%d excluded by external-dns", n))
	}
	if n := p.count((*Name).changesWithDeniedObject); n > 0 {
		parts = append(parts, fmt.Sprintf("%d rejected for another object", n))
	}
	if n := p.count((*Name).hasIgnoredSettings); n > 0 {
		parts = append(parts, fmt.Sprintf("%d with a setting that is ignored", n))
	}
	if n := p.count((*Name).isInNoView); n > 0 {
		parts = append(parts, fmt.Sprintf("%d with an annotation that no view can meet", n))
	}
	if len(parts) == 0 {
		return ""
	}
	return "; " + strings.Join(parts, ", ")
}
