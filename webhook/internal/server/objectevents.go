package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

const (
	eventRepeatInterval = 50 * time.Minute // the API server deletes an Event after an hour
	maxEventsPerCall    = 20               // further Events are created with the next synchronizations
	maxDelayedEvents    = 1000
	maxHostsPerEvent    = 5

	reasonDropped = "NameDropped"
)

// objectEvents creates Events on an object if its names are not published as requested, or if other objects have requested them.
type objectEvents struct {
	create func(context.Context, objectEvent) error
	log    *slog.Logger

	mu        sync.Mutex
	created   map[objectEvent]time.Time // when each Event was last created; why is empty in the keys
	delayed   []objectEvent             // Events beyond maxEventsPerCall that later synchronizations do not report again
	forbidden map[string]bool           // namespaces in which the permission to create Events is missing
}

// objectEvent is an Event on an object that requests a name.
type objectEvent struct {
	object               claim.Ref
	typ, reason, message string
	why                  string // the end of the message. If only this changes, no new Event is created
}

func newObjectEvents(log *slog.Logger, create func(context.Context, objectEvent) error) *objectEvents {
	return &objectEvents{create: create, log: log, created: map[objectEvent]time.Time{}, forbidden: map[string]bool{}}
}

// reportRefusals implements Refused of view.Config.
func (e *objectEvents) reportRefusals(ctx context.Context, refused []policy.Refusal) {
	e.report(ctx, refusalEvents(refused))
}

// reportNotices implements Tell of view.Config.
func (e *objectEvents) reportNotices(ctx context.Context, notices []view.Notice) {
	e.report(ctx, noticeEvents(notices))
}

// report creates the Events that are due, in the background.
func (e *objectEvents) report(ctx context.Context, events []objectEvent) {
	due := e.takeDue(events, time.Now())
	if len(due) == 0 {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), eventTimeout)
		defer cancel()
		var errs []error
		for _, event := range due {
			if !e.isForbidden(event.object.Namespace) {
				errs = append(errs, e.tryCreate(ctx, event))
			}
		}
		if err := errors.Join(errs...); err != nil {
			e.log.Warn("cannot create Events on all objects whose names are not published as requested", "error", err)
		}
	}()
}

func (e *objectEvents) isForbidden(namespace string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.forbidden[namespace]
}

// tryCreate creates an Event, and returns the error to log. If the permission is missing, it marks the namespace as forbidden. That error
// is only returned for the first such namespace.
func (e *objectEvents) tryCreate(ctx context.Context, event objectEvent) error {
	err := e.create(ctx, event)
	if _, isOnStandby := errors.AsType[*standbyError](err); isOnStandby {
		return nil // the leader creates the same Event
	}
	if !errors.Is(err, errEventsForbidden) {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	first := len(e.forbidden) == 0
	e.forbidden[event.object.Namespace] = true
	if first {
		return err
	}
	return nil
}

// takeDue returns the Events to create now, and records them as created. The same Event is only due again after eventRepeatInterval, even
// if calls without it were in between: several instances of external-dns can use the webhook in turn.
func (e *objectEvents) takeDue(events []objectEvent, now time.Time) []objectEvent {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.created, func(_ objectEvent, created time.Time) bool { return now.Sub(created) >= eventRepeatInterval })
	var due, delayed []objectEvent
	for _, event := range slices.Concat(events, e.delayed) {
		key := event
		key.why = ""
		_, created := e.created[key]
		switch {
		case created:
			continue
		case event.object.Namespace == "" || event.object.Name == "": // a node, or an unknown object
			continue
		case len(due) < maxEventsPerCall:
			e.created[key] = now
			due = append(due, event)
		case event.reason == reasonDropped:
			// This Event would be lost. Others beyond the limit need no queue, because every synchronization reports them again.
			delayed = append(delayed, event)
		}
	}
	e.delayed = delayed[:min(len(delayed), maxDelayedEvents)]
	return due
}

