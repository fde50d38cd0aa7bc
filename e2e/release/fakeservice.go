package release

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"

	"github.com/spokedns/spokedns/internal/pki"
)

// ServeToPods serves a fake service with TLS at an address that pods reach. The caller must close the server.
func (e *Environment) ServeToPods(ctx context.Context, ca *pki.Authority, service http.Handler) (*httptest.Server, error) {
	host := e.Cluster.HostIP.String()
	pair, err := ca.Issue(pki.Subject{Name: "service", Hosts: []string{host}})
	if err != nil {
		return nil, err
	}
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		return nil, err
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", host+":0")
	if err != nil {
		return nil, err
	}

	server := httptest.NewUnstartedServer(service)
	_ = server.Listener.Close() // it is on loopback, and was never used
	server.Listener = listener
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	server.StartTLS()
	return server, nil
}
