package apicalltest

import (
	"net"
	"testing"
)

// ClosedPort returns a local address that refuses connections. It is the client's side of a connection that the test keeps open, so no
// other program can listen there.
func ClosedPort(t testing.TB) string {
	t.Helper()
	server, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	client, err := new(net.Dialer).DialContext(t.Context(), "tcp", server.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = client.Close()
		_ = server.Close()
	})
	return client.LocalAddr().String()
}