// refusalEvents returns the Events about names that an object is not allowed to use: one for each pair of objects, with all its names.
func refusalEvents(refused []policy.Refusal) []objectEvent {
	type pair struct{ requester, holder *claim.Claim } // holder is nil unless another object owns the name
	hosts := map[pair][]string{}
	var pairs []pair
	for _, r := range refused {
		p := pair{r.Claim, r.Holder}
		if hosts[p] == nil {
			pairs = append(pairs, p)
		}
		hosts[p] = append(hosts[p], r.Host)
	}

	var events []objectEvent
	for _, p := range pairs {
		names := listHosts(hosts[p])
		refusal := objectEvent{object: p.requester.Ref, typ: eventWarning, reason: "NameRefused"}
		if p.holder == nil {
			refusal.message = fmt.Sprintf("Not published, because namespace %s is not allowed to use the name: %s", p.requester.Namespace, names)
			events = append(events, refusal)
			continue
		}
		refusal.message = fmt.Sprintf("Not published, because namespace %s owns the name: %s", p.holder.Namespace, names)
		events = append(events, refusal, objectEvent{
			object: p.holder.Ref,
			typ:    eventNormal,
			reason: "NameDefended",
			message: fmt.Sprintf("%s in namespace %s requested names of this object, which is not allowed: %s",
				p.requester.Name, p.requester.Namespace, names),
		})
	}

	slices.SortFunc(events, func(a, b objectEvent) int {
		return cmp.Or(a.object.Compare(b.object), strings.Compare(a.message, b.message))
	})
	return events
}

// noticeEvents returns one Event for each object, view and state, with all its names and one of the reasons.
func noticeEvents(notices []view.Notice) []objectEvent {
	templates := map[view.State]objectEvent{
		view.Held: {
			typ: eventWarning, reason: "NameHeld",
			message: "Records are kept unchanged, because the name is held",
		},
		view.Refused: {typ: eventWarning, reason: "NameRefused", message: "Not published, because the record cannot be published"},
		view.LeftAlone: {
			typ: eventWarning, reason: "NameLeftAlone",
			message: "Not updated, because external-dns does not own the existing record",
		},
		view.Published: {typ: eventWarning, reason: "NameDoubtful", message: "Published, but a setting of the object was ignored"},
		view.Foreign:   {typ: eventWarning, reason: "NameContested", message: "Published, although another cluster has the name, too"},
		view.Leaving:   {typ: eventWarning, reason: "NameStillPublished", message: "Still published, although the rules exclude it"},
		view.Dropped:   {typ: eventNormal, reason: reasonDropped, message: "Not published in this view"},
		view.Waiting:   {typ: eventNormal, reason: "NameWithoutAddress", message: "Not published, because the object has no address"},
		view.Unasked:   {typ: eventNormal, reason: "NameOutsideZones", message: "Not published, because it is in none of the zones"},
	}

	groups := groupNotices(notices)
	events := make([]objectEvent, len(groups))
	for i, g := range groups {
		event := templates[g.state]
		if g.inNoView {
			event = objectEvent{typ: eventWarning, reason: "NameDoubtful", message: "Not published, because of an annotation"}
		}
		event.object = g.object
		event.why = g.firstWhy
		if g.hasOtherReasons {
			event.why = "among other reasons, " + g.firstWhy
		}
		if g.situation != "" {
			event.why += ". Situation: " + g.situation.Text(g.until)
		}
		if g.view != "" {
			event.message += " (view " + g.view + ")"
		}
		event.message += ": " + listHosts(g.hosts) + ": "
		events[i] = event
	}
	return events
}

// noticeKey is what the notices in one Event have in common.
type noticeKey struct {
	object   claim.Ref
	view     string
	state    view.State
	inNoView bool
}

// noticeGroup summarizes the notices with one key.
type noticeGroup struct {
	noticeKey
	hosts           []string
	firstWhy        string
	hasOtherReasons bool
	situation       view.Situation // that of the first notice
	until           time.Time
}

// groupNotices returns the groups in the order of their first notices.
func groupNotices(notices []view.Notice) (groups []noticeGroup) {
	indexes := map[noticeKey]int{} // every name can have a notice in every synchronization, so this must be fast
	for i := range notices {
		n := &notices[i]
		key := noticeKey{n.Object, n.View, n.State, n.InNoView}
		index, found := indexes[key]
		if !found {
			indexes[key] = len(groups)
			groups = append(groups, noticeGroup{noticeKey: key, hosts: []string{n.Host}, firstWhy: n.Why, situation: n.Situation, until: n.Until})
			continue
		}
		g := &groups[index]
		if g.hosts[len(g.hosts)-1] != n.Host { // otherwise it is another record type of the same host
			g.hosts = append(g.hosts, n.Host)
		}
		if n.Why != g.firstWhy {
			g.hasOtherReasons = true
		}
	}
	return groups
}

// listHosts returns the first hosts as text, and the number of the remaining hosts.
func listHosts(hosts []string) string {
	if len(hosts) <= maxHostsPerEvent {
		return strings.Join(hosts, ", ")
	}
	return fmt.Sprintf("%s and %d more names", strings.Join(hosts[:maxHostsPerEvent], ", "), len(hosts)-maxHostsPerEvent)
}
