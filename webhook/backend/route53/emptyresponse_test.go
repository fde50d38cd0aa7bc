package route53_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// The SDK decodes these responses without an error, as a last page without record sets.
func TestResponseWithoutAPageIsNoEmptyZone(t *testing.T) {
	t.Parallel()
	for name, body := range map[string]string{"no body": "", "other XML": "<status>ok</status>"} {
		t.Run(name, func(t *testing.T) {
			s := route53test.New(route53test.Options{}.WithQuota())
			t.Cleanup(s.Close)
			s.AddZone(route53test.Zone{Name: "zone.example"})
			proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if strings.HasSuffix(r.URL.Path, "/rrset") {
					_, _ = io.WriteString(w, body)
					return
				}
				s.ServeHTTP(w, r)
			}))
			t.Cleanup(proxy.Close)
			c := settings(s)
			c.Endpoint = proxy.URL

			sets, err := open(t, c).List(t.Context(), "zone.example")
			if err == nil || !strings.Contains(err.Error(), "not a complete page") {
				t.Errorf("listed %v, %v; want an error about the page", sets, err)
			}
		})
	}
}
