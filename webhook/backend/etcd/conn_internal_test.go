package etcd

import (
	"context"
	"encoding/pem"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc/credentials"

	"github.com/spokedns/spokedns/webhook/clienttls"
)

// gRPC reconnects by itself and must use the current CA file.
func TestHandshakesUseTheCurrentCAFile(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(nil)
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	ca := filepath.Join(t.TempDir(), "ca.crt")
	var failed atomic.Pointer[error]
	h := handshake{
		credentials.NewTLS(nil),
		Config{Endpoints: []string{server.URL}, TLS: clienttls.Files{CAFile: ca, ServerName: "example.com"}},
		&failed,
	}
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	for _, step := range []struct{ content, want string }{{"nothing yet", "tls.caFile"}, {string(authority), ""}, {"", "tls.caFile"}} {
		if err := os.WriteFile(ca, []byte(step.content), 0o600); err != nil {
			t.Fatal(err)
		}
		raw, err := new(net.Dialer).DialContext(t.Context(), "tcp", server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		_, _, err = h.ClientHandshake(context.WithoutCancel(t.Context()), server.Listener.Addr().String(), raw)
		_ = raw.Close()
		hasFailed := err != nil
		wantsFailure := step.want != ""
		hasWrongMessage := err != nil && !strings.Contains(err.Error(), step.want)
		hasStoredFailure := failed.Load() != nil
		if hasFailed != wantsFailure || hasWrongMessage || hasStoredFailure != hasFailed {
			t.Errorf("%.20q: got %v, want %q", step.content, err, step.want)
		}
	}
}
