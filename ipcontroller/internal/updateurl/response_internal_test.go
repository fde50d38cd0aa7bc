package updateurl

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestResponses(t *testing.T) {
	now := time.Date(2026, 11, 21, 3, 0, 0, 0, time.UTC)
	other := mustTemplate(t, secretWith("url", "https://a.example/?ip={ipv4}"), "")
	for _, c := range []struct {
		response
		state State
		pause time.Duration
	}{
		{response{status: 200, body: "good 5.9.10.11\r\n"}, Accepted, 0},
		{response{status: 200, body: "nochg 5.9.10.11,2620:fe::10\ngood"}, Accepted, 0},
		{response{status: 200, body: "OK\n5.9.10.11\n\nUPDATED"}, Accepted, 0},
		{response{status: 200, body: `{"event":"message","message":"abuse"}`}, Accepted, 0},
		{response{status: 200, body: "Updated, thank you\nabuse is reported"}, Accepted, 0},
		{response{status: 204, retryAfter: "60"}, Accepted, 0},
		{response{status: 200, body: "KO"}, Refused, 0},
		{response{status: 200, body: "\uFEFF\nbadauth\n"}, Refused, 0},
		{response{status: 200, body: "good 127.0.0.1"}, Refused, 0},
		{response{status: 200, body: "good 5.9.10.11\nnohost\n911"}, Refused, 0},
		{response{status: 200, body: "notfqdn"}, Refused, 0},
		{response{status: 200, body: "numhost"}, Refused, 0},
		{response{status: 200, body: "!donator"}, Refused, 0},
		{response{status: 200, body: "abuse"}, Refused, 0},
		{response{status: 200, body: "badagent"}, Refused, 0},
		{response{status: 200, body: "unknown"}, Refused, 0},
		{response{status: 401, body: "badauth"}, Refused, 0},
		{response{status: 404, body: "nohost"}, Refused, 0},
		{response{status: 404, body: "ok"}, Failed, 0},
		{response{status: 404, body: "404 page not found"}, Failed, 0},
		{response{status: 400, body: "Unknown host"}, Failed, 0},
		{response{status: 401, body: "Unauthorized"}, Failed, 0},
		{response{status: 403, body: "<html>badauth</html>"}, Failed, 0},
		{response{status: 503, body: "badauth"}, Failed, 0},
		{response{status: 302}, Failed, 0},
		{response{status: 200, body: "Thank you\nabuse is reported"}, Failed, 0},
		{response{status: 200, body: "Unknown error"}, Failed, 0},
		{response{status: 200, body: "Record not updated"}, Failed, 0},
		{response{status: 200, body: "Invalid token, ok?"}, Failed, 0},
		{response{status: 200, body: `{"success": false}`}, Failed, 0},
		{response{status: 200, body: `{"success": true, "errors": []}`}, Accepted, 0},
		{response{status: 200, body: "911"}, Failed, outagePause},
		{response{status: 200, body: "servererror\ndnserr"}, Failed, outagePause},
		{response{status: 200, body: "servererror"}, Failed, 0},
		{response{status: 400, body: "911", retryAfter: "60"}, Failed, outagePause},
		{response{status: 500, path: "/nic/update"}, Failed, outagePause},
		{response{status: 500, body: "Unknown error"}, Failed, 0},
		{response{status: 502, body: "OK", retryAfter: "-1"}, Failed, 0},
		{response{status: 408}, Failed, 0},
		{response{status: 425}, Failed, 0},
		{response{status: 429, body: "abuse", retryAfter: "120"}, Failed, 2 * time.Minute},
		{response{status: 429, retryAfter: "99999999999999"}, Failed, longestPause},
		{response{status: 503, retryAfter: "Sat, 21 Nov 2026 04:00:00 GMT"}, Failed, time.Hour},
	} {
		if got := other.outcome(c.response, now); got.state != c.state || got.pause != c.pause {
			t.Errorf("%+v: %+v, want %s and a pause of %s", c.response, got, c.state, c.pause)
		}
	}
}

