package server

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/internal/server/diagnosis"
	"github.com/spokedns/spokedns/webhook/view"
)

// diagnosisHandler serves the webhook's report about its own state, which the command doctor reads.
type diagnosisHandler struct {
	server  *Server
	metrics *diagnosis.Sampler

	mu           sync.Mutex
	openRequests int       // of external-dns
	lastActivity time.Time // when a request of external-dns last began or ended
}

func newDiagnosisHandler(ctx context.Context, s *Server) *diagnosisHandler {
	h := &diagnosisHandler{server: s, metrics: diagnosis.NewSampler(s.registry)}
	go h.metrics.Run(ctx)
	return h
}

// observe returns a handler that notices whether external-dns runs. A request can stay open for minutes.
func (h *diagnosisHandler) observe(protocol http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h.addOpenRequests(1)
		defer h.addOpenRequests(-1)
		protocol.ServeHTTP(w, r)
	})
}

func (h *diagnosisHandler) addOpenRequests(delta int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.openRequests += delta
	h.lastActivity = time.Now()
}

// lastRequest returns when external-dns was last connected, which is now while a request is open.
func (h *diagnosisHandler) lastRequest() time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.openRequests > 0 {
		return time.Now()
	}
	return h.lastActivity
}

// withPages returns a handler for the diagnosis and the other pages.
func (h *diagnosisHandler) withPages(pages http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", pages)
	mux.Handle("GET "+diagnosis.Path, h)
	return mux
}

func (h *diagnosisHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(diagnosis.Judge(h.state(r.Context()))) // fails only if the client has disconnected
}

func (h *diagnosisHandler) state(ctx context.Context) *diagnosis.State {
	s := h.server
	state := &diagnosis.State{LastRequest: h.lastRequest(), Now: time.Now(), LogCommand: logCommand(), Metrics: h.metrics.Current()}
	if _, err := s.Ready(ctx); err != nil {
		state.Warnings = []string{"the webhook is not ready: " + err.Error()}
	}
	if err := s.reloader.Err(); err != nil {
		state.ReloadError = err.Error()
	}

	source := s.PageSource()
	if source == nil {
		return state
	}
	p := s.Current().Provider()
	state.DryRun = s.Configuration().DryRun
	state.HasNewSite = s.sites.anyNew(func(site wanip.Snapshot) bool { return site.IsStarting || site.IPv4.Kind == wanip.Known })
	state.Health = source.Health()
	state.Zones = p.ZoneHealth()
	state.Warnings = slices.Concat(state.Warnings, p.Warnings(), s.targets.Notes())
	for _, reported := range diagnosis.ReportedStates() {
		listing := p.Names(view.Query{State: reported})
		state.Counts = listing.All // counts the names of all states, so it is the same in each listing
		state.Examples = append(state.Examples, listing.Names...)
	}
	state.Doubtful = p.Doubtful(diagnosis.MaxDoubtful)
	if s.watcher != nil {
		state.Misspelled = diagnosis.MisspelledZones(p.Zones(), s.Configuration().Policy().RequestedHosts(s.watcher.Snapshot()))
	}
	return state
}

// logCommand returns the command that prints the log of the external-dns in this pod, or "".
func logCommand() string {
	namespace, pod := os.Getenv("POD_NAMESPACE"), os.Getenv("POD_NAME")
	if namespace == "" || pod == "" {
		return ""
	}
	return "kubectl -n " + namespace + " logs " + pod + " -c external-dns --tail=20"
}
