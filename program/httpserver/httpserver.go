// Package httpserver provides the HTTP servers of all programs, with timeouts, and protection against requests from web pages.
package httpserver

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"time"

	"golang.org/x/net/publicsuffix"
)

// New returns a server for other programs and for users who open its pages. It rejects requests from pages of other sites:
// in a user's browser, they can reach servers on the same machine, and forwarded ports.
func New(handler http.Handler, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if err := check(r); err != nil {
				log.WarnContext(r.Context(), "request refused", "error", err)
				http.Error(w, err.Error(), http.StatusForbidden)
				return
			}
			handler.ServeHTTP(w, r)
		}),
		ReadHeaderTimeout: 5 * time.Second,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelWarn),
	}
}

// check returns why a request is rejected. Browsers send the page's origin with all writes, and with reads from another host. With DNS
// rebinding, a page can resolve its own host name to this server, and then reads without an origin. So on loopback, the Host header must be
// a local name. Other listeners accept any name, for example the host of an Ingress.
func check(r *http.Request) error {
	local := onLoopback(r)
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	allowsOrigin := reads && !local
	if origin := r.Header.Get("Origin"); origin != "" && !allowsOrigin {
		return fmt.Errorf("the request was sent by the web page %.100q: requests with the header Origin are not allowed", origin)
	}
	if local && !isLocal(r.Host) {
		return fmt.Errorf(
			"host name %.100q is not allowed on the loopback address. Use localhost, the IP address, or a name of this network only",
			r.Host,
		)
	}
	return nil
}

// onLoopback reports whether the connection was accepted on loopback, as connections through kubectl port-forward are.
func onLoopback(r *http.Request) bool {
	address, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return ok && address.IP.IsLoopback()
}

// isLocal reports whether public DNS cannot resolve the host of a request: addresses, and names with one label or below a
// private domain, such as localhost or dns1.lan. HTTP/1.0 clients send no host.
func isLocal(host string) bool {
	name := host
	if h, _, err := net.SplitHostPort(host); err == nil {
		name = h
	}
	if _, err := netip.ParseAddr(strings.Trim(name, "[]")); err == nil || host == "" {
		return true
	}
	name = strings.ToLower(strings.TrimSuffix(name, "."))
	if self, err := os.Hostname(); err == nil && strings.EqualFold(name, self) {
		return true
	}
	suffix, isICANN := publicsuffix.PublicSuffix(name)
	isPublic := isICANN || strings.Contains(suffix, ".") // other listed suffixes, such as github.io, have several labels
	return !isPublic
}
