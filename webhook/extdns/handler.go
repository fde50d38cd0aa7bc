package extdns

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strconv"
	"sync"
	"time"

	"github.com/go-chi/chi/v5"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/secret"
)

const (
	maxErrorLength = 2000              // of the error text in a response
	nearClientCap  = clientCap / 4 * 3 // responses of this size cause a warning
)

// Handler returns an HTTP handler that serves the webhook protocol for a provider.
func Handler(p Provider, o Options, log *slog.Logger) http.Handler {
	o.Budget = cmp.Or(o.Budget, defaultBudget)
	o.MaxBody = cmp.Or(o.MaxBody, defaultMaxBody)
	h := &handler{provider: p, options: o, log: log}

	// The whole protocol is served below each of these paths. Below /labels, the responses to GET cause external-dns less work.
	r := chi.NewRouter()
	for path, ownersAsLabels := range map[string]bool{"/": false, "/labels": true} {
		r.Route(path, func(r chi.Router) {
			r.Get("/", h.serve(CallNegotiate, func(context.Context, *body) ([]byte, error) { return h.negotiate(!ownersAsLabels) }))
			r.Get("/records", h.serve(CallRecords, func(ctx context.Context, _ *body) ([]byte, error) { return p.Records(ctx, ownersAsLabels) }))
			r.Post("/records", h.serve(CallApply, h.apply))
			r.Post("/adjustendpoints", h.serve(CallAdjust, h.adjust))
		})
	}
	r.NotFound(h.serve(CallOther, refuse(http.StatusNotFound)))
	r.MethodNotAllowed(h.serve(CallOther, refuse(http.StatusMethodNotAllowed)))
	return r
}

type handler struct {
	provider Provider
	options  Options
	log      *slog.Logger
	large    sync.Once // logs the first response that is near or above external-dns's size limit
}

// call handles a request. It reads the request's body and returns the response's body. If both results are nil, the status is 204.
type call func(ctx context.Context, in *body) ([]byte, error)

func (h *handler) negotiate(listsZones bool) ([]byte, error) {
	f, err := h.provider.Filter(listsZones)
	if err != nil {
		return nil, err
	}
	return f.MarshalJSON()
}

func (h *handler) adjust(ctx context.Context, in *body) ([]byte, error) {
	out := newListWriter()
	err := h.provider.AdjustParts(ctx, endpointParts(in), func(part []*endpoint.Endpoint) {
		if out.isEmpty() {
			growth := in.count / 6 // an estimate: endpoints can become longer, for example by a TTL
			out.grow(int(in.count + growth))
		}
		for _, e := range part {
			out.add(e)
		}
	})
	if err != nil {
		return nil, err
	}
	return out.end(), nil
}

func (h *handler) apply(ctx context.Context, in *body) ([]byte, error) {
	in.limit *= partsFactor // the body may be larger, because it is never in memory as a whole
	return nil, h.provider.ApplyParts(ctx, changeParts(in))
}

// serve returns the HTTP handler of a call. The status is 503 for all errors that may be temporary, see docs/design/protocol.md.
func (h *handler) serve(name string, do call) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		// The budget is the time limit of the call. By default, it includes the wait, whereas the observed duration never does.
		budgetStart := time.Now()
		waited := h.wait(name, r)
		workStart := budgetStart.Add(waited)
		if h.options.BudgetAfterWait {
			budgetStart = workStart
		}

		answer, err := h.answer(r, w, budgetStart.Add(h.options.Budget), do)
		status := http.StatusOK
		switch {
		case err != nil:
			status = statusOf(err)
			h.log.Log(r.Context(), h.levelOf(err), "call failed", "call", name, "status", status, "took", time.Since(budgetStart), "error", err)
			writeError(w, status, err)
		case answer == nil:
			status = http.StatusNoContent
			w.WriteHeader(status)
		default:
			h.writeAnswer(w, r, name, answer)
		}

		took := time.Since(workStart)
		h.log.DebugContext(r.Context(), "call", "call", name, "status", status, "took", took, "in", r.ContentLength, "out", len(answer))
		if h.options.Observe != nil {
			h.options.Observe(name, status, took)
		}
	}
}

