package demo

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

type rowKey struct{ host, recordType string }

// answers returns the answers of a table, by row and view.
func (t *Table) answers() map[rowKey]map[string]Answer {
	all := map[rowKey]map[string]Answer{}
	for _, r := range t.Rows {
		byView := map[string]Answer{}
		for i, view := range t.Views {
			byView[view] = r.Answers[i]
		}
		all[rowKey{r.Host, r.Type}] = byView
	}
	return all
}

// ChangesSince returns a line for each name whose answer, or the reason for it, has changed.
func (t *Table) ChangesSince(before *Table) (lines []string) {
	oldAnswers, newAnswers := before.answers(), t.answers()
	allAnswers := maps.Clone(oldAnswers)
	maps.Copy(allAnswers, newAnswers)
	views := slices.Clone(t.Views)
	for _, view := range before.Views {
		if !slices.Contains(views, view) {
			views = append(views, view)
		}
	}

	for _, row := range slices.SortedFunc(maps.Keys(allAnswers), rowKey.compare) {
		var changes []viewChange
		for _, view := range views {
			answer, ok := newAnswers[row][view]
			switch {
			case !slices.Contains(t.Views, view):
				answer.Why = "there is no such view any more"
			case !ok:
				answer.Why = "no object requests it any more"
			}
			if change := answer.changeFrom(oldAnswers[row][view]); change != "" {
				changes = append(changes, viewChange{text: view + " " + change, reason: answer.Why})
			}
		}
		if len(changes) > 0 {
			lines = append(lines, fmt.Sprintf("%s %s: %s", row.host, row.recordType, joinChanges(changes)))
		}
	}
	return lines
}

// viewChange is how and why the answer of one view has changed.
type viewChange struct{ text, reason string }

// joinChanges lists one or more changes. Consecutive changes with the same reason only have it once, after the last of them.
func joinChanges(changes []viewChange) (line string) {
	last := len(changes) - 1
	for i, change := range changes[:last] {
		line += change.text
		if change.reason != "" && change.reason != changes[i+1].reason {
			line += ", " + change.reason
		}
		line += "; "
	}
	return line + changes[last].text + ", " + changes[last].reason
}

func (k rowKey) compare(other rowKey) int {
	return cmp.Or(strings.Compare(k.host, other.host), strings.Compare(k.recordType, other.recordType))
}

// changeFrom returns the change from an old answer, such as "10.0.0.1 → 203.0.113.10"; "" if there is none.
func (a Answer) changeFrom(old Answer) string {
	sameValues := slices.Equal(a.Values, old.Values)
	exists, existed := a.Rule != "", old.Rule != "" // every answer in a table has a Rule
	isNew := exists && !existed
	switch {
	case !sameValues && len(old.Values) > 0:
		return old.text() + " → " + a.text()
	case !sameValues || isNew:
		return a.text()
	case exists && a.Rule != old.Rule: // Why is not compared, because its rule number changes when a rule is inserted above
		return "still " + a.text()
	}
	return ""
}
