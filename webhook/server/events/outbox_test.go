package events_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/server/events"
)

func TestTheLatestEventsOfAnOutageArriveOnceAndWithTheirTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, ids := time.Now(), map[string]bool{}
		var got, want []string
		sender := events.NewSender(slog.New(slog.DiscardHandler), func(_ context.Context, _ claim.Ref, e events.Event) error {
			switch {
			case time.Since(start) < 5*time.Minute:
				return errors.New("connection refused")
			case ids[e.ID]:
				return &listwatch.Refusal{Code: http.StatusConflict}
			}
			ids[e.ID] = true
			if got = append(got, fmt.Sprint(e.Message, e.At.Sub(start))); len(got) == 3 {
				return errors.New("the response is lost")
			}
			return nil
		})
		var outbox events.Outbox
		for i := range 400 {
			if i < 120 {
				outbox.Add(events.Event{Message: "at "})
				want = append(want, fmt.Sprint("at ", time.Since(start)))
			}
			outbox.Flush(t.Context(), sender, claim.Ref{Namespace: "dns"})
			time.Sleep(time.Second)
		}
		if !slices.Equal(got, want[20:]) {
			t.Errorf("got %q, want %q", got, want[20:])
		}
	})
}
