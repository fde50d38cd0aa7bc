package watch

import (
	"log/slog"
	"sync"
)

// failuresOfOutage is the number of consecutive failures of one client that count as an outage.
const failuresOfOutage = 2

// apiHealth tracks whether the API server responds, from the results of all clients in this package. It logs once when the server is
// unreachable, and once when it responds again.
type apiHealth struct {
	log *slog.Logger

	mu             sync.Mutex
	failed         map[string]int // consecutive failures by client
	isOutageLogged bool
}

func newAPIHealth(log *slog.Logger) *apiHealth { return &apiHealth{log: log, failed: map[string]int{}} }

// failure records that a client got no response. A single failure is not logged, because the API server may only be restarting.
func (h *apiHealth) failure(client string, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.failed[client]++
	if h.isOutageLogged || h.failed[client] < failuresOfOutage {
		return
	}
	h.isOutageLogged = true
	h.log.Warn("Kubernetes API unreachable: if this lasts, nothing is changed until it answers", "error", err)
}

// success records that a client got a response.
func (h *apiHealth) success(client string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.failed, client)
	if h.isOutageLogged && len(h.failed) == 0 {
		h.isOutageLogged = false
		h.log.Info("Kubernetes API answers again")
	}
}
