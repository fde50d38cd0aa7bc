package dnsnames

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"iter"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/server/dnsnames/v1alpha1"
	"github.com/spokedns/spokedns/webhook/server/events"
)

type key = types.NamespacedName

// summary is what is kept in memory of a DNSName.
type summary struct {
	facts, state, version uint64 // hashes
	since                 int64
	isProblem             bool
}

func summaryOf(o *v1alpha1.DNSName) summary {
	hash := func(of ...any) uint64 {
		h := fnv.New64a()
		_, _ = fmt.Fprintln(h, of...)
		return h.Sum64()
	}
	isProblem := o.Status.Problem && o.Labels[v1alpha1.ProblemLabel] != ""
	s := summary{state: hash(o.Status.State), since: o.Status.Since.Unix(), isProblem: isProblem}
	s.version = hash(o.Status.ObjectUID, o.Status.ObjectVersion, o.Status.ObjectGeneration, o.Status.ObjectNames)
	// A restart changes the other fields without a change of the name.
	status := &o.Status
	facts := []any{o.Spec, o.Labels[notInBackups], status.State, status.Former, status.Reason, status.Answers, events.Gist(status.Why)}
	for _, v := range status.Views {
		facts = append(facts, v.View, v.Zone, v.State, events.Gist(v.Why), v.Records, v.Wildcard)
	}
	for _, c := range status.Conditions {
		facts = append(facts, c.Type, c.Status)
	}
	for _, owner := range o.OwnerReferences {
		facts = append(facts, owner.UID)
	}
	s.facts = hash(facts...)
	return s
}

// covers reports whether a stored DNSName has the right state. A problem stays one, although a new leader is patient with it again.
func (s summary) covers(wanted summary) bool {
	return s.facts == wanted.facts && (s.isProblem || !wanted.isProblem)
}

// urgency orders the changes.
type urgency int8

const (
	aboutProblem urgency = iota // a problem has begun, changed or ended
	correction                  // the stored DNSName is wrong
	addition
	renewal    // only the object's version has changed. A pipeline that waits for it then finds the object's new DNSNames, too
	repetition // the API server has refused it before
)

// change writes a DNSName, or deletes it if object is nil.
type change struct {
	key
	object  *v1alpha1.DNSName
	urgency urgency
	isNew   bool
}

// pauseKey returns what waits together after a refusal. A quota only refuses new DNSNames, and must not let the others become outdated.
func (c change) pauseKey() string {
	if c.isNew {
		return c.Namespace + "/new"
	}
	return c.Namespace
}

// changesFor yields what makes the stored DNSNames equal to the wanted ones.
func changesFor(wanted iter.Seq[*v1alpha1.DNSName], stored map[key]summary, now time.Time) iter.Seq[change] {
	return func(yield func(change) bool) {
		isWanted := make(map[key]bool, len(stored))
		for o := range wanted {
			c, next := change{key: keyOf(o), object: o, urgency: correction}, summaryOf(o)
			last, exists := stored[c.key]
			if c.isNew = !exists; exists {
				isWanted[c.key] = true
			}
			switch {
			case exists && last.covers(next) && last.version == next.version:
				continue
			case exists && last.covers(next):
				c.urgency = renewal
			case last.isProblem || next.isProblem:
				c.urgency = aboutProblem
			case !exists:
				c.urgency = addition
			}
			if o.Status.Since.IsZero() {
				if o.Status.Since = metav1.NewTime(now); last.state == next.state {
					o.Status.Since = metav1.Unix(last.since, 0)
				}
			}
			o.Status.Conditions[0].LastTransitionTime = o.Status.Since
			if !yield(c) {
				return
			}
		}
		for k := range stored {
			if !isWanted[k] && !yield(change{key: k, urgency: correction}) {
				return
			}
		}
	}
}

// mostUrgent returns the first n changes in their order, and keeps no others in memory. Among equally urgent ones, namespaces take turns.
func mostUrgent(changes iter.Seq[change], n int) (first []change) {
	type queue struct {
		namespace string
		urgency   urgency
	}
	type queued struct {
		change
		turn int
	}
	var kept []queued
	trim := func() {
		slices.SortStableFunc(kept, func(a, b queued) int { return cmp.Or(cmp.Compare(a.urgency, b.urgency), cmp.Compare(a.turn, b.turn)) })
		kept = kept[:min(len(kept), n)]
	}
	turns := map[queue]int{}
	for c := range changes {
		q := queue{c.Namespace, c.urgency}
		turns[q]++
		if kept = append(kept, queued{c, turns[q]}); len(kept) == 2*n {
			trim()
		}
	}
	trim()
	for _, c := range kept {
		first = append(first, c.change)
	}
	return first
}
