package controller

import (
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// repeatEventsAfter is the time after which the same Event is created again.
const repeatEventsAfter = time.Hour

// maxRecordEvents is how many Events about records are created in a minute. The statuses have the same information for all
// records.
const maxRecordEvents = 60

// Events creates Kubernetes Events, and suppresses duplicates for an hour. It is safe for concurrent use. A nil *Events does nothing.
type Events struct {
	recorder events.EventRecorder

	mu      sync.Mutex
	written map[string]time.Time // when each recent Event was created
	minute  time.Time            // the start of the current minute of the rate limit
	count   int                  // the Events about records that were requested in that minute
}

// NewEvents returns Events for a recorder.
func NewEvents(recorder events.EventRecorder) *Events {
	return &Events{recorder: recorder, written: map[string]time.Time{}}
}

// zone creates an Event about a zone. Events about changes are always created; those about a lasting state once an hour.
func (e *Events) zone(z *v1alpha1.DNSZone, reason, format string, args ...any) {
	if e == nil {
		return
	}
	note := clip(fmt.Sprintf(format, args...))
	if isAboutLastingState(reason) && !e.isNew(string(z.UID)+"\n"+reason+"\n"+note, time.Now()) {
		return
	}
	e.write(z, reason, note)
}

// isAboutLastingState reports whether a reason is found in every reconciliation, and not only after a change.
func isAboutLastingState(reason string) bool {
	lasting := []string{EventDiffer, EventNotAccepted, EventLost, EventNewKeys, EventRefused, EventUnconfirmed, EventBlocked}
	return slices.Contains(lasting, reason)
}

// record creates an Event about a record that cannot be published.
func (e *Events) record(r *v1alpha1.DNSRecord, note string) {
	if e == nil || !e.withinLimit(time.Now()) || !e.isNew(string(r.UID)+"\n"+note, time.Now()) {
		return
	}
	e.write(r, EventRecord, note)
}

// write creates an Event. The caller must shorten the note with clip.
func (e *Events) write(o runtime.Object, reason, note string) {
	kind := corev1.EventTypeNormal
	switch reason {
	case EventLost, EventBehind, EventDiffer, EventOrphaned, EventNotAccepted, EventRecord, EventNewKeys, EventUnsigned, EventRefused,
		EventKeysRemoved, EventUnconfirmed, EventBlocked:
		kind = corev1.EventTypeWarning
	}
	e.recorder.Eventf(o, nil, kind, reason, "Publish", "%s", note)
}

// isNew reports whether an Event was not created within the last hour, and remembers it.
func (e *Events) isNew(what string, now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for key, at := range e.written {
		if now.Sub(at) >= repeatEventsAfter {
			delete(e.written, key)
		}
	}
	if _, seen := e.written[what]; seen {
		return false
	}
	e.written[what] = now
	return true
}

// withinLimit reports whether another Event may be created in this minute.
func (e *Events) withinLimit(now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if now.Sub(e.minute) >= time.Minute {
		e.minute = now
		e.count = 0
	}
	e.count++
	return e.count <= maxRecordEvents
}
