package server

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/view"
)

// The parameter require adds a condition to /readyz: that external-dns has requested the records, or that no records are left.
func TestReadyzWithRequirements(t *testing.T) {
	var readyErr, drainedErr error
	z := &readyzHandler{
		ready:   func() ([]string, error) { return []string{"a note"}, readyErr },
		drained: func() error { return drainedErr },
	}
	expect := func(query string, status int, body string) {
		t.Helper()
		w := httptest.NewRecorder()
		z.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz"+query, nil))
		if w.Code != status || !strings.Contains(w.Body.String(), body) {
			t.Errorf("/readyz%s: got %d %q, want %d %q", query, w.Code, w.Body, status, body)
		}
	}
	protocol := z.observe(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "served") }))
	request := func(path string) {
		t.Helper()
		w := httptest.NewRecorder()
		protocol.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		if w.Body.String() != "served" {
			t.Errorf("%s is not served", path)
		}
	}

	expect("", http.StatusOK, "ok\na note\n")

	request("/labels") // only the negotiation
	expect("?require=external-dns", http.StatusServiceUnavailable, "external-dns has not requested the records yet")
	request("/labels/records")
	expect("?require=external-dns", http.StatusOK, "ok")

	expect("?require=drained", http.StatusOK, "ok")
	drainedErr = errors.New("records are left")
	expect("?require=drained", http.StatusServiceUnavailable, "records are left")
	expect("?require=else", http.StatusServiceUnavailable, `require: "else": must be external-dns, published or drained`)

	// A fulfilled requirement does not replace the ordinary readiness.
	readyErr = errors.New("not ready")
	expect("?require=external-dns", http.StatusServiceUnavailable, "not ready")
}

// A pod with a name server gets queries after its first synchronization, and keeps them during later problems.
func TestReadyzStaysReadyOncePublished(t *testing.T) {
	var readyErr, publishedErr error
	z := &readyzHandler{ready: func() ([]string, error) { return nil, readyErr }, published: func() error { return publishedErr }}
	problem := errors.New("a problem")
	for _, step := range []struct {
		ready, published error
		query            string
		want             int
	}{
		{nil, problem, "?require=published", http.StatusServiceUnavailable},
		{problem, nil, "?require=published", http.StatusServiceUnavailable},
		{nil, nil, "?require=published", http.StatusOK},
		{nil, problem, "?require=published", http.StatusOK},
		{problem, nil, "?require=published", http.StatusOK},
		{problem, nil, "", http.StatusServiceUnavailable},
	} {
		readyErr, publishedErr = step.ready, step.published
		w := httptest.NewRecorder()
		z.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz"+step.query, nil))
		if w.Code != step.want {
			t.Errorf("%+v: got %d %q", step, w.Code, w.Body)
		}
	}
}

func TestOnlyASingleReplicaStaysReadyWithAZoneThatItCannotWrite(t *testing.T) {
	for hasPeers, want := range map[bool]int{false: http.StatusOK, true: http.StatusServiceUnavailable} {
		z := &readyzHandler{
			ready:     func() ([]string, error) { return nil, nil },
			published: func() error { return view.ErrLocalWrite },
			hasPeers:  hasPeers,
		}
		z.hasPublished.Store(true)
		w := httptest.NewRecorder()
		z.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz?require=published", nil))
		if w.Code != want {
			t.Errorf("peers %t: got %d %q, want %d", hasPeers, w.Code, w.Body, want)
		}
	}
}
