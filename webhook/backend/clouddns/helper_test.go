package clouddns_test

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
)

// TestMain replaces Google's metadata server before the first test, because Google's libraries remember whether there is one.
func TestMain(m *testing.M) {
	s, err := clouddnstest.New()
	if err != nil {
		panic(err)
	}
	_ = os.Setenv("GCE_METADATA_HOST", s.Host())
	m.Run()
	_ = s.Close()
}

// observed contains the calls of an apicall.Observer.
type observed struct {
	mu    sync.Mutex
	calls []string
}

func (o *observed) saw(operation string, result apicall.Result, _ time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.calls = append(o.calls, operation+" "+string(result))
}

func (o *observed) all() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.calls
}

// forward returns a proxy for the fake.
func forward(t *testing.T, s *clouddnstest.Server) http.Handler {
	t.Helper()
	target, err := url.Parse(s.URL())
	if err != nil {
		t.Fatal(err)
	}
	return httputil.NewSingleHostReverseProxy(target)
}

// tlsProxy returns the fake with TLS and an unknown certificate.
func tlsProxy(t *testing.T, s *clouddnstest.Server) *httptest.Server {
	t.Helper()
	front := httptest.NewUnstartedServer(forward(t, s))
	front.Config.ErrorLog = log.New(io.Discard, "", 0)
	front.StartTLS()
	t.Cleanup(front.Close)
	return front
}
