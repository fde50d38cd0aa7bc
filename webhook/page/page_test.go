package page_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/internal/look"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/page/pagetest"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/history"
)

func moment() time.Time { return time.Date(2026, 11, 21, 3, 0, 39, 0, time.UTC) }

// send sends a request to the Handler of a source, which can be nil.
func send(s *pagetest.Source, method, path string) *httptest.ResponseRecorder {
	h := page.Handler(func() page.Source {
		if s == nil {
			return nil
		}
		return s
	}, "v1")
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(method, path, nil))
	return w
}

func TestEveryAnswerHasItsStatus(t *testing.T) {
	for request, want := range map[string]int{
		"GET /":          200,
		"HEAD /":         200,
		"POST /":         405,
		"DELETE /names":  405,
		"GET /elsewhere": 404,
		"GET /zones":     200,

		"GET /?q=www&view=public&zone=example.org&state=published&namespace=shop&after=a&limit=10": 200,
		"GET /?q=&view=&zone=&state=&namespace=":                                                   200,

		"GET /names?zone=EXAMPLE.org.": 200,
		"GET /names?q=M%C3%BCnchen":    200,
		"GET /?state=well":             200,
		"GET /rows?state=problem":      200,
		"GET /rows?state=well":         400,
		"GET /rows?limit=1":            400,
		"GET /names?state=problem":     400,
		"GET /names?state=well":        400,
		"GET /names?limit=0":           400,
		"GET /names?limit=1e9":         400,
		"GET /names?names=x":           400,
		"GET /names?zone=a..b":         400,
		"GET /name/www.example.org":    200,
		"GET /names/WWW.example.org.":  200,
		"GET /names/www.example.com":   404,
		"GET /name/www.example.com":    404,
		"GET /names/a..b":              404,
		"GET /names/%00":               404,
		"GET /name/%3Cscript%3E":       404,
	} {
		method, path, _ := strings.Cut(request, " ")
		if got := send(pagetest.Site(moment()), method, path); got.Code != want {
			t.Errorf("%s: %d, want %d\n%s", request, got.Code, want, got.Body)
		}
	}

	for _, path := range []string{"/", "/rows", "/names", "/names/www.example.org", "/zones"} {
		got := send(nil, "GET", path)
		if got.Code != http.StatusServiceUnavailable || !strings.Contains(got.Body.String(), "no configuration") {
			t.Errorf("%s without a configuration: %d %s", path, got.Code, got.Body)
		}
	}
}

func TestJSONContainsAllDataOfTheSource(t *testing.T) {
	s := pagetest.Site(moment())
	var names page.Names
	if err := json.Unmarshal(send(s, "GET", "/names").Body.Bytes(), &names); err != nil {
		t.Fatal(err)
	}
	want := page.Names{Health: s.Health(), Listing: s.Names(status.Query{})}
	if diff := cmp.Diff(want, names, cmp.AllowUnexported(history.Change{})); diff != "" {
		t.Errorf("/names (-want +got):\n%s", diff)
	}
	for path, want := range map[string][]status.Row{"/rows": slices.Collect(s.Rows()), "/rows?namespace=none": {}} {
		var rows page.Rows
		if err := json.Unmarshal(send(s, "GET", path).Body.Bytes(), &rows); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(page.Rows{Views: []string{"public", "internal"}, Rows: want}, rows); diff != "" {
			t.Errorf("%s (-want +got):\n%s", path, diff)
		}
	}
	var e page.Explanation
	if err := json.Unmarshal(send(s, "GET", "/names/"+pagetest.Host).Body.Bytes(), &e); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(s.Explain(pagetest.Host), e.Views, cmp.AllowUnexported(history.Change{})); diff != "" {
		t.Errorf("/names/%s (-want +got):\n%s", pagetest.Host, diff)
	}
}

