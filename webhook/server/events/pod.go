package events

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/view/problem"
)

// endPatience is how long the end of a problem must last to get an Event. One problem often follows another, and a reload forgets them for
// a moment.
const endPatience = problem.Briefly

// Pod decides which problems get an Event on the webhook's pod. The zero value has seen no problem.
type Pod struct {
	mu      sync.Mutex
	current map[problemKey]*podProblem
	stopped map[string]time.Time // the views that an Event has reported as stopped, with the last time at which they were
}

// problemKey is what the problems in one Event have in common.
type problemKey struct {
	kind problem.Kind
	view string
}

type podProblem struct {
	since, toldAt time.Time
	told          string // the gist of the last Event
}

// Due returns the Events for problems that have begun, changed or ended since the last call, or that have lasted for repeatInterval.
// isKnown reports whether the problems include those of a view.
func (p *Pod) Due(problems []problem.Problem, isKnown func(view string) bool, now time.Time) (due []Event) {
	messages := map[problemKey][]string{}
	var keys []problemKey
	for _, found := range problem.Summarized(problem.Where(problems, problem.Kind.IsNote)) {
		key := problemKey{found.Kind, found.View}
		if messages[key] == nil {
			keys = append(keys, key)
		}
		messages[key] = append(messages[key], found.Message)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.current
	p.current = map[problemKey]*podProblem{}
	if p.stopped == nil {
		p.stopped = map[string]time.Time{}
	}
	for _, key := range keys {
		state := before[key]
		if state == nil {
			state = &podProblem{since: now}
		}
		p.current[key] = state
		if message := strings.Join(messages[key], "; "); state.isDue(key.kind, Gist(message), now) {
			state.toldAt, state.told = now, Gist(message)
			due = append(due, Event{Type: corev1.EventTypeWarning, Reason: string(key.kind), Message: message})
			if key.kind.StopsChanges() {
				p.stopped[key.view] = now
			}
		}
	}
	maps.DeleteFunc(p.stopped, func(view string, _ time.Time) bool { return !isKnown(view) })
	return append(due, p.resumed(problems, now)...)
}

func (p *podProblem) isDue(kind problem.Kind, gist string, now time.Time) bool {
	switch p.told {
	case "":
		return now.Sub(p.since) >= kind.Patience()
	case gist:
		return now.Sub(p.toldAt) >= repeatInterval
	}
	return now.Sub(p.toldAt) >= minInterval
}

// resumed returns an Event for each view whose changes were reported as stopped, and no longer are.
func (p *Pod) resumed(problems []problem.Problem, now time.Time) (due []Event) {
	for _, view := range slices.Sorted(maps.Keys(p.stopped)) {
		stops := func(found problem.Problem) bool {
			return found.Kind.StopsChanges() && (found.View == view || found.View == "")
		}
		if slices.ContainsFunc(problems, stops) {
			p.stopped[view] = now
		}
		if now.Sub(p.stopped[view]) < endPatience {
			continue
		}
		delete(p.stopped, view)
		message := "the problem that has stopped all changes has ended"
		if view != "" {
			message = fmt.Sprintf("the problem that has stopped changes in view %s has ended", view)
		}
		due = append(due, Event{Type: corev1.EventTypeNormal, Reason: "ProblemEnded", Message: message})
	}
	return due
}
