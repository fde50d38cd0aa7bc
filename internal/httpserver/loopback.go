package httpserver

import (
	"fmt"
	"net"
	"net/http"
)

// LoopbackOnly returns a handler for pages that share a port with probes and metrics, which every pod can reach. It refuses all requests
// that have not arrived on loopback. A user can only send these to a pod with a permission in Kubernetes. setting says how to serve the
// pages to all clients.
func LoopbackOnly(pages http.Handler, setting string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if OnLoopback(r) {
			pages.ServeHTTP(w, r)
			return
		}
		const refusal = "the pages are only served on loopback: use kubectl port-forward. To serve them to all clients, set %s"
		http.Error(w, fmt.Sprintf(refusal, setting), http.StatusForbidden)
	})
}

// OnLoopback reports whether the connection was accepted on loopback, as connections through kubectl port-forward are.
func OnLoopback(r *http.Request) bool {
	address, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return ok && address.IP.IsLoopback()
}
