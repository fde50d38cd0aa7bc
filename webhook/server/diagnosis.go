package server

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
	"github.com/spokedns/spokedns/webhook/status"
)

// withDiagnosis returns a handler for the pages, and for the webhook's report about its own state, which the command doctor reads.
func (s *Server) withDiagnosis(pages http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", pages)
	mux.HandleFunc("GET "+diagnosis.Path, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		report := s.diagnose(r.Context(), s.activity.lastRequest(time.Now()))
		_ = json.NewEncoder(w).Encode(report) // fails only if the client has disconnected
	})
	return mux
}

// diagnose judges the current state. lastRequest is when external-dns was last connected.
func (s *Server) diagnose(ctx context.Context, lastRequest time.Time) diagnosis.Report {
	state := &diagnosis.State{LastRequest: lastRequest, LastListing: s.metrics.LastListing(), Now: time.Now(), LogCommand: logCommand()}
	if _, err := s.Ready(ctx); err != nil {
		state.NotReady = err.Error()
	}
	source := s.PageSource()
	if source == nil {
		state.Health.Problems = s.Problems()
		return diagnosis.Judge(state)
	}

	p := s.Judge()
	state.DryRun = s.Configuration().DryRun
	state.HasNewSite = s.sites.anyNew(func(site wanip.Snapshot) bool { return site.IsStarting || site.IPv4.Kind == wanip.Known })
	state.Health = source.Health()
	state.Zones = p.ZoneHealth()
	for _, reported := range diagnosis.ReportedStates() {
		listing := p.Names(status.Query{State: reported})
		state.Counts = listing.All // counts the names of all states, so it is the same in each listing
		state.Examples = append(state.Examples, listing.Names...)
	}
	state.Doubtful = p.Doubtful(diagnosis.MaxDoubtful)
	if s.watcher != nil {
		state.Misspelled = diagnosis.MisspelledZones(p.Zones(), s.Configuration().Policy().RequestedHosts(s.watcher.Snapshot()))
	}
	return diagnosis.Judge(state)
}

// logCommand returns the command that prints the log of the external-dns in this pod, or "".
func logCommand() string {
	namespace, pod := os.Getenv("POD_NAMESPACE"), os.Getenv("POD_NAME")
	if namespace == "" || pod == "" {
		return ""
	}
	return "kubectl -n " + namespace + " logs " + pod + " -c external-dns --tail=20"
}
