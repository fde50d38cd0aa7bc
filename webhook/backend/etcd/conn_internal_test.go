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

	"github.com/spokedns/spokedns/webhook/backend/clienttls"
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
		TransportCredentials: credentials.NewTLS(nil),
		cfg:                  Config{Endpoints: []string{server.URL}, TLS: clienttls.Files{CAFile: ca, ServerName: "example.com"}},
		failed:               &failed,
	}
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	for _, step := range []struct{ content, wantErr string }{
		{content: "nothing yet", wantErr: "tls.caFile"},
		{content: string(authority)},
		{content: "", wantErr: "tls.caFile"},
	} {
		if err := os.WriteFile(ca, []byte(step.content), 0o600); err != nil {
			t.Fatal(err)
		}
		raw, err := new(net.Dialer).DialContext(t.Context(), "tcp", server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		_, _, err = h.ClientHandshake(context.WithoutCancel(t.Context()), server.Listener.Addr().String(), raw)
		_ = raw.Close()
		hasStoredFailure := failed.Load() != nil
		isAsExpected := err == nil && !hasStoredFailure
		if step.wantErr != "" {
			isAsExpected = err != nil && strings.Contains(err.Error(), step.wantErr) && hasStoredFailure
		}
		if !isAsExpected {
			t.Errorf("%.20q: got %v, want %q", step.content, err, step.wantErr)
		}
	}
}
