package server

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

const (
	// usualSilence is how long external-dns may always pause. It is a little more than its default --interval.
	usualSilence = 75 * time.Second
	// maxSilence is how long it may pause while its interval is unknown, as in the chart's alert.
	maxSilence = 5 * time.Minute
	// minEventInterval is a little less than the default --min-event-sync-interval of external-dns.
	minEventInterval = 4 * time.Second
	// workingSilence is how long an external-dns that synchronizes each second needs at most between two requests.
	workingSilence = 5 * time.Second
)

// activity notices whether external-dns runs. One of its requests can stay open for minutes.
type activity struct {
	objectChanges func() uint64 // nil if objects are not watched

	mu           sync.Mutex
	startedAt    time.Time // zero unless external-dns is expected to send requests
	openRequests int
	working      int       // the open requests that do not wait for a change
	last         time.Time // when a request last began or ended
	isClosed     bool      // a connection was closed since a request last began, as when external-dns exits

	synchronizations int
	lastBegan        time.Time     // when the last synchronization began
	lastChanges      uint64        // objectChanges at that time
	interval         time.Duration // the last pause that no change of an object has cut short; 0 while there was none
}

// observe returns a handler that counts the requests of external-dns.
func (a *activity) observe(protocol http.Handler) http.Handler {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.startedAt = time.Now()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.begin(r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/records"))
		defer a.end()
		if r.Method == http.MethodPost {
			a.addWorking(1)
			defer a.addWorking(-1)
		}
		protocol.ServeHTTP(w, r)
	})
}

func (a *activity) begin(isSynchronization bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if isSynchronization {
		a.measureInterval(time.Now())
	}
	a.openRequests, a.last, a.isClosed = a.openRequests+1, time.Now(), false
}

// measureInterval notes the pause before a synchronization that begins now. With --events, external-dns also synchronizes after each
// change of an object, and once soon after its start. Such a pause says nothing about its --interval, unless it is longer.
func (a *activity) measureInterval(now time.Time) {
	var changes uint64
	if a.objectChanges != nil {
		changes = a.objectChanges()
	}
	a.synchronizations++
	pause := max(now.Sub(a.last), time.Nanosecond)
	isRegular := a.synchronizations > 2 && (changes == a.lastChanges || now.Sub(a.lastBegan) < minEventInterval)
	if isRegular || a.synchronizations > 1 && pause > cmp.Or(a.interval, maxSilence/2) {
		a.interval = pause
	}
	a.lastBegan, a.lastChanges = now, changes
}

func (a *activity) end() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.openRequests, a.last = a.openRequests-1, time.Now()
}

func (a *activity) noteConnection(_ net.Conn, state http.ConnState) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.isClosed = a.isClosed || state == http.StateClosed
}

// isRunning reports whether external-dns waits for a response, or is about to send its next request.
func (a *activity) isRunning() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.openRequests > 0 || !a.isClosed && time.Since(a.last) < workingSilence
}

func (a *activity) addWorking(requests int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.working += requests
}

// awaitLull waits a little for the end of a synchronization, from which a survey of all names would take a processor.
func (a *activity) awaitLull(ctx context.Context) {
	const betweenRequests, step, longest = 300 * time.Millisecond, 50 * time.Millisecond, 3 * time.Second
	isBusy := func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		return a.working > 0 || time.Since(a.last) < betweenRequests
	}
	for end := time.Now().Add(longest); isBusy() && time.Now().Before(end); {
		if sleep.For(ctx, step) != nil {
			return
		}
	}
}

// lastChange returns when a request last began or ended.
func (a *activity) lastChange() time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last
}

// hasRequests reports whether external-dns has ever sent a request.
func (a *activity) hasRequests() bool { return !a.lastChange().IsZero() }

// problems returns a problem if external-dns pauses much longer than its interval.
func (a *activity) problems(now time.Time) []problem.Problem {
	a.mu.Lock()
	defer a.mu.Unlock()
	limit := maxSilence
	if a.interval > 0 {
		limit = max(usualSilence, 2*a.interval)
	}
	since := a.startedAt
	if a.last.After(since) {
		since = a.last
	}
	if a.startedAt.IsZero() || a.openRequests > 0 || now.Sub(since) <= limit {
		return nil
	}
	return []problem.Problem{{Kind: problem.ExternalDNSSilent, Message: fmt.Sprintf(
		"external-dns has sent no request since %s, so no name is created or deleted. Check whether it runs", zones.Stamp(since))}}
}
