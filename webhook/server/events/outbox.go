package events

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
)

// maxWaiting limits the Events in an Outbox. The latest are kept.
const maxWaiting = 100

// Outbox keeps the Events of one object until the API server accepts them. Each has the time at which it was added.
type Outbox struct {
	mu      sync.Mutex
	waiting []Event
}

// Add adds Events. It never waits for the API server.
func (o *Outbox) Add(events ...Event) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range events {
		e.At = time.Now()
		e.ID = fmt.Sprint(e.At.UnixNano(), e.Reason, e.Message) // a request may succeed although its response is lost
		o.waiting = append(o.waiting[max(len(o.waiting)+1-maxWaiting, 0):], e)
	}
}

// Flush sends the Events in their order, until one fails. Only one goroutine may call it.
func (o *Outbox) Flush(ctx context.Context, sender *Sender, object claim.Ref) {
	for sender.mayTry(object.Namespace) {
		o.mu.Lock()
		waiting := o.waiting
		o.mu.Unlock()
		if len(waiting) == 0 {
			return
		}
		isDelivered, _ := sender.send(ctx, object, waiting[0])
		o.mu.Lock()
		if isDelivered && o.waiting[0].ID == waiting[0].ID {
			o.waiting = o.waiting[1:]
		}
		o.mu.Unlock()
	}
}
