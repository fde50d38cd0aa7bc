package server

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

// readyzHandler serves /readyz. With ?require=external-dns or ?require=drained, a probe can require more than a ready webhook. Older
// releases ignore that parameter.
type readyzHandler struct {
	ready        func() (notes []string, err error) // see Server.Ready
	drained      func() error                       // returns why external-dns may still have records to delete
	synchronized atomic.Bool                        // external-dns has begun a synchronization
}

// observe returns a handler that notices the first synchronization of external-dns, which begins when external-dns can read its sources.
func (z *readyzHandler) observe(protocol http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// With some registries, external-dns does not request the records.
		if strings.HasSuffix(r.URL.Path, "/records") || strings.HasSuffix(r.URL.Path, "/adjustendpoints") {
			z.synchronized.Store(true)
		}
		protocol.ServeHTTP(w, r)
	})
}

// hesitate returns how much longer than other replicas this replica waits before it takes the Lease. If its external-dns has never
// synchronized, it might not publish anything as the leader.
func (z *readyzHandler) hesitate() time.Duration {
	if z.synchronized.Load() {
		return 0
	}
	return time.Minute
}

func (z *readyzHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	notes, err := z.ready()
	if err == nil {
		err = z.check(r.URL.Query().Get("require"))
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	_, _ = io.WriteString(w, strings.Join(append([]string{"ok"}, notes...), "\n")+"\n")
}

// check returns why an additional requirement of a probe is not met, or nil if it is.
func (z *readyzHandler) check(requirement string) error {
	switch requirement {
	case "":
		return nil
	case "external-dns":
		if !z.synchronized.Load() {
			return errors.New("external-dns has not requested the records yet: see its log")
		}
		return nil
	case "drained":
		return z.drained()
	default:
		return fmt.Errorf("require: %q: must be external-dns or drained", requirement)
	}
}
