package route53_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// The retries of apicall send the same signature again, so this one must be the SDK's.
func TestARequestIsSignedAgainIfTheClockIsWrong(t *testing.T) {
	t.Parallel()
	s := route53test.New(route53test.Options{}.WithQuota())
	t.Cleanup(s.Close)
	s.AddZone(route53test.Zone{Name: "zone.example"})
	const ahead = 10 * time.Minute
	var refusals atomic.Int32
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		now := time.Now().Add(ahead)
		w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
		if signed, _ := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date")); now.Sub(signed) < ahead/2 {
			s.ServeHTTP(w, r)
			return
		}
		refusals.Add(1)
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, "<ErrorResponse><Error><Code>SignatureDoesNotMatch</Code></Error></ErrorResponse>")
	}))
	t.Cleanup(front.Close)
	c := settings(s)
	c.Endpoint = front.URL
	if _, err := open(t, c).List(t.Context(), "zone.example"); err != nil || refusals.Load() != 1 {
		t.Errorf("got %v after %d refusals, want success after one", err, refusals.Load())
	}
}

func TestANewWebIdentityIsSentAgain(t *testing.T) {
	t.Parallel()
	s, b, _, _ := start(t, route53test.Options{}, func(c *route53.Config) {
		c.AccessKeyID, c.SecretKey = "", ""
		c.WebIdentity = route53.WebIdentity{Role: hub, TokenFile: written(t, "a web identity")}
	})
	s.AddRole(hub, "")
	s.AddToken("a web identity", hub)
	s.Inject(route53test.Fault{Operation: "AssumeRoleWithWebIdentity", Status: http.StatusBadRequest, Code: "InvalidIdentityToken"})
	list(t, b)
	if n := s.Counts()["AssumeRoleWithWebIdentity"]; n != 2 {
		t.Errorf("%d requests for credentials, want 2", n)
	}
}
