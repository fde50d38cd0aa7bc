package server

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/webhook/view"
)

// readyzHandler serves /readyz. With ?require=external-dns, published or drained, a probe can require more than a ready webhook. Older
// releases ignore that parameter.
type readyzHandler struct {
	ready        func() (notes []string, err error) // returns notes for the response, or why the webhook is not ready
	drained      func() error                       // returns why external-dns may still have records to delete
	published    func() error                       // returns why the local views may lack names
	lacksNames   func() error                       // returns why they must not replace those of the leader; it may be nil
	hasPeers     bool                               // other replicas run beside this one, and not only during an upgrade
	readable     func() map[string]bool             // which views can be read, for other replicas; nil without an election
	replacement  replacementCheck                   // keeps a new replica unready while it would work worse than the leader
	synchronized atomic.Bool                        // external-dns has begun a synchronization
	hasPublished atomic.Bool                        // the requirement published has been met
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

// extraLeaseDelay returns how much longer than other replicas this replica waits before it takes the Lease. If its external-dns has never
// synchronized, or it cannot use a view, it might not publish anything as the leader.
func (z *readyzHandler) extraLeaseDelay() time.Duration {
	switch {
	case !z.synchronized.Load() || z.replacement.hasFailed():
		return time.Minute
	case z.lacksNames != nil && z.lacksNames() != nil:
		return 15 * time.Second // as the leader, it would be ready. If all other pods were deleted for that, nobody answers meanwhile
	}
	return 0
}

func (z *readyzHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if z.readable != nil {
		w.Header().Set(viewsHeader, encodeViews(z.readable(), z.synchronized.Load()))
	}
	requirement := r.URL.Query().Get("require")
	notes, err := z.ready()
	if err == nil {
		err = z.check(requirement)
	}
	// An older answer of the local name server is better than none, but not better than that of another replica.
	leavesAnswersToPeers := z.hasPeers && errors.Is(err, view.ErrLocalWrite)
	if err != nil && requirement == "published" && z.hasPublished.Load() && !leavesAnswersToPeers {
		notes, err = append(notes, err.Error()), nil
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	lines := append([]string{"ok"}, notes...)
	_, _ = io.WriteString(w, strings.Join(lines, "\n")+"\n")
}

// check returns why an additional requirement of a probe is not met, or nil if it is.
func (z *readyzHandler) check(requirement string) error {
	switch requirement {
	case "":
		return z.replacement.err()
	case "external-dns":
		if !z.synchronized.Load() {
			return errors.New("external-dns has not requested the records yet: see its log")
		}
		return nil
	case "published":
		err := errors.Join(z.replacement.err(), z.published())
		if err == nil {
			z.hasPublished.Store(true)
		}
		return err
	case "drained":
		return z.drained()
	default:
		return fmt.Errorf("require: %q: must be external-dns, published or drained", requirement)
	}
}
