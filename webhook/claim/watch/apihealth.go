package watch

import (
	"log/slog"
	"sync"
)

// apiHealth tracks whether the API server responds, from the results of all clients in this package. It logs once when the server is
// unreachable, and once when it responds again.
type apiHealth struct {
	log *slog.Logger

	mu       sync.Mutex
	failed   map[string]int // consecutive failures by client
	reported bool
}

func newAPIHealth(log *slog.Logger) *apiHealth { return &apiHealth{log: log, failed: map[string]int{}} }

// failure records that a client got no response. A single failure is not logged, because the API server may only be restarting.
func (c *apiHealth) failure(client string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failed[client]++
	if c.reported || c.failed[client] < 2 {
		return
	}
	c.reported = true
	c.log.Warn("Kubernetes API unreachable: if this lasts, nothing is changed until it answers", "error", err)
}

// success records that a client got a response.
func (c *apiHealth) success(client string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.failed, client)
	if c.reported && len(c.failed) == 0 {
		c.reported = false
		c.log.Info("Kubernetes API answers again")
	}
}
