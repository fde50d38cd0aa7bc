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
		line, reason := "", ""
		for _, view := range views {
			answer, ok := newAnswers[row][view]
			switch {
			case !slices.Contains(t.Views, view):
				answer.Why = "there is no such view any more"
			case !ok:
				answer.Why = "no object requests it any more"
			}
			change := answer.changeFrom(oldAnswers[row][view])
			if change == "" {
				continue
			}
			if reason != "" && reason != answer.Why { // a common reason is only written once, at the end
				line += ", " + reason
			}
			if line != "" {
				line += "; "
			}
			line += view + " " + change
			reason = answer.Why
		}
		if line != "" {
			lines = append(lines, fmt.Sprintf("%s %s: %s, %s", row.host, row.recordType, line, reason))
		}
	}
	return lines
}

func (k rowKey) compare(other rowKey) int {
	return cmp.Or(strings.Compare(k.host, other.host), strings.Compare(k.recordType, other.recordType))
}

// changeFrom returns the change from an old answer, such as "10.0.0.1 → 203.0.113.10"; "" if there is none.
func (a Answer) changeFrom(old Answer) string {
	sameValues := slices.Equal(a.Values, old.Values)
	isNew := a.Rule != "" && old.Rule == ""
	switch {
	case !sameValues && len(old.Values) > 0:
		return old.text() + " → " + a.text()
	case !sameValues || isNew:
		return a.text()
	case a.Rule != "" && a.Rule != old.Rule: // Why is not compared, because its rule number changes when a rule is inserted above
		return "still " + a.text()
	}
	return ""
}
