package view

import (
	"fmt"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/view/problem"
)

// A DNS service throttles a view if it has rejected throttledRequests within throttlingWindow. Fewer are normal if clusters share a quota.
const (
	throttledRequests = 7
	throttlingWindow  = time.Minute
)

// throttling has the last requests that DNS services have rejected because there were too many. The zero value has none.
type throttling struct {
	mu     sync.Mutex
	byView map[string][]throttledRequest // the oldest first
}

type throttledRequest struct {
	operation string
	at        time.Time
}

func (t *throttling) note(view, operation string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byView == nil {
		t.byView = map[string][]throttledRequest{}
	}
	last := t.byView[view]
	t.byView[view] = append(last[max(0, len(last)+1-throttledRequests):], throttledRequest{operation, time.Now()})
}

func (t *throttling) problems() (all []problem.Problem) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for view, last := range t.byView {
		if len(last) == throttledRequests && time.Since(last[0].at) < throttlingWindow {
			all = append(all, problem.Problem{Kind: problem.Throttled, View: view, Message: fmt.Sprintf(
				"the DNS service of view %s throttles requests, such as %s, so changes take longer", view, last[len(last)-1].operation)})
		}
	}
	return all
}
