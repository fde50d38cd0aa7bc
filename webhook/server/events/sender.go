package events

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/server/refused"
)

// timeout limits the creation of one Event.
const timeout = 10 * time.Second

// Sender delivers Events. Only one goroutine may use it.
type Sender struct {
	create  func(context.Context, claim.Ref, Event) error
	log     *slog.Logger
	refused refused.Namespaces
}

// NewSender returns a Sender that creates each Event with a function.
func NewSender(log *slog.Logger, create func(context.Context, claim.Ref, Event) error) *Sender {
	return &Sender{create, log, refused.Namespaces{}}
}

// mayTry reports whether a namespace has no pause after a failure.
func (s *Sender) mayTry(namespace string) bool { return !time.Now().Before(s.refused.Until(namespace)) }

// send creates an Event, and logs the first of similar errors. If it is not delivered, the caller repeats it when mayTry allows.
func (s *Sender) send(ctx context.Context, object claim.Ref, e Event) (isDelivered, existed bool) {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := s.create(limited, object, e)
	if existed = listwatch.Refused(err, http.StatusConflict); existed {
		err = nil
	}
	if s.refused.Note(object.Namespace, err, time.Now()) && ctx.Err() == nil {
		level := slog.LevelInfo // the permission is optional, and a correct setup must be quiet without it
		if e.Type == corev1.EventTypeWarning {
			level = slog.LevelWarn
		}
		s.log.Log(ctx, level, "cannot create Events", "object", object.String(), "error", err)
	}
	return err == nil, existed
}
