package server

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
)

// withDiagnosis returns a handler for the pages, and for the webhook's report about its own state, which the command doctor reads.
func (s *Server) withDiagnosis(pages http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", pages)
	mux.HandleFunc("GET "+diagnosis.Path, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		_ = json.NewEncoder(w).Encode(s.Diagnose(r.Context())) // fails only if the client has disconnected
	})
	return mux
}

// Diagnose judges the current state.
func (s *Server) Diagnose(ctx context.Context) diagnosis.Report { return diagnosis.Judge(s.State(ctx)) }

// State returns what the webhook knows now.
func (s *Server) State(ctx context.Context) *diagnosis.State {
	state := &diagnosis.State{
		Now: time.Now(), HasRequests: s.activity.hasRequests(), LastListing: s.metrics.LastListing(), LogCommand: logCommand(),
	}
	if _, err := s.Ready(ctx); err != nil {
		state.NotReady = err.Error()
	}
	source := s.PageSource()
	if source == nil {
		state.Health.Problems = s.Problems()
		return state
	}

	judge := s.Judge()
	state.HasNewSite = s.sites.anyNew(func(site wanip.Snapshot) bool { return site.IsStarting || site.IPv4.Kind == wanip.Known })
	state.Health, state.Config, state.Manages = source.Health(), s.Configuration(), s.manages()
	state.WhyNamesWait = judge.WhyNamesWait()
	state.Knowledge, state.Rows, state.Examiner = judge.Knowledge(), judge.Rows(), judge.Examiner(nil)
	if s.watcher != nil && (s.copies == nil || s.copies.OfCluster) && state.Health.Standby == "" {
		state.Cluster = s.clusterState(ctx)
	}
	return state
}

func (s *Server) clusterState(ctx context.Context) *diagnosis.Cluster {
	const requestTimeout = 3 * time.Second // the report is also needed while the API server does not respond
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	c := &diagnosis.Cluster{Resources: s.watcher.Status(), Addresses: map[string][]string{}}
	c.ID, c.IDError = s.ClusterID(ctx)
	_, c.LeaseError = s.storedState(ctx)
	for name := range s.Configuration().Targets {
		if addresses, areCurrent := s.targetAddresses(name); areCurrent {
			c.Addresses[name] = addresses
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.zoneSource != nil {
		c.ZoneObjects, _ = s.zoneSource.Objects() // an error is a problem
	}
	return c
}

// targetAddresses returns the addresses or ranges of a target. If they are not current, the webhook has a problem, or has just started.
func (s *Server) targetAddresses(name string) (addresses []string, areCurrent bool) {
	n := s.targets.Tree().Node(name)
	switch {
	case n == nil:
		return nil, false
	case n.Mapping != nil:
		return n.Mapping.Destinations(), true
	}
	v := n.For(tree.Question{})
	return n.Current(), v.Why == tree.WhyNoAddress || v.Why == "" && len(n.Current()) > 0
}

// logCommand returns the command that prints the log of the external-dns in this pod, or "".
func logCommand() string {
	namespace, pod := os.Getenv("POD_NAMESPACE"), os.Getenv("POD_NAME")
	if namespace == "" || pod == "" {
		return ""
	}
	return "kubectl -n " + namespace + " logs " + pod + " -c external-dns --tail=20"
}
