// Package problem describes what is wrong with a webhook now. Each part of the webhook derives its problems from its present state, so a
// problem ends with its cause. The metric for alerts, the Events of the pod, the web page and doctor only present them.
package problem

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Problem is one thing that is wrong now.
type Problem struct {
	Kind    Kind   `json:"kind"`
	View    string `json:"view,omitempty"` // "" if it concerns all views
	Zone    string `json:"zone,omitempty"`
	Message string `json:"message"`       // complete without the other fields; the zones of one server have the same
	Fix     string `json:"fix,omitempty"` // what users can do, if neither the message nor the runbook of its alert says that
	// Cause is a text that the reasons of the affected names have. Without it, the kind decides which names are affected.
	Cause string `json:"-"`

	// These fields are only set if a request to a DNS service has failed, and have the values of the labels in spokedns_errors_total.
	Operation string `json:"operation,omitempty"` // List or Apply
	Failure   string `json:"failure,omitempty"`   // a backend.Kind; for a failover, its result
}

// The values of Problem.Operation.
const (
	List  = "list"
	Apply = "apply"
)

// FixForMissingZone is the advice for a view that has found no zone at its service.
const FixForMissingZone = "correct the domainFilter or the backend, or set parentZones if the domains are parts of a zone"

// Sorted orders problems by the urgency of their kinds, and then by view and zone.
func Sorted(all []Problem) []Problem {
	slices.SortFunc(all, func(a, b Problem) int {
		return cmp.Or(cmp.Compare(a.Kind.rank(), b.Kind.rank()),
			strings.Compare(a.View, b.View), strings.Compare(a.Zone, b.Zone), strings.Compare(a.Message, b.Message))
	})
	return all
}

// Where returns the problems whose kind matches.
func Where(all []Problem, matches func(Kind) bool) []Problem {
	return slices.DeleteFunc(slices.Clone(all), func(p Problem) bool { return !matches(p.Kind) })
}

// maxPerView is the number of messages of one kind that Summarized keeps for a view.
const maxPerView = 3

// Summarized returns one problem for each message, so that an outage is named once. If a view has many problems of one kind, as with a
// wrong key for many zones, the last one that is kept counts the others.
func Summarized(all []Problem) (summary []Problem) {
	type group struct {
		kind Kind
		view string
	}
	seen, counts, last := map[string]bool{}, map[group]int{}, map[group]int{}
	for _, p := range all {
		if seen[p.Message] {
			continue
		}
		seen[p.Message] = true
		g := group{p.Kind, p.View}
		if counts[g]++; counts[g] <= maxPerView {
			last[g] = len(summary)
			summary = append(summary, p)
		}
	}
	for g, count := range counts {
		if count > maxPerView {
			summary[last[g]].Message += fmt.Sprintf(" (and %d more of this kind)", count-maxPerView)
		}
	}
	return summary
}

// Messages returns the messages of Summarized.
func Messages(all []Problem) (messages []string) {
	for _, p := range Summarized(all) {
		messages = append(messages, p.Message)
	}
	return messages
}

// Notes returns the messages for the web page and /readyz. The page shows blocked deletions separately.
func Notes(all []Problem) []string {
	return Messages(Where(all, func(k Kind) bool { return k.IsNote() && k != DeletionsRefused }))
}

// IsStopped reports whether one of the problems stops changes.
func IsStopped(all []Problem) bool {
	return slices.ContainsFunc(all, func(p Problem) bool { return p.Kind.StopsChanges() })
}
