package rfc2136_test

import (
	"crypto/tls"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

func TestTransfersRequireTLS13(t *testing.T) {
	t.Parallel()
	old := httptest.NewUnstartedServer(nil)
	old.TLS = &tls.Config{MaxVersion: tls.VersionTLS12, NextProtos: []string{"dot"}}
	old.StartTLS()
	defer old.Close()
	b := openIn(t, new(rfc2136.Pool), rfc2136.Config{Servers: []string{old.Listener.Addr().String()}, TLS: rfc2136.TLS{Enabled: true}})
	if _, err := b.List(t.Context(), zone); err == nil || !strings.Contains(err.Error(), "protocol version not supported") {
		t.Errorf("got %v, want that the server has no common version", err)
	}
}
