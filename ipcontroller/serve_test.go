package main

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/internal/look"
)

// listen serves the HTTP endpoints of a replica.
func (s *site) listen(r *replica) string {
	server := httptest.NewServer(r.handler())
	s.t.Cleanup(server.Close)
	return server.URL
}

// parsed returns the decoded JSON at a URL.
func parsed(t *testing.T, url string) (out map[string]any) {
	t.Helper()
	_, _, body := sendRequest(t, http.MethodGet, url)
	if err := json.Unmarshal([]byte(body), &out); err != nil {
		t.Fatal(err, body)
	}
	return out
}

// sendRequest sends a request, and returns the status, the header and the body.
func sendRequest(t *testing.T, method, url string) (int, http.Header, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	client := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, resp.Header, string(body)
}

func TestOtherPodsOnlyReadMetricsAndProbes(t *testing.T) {
	s := newSite(t)
	closed := s.start("a")
	s.args = append(s.args, "--open-pages")
	open := s.start("b")
	for path, want := range map[string]int{"/": 403, "/raw": 403, "/metrics": 200, "/healthz": 200} {
		if status, body := closed.getAt("10.244.0.5", path); status != want {
			t.Errorf("%s: got %d %q, want %d", path, status, body, want)
		}
		if status, body := open.getAt("10.244.0.5", path); status != http.StatusOK {
			t.Errorf("%s with --open-pages: got %d %q", path, status, body)
		}
	}
}

func TestEndpointsAndMethods(t *testing.T) {
	s := newSite(t)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))
	s.waitFor("ready", func() bool {
		code, _ := a.get("/readyz")
		return code == http.StatusOK
	})
	url := s.listen(a)

	for path, content := range map[string]string{
		"/": "text/html; charset=utf-8", "/raw": "application/json", "/metrics": "text/plain", "/healthz": "text/plain", "/readyz": "text/plain",
	} {
		for _, method := range []string{http.MethodGet, http.MethodHead} {
			status, h, body := sendRequest(t, method, url+path)
			hasContentType := strings.HasPrefix(h.Get("Content-Type"), content)
			hasSafetyHeaders := h.Get("Cache-Control") == "no-store" && h.Get("X-Content-Type-Options") == "nosniff"
			if status != http.StatusOK || !hasContentType || !hasSafetyHeaders {
				t.Errorf("%s %s: %d %v", method, path, status, h)
			}
			wantBody := method != http.MethodHead
			if hasBody := body != ""; hasBody != wantBody {
				t.Errorf("%s %s: %d bytes", method, path, len(body))
			}
		}
		for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodOptions, "BREW"} {
			status, h, _ := sendRequest(t, method, url+path)
			allow := strings.Split(h.Get("Allow"), ", ")
			slices.Sort(allow)
			if status != http.StatusMethodNotAllowed || !slices.Equal(allow, []string{"GET", "HEAD"}) {
				t.Errorf("%s %s: %d, Allow %v", method, path, status, allow)
			}
		}
	}

	if status, _, _ := sendRequest(t, http.MethodGet, url+"/elsewhere"); status != http.StatusNotFound {
		t.Errorf("/elsewhere: %d", status)
	}
	_, h, _ := sendRequest(t, http.MethodGet, url+"/")
	if got := h.Get("Content-Security-Policy"); got != look.Policy() {
		t.Errorf("policy %q", got)
	}
}

// Requests with any path or method create no additional time series.
func TestLabelsOfRequests(t *testing.T) {
	s := newSite(t)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))
	url := s.listen(a)
	for _, request := range []string{
		"GET /raw", "GET /raw", "HEAD /raw", "POST /raw", "BREW /", "GET /a", "GET /b/c?d", "GET //raw", "DELETE /healthzz",
	} {
		method, path, _ := strings.Cut(request, " ")
		sendRequest(t, method, url+path)
	}

	_, _, body := sendRequest(t, http.MethodGet, url+"/metrics")
	var got []string
	for line := range strings.Lines(body) {
		if strings.HasPrefix(line, "spokedns_endpoint_requests_total") ||
			strings.HasPrefix(line, "spokedns_endpoint_request_duration_seconds_count") {
			got = append(got, strings.TrimPrefix(strings.TrimSpace(line), "spokedns_endpoint_"))
		}
	}

	want := []string{
		`request_duration_seconds_count{endpoint="/",method="other"} 1`,
		`request_duration_seconds_count{endpoint="/raw",method="GET"} 2`,
		`request_duration_seconds_count{endpoint="/raw",method="HEAD"} 1`,
		`request_duration_seconds_count{endpoint="/raw",method="other"} 1`,
		`request_duration_seconds_count{endpoint="other",method="GET"} 3`,
		`request_duration_seconds_count{endpoint="other",method="other"} 1`,
		`requests_total{endpoint="/",method="other",status="405"} 1`,
		`requests_total{endpoint="/raw",method="GET",status="200"} 2`,
		`requests_total{endpoint="/raw",method="HEAD",status="200"} 1`,
		`requests_total{endpoint="/raw",method="other",status="405"} 1`,
		`requests_total{endpoint="other",method="GET",status="307"} 1`,
		`requests_total{endpoint="other",method="GET",status="404"} 2`,
		`requests_total{endpoint="other",method="other",status="404"} 1`,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Clients of ESDDNS's /raw find the same keys with the same types, before and after the first detection.
func TestRawIsCompatibleWithESDDNS(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, o := range s.providers {
		o.AnswerHTTP(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "", http.StatusInternalServerError) })
	}
	a := s.start("a")
	url := s.listen(a)
	raw := func() map[string]any { return parsed(t, url+"/raw") }

	s.waitFor("claimed", func() bool { return valueAt(raw(), "wan_ip_state", "status") == "Holding" })
	before := raw()
	want := map[string]any{"usable": false, "IP": nil, "status": "Holding", "age_seconds": nil, "confirmed_at": nil,
		"problem": "no IPv4 address has been agreed on yet (Holding)"}
	if diff := cmp.Diff(want, before["wan_ip_state"]); diff != "" {
		t.Errorf("before (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(map[string]any{"in_sync": nil, "record_data": nil}, before["record_state"]); diff != "" {
		t.Errorf("record (-want +got):\n%s", diff)
	}
	if date, has := before["poll_date"]; !has || date != nil {
		t.Errorf("poll_date %v", date)
	}

	s.reportAddress(siteIP)
	s.waitFor("known", func() bool { return valueAt(raw(), "wan_ip_state", "usable") == true })
	after := raw()
	date := valueAt(after, "poll_date")
	hasDateOfConfirmation := date != nil && date == valueAt(after, "wan_ip_state", "confirmed_at")
	if valueAt(after, "wan_ip_state", "IP") != siteIP || !hasDateOfConfirmation {
		t.Errorf("after: %v", after)
	}
	if age, ok := valueAt(after, "wan_ip_state", "age_seconds").(float64); !ok || age < 0 {
		t.Errorf("age %v", valueAt(after, "wan_ip_state", "age_seconds"))
	}
	if v6, ok := after["ipv6_state"].(map[string]any); !ok || v6["usable"] != false || v6["status"] != "" {
		t.Errorf("IPv6, which is not managed: %v", after["ipv6_state"])
	}
}
