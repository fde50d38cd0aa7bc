package clienttls_test

import (
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

// The CA and the server's certificate are replaced while the client runs.
func TestChangedAuthoritiesAreTrusted(t *testing.T) {
	dir := t.TempDir()
	ca := filepath.Join(dir, "ca.crt")
	pairs := map[string]tls.Certificate{}
	for _, name := range []string{"former", "present"} {
		cert := filepath.Join(dir, name+".crt")
		key := filepath.Join(dir, name+".key")
		issue(t, name+".test", cert, key)
		pair, err := tls.LoadX509KeyPair(cert, key)
		if err != nil {
			t.Fatal(err)
		}
		pairs[name] = pair
	}

	trust := func(file string) {
		content, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(ca, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	trust("former.crt")
	transport, err := clienttls.Files{CAFile: ca}.Transport(&http.Transport{ForceAttemptHTTP2: true})
	if err != nil {
		t.Fatal(err)
	}
	defer transport.CloseIdleConnections()
	client := &http.Client{Transport: transport}
	servers := map[string]*httptest.Server{}
	for name, pair := range pairs {
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		s.Config.ErrorLog = log.New(io.Discard, "", 0)
		s.EnableHTTP2 = true
		s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
		s.StartTLS()
		defer s.Close()
		servers[name] = s
	}

	for _, step := range []struct {
		file string            // is copied to the CA file
		want map[string]string // a part of the error, by server; "": no error
	}{
		{"former.crt", map[string]string{"former": "", "present": "unknown authority"}},
		{"present.crt", map[string]string{"former": "unknown authority", "present": ""}},
		{"former.key", map[string]string{"former": "tls.caFile", "present": "tls.caFile"}},
		{"present.crt", map[string]string{"present": ""}},
	} {
		trust(step.file)
		for name, want := range step.want {
			resp, err := client.Post(servers[name].URL, "text/plain", strings.NewReader("x"))
			if err == nil {
				_ = resp.Body.Close()
			}
			var refused *tls.CertificateVerificationError
			isAsWanted := err == nil
			if want != "" {
				isAsWanted = errors.As(err, &refused) && strings.Contains(err.Error(), want)
			}
			if !isAsWanted {
				t.Errorf("authorities of %s, server %s: got %v, want %q", step.file, name, err, want)
			}
		}
	}
}

func TestTransportRejectsMissingCAFile(t *testing.T) {
	files := clienttls.Files{CAFile: filepath.Join(t.TempDir(), "missing")}
	if _, err := files.Transport(&http.Transport{}); fieldOf(err) != "caFile" {
		t.Errorf("got %v, want an error about caFile", err)
	}
}
