package list

import (
	"context"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
)

// source returns the selected rows. It may add rows without a problem. With an error, the result has the rows that could be read.
type source func(context.Context, selection) (listing, error)

// selection says which rows a user wants. Empty fields select all.
type selection struct {
	namespace    string
	part         string // of the host name
	onlyProblems bool
}

// listing is what the command prints.
type listing struct {
	views []string // in the order of their columns
	items []item
}

// item is a row of one webhook.
type item struct {
	status.Row
	Webhook   string `json:"webhook,omitempty"` // NAMESPACE/RELEASE, if there are several
	IsRemoved bool   `json:"removed,omitempty"` // a watch has seen the row disappear
}

// add adds the rows of a webhook.
func (l *listing) add(webhook string, views []string, rows []status.Row) {
	for _, view := range views {
		if !slices.Contains(l.views, view) {
			l.views = append(l.views, view)
		}
	}
	l.items = slices.Grow(l.items, len(rows))
	for i := range rows {
		l.items = append(l.items, item{Row: rows[i], Webhook: webhook})
	}
}

func (l *listing) sort() {
	slices.SortFunc(l.items, func(a, b item) int {
		if order := a.Compare(b.Row); order != 0 {
			return order
		}
		return strings.Compare(a.Webhook, b.Webhook)
	})
}

// omitBystanders removes the rows in which a webhook only says that it does not publish a name, if another webhook knows more.
func (l *listing) omitBystanders() {
	type key struct {
		host   string
		object claim.Ref
	}
	highest := map[key]int{}
	for i := range l.items {
		r := &l.items[i].Row
		for _, k := range []key{{r.Host, r.Object}, {host: r.Host}} { // a row without an object yields to those of all objects
			highest[k] = max(highest[k], involvement(r))
		}
	}
	l.items = slices.DeleteFunc(l.items, func(i item) bool { return involvement(&i.Row) < highest[key{i.Host, i.Object}] })
}

// involvement ranks the rows that several webhooks have for one name.
func involvement(r *status.Row) int {
	switch {
	case r.State == status.Outside:
		return 0
	case r.State == status.Foreign, r.State == status.Unasked && !r.IsProblem:
		return 1
	}
	return 2
}
