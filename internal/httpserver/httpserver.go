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

// check returns an error if a web page of another site may have sent the request.
func check(r *http.Request) error {
	loopback := OnLoopback(r)

	// Browsers send the header Origin with all writes, and with reads from another host. Only reads through the network may have it, for
	// example from a browser that a login page has sent back to an Ingress.
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	allowsOrigin := isRead && !loopback
	if origin := r.Header.Get("Origin"); origin != "" && !allowsOrigin {
		return fmt.Errorf("the request was sent by the web page %.100q: requests with the header Origin are not allowed", origin)
	}

	// With DNS rebinding, a page resolves its own public host name to 127.0.0.1, and then reads without an Origin. Only the header Host
	// reveals that. Other listeners must accept public names, for example the host of an Ingress.
	if loopback && !isPrivateHost(r.Host) {
		return fmt.Errorf(
			"host name %.100q is not allowed on the loopback address. Use localhost, the IP address, or a name of this network only",
			r.Host,
		)
	}
	return nil
}

// isPrivateHost reports whether the host of a request cannot be the name of a public web site. That is true for IP addresses, for this
// machine's name, and for names outside the public top-level domains, such as localhost or dns1.lan.
func isPrivateHost(host string) bool {
	if host == "" { // HTTP/1.0 clients send no host
		return true
	}
	name := host
	if h, _, err := net.SplitHostPort(host); err == nil {
		name = h
	}
	if _, err := netip.ParseAddr(strings.Trim(name, "[]")); err == nil {
		return true
	}
	name = strings.ToLower(strings.TrimSuffix(name, "."))
	if self, err := os.Hostname(); err == nil && strings.EqualFold(name, self) {
		return true
	}

	// The suffix is of ICANN ("org"), of a company ("github.io"), or not listed. In the last case, it is the last label alone ("lan").
	suffix, isICANN := publicsuffix.PublicSuffix(name)
	isPublic := isICANN || strings.Contains(suffix, ".")
	return !isPublic
}
