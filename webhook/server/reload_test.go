package server

import (
	"log/slog"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// closeCounter is a backend that is only closed.
type closeCounter struct {
	backend.Backend
	closed int
}

func (c *closeCounter) Close() error {
	c.closed++
	return nil
}

// A backend can be used by calls of several configurations. It is closed when all of them have ended.
func TestUnusedBackendIsClosedAfterLastCall(t *testing.T) {
	s := &Server{log: slog.New(slog.DiscardHandler)}
	b := &closeCounter{}
	backends := []backendkind.Opened{{Backend: b}}
	// Two reloads replace one configuration each. Its channel is closed when its calls have ended.
	firstIdle, secondIdle := make(chan struct{}), make(chan struct{})
	var none []backendkind.Opened
	s.retire(firstIdle, none, backends)  // the first reload keeps the backend
	s.retire(secondIdle, backends, none) // the second one drops it

	close(secondIdle)
	select {
	case <-s.retired:
		t.Fatal("the backend was closed during calls of the first configuration")
	default:
	}

	close(firstIdle)
	<-s.retired
	if b.closed != 1 {
		t.Errorf("the backend was closed %d times, want once", b.closed)
	}
}
