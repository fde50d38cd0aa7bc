package server

import (
	"fmt"
	"net/http"

	"github.com/spokedns/spokedns/internal/httpserver"
)

// withReasonsOnLoopback returns a handler for /readyz that gives other clients only the status and the headers. The text has the current
// problems, which name hosts and objects.
func withReasonsOnLoopback(ready http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if httpserver.OnLoopback(r) {
			ready.ServeHTTP(w, r)
			return
		}
		response := &withoutBody{ResponseWriter: w}
		ready.ServeHTTP(response, r)
		text := "ok"
		if response.hasFailed {
			text = "not ready: spokedns doctor shows the reason"
		}
		fmt.Fprintln(w, text)
	})
}

// withoutBody is a ResponseWriter that discards the body.
type withoutBody struct {
	http.ResponseWriter
	hasFailed bool
}

// WriteHeader implements http.ResponseWriter.
func (w *withoutBody) WriteHeader(status int) {
	w.hasFailed = status != http.StatusOK
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w *withoutBody) Write(body []byte) (int, error) { return len(body), nil }
