package server

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/go-chi/chi/v5"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/spokedns/spokedns/internal/httpserver"
	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/config"
)

// drainTimeout is how long running requests may take after SIGTERM. external-dns waits for a response for the same time.
const drainTimeout = 15 * time.Second

// listeners has the webhook's listeners: for the protocol of external-dns, for operations (metrics and probes), and for the web pages.
type listeners struct {
	protocol, operations net.Listener
	pages                net.Listener // nil if the operations listener serves the pages
	hasOpenPages         bool         // the operations listener serves the pages to all clients, and not only on loopback
	// replicaPath is a random path at which the operations listener also serves the pages. Other replicas and our commands read the path
	// from the Lease. So they reach the pages from outside of the pod, and other clients of the metrics port do not.
	replicaPath string
	log         *slog.Logger
}

// listen opens all listeners before the webhook starts, so that early requests wait instead of failing.
func listen(ctx context.Context, s config.Server, log *slog.Logger) (*listeners, error) {
	var lc net.ListenConfig
	protocol, err := lc.Listen(ctx, "tcp", s.Listen)
	if err != nil {
		return nil, fmt.Errorf("listen for external-dns: %w", err)
	}
	if s.TLS.CertFile != "" {
		if _, err := clienttls.Pair(s.TLS.CertFile, s.TLS.KeyFile); err != nil {
			return nil, errors.Join(fmt.Errorf("server.tls: %w", err), protocol.Close())
		}
		protocol = tls.NewListener(protocol, &tls.Config{
			MinVersion: tls.VersionTLS12,
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
				return clienttls.Pair(s.TLS.CertFile, s.TLS.KeyFile) // read for each connection, because certificates are renewed
			},
		})
	}

	operations, err := lc.Listen(ctx, "tcp", s.MetricsListen)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("listen for metrics and probes: %w", err), protocol.Close())
	}
	l := &listeners{
		protocol: protocol, operations: operations, log: log,
		hasOpenPages: s.PagesListen == s.MetricsListen, replicaPath: "/replicas/" + rand.Text(),
	}
	if s.PagesListen != "" && !l.hasOpenPages {
		if l.pages, err = lc.Listen(ctx, "tcp", s.PagesListen); err != nil {
			return nil, errors.Join(fmt.Errorf("listen for pages: %w", err), l.close())
		}
	}

	if a, ok := protocol.Addr().(*net.TCPAddr); ok && !a.IP.IsLoopback() && s.BasicAuth.PasswordFile == "" {
		log.Warn("every program that reaches the protocol's address can change the zones: listen on 127.0.0.1, or set a password",
			"address", a.String())
	}
	addresses := []any{"protocol", protocol.Addr().String(), "operations", operations.Addr().String()}
	if l.pages != nil {
		addresses = append(addresses, "pages", l.pages.Addr().String())
	}
	log.Info("listening", addresses...)
	return l, nil
}

// pagesAddress returns the address and path at which other replicas reach the web pages, or "" if they cannot, or the address is unknown.
func (l *listeners) pagesAddress() string {
	address, ok := l.operations.Addr().(*net.TCPAddr)
	if !ok || address.IP.IsLoopback() {
		return ""
	}
	host := os.Getenv("POD_IP")
	if !address.IP.IsUnspecified() {
		host = address.IP.String()
	}
	if host == "" {
		return ""
	}
	return net.JoinHostPort(host, strconv.Itoa(address.Port)) + l.replicaPath
}

// close closes the listeners. It is only needed if serve is not called.
func (l *listeners) close() error {
	err := errors.Join(l.protocol.Close(), l.operations.Close())
	if l.pages != nil {
		err = errors.Join(err, l.pages.Close())
	}
	return err
}

// connectionObserver is http.Server.ConnState.
type connectionObserver = func(net.Conn, http.ConnState)

// serve serves until ctx ends and running requests of external-dns are completed. Operations and pages are served until it returns.
// observe is told about the connections of external-dns.
func (l *listeners) serve(ctx context.Context, protocol http.Handler, observe connectionObserver, operations, pages http.Handler) error {
	const maxServers = 3 // for the protocol, operations and pages
	failed := make(chan error, maxServers)
	start := func(on net.Listener, h http.Handler, observe connectionObserver) *http.Server {
		s := httpserver.New(h, l.log)
		s.ConnState = observe
		go func() { failed <- s.Serve(on) }()
		return s
	}

	if l.pages != nil {
		pagesServer := start(l.pages, pages, nil)
		defer pagesServer.Close()
	}
	operationsServer := start(l.operations, operations, nil)
	defer operationsServer.Close()
	server := start(l.protocol, protocol, observe)

	select {
	case err := <-failed:
		return errors.Join(err, server.Close())
	case <-ctx.Done():
	}

	l.log.Info("stopping: no new requests are accepted, running ones are completed first")
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	if err := server.Shutdown(limited); err != nil {
		l.log.Warn("requests were aborted", "after", drainTimeout, "error", err)
		return server.Close()
	}
	return nil
}

// operationsHandler serves metrics and probes, and the pages to the clients that may read them.
func (l *listeners) operationsHandler(metrics prometheus.Gatherer, ready, pages http.Handler) http.Handler {
	r := chi.NewRouter()
	r.Handle(l.replicaPath+"/*", http.StripPrefix(l.replicaPath, pages))
	if !l.hasOpenPages {
		pages = httpserver.LoopbackOnly(pages, "server.pagesListen, or webhook.pagesListen in the chart")
		ready = withReasonsOnLoopback(ready)
	}
	if l.pages == nil {
		r.NotFound(pages.ServeHTTP)
	}
	r.Handle("/metrics", promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}))
	r.Get("/healthz", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("ok\n")) })
	r.Method(http.MethodGet, "/readyz", ready)
	return r
}

// readPassword returns the password in a file, or "" if path is empty.
func readPassword(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	b, err := secret.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("server.basicAuth.passwordFile: %w", err)
	}
	password := strings.TrimRight(string(b), "\r\n")
	if password == "" {
		return "", fmt.Errorf("server.basicAuth.passwordFile: %s is empty", path)
	}
	return password, nil
}
