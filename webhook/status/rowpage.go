package status

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/idn"
)

// WithProblem is a value of Query.State that selects the rows with a problem, in any state.
const WithProblem State = "problem"

// Selects reports whether a row matches all filters of a query.
func (q *Query) Selects(r *Row) bool { return q.selectsInAnyState(r) && q.hasState(r, q.State) }

func (q *Query) selectsInAnyState(r *Row) bool {
	if q.Namespace != "" && q.Namespace != r.Object.Namespace {
		return false
	}
	if !q.finds(r) {
		return false
	}
	return q.View+q.Zone+q.Owner+string(q.Situation) == "" || slices.ContainsFunc(r.Views, q.selectsView)
}

// finds reports whether Text is a part of a row's host, of its object with its namespace, or of an answer.
func (q *Query) finds(r *Row) bool {
	if q.isPartOf(r.Host) || r.Host == "" && (q.isPartOf(r.Intended) || strings.Contains(r.Object.Name, q.Text)) {
		return true
	}
	if !q.Anywhere {
		return false
	}
	hasValue := func(record Record) bool {
		return slices.ContainsFunc(record.Values, func(value string) bool { return strings.Contains(strings.ToLower(value), q.Text) })
	}
	answers := func(v RowView) bool {
		return slices.ContainsFunc(v.Records, hasValue) || v.Wildcard != nil && slices.ContainsFunc(v.Wildcard.Records, hasValue)
	}
	isObject := strings.Contains(r.Object.String(), q.Text) || q.Text == r.Object.Kind+"/"+r.Object.Name
	host, _, hasPath := strings.Cut(q.Text, "/")
	return r.Object.Kind != "" && isObject || hasPath && host == r.Host || slices.ContainsFunc(r.Views, answers)
}

// isPartOf reports whether a host contains Text. A part of an internationalized label only occurs in its Unicode form.
func (q *Query) isPartOf(host string) bool {
	return strings.Contains(host, q.Text) || strings.Contains(idn.Unicode(host), q.Text)
}

func (q *Query) selectsView(v RowView) bool {
	return q.selectsZone(v.View, v.Zone) && cmp.Or(q.Situation, v.Situation) == v.Situation &&
		(q.Owner == "" || slices.Contains(v.Owners, q.Owner))
}

// hasState reports whether a row has a state in one of the views that the query selects.
func (q *Query) hasState(r *Row, state State) bool {
	switch {
	case state == "":
		return true
	case state == WithProblem:
		return r.IsProblem || q.OrOutside && r.State == Outside
	case len(r.Views) == 0:
		return r.State == state
	}
	return slices.ContainsFunc(r.Views, func(v RowView) bool { return v.State == state && q.selectsView(v) })
}

// RowPage is a page of rows.
type RowPage struct {
	Rows           []Row         // sorted by host
	Found, Before  int           // the numbers of matching rows, and of those on previous pages
	Previous, Next string        // Query.After of these pages. It is "" for the first page, and if there is no next one
	States         map[State]int // the number of rows that each value of Query.State would select

	// These do not depend on the query.
	Problems, Outside int
	Views             map[string]ViewCounts
	Namespaces        map[string]bool // those of all rows
}

// ViewCounts has the numbers of host names in a view. Published are those that DNS answers now, also while their change is pending.
type ViewCounts struct{ Published, Pending, Unknown int }

// PageOf returns the page that a query selects. It only keeps a few pages of rows in memory.
func PageOf(rows iter.Seq[Row], q Query) RowPage {
	p := RowPage{States: map[State]int{}, Views: map[string]ViewCounts{}, Namespaces: map[string]bool{}}
	limit := cmp.Or(q.Limit, DefaultLimit)
	states, counted := append(RowStates(), WithProblem), map[[2]string]bool{}
	const pagesBetweenCuts = 4
	var before []string
	for row := range rows {
		p.count(&row, counted)
		if !q.selectsInAnyState(&row) {
			continue
		}
		for _, state := range states {
			if q.hasState(&row, state) {
				p.States[state]++
			}
		}
		if !q.hasState(&row, q.State) {
			continue
		}
		p.Found++
		if q.After != "" && row.cursor() <= q.After {
			before = append(before, row.cursor())
		} else if p.Rows = append(p.Rows, row); len(p.Rows) > pagesBetweenCuts*limit {
			p.cut(limit)
		}
	}
	p.cut(limit)

	if p.Before = len(before); p.Before > limit {
		slices.Sort(before)
		p.Previous = before[p.Before-limit-1]
	}
	if p.Before+len(p.Rows) < p.Found {
		p.Next = p.Rows[limit-1].cursor()
	}
	return p
}

// count adds a row to the numbers of all rows. counted has the views and hosts of the former ones.
func (p *RowPage) count(r *Row, counted map[[2]string]bool) {
	if r.IsProblem {
		p.Problems++
	}
	if r.State == Outside {
		p.Outside++
	}
	if r.Object.Namespace != "" {
		p.Namespaces[r.Object.Namespace] = true
	}
	for _, v := range r.Views {
		counts, key := p.Views[v.View], [2]string{v.View, r.Host}
		isPublished, isPending := v.State == Published || v.IsAnswered && v.State != Foreign, v.State == Waiting
		switch {
		case counted[key], !v.RecordsUnknown && !isPublished && !isPending:
			continue
		case v.RecordsUnknown:
			counts.Unknown++
			isPublished, isPending = false, false
		}
		if isPublished {
			counts.Published++
		}
		if isPending {
			counts.Pending++
		}
		p.Views[v.View], counted[key] = counts, true
	}
}

// cut sorts the rows, and removes those after the end of the page.
func (p *RowPage) cut(limit int) {
	slices.SortFunc(p.Rows, func(a, b Row) int {
		if a.Host != b.Host && !strings.HasPrefix(a.Host, b.Host) && !strings.HasPrefix(b.Host, a.Host) { // most pairs need no cursors
			return strings.Compare(a.Host, b.Host)
		}
		return strings.Compare(a.cursor(), b.cursor())
	})
	p.Rows = p.Rows[:min(len(p.Rows), limit)]
}

// cursor returns Query.After for the page that follows a row.
func (r Row) cursor() string {
	if r.Object.Kind == "" {
		return r.Host
	}
	return r.Host + "," + r.Object.String()
}
