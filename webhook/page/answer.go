package page

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/status"
)

// answer is the beginning of the text about a name.
type answer struct {
	state string // the states in the views, or the most urgent problem
	toDo  string // "" if there is no problem
	why   string // the status.Name.Why that these two contain
}

// sentenceEnd matches the end of the first sentence of a reason. Advice follows it.
var sentenceEnd = regexp.MustCompile(`\. [A-Z]`)

// CutAdvice splits a reason after its first sentence.
func CutAdvice(why string) (reason, advice string) {
	if end := sentenceEnd.FindStringIndex(why); end != nil {
		return why[:end[0]], why[end[1]-1:]
	}
	return why, ""
}

func (e Explanation) answer() answer {
	var parts []string
	for _, state := range status.States() {
		same := slices.DeleteFunc(slices.Clone(e.Views), func(n status.Name) bool { return n.State != state })
		if len(same) == 0 {
			continue
		}
		if first := same[0]; state != status.Published && state != status.Dropped {
			same = slices.DeleteFunc(same, func(n status.Name) bool { return n.Why != first.Why })
			a := problemOf(&first, inViews(same))
			if _, advice := CutAdvice(first.Why); e.FromDNSNames && advice == "" && len(e.Problems) > 0 { // a team cannot run the commands
				a.toDo = "Correct your object, or send this to your platform team"
			}
			return a
		}
		part := state.Text() + inViews(same)
		if i := slices.IndexFunc(same, func(n status.Name) bool { return n.Wildcard != nil }); i >= 0 {
			part += ", but " + same[i].Wildcard.String()
		}
		parts = append(parts, part)
	}
	a := answer{state: strings.Join(parts, "; ")}
	switch {
	case len(e.Excluded()) == 0:
	case len(e.WithoutZone) > 0:
		a.toDo = "If it should be published, change its object or the rules, or add its zone to view " + strings.Join(e.WithoutZone, " or ")
	default:
		a.toDo = "If it should be published, change its object or the rules. Each view below says which rules do not match"
	}
	return a
}

func inViews(names []status.Name) string {
	var views []string
	for i := range names {
		views = append(views, names[i].View)
	}
	if len(views) == 1 {
		return " in view " + views[0]
	}
	return " in views " + strings.Join(views, ", ")
}

func problemOf(n *status.Name, where string) answer {
	a := answer{state: n.State.Text() + where, toDo: toDo(n), why: n.Why}
	reason, advice := CutAdvice(strings.TrimPrefix(n.Why, n.State.Text()+": "))
	a.toDo = cmp.Or(advice, a.toDo)
	if reason != "" {
		a.state += ": " + reason
	}
	return a
}

// toDo returns the advice for a name whose reason has none.
func toDo(n *status.Name) string {
	switch {
	case n.Situation == status.Suspicious:
		return "Revert the change, or run `spokedns confirm`"
	case n.Situation == status.Taken:
		return "Ask its owner to release it, or run `spokedns takeover`"
	case n.Situation == status.NeedsCorrection:
		return "Correct that. `spokedns doctor` checks all objects and the installation"
	case n.State == status.Unasked:
		return "If an object should request it, correct that object. `spokedns doctor` checks all objects and the installation"
	case n.State == status.Foreign:
		return "Change it in the program or cluster that has created it"
	}
	return "Wait, because that ends by itself"
}
