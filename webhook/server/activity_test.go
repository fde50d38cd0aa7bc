package server

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestASurveyWaitsForChangesButNotForEver(t *testing.T) {
	for _, c := range []struct {
		method     string
		took, want time.Duration
	}{
		{http.MethodPost, time.Second, 1300 * time.Millisecond},
		{http.MethodPost, time.Minute, 3 * time.Second},
		{http.MethodGet, time.Minute, 300 * time.Millisecond}, // it waits for a change
	} {
		synctest.Test(t, func(t *testing.T) {
			var a activity
			handler := a.observe(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { time.Sleep(c.took) }))
			go handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), c.method, "/records", nil))
			synctest.Wait()
			start := time.Now()
			a.awaitLull(t.Context())
			if got := time.Since(start); got != c.want {
				t.Errorf("%s for %s: waited %s, want %s", c.method, c.took, got, c.want)
			}
			time.Sleep(c.took)
		})
	}
}