// Texts from objects and records are escaped for browsers and terminals.
func TestUntrustedTextIsEscaped(t *testing.T) {
	const evil = `"><script>alert(1)</script><svg onload=x>` + "\x1b[2J\u009b2J"
	s := pagetest.Site(moment())
	n := status.Name{
		View: evil, Host: "www.example.org", Zone: evil, State: status.Held, Why: evil, Since: moment(), Decision: evil, Rule: 1, RuleText: evil,
		Claims:  []claim.Ref{{Kind: evil, Namespace: evil, Name: evil}},
		Records: []status.Record{{Type: evil, SetID: evil, Values: []string{evil}}},
		Owner:   evil, Object: evil,
		Answers: []status.Answer{{Server: evil, Problem: evil, Records: []status.Record{{Type: evil, Values: []string{evil}}}}},
	}
	n.History = make([]history.Change, 1)
	n.History[0].Old = []string{evil}
	n.History[0].New = []string{evil}
	n.History[0].Why = evil
	n.History[0].By = evil
	s.Known = []status.Name{n}
	s.Is = view.Health{
		Stopped: []string{evil}, Notes: []string{evil}, Backends: []view.BackendHealth{{View: evil, Kind: evil, Broken: evil, Why: evil}},
	}
	s.Served = []string{evil}
	const rejectedByTemplate = "ZgotmplZ" // what html/template writes instead of an unsafe value
	minTimesShown := map[string]int{"/": 10, "/name/www.example.org": 18, "/name/%3Cscript%3Ealert(1)": 1}
	for path, least := range minTimesShown {
		got := send(s, "GET", path)
		body := got.Body.String()
		if strings.Contains(body, "<script") || strings.Contains(body, "<svg onload") || strings.Contains(body, rejectedByTemplate) {
			t.Errorf("%s: untrusted text was not escaped:\n%s", path, body)
		}
		if shown := strings.Count(body, "alert(1)"); shown < least {
			t.Errorf("%s: shown %d times", path, shown)
		}
		if got.Header().Get("Content-Security-Policy") != look.Policy() {
			t.Errorf("%s has no policy", path)
		}
	}

	var b strings.Builder
	explanation := page.Explanation{Host: evil, Views: s.Known}
	if err := explanation.Text(&b); err != nil || strings.ContainsAny(b.String(), "\x1b\u009b") {
		t.Errorf("%v: %q", err, b.String())
	}
}

// Links are relative, so that the pages work behind the API server's proxy, and all their targets exist.
func TestLinksAreRelativeAndValid(t *testing.T) {
	s := pagetest.Site(moment())
	s.Known[0].Host = "*.0/25.example.org" // RFC 2317
	body := send(s, "GET", "/").Body.String()
	if !strings.Contains(body, `href="name/%2A.0%2F25.example.org"`) {
		t.Errorf("no link to %s in\n%s", s.Known[0].Host, body)
	}
	if got := send(s, "GET", "/name/%2A.0%2F25.example.org"); got.Code != http.StatusOK {
		t.Errorf("%d %s", got.Code, got.Body)
	}
	for _, forbidden := range []string{`href="/`, "http:", "https:", "<img", "src="} {
		if strings.Contains(strings.ReplaceAll(body, "xmlns='http:", ""), forbidden) {
			t.Errorf("the page has %q", forbidden)
		}
	}
}

func TestLinksToOtherPagesKeepTheFilters(t *testing.T) {
	all := pagetest.Site(moment()).All()
	all.Query = status.Query{Text: "a&b", State: status.Refused, After: "a.example.org", Limit: 10}
	all.Before, all.Found = 20, 40
	all.Previous, all.Next = "0.example.org", "m.example.org"
	var b strings.Builder
	if err := all.Render(&b); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`<a href="?after=m.example.org&amp;limit=10&amp;q=a%26b&amp;state=refused#names" rel="next">`,
		`<a href="?after=0.example.org&amp;limit=10&amp;q=a%26b&amp;state=refused#names" rel="prev">`,
		`<a href="?limit=10&amp;q=a%26b&amp;state=refused#names">First page</a>`,
		`<a href="name/www.example.org?after=a.example.org&amp;limit=10&amp;q=a%26b&amp;state=refused">`,
		`<a href="rows?q=a%26b&amp;state=refused&amp;anywhere=true">JSON</a>`,
		`href="?limit=10&amp;q=a%26b&amp;state=failed#names"`, "21 to 28 of 40",
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("no %s in\n%s", want, b.String())
		}
	}
}

