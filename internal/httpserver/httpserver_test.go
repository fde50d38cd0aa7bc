package httpserver_test

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/httpserver"
)

// TestRequests checks which requests are accepted, depending on the address where the connection was accepted.
func TestRequests(t *testing.T) {
	const loopback, loopback6, pod = "127.0.0.1", "::1", "10.0.7.3"
	for name, c := range map[string]struct {
		listener, method, host, origin string
		want                           int
	}{
		"external-dns in the same pod":                 {loopback, "POST", "127.0.0.1:8888", "", 204},
		"external-dns in another pod":                  {pod, "POST", "webhook.dns.svc:8888", "", 204},
		"a browser through a forwarded port":           {loopback, "GET", "localhost:8080", "", 204},
		"the same with IPv6":                           {loopback6, "GET", "[::1]:8080", "", 204},
		"a browser at port 80":                         {loopback, "GET", "LocalHost.", "", 204},
		"a name below localhost":                       {loopback, "GET", "spokedns.localhost:8080", "", 204},
		"a port forwarded for other machines":          {loopback, "GET", "10.0.0.5:8080", "", 204},
		"external-dns by the machine's name":           {loopback, "POST", "dns1.lan:8888", "", 204},
		"external-dns through a mesh's sidecar":        {loopback, "POST", "webhook.dns.svc.cluster.local:8888", "", 204},
		"a probe":                                      {pod, "GET", "10.0.7.3:8080", "", 204},
		"a client without a host":                      {loopback, "GET", "", "", 204},
		"a browser behind an Ingress":                  {pod, "GET", "names.example.org", "", 204},
		"a browser that was sent back after its login": {pod, "GET", "names.example.org", "null", 204},

		"a page with DNS rebinding, writing":            {loopback, "POST", "page.example.net:8888", "http://page.example.net:8888", 403},
		"a page with DNS rebinding, reading":            {loopback, "GET", "page.example.net:8080", "", 403},
		"the same, forwarded by a container's engine":   {pod, "POST", "page.example.net:8888", "http://page.example.net:8888", 403},
		"the same with IPv6, and a name like localhost": {loopback6, "GET", "localhost.example.net", "", 403},
		"a page of another site, writing":               {loopback, "POST", "127.0.0.1:8888", "https://page.example.net", 403},
		"a page of another site, reading":               {loopback, "GET", "localhost:8080", "https://page.example.net", 403},
		"a page from a file":                            {loopback, "POST", "localhost:8888", "null", 403},
		"a page of another site, CORS preflight":        {loopback, "OPTIONS", "localhost:8888", "https://page.example.net", 403},
		"a very long name that begins like an address": {loopback, "GET", "127.0.0.1." + strings.Repeat("a.", 5000) + "example.net",
			"", 403},
	} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			noContent := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
			server := httpserver.New(noContent, slog.New(slog.NewTextHandler(&log, nil)))
			ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(c.listener), Port: 8080})
			request := httptest.NewRequestWithContext(ctx, c.method, "/records", nil)
			request.Host = c.host
			if c.origin != "" {
				request.Header.Set("Origin", c.origin)
			}

			response := httptest.NewRecorder()
			server.Handler.ServeHTTP(response, request)
			if response.Code != c.want {
				t.Errorf("status %d, want %d: %s", response.Code, c.want, response.Body)
			}
			wantRefusal := c.want == http.StatusForbidden
			loggedRefusal := strings.Contains(log.String(), "request refused")
			const maxLogSize = 500 // even with a very long host name
			if loggedRefusal != wantRefusal || log.Len() > maxLogSize {
				t.Errorf("the log has %.600q", log.String())
			}
		})
	}
}
