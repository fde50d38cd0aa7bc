package server

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/server/diagnosis"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// activity notices whether external-dns runs. One of its requests can stay open for minutes.
type activity struct {
	mu           sync.Mutex
	startedAt    time.Time // zero unless external-dns is expected to send requests
	openRequests int
	last         time.Time     // when a request last began or ended
	lastPause    time.Duration // before the last synchronization; 0 until the second one
}

// observe returns a handler that counts the requests of external-dns.
func (a *activity) observe(protocol http.Handler) http.Handler {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.startedAt = time.Now()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.begin(r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/records"))
		defer a.end()
		protocol.ServeHTTP(w, r)
	})
}

func (a *activity) begin(isSynchronization bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if isSynchronization && !a.last.IsZero() {
		a.lastPause = max(time.Since(a.last), time.Nanosecond)
	}
	a.openRequests, a.last = a.openRequests+1, time.Now()
}

func (a *activity) end() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.openRequests, a.last = a.openRequests-1, time.Now()
}

// lastChange returns when a request last began or ended.
func (a *activity) lastChange() time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last
}

// lastRequest returns when external-dns was last connected, which is now while a request is open.
func (a *activity) lastRequest(now time.Time) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.openRequests > 0 {
		return now
	}
	return a.last
}

// problems returns a problem if external-dns pauses much longer than it has before.
func (a *activity) problems(now time.Time) []problem.Problem {
	a.mu.Lock()
	defer a.mu.Unlock()
	limit := diagnosis.MaxSilence
	if a.lastPause > 0 {
		limit = max(diagnosis.UsualSilence, 2*a.lastPause)
	}
	since := a.startedAt
	if a.last.After(since) {
		since = a.last
	}
	if a.startedAt.IsZero() || a.openRequests > 0 || now.Sub(since) <= limit {
		return nil
	}
	return problemsOf(problem.ExternalDNSSilent, fmt.Sprintf(
		"external-dns has sent no request since %s, so no name is created or deleted. Check whether it runs", zones.Stamp(since)))
}
