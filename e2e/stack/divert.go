package stack

import (
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/internal/pki"
)

// Divert is an HTTP proxy on loopback that replaces Internet services. It passes requests for a configured host to that host's handler, and
// terminates TLS with a certificate from its own CA. It refuses and records requests for all other hosts, so that no request leaves the
// machine and tests can detect the attempt.
type Divert struct {
	URL    string // of the proxy
	CAFile string // certificate of its authority, PEM

	hosts       map[string]http.Handler
	proxy       *http.Server
	service     *http.Server
	serviceAddr string // address of the TLS server at which CONNECT tunnels end

	mu      sync.Mutex
	refused []string
}

// NewDivert starts a proxy for the hosts, and writes its CA certificate to dir.
func NewDivert(dir string, hosts map[string]http.Handler) (*Divert, error) {
	ca, err := pki.New("diverted services", pki.PerTest)
	if err != nil {
		return nil, err
	}
	d := &Divert{CAFile: filepath.Join(dir, "divert-ca.pem"), hosts: hosts}
	if err := os.WriteFile(d.CAFile, ca.PEM, 0o600); err != nil {
		return nil, err
	}
	pair, err := ca.Issue(pki.Subject{Name: "diverted", Hosts: slices.Collect(maps.Keys(hosts))})
	if err != nil {
		return nil, err
	}
	cert, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		return nil, err
	}
	tlsConfig := &tls.Config{Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	tunnels, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	d.URL = "http://" + listener.Addr().String()
	d.serviceAddr = tunnels.Addr().String()

	d.proxy = &http.Server{Handler: http.HandlerFunc(d.connect)}
	quiet := slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // clients report failed handshakes themselves
	d.service = &http.Server{Handler: http.HandlerFunc(d.serve), TLSConfig: tlsConfig, ErrorLog: quiet}
	go func() { _ = d.proxy.Serve(listener) }()
	go func() { _ = d.service.ServeTLS(tunnels, "", "") }()
	return d, nil
}

// Close ends the proxy and every connection through it.
func (d *Divert) Close() {
	_ = d.proxy.Close()
	_ = d.service.Close()
}

// Env returns the environment variables that send a program's requests through the proxy. Requests to loopback always bypass it. The AWS
// SDK needs its own variable for the CA.
func (d *Divert) Env() []string {
	return []string{
		"HTTPS_PROXY=" + d.URL,
		"HTTP_PROXY=" + d.URL,
		"NO_PROXY=localhost",
		"KUBERNETES_SERVICE_HOST=", // if the tests run in a pod, our programs would bypass the proxy for the real metadata servers
		"SSL_CERT_FILE=" + d.CAFile,
		"AWS_CA_BUNDLE=" + d.CAFile,
	}
}

// Refused returns the requested hosts that are not diverted, in order.
func (d *Divert) Refused() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.refused)
}

// handler returns the handler of a host, which may include a port. For an unknown host, it records the refusal and returns nil.
func (d *Divert) handler(host string) http.Handler {
	name := host
	if bare, _, err := net.SplitHostPort(host); err == nil {
		name = bare
	}
	h := d.hosts[strings.ToLower(name)]
	if h == nil {
		d.mu.Lock()
		d.refused = append(d.refused, host)
		d.mu.Unlock()
	}
	return h
}

// connect serves the proxy: tunnels for https, requests with a whole URL for http.
func (d *Divert) connect(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodConnect {
		d.serve(w, r)
		return
	}
	if d.handler(r.Host) == nil {
		http.Error(w, "this proxy answers for its own hosts only", http.StatusForbidden)
		return
	}

	service, err := net.Dial("tcp", d.serviceAddr)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		_ = service.Close()
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, _ = conn.Write([]byte("HTTP/1.1 200 Connection established\r\n\r\n")) // if the client has disconnected, relay returns
	relay(conn, service)
}

// relay copies data in both directions until one side closes.
func relay(one, other net.Conn) {
	go func() {
		_, _ = io.Copy(one, other)
		_ = one.Close()
	}()
	_, _ = io.Copy(other, one)
	_ = other.Close()
}

// serve answers a request inside a tunnel, or one to a plain http URL.
func (d *Divert) serve(w http.ResponseWriter, r *http.Request) {
	h := d.handler(r.Host)
	if h == nil {
		http.Error(w, "this proxy answers for its own hosts only", http.StatusForbidden)
		return
	}
	r.URL.Scheme, r.URL.Host = "", "" // as in a request that was sent without a proxy
	h.ServeHTTP(w, r)
}
