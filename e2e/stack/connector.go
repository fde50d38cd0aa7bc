package stack

import (
	"encoding/gob"
	"net"
	"sync/atomic"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"
)

// Accept listens on loopback until the test ends, and calls serve in a new goroutine for each connection. It returns the address.
func Accept(t testing.TB, serve func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go serve(conn)
		}
	}()
	return l.Addr().String()
}

// Connector serves endpoints to external-dns's connector source: any number of them, and also ones that
// an API server would refuse.
type Connector struct {
	address   string
	endpoints atomic.Pointer[[]*endpoint.Endpoint]
}

// NewConnector serves endpoints until the test ends.
func NewConnector(t testing.TB, endpoints ...*endpoint.Endpoint) *Connector {
	t.Helper()
	c := &Connector{}
	c.Serve(endpoints...)
	c.address = Accept(t, func(conn net.Conn) {
		_ = gob.NewEncoder(conn).Encode(c.Endpoints())
		_ = conn.Close()
	})
	return c
}

// Serve replaces the endpoints.
func (c *Connector) Serve(endpoints ...*endpoint.Endpoint) { c.endpoints.Store(&endpoints) }

// Endpoints returns the endpoints that are currently served.
func (c *Connector) Endpoints() []*endpoint.Endpoint { return *c.endpoints.Load() }

// ExternalDNS is the configuration of an external-dns that reads from here.
func (c *Connector) ExternalDNS() ExternalDNSConfig {
	return ExternalDNSConfig{Sources: []string{"connector"}, ExtraArgs: []string{"--connector-source-server=" + c.address}}
}
