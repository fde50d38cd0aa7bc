package server

import (
	"context"
	"net/http"
	"os"
	"time"
	"weak"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/server/events"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// eventInterval is how often the webhook checks whether Events are due.
const eventInterval = 2 * time.Second

// keepPodEvents creates the Events on this replica's pod, until ctx ends. It does nothing unless POD_NAME and POD_NAMESPACE are set;
// POD_UID and the permission to create Events are also required.
func (s *Server) keepPodEvents(ctx context.Context) {
	ref := claim.Ref{Kind: "pod", Namespace: os.Getenv("POD_NAMESPACE"), Name: os.Getenv("POD_NAME")}
	pod := watch.Object{APIVersion: "v1", Kind: "Pod", Namespace: ref.Namespace, Name: ref.Name, UID: os.Getenv("POD_UID")}
	sender := events.NewSender(s.log, func(ctx context.Context, _ claim.Ref, e events.Event) error {
		return events.Create(ctx, s.cluster, pod, e)
	})
	for pod.Name != "" && pod.Namespace != "" && sleep.For(ctx, eventInterval) == nil {
		s.updatePodEvents()
		s.podOutbox.Flush(ctx, sender, ref)
	}
}

func (s *Server) updatePodEvents() {
	if s.cluster == nil {
		return
	}
	scope := s.scope()
	s.podOutbox.Add(s.podEvents.Due(scope.problems(s.allProblems()), scope.hasProblemsOf, time.Now())...)
}

// surveyInputs differ between two moments if the states of names may. They are kept until the next survey, so they must not keep
// replaced records in memory.
type surveyInputs struct {
	provider      weak.Pointer[view.Provider]
	records       any
	objectChanges uint64
	externalDNSAt time.Time
	isStopped     bool // outages begin and end without a request of external-dns
}

func (s *Server) surveyInputsOf(p *status.Judge) surveyInputs {
	inputs := surveyInputs{
		weak.Make(p.Provider), p.RecordsIdentity(), s.watcher.Events(), s.activity.lastChange(), problem.IsStopped(s.Problems()),
	}
	if p.Settled() { // further synchronizations have the same result, so surveys are only needed to repeat Events
		inputs.externalDNSAt = inputs.externalDNSAt.Truncate(time.Minute)
	}
	return inputs
}

// keepObjectEvents creates the Events on objects while this replica is the leader, until ctx ends. No change of a record waits for it.
func (s *Server) keepObjectEvents(ctx context.Context) {
	var objects *events.Objects
	var last surveyInputs
	var progress events.Progress
	for pause := eventInterval; sleep.For(ctx, pause) == nil; {
		pause = eventInterval
		s.activity.awaitLull(ctx)
		p := s.Judge()
		if p == nil || !s.leadership.mayWrite() {
			objects = nil // the other leader creates Events meanwhile
			continue
		}
		inputs := s.surveyInputsOf(p)
		isUnchanged := objects != nil && inputs == last && !inputs.isStopped && !progress.IsDue(time.Now())
		if isUnchanged || s.watcher.Synced() != nil {
			continue
		}
		if objects == nil {
			objects = events.NewObjects(events.NewSender(s.log, s.createObjectEvent), s.openEvents.Load())
		}
		last = inputs
		if err := backend.Caught(func() { progress = objects.Update(ctx, p.Survey) }); err != nil { // DNS must not depend on Events
			s.log.ErrorContext(ctx, "internal error", "error", err)
		}
		s.openEvents.Store(new(progress.Open))
		pause = max(progress.Pause, eventInterval)
	}
}

// createObjectEvent creates an Event on an object that requests a name, unless the object is gone.
func (s *Server) createObjectEvent(ctx context.Context, ref claim.Ref, event events.Event) error {
	object, err := s.watcher.Object(ctx, ref)
	switch {
	case listwatch.Refused(err, http.StatusNotFound), listwatch.Refused(err, http.StatusForbidden):
		return nil // a missing permission for the object is a problem of its own
	case err != nil:
		return err
	}
	return events.Create(ctx, s.cluster, object, event)
}
