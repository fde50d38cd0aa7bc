package manyspokes

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// notPermitted is the message of a denial.
const notPermitted = "the policy of the test forbids this write"

// gate enforces the permissions of one spoke. Like the services, it denies a request as a whole. It implements http.RoundTripper.
type gate struct {
	*network
	mayWrite func(key, name string) bool // The argument key is a zoneKey.

	mu        sync.Mutex
	forbidden map[string]bool // These hosts and the names below them are denied for the moment.
	outside   []deniedWrite   // These writes were denied by mayWrite.
}

type deniedWrite struct {
	key, name string
	at        time.Time
}

func (g *gate) setForbidden(host string, isForbidden bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.forbidden[host] = isForbidden
}

func (g *gate) writesOutside() []deniedWrite {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.outside)
}

// RoundTrip implements http.RoundTripper.
func (g *gate) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodGet {
		return g.network.RoundTrip(r)
	}
	var body []byte
	if r.Body != nil {
		body = must(io.ReadAll(r.Body))
		_ = r.Body.Close()
		r = r.Clone(r.Context())
		r.Body = io.NopCloser(bytes.NewReader(body))
	}
	if g.allows(g.written(r.URL.Path, body)) {
		return g.network.RoundTrip(r)
	}

	time.Sleep(latency)
	recorder := httptest.NewRecorder()
	recorder.WriteHeader(http.StatusForbidden)
	_, _ = recorder.WriteString(g.denial)
	response := recorder.Result()
	response.Request = r
	return response, nil
}

func (g *gate) allows(key string, names []string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	isAllowed := true
	for _, name := range names {
		name = strings.TrimSuffix(name, ".")
		if !g.mayWrite(key, name) {
			g.outside = append(g.outside, deniedWrite{key, name, time.Now()})
			isAllowed = false
		}
		for host, isForbidden := range g.forbidden {
			isAllowed = isAllowed && (!isForbidden || !backend.InZone(name, host))
		}
	}
	return isAllowed
}

// mayWrite returns the permissions of a spoke.
func (h history) mayWrite(spoke int) func(key, name string) bool {
	return func(key, name string) bool {
		isInTeamZone := key == zoneKey(public, h.teamSubzone()) || key == zoneKey(private, h.teamSubzone())
		return !h.IsNarrow || spoke == 0 || isInTeamZone && backend.InZone(name, team+zone)
	}
}

// checkPermissions checks that the second spoke has needed no permission beyond its names. It cannot know that it only has a subdomain, so
// it may try its heartbeat in the zone of its names, rarely, and without reporting an error.
func (r *run) checkPermissions() {
	const heartbeatInterval = 15 * time.Minute
	lastAttempt := map[string]time.Time{}
	for _, w := range r.gates[1].writesOutside() {
		isHeartbeat := r.Heartbeat && !r.TeamHasZones && strings.HasPrefix(w.name, "_clusters.") && (w.key == public || w.key == private)
		if !isHeartbeat || w.at.Sub(lastAttempt[w.key]) < heartbeatInterval {
			r.fail("%s has tried to write %s in zone %s", ownerOf(1), w.name, w.key)
		}
		lastAttempt[w.key] = w.at
	}
	for _, kind := range []string{public, private} {
		isHeartbeat := func(set backend.RRset) bool {
			return strings.HasPrefix(set.Name, "_clusters.") && strings.Contains(set.Values[0], " owner="+ownerOf(1)+" ")
		}
		if has := slices.ContainsFunc(r.cloud.records(zoneKey(kind, r.teamSubzone())), isHeartbeat); has != r.Heartbeat {
			r.fail("%s has a heartbeat beside its %s names: %v", ownerOf(1), kind, has)
		}
	}
}

// denialWatch fails a run if a line of a text log reports a denial as a problem. It implements io.Writer.
type denialWatch struct{ *run }

// Write implements io.Writer.
func (w denialWatch) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(notPermitted)) {
		w.fail("%s reports a denial: %s", ownerOf(1), line)
	}
	return len(line), nil
}