// levelOf returns the level at which a failed call is logged.
func (h *handler) levelOf(err error) slog.Level {
	isLoggedAlready := h.options.Told != nil && h.options.Told(err)
	if hasClientStopped := errors.Is(err, context.Canceled); isLoggedAlready || hasClientStopped {
		return slog.LevelDebug
	}
	return slog.LevelWarn
}

// writeError sends the response to a failed call.
func writeError(w http.ResponseWriter, status int, err error) {
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Basic realm="spokedns"`)
	}
	http.Error(w, secret.Clipped(err.Error(), maxErrorLength), status) // external-dns ignores the body
}

// writeAnswer sends the body of a successful call.
func (h *handler) writeAnswer(w http.ResponseWriter, r *http.Request, name string, answer []byte) {
	w.Header().Set("Content-Type", MediaType)
	w.Header().Set("Content-Length", strconv.Itoa(len(answer))) // otherwise net/http would use chunked encoding
	if len(answer) >= nearClientCap {
		h.large.Do(func() {
			h.log.WarnContext(r.Context(), "external-dns v0.23 and newer exit if a response is above their limit, "+
				"and this one is near or above the default: "+
				"set external-dns's --webhook-provider-max-body-size=0, or split the zones over several instances",
				"call", name, "bytes", len(answer), "default", clientCap)
		})
	}
	if _, err := w.Write(answer); err != nil {
		h.log.WarnContext(r.Context(), "the client did not take the answer", "call", name, "error", err)
	}
}

// wait delays external-dns's request for the records until there is something to do. Other clients get the records at once.
func (h *handler) wait(name string, r *http.Request) (waited time.Duration) {
	isFromExternalDNS := r.Header.Get("Accept") == MediaType
	if name != CallRecords || h.options.Wait == nil || !isFromExternalDNS || !h.authorized(r) {
		return 0
	}
	start := time.Now()
	h.options.Wait(r.Context())
	return time.Since(start)
}

// answer validates a request, and calls do with a timeout.
func (h *handler) answer(r *http.Request, w http.ResponseWriter, deadline time.Time, do call) ([]byte, error) {
	if !h.authorized(r) {
		return nil, &statusError{http.StatusUnauthorized, errors.New("wrong or missing credentials")}
	}
	if err := checkMedia(r); err != nil {
		return nil, err
	}
	in := newBody(w, r, h.options.MaxBody, deadline)
	ctx, cancel := context.WithDeadlineCause(r.Context(), deadline,
		fmt.Errorf("external-dns needs a response within %v: %w", h.options.Budget, context.DeadlineExceeded))
	defer cancel()
	return h.bounded(ctx, deadline, in, do)
}

// bounded calls do, and returns an error if do does not return soon after the end of ctx.
func (h *handler) bounded(ctx context.Context, deadline time.Time, in *body, do call) ([]byte, error) {
	type result struct {
		body []byte
		err  error
	}
	done := make(chan result, 1)
	go func() {
		var res result
		defer func() {
			if p := recover(); p != nil {
				h.log.ErrorContext(ctx, "panic", "panic", p, "stack", string(debug.Stack()))
				res = result{err: fmt.Errorf("internal error, see the log: %v", p)}
			}
			done <- res
		}()
		res.body, res.err = do(ctx, in)
		_, _ = io.Copy(io.Discard, in) // otherwise a client that is still sending would get a connection reset instead of the response
	}()
	end := time.NewTimer(time.Until(deadline.Add(grace)))
	defer end.Stop()
	select {
	case res := <-done:
		return res.body, res.err
	case <-end.C:
		return nil, fmt.Errorf("timeout; changes that have begun may still complete: %w", context.Cause(ctx))
	}
}

// authorized checks the credentials. It compares hashes, so that the time does not depend on the content or length of the password.
func (h *handler) authorized(r *http.Request) bool {
	if h.options.Password == "" {
		return true
	}
	user, password, _ := r.BasicAuth()
	equal := func(a, b string) int {
		x, y := sha256.Sum256([]byte(a)), sha256.Sum256([]byte(b))
		return subtle.ConstantTimeCompare(x[:], y[:])
	}
	return equal(user, h.options.User)&equal(password, h.options.Password) == 1 // unlike &&, & always compares both
}
