package controller

import (
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/tools/events"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/internal/plaintext"
	"github.com/spokedns/spokedns/internal/secret"
)

// repeatAfter is the time after which the same Event is created again.
const repeatAfter = time.Hour

// maxNote is the API server's limit for the text of an Event.
const maxNote = 1000

// Events creates Kubernetes Events on DNSForwardings, the same one at most once an hour. It is safe for concurrent use. A
// nil value creates none.
type Events struct {
	recorder events.EventRecorder
	mu       sync.Mutex
	emitted  map[string]time.Time
}

// NewEvents returns Events for a recorder.
func NewEvents(recorder events.EventRecorder) *Events {
	return &Events{recorder: recorder, emitted: map[string]time.Time{}}
}

func (e *Events) emit(f *v1alpha1.DNSForwarding, event rollout.Event, cluster string) {
	if e == nil {
		return
	}
	key := string(f.UID) + "\n" + cluster + "\n" + string(event.Reason) + "\n" + event.Message
	if !e.addIfNew(key, time.Now()) {
		return
	}

	kind := corev1.EventTypeNormal
	if isWarning(event.Reason) {
		kind = corev1.EventTypeWarning
	}
	note := event.Message
	if cluster != "" {
		note = "cluster " + cluster + ": " + note
	}
	e.recorder.Eventf(f, nil, kind, string(event.Reason), "RollOut", "%s", secret.Clipped(plaintext.Line(note), maxNote))
}

func isWarning(reason rollout.EventReason) bool {
	own := []rollout.EventReason{halted, changeFailed, orphaned, noMatch, installFailed, recordsLeft}
	return reason.Warning() || slices.Contains(own, reason)
}

// Reasons of Events about a whole DNSForwarding, besides those of package rollout.
const (
	halted       rollout.EventReason = "Halted"
	changeFailed rollout.EventReason = "ChangeFailed"
	orphaned     rollout.EventReason = "Orphaned"
)

// reportFailedChange repeats why Ready has become false, because a rollback of the release replaces that condition.
func (c *Controller) reportFailedChange(fwd *forwarding, next v1alpha1.DNSForwardingStatus) {
	before, now := meta.FindStatusCondition(fwd.written.Conditions, v1alpha1.Ready), meta.FindStatusCondition(next.Conditions, v1alpha1.Ready)
	if now.Reason == string(failures) && (before == nil || before.Reason != now.Reason) {
		c.opts.Log.Warn("a change has failed", "forwarding", fwd.name(), "why", now.Message)
		c.opts.Events.emit(fwd.object, rollout.Event{Reason: changeFailed, Message: now.Message}, "")
	}
}

// addIfNew remembers an Event for an hour. It returns false if the Event is already remembered.
func (e *Events) addIfNew(key string, now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.emitted, func(_ string, at time.Time) bool { return now.Sub(at) >= repeatAfter })
	if _, duplicate := e.emitted[key]; duplicate {
		return false
	}
	e.emitted[key] = now
	return true
}
