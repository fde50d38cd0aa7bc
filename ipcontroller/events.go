package main

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	eventsclient "k8s.io/client-go/kubernetes/typed/events/v1"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

const (
	repeatAfter  = time.Hour // minimum time between two Events with the same content
	eventEvery   = 10 * time.Second
	eventBurst   = 10
	eventTimeout = 10 * time.Second
	maxNote      = 1024 // the API server's limit for the note of an Event, in bytes
	lostAfter    = 2    // consecutive rounds without a quorum before an Event is created
)

// events creates Kubernetes Events on the ConfigMap. A nil *events is valid, and does nothing.
type events struct {
	client     eventsclient.EventInterface
	configMaps coreclient.ConfigMapInterface
	settings   *commandLine
	metrics    *metrics
	log        *slog.Logger
	limit      *rate.Limiter
	queue      chan *eventsv1.Event

	mu   sync.Mutex
	sent map[string]time.Time // time of the last Event, by reason and subject
	lost map[wanip.Family]int // consecutive rounds without a quorum
}

func newEvents(
	client eventsclient.EventInterface, configMaps coreclient.ConfigMapInterface, c *commandLine, m *metrics, log *slog.Logger,
) *events {
	return &events{
		client: client, configMaps: configMaps, settings: c, metrics: m, log: log,
		limit: rate.NewLimiter(rate.Every(eventEvery), eventBurst),
		queue: make(chan *eventsv1.Event, eventBurst),
		sent:  map[string]time.Time{}, lost: map[wanip.Family]int{},
	}
}

// run sends queued Events to the API server until ctx ends.
func (e *events) run(ctx context.Context) {
	if e == nil {
		return
	}
	for {
		select {
		case <-ctx.Done():
			return
		case event := <-e.queue:
			e.send(ctx, event)
		}
	}
}

func (e *events) send(ctx context.Context, event *eventsv1.Event) {
	limited, cancel := context.WithTimeout(ctx, eventTimeout)
	if cm, err := e.configMaps.Get(limited, e.settings.ConfigMap, metav1.GetOptions{}); err == nil {
		event.Regarding.UID = cm.UID // `kubectl describe` finds Events by UID
	}
	_, err := e.client.Create(limited, event, metav1.CreateOptions{})
	cancel()
	e.metrics.events.WithLabelValues(event.Reason, result(err)).Inc()
	if err != nil {
		e.log.Warn("cannot write an Event", "reason", event.Reason, "error", err)
	}
}

// addressChanged creates an Event for an address change that was written to the ConfigMap.
func (e *events) addressChanged(c wanip.Change, state wanip.State) {
	if e == nil {
		return
	}
	note := fmt.Sprintf("%s's %s address is %s", e.settings.subject(), c.Family, c.Addr)
	if former := state.Former(c.Family); len(former) > 0 {
		note += fmt.Sprintf(", it was %s", former[0])
	}
	e.emit(corev1.EventTypeNormal, "WANIPChanged", fmt.Sprint(c.Sequence), note)
}

// lineChanged creates an Event after the ConfigMap has begun or stopped to say that the line is down.
func (e *events) lineChanged(family wanip.Family, down string, sequence int64) {
	if e == nil {
		return
	}
	subject := fmt.Sprint(family, sequence)
	if down == "" {
		e.emit(corev1.EventTypeNormal, "LineUp", subject, fmt.Sprintf("%s has %s again", e.settings.subject(), family))
		return
	}
	e.emit(corev1.EventTypeWarning, "LineDown", subject, e.settings.outage(family, down))
}

// url creates an Event about the update URL in a Secret. It forgets that Secret's other Events, so that the newest one is the state.
func (e *events) url(kind, reason, secretName, detail string) {
	if e == nil {
		return
	}
	prefix := "Secret " + secretName + ": "
	note := prefix + detail
	e.mu.Lock()
	maps.DeleteFunc(e.sent, func(key string, _ time.Time) bool {
		_, subject, _ := strings.Cut(key, " ")
		return strings.HasPrefix(subject, prefix) && subject != note
	})
	e.mu.Unlock()
	e.emit(kind, reason, note, note)
}

// report creates Events for the problems that a round has found: no quorum, sources that disagree, NAT or a proxy.
func (e *events) report(r detect.Report) {
	if e == nil || !r.Round {
		return
	}

	e.mu.Lock()
	e.lost[r.Family]++
	if confirmed(r) {
		e.lost[r.Family] = 0
	}
	lost := e.lost[r.Family]
	e.mu.Unlock()

	if lost >= lostAfter {
		note := fmt.Sprintf("%s: %s; the address stays %s", r.Family, reasonOf(r), address(r))
		e.emit(corev1.EventTypeWarning, "QuorumLost", fmt.Sprint(r.Family, r.Status), note)
	}
	if r.Status == detect.Verified {
		for _, a := range r.Answers {
			if slices.Contains(r.Dissenters, a.Source) {
				name := a.Source.Name
				e.emit(corev1.EventTypeWarning, "SourceDisagrees", name, fmt.Sprintf("%s says %s, but %s", name, a.Addr, r.Reason))
			}
		}
	}
	for _, f := range r.Findings {
		e.emit(corev1.EventTypeWarning, string(f.Trait), r.Family.String(), f.Detail)
	}
}

// address formats the address of a report for logs and Events.
func address(r detect.Report) string {
	if !r.Addr.IsValid() {
		return "unknown"
	}
	return r.Addr.String()
}

// emit queues an Event, unless one with the same reason and subject was sent within the last hour, or the rate limit is reached.
func (e *events) emit(kind, reason, subject, note string) {
	now := time.Now()
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.sent, func(_ string, at time.Time) bool { return now.Sub(at) >= repeatAfter })
	key := reason + " " + subject
	if _, repeated := e.sent[key]; repeated || !e.limit.AllowN(now, 1) {
		return
	}
	e.sent[key] = now

	note = secret.Clipped(note, maxNote)
	event := &eventsv1.Event{
		ObjectMeta:          metav1.ObjectMeta{GenerateName: e.settings.ConfigMap + "-", Namespace: e.settings.Namespace},
		EventTime:           metav1.NewMicroTime(now),
		ReportingController: "spokedns.io/ipcontroller", ReportingInstance: e.settings.Identity,
		Action: "Detect", Reason: reason, Type: kind, Note: note,
		Regarding: corev1.ObjectReference{APIVersion: "v1", Kind: "ConfigMap", Namespace: e.settings.Namespace, Name: e.settings.ConfigMap},
	}
	select {
	case e.queue <- event:
	default: // the queue is full because the API server does not respond; the log and the metrics have the same information
	}
}
