package route53_test

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// A web page is XML, too. It is neither an empty zone nor a successful change.
func TestWebPageIsNoResponse(t *testing.T) {
	t.Parallel()
	s := route53test.New(route53test.Options{}.WithQuota())
	t.Cleanup(s.Close)
	s.AddZone(route53test.Zone{Name: "zone.example"})
	var showsLoginPage atomic.Bool
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if showsLoginPage.Load() && strings.HasSuffix(strings.TrimSuffix(r.URL.Path, "/"), "/rrset") {
			w.Header().Set("Content-Type", "text/html")
			_, _ = io.WriteString(w, "<html><head><title>Sign in</title></head><body><p>to go on</p></body></html>")
			return
		}
		s.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	c := settings(s)
	c.Endpoint = front.URL
	b, err := route53.New(c, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	www := set("www.zone.example", "A", "", nil, "192.0.2.1")
	if err := b.Apply(t.Context(), "zone.example", []backend.Change{{New: &www}}); err != nil {
		t.Fatal(err)
	}
	showsLoginPage.Store(true)
	if sets, err := b.List(t.Context(), "zone.example"); err == nil {
		t.Errorf("listed %v", sets)
	}
	if err := b.Apply(t.Context(), "zone.example", []backend.Change{{Old: &www}}); err == nil {
		t.Error("a delete that was not made is reported as made")
	}

	showsLoginPage.Store(false)
	if got := list(t, b); len(got) != 1 {
		t.Errorf("the zone holds %v", got)
	}
}