func TestTextForTerminals(t *testing.T) {
	var b strings.Builder
	if err := pagetest.Site(moment()).One(pagetest.Host).Text(&b); err != nil {
		t.Fatal(err)
	}
	const want = `www.example.org: published in views public, internal

view public, zone example.org: published
  records   A 203.0.113.10, TTL 60
  owner     spoke-1, for ingress/shop/front
  answers   192.0.2.53:53: A 203.0.113.10, TTL 60
            192.0.2.54:53: connect to 192.0.2.54:53: connection refused
  decided   rewrite to firewall by rule 2 (everything), since 2026-11-20 01:00:39 UTC
              name: everything
              action: rewrite
              target: firewall
              ttl: 1m
  objects   kubectl -n shop get ingress front -o yaml
            kubectl -n shop get ingress front-v2 -o yaml
  changes   2026-11-21 02:41:39 UTC update A 203.0.113.9 → 203.0.113.10: rewrite to firewall by rule 2 (everything)
            2026-11-20 01:00:39 UTC create A 203.0.113.9: rewrite to firewall by rule 2 (everything)

view internal, zone example.org: published
  records   A 10.20.0.4 10.21.0.4, TTL 60
  shared by blue: A 10.21.0.4, TTL 60
            spoke-1: A 10.20.0.4, TTL 60
            red: A 10.22.0.4, TTL 60; not in the answer: the cluster lacks its address, object, pods or heartbeat
  owner     spoke-1, for ingress/shop/front
  decided   keep, no rule matches, since 2026-11-20 01:00:39 UTC
  objects   kubectl -n shop get ingress front -o yaml
`
	if diff := cmp.Diff(want, b.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestOnlyBrowsersGetTheZonesAsAPage(t *testing.T) {
	for accept, want := range map[string]string{"*/*": "text/plain", "text/html,*/*;q=0.8": "text/html"} {
		w := httptest.NewRecorder()
		r := httptest.NewRequest(http.MethodGet, "/zones", nil)
		r.Header.Set("Accept", accept)
		page.Handler(func() page.Source { return pagetest.Site(moment()) }, "v1").ServeHTTP(w, r)
		text := strings.ReplaceAll(w.Body.String(), "<wbr>", "")
		if !strings.HasPrefix(w.Header().Get("Content-Type"), want) || !strings.Contains(text, "example.org") {
			t.Errorf("%s: %v\n%s", accept, w.Header(), w.Body)
		}
	}
}

func TestHostNamesBreakAtDots(t *testing.T) {
	for path, want := range map[string]string{
		"/": "www.<wbr>example.<wbr>org", "/name/a-b.example.org": `<span class="whole">a-b.</span><wbr>example`,
		"/name/%3Cb%3E.org": "&lt;b&gt;.<wbr>org",
	} {
		if got := send(pagetest.Site(moment()), "GET", path).Body.String(); !strings.Contains(got, want) {
			t.Errorf("%s lacks %s:\n%s", path, want, got)
		}
	}
}

func TestRecordsHaveTheirProperties(t *testing.T) {
	record := status.Record{Type: "A", SetID: "blue", TTL: 60, Properties: map[string]string{"comment": "<b>", "aws/weight": "0"}}
	explanation := page.Explanation{Views: []status.Name{{Records: []status.Record{record}}}}
	var text, html strings.Builder
	if err := explanation.Text(&text); err != nil {
		t.Fatal(err)
	}
	if err := (page.One{Explanation: explanation}).Render(&html); err != nil {
		t.Fatal(err)
	}
	const settings = "TTL 60, set blue, aws/weight=0, comment="
	for got, want := range map[string]string{text.String(): settings + "<b>", html.String(): settings + "&lt;b&gt;"} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}