func TestAWebPageIsOnlyAcceptedWithTheKeySuccess(t *testing.T) {
	page := response{status: 200, body: "\n<!doctype html>\n<title>Saved, ok</title>"}
	for success, want := range map[string]string{"": "failed: the response is a web page", "Saved": "accepted", "Done": "failed"} {
		got := mustTemplate(t, secretWith("url", "https://a.example/", "success", success), "").outcome(page, time.Now())
		if !strings.HasPrefix(string(got.state)+": "+got.why, want) || got.isUnclear != (got.state == Failed) {
			t.Errorf("%q: %+v, want %s", success, got, want)
		}
	}
}

func FuzzResponse(f *testing.F) {
	f.Add(200, "good ", "1")
	f.Add(200, "good\nnohost ", "")
	f.Add(401, "badauth ", "")
	f.Add(503, "911\n", "Sat, 21 Nov 2026 04:00:00 GMT")
	f.Fuzz(func(t *testing.T, status int, body, retryAfter string) {
		for _, s := range allServices() {
			request := template{url: "https://a.example/?hostname=a,b", service: s}
			o := request.outcome(response{status: status, body: body + token, retryAfter: retryAfter, ipv4: first4}, time.Now())
			isWrong := o.state == Accepted && status/100 != 2 || o.state == Refused && status/100 != 2 && status/100 != 4
			if isWrong || o.why == "" || strings.Contains(fmt.Sprint(o), token) || o.pause < 0 || o.pause > longestPause {
				t.Fatalf("%s: %+v", s.name, o)
			}
		}
	})
}

func TestFaultyServersDoNotGetOrRevealTheToken(t *testing.T) {
	var isFollowed atomic.Bool
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { isFollowed.Store(true) }))
	defer other.Close()
	raw := map[string]string{
		"/redirect": "HTTP/1.1 307 X\r\nLocation: " + other.URL + "/" + token + "\r\n\r\n",
		"/location": "HTTP/1.1 302 X\r\nLocation: ::" + token + "\r\n\r\n",
		"/echo":     "HTTP/1.1 400 " + token + "\r\n\r\n" + token,
		"/garbage":  token + "\r\n\r\n",
		"/cut":      "HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\nbad",
	}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close()
		_, _ = conn.Write([]byte(raw[r.URL.Path]))
	})
	server, untrusted, closed := httptest.NewServer(handler), httptest.NewTLSServer(handler), httptest.NewServer(handler)
	defer server.Close()
	defer untrusted.Close()
	closed.Close()

	for url, want := range map[string]string{
		server.URL + "/redirect": "failed: status 307", server.URL + "/location": "failed: status 302",
		server.URL + "/echo": "failed: status 400", server.URL + "/garbage": "failed: the connection has ended",
		server.URL + "/cut": "failed: the connection has ended", untrusted.URL: "failed: the server's certificate",
		closed.URL: "failed: connection refused",
	} {
		parsed := mustTemplate(t, secretWith("url", url+"?token="+token), "")
		o := parsed.send(t.Context(), parsed.transport(), "test", addresses{IPv4: first4})
		if !strings.HasPrefix(string(o.state)+": "+o.why, want) || strings.Contains(o.why, token) {
			t.Errorf("%s: %+v, want %s", url, o, want)
		}
	}
	if isFollowed.Load() {
		t.Error("a redirect was followed")
	}
}

func TestProxyIsNotUsedIfTheServiceWouldTakeItsAddress(t *testing.T) {
	for each, want := range map[*template]bool{{url: "/"}: false, {url: "/{ipv4}"}: true, {url: "/{ipv6}"}: true, {post: "changed"}: true} {
		if got := each.transport().(*http.Transport).Proxy != nil; got != want {
			t.Errorf("%+v uses a proxy: %t", each, got)
		}
	}
}
