package page_test

import (
	"crypto/sha256"
	"encoding/base64"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/internal/look"
	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/page/pagetest"
)

var update = flag.Bool("update", false, "write the golden files anew")

// moment is the time for which the golden files were created.
func moment() time.Time { return time.Date(2026, 11, 21, 3, 0, 39, 0, time.UTC) }

func render(t *testing.T, v page.View) string {
	t.Helper()
	var b strings.Builder
	if err := page.Render(&b, v); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestPageMatchesTheGoldenFiles(t *testing.T) {
	for name, v := range pagetest.Samples(moment()) {
		got := regexp.MustCompile(`(?s)<style>.*</style>`).ReplaceAllString(render(t, v), "<style></style>")
		golden := filepath.Join("testdata", name+".html")
		if *update {
			if err := os.WriteFile(golden, []byte(got), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(golden)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(strings.Split(string(want), "\n"), strings.Split(got, "\n")); diff != "" {
			t.Errorf("%s has changed (-want +got):\n%s", name, diff)
		}
	}
}

// The Content-Security-Policy allows exactly the page's style sheet, and no element has a style attribute.
func TestPolicyAllowsOnlyTheStyleSheet(t *testing.T) {
	for name, v := range pagetest.Samples(moment()) {
		got := render(t, v)
		_, rest, _ := strings.Cut(got, "<style>")
		style, _, found := strings.Cut(rest, "</style>")
		hash := sha256.Sum256([]byte(style))
		if !found || !strings.Contains(look.Policy(), "'sha256-"+base64.StdEncoding.EncodeToString(hash[:])+"'") {
			t.Errorf("%s: the policy %s lacks the hash of the style sheet", name, look.Policy())
		}
		if strings.Contains(look.Policy(), "unsafe") || strings.Contains(got, "style=") || strings.Count(got, "<style") != 1 {
			t.Errorf("%s: the policy is unsafe, or does not cover all styles", name)
		}
	}
}

// Every state is also described in words, so that it does not depend on colors alone.
func TestStatesAreDescribedInWords(t *testing.T) {
	samples := pagetest.Samples(moment())
	for name, words := range map[string][]string{
		"site": {
			">Verified</span>", ">agrees</span>", ">differs</span>", ">paused 12 min</span>", "3 of 5", "21 s", "03:00:18 UTC", "4 h 11 min",
			"(RFC 6598)", "this page is from that replica",
		},
		"holding": {
			">Holding</span>", "No quorum: the last confirmed address is used", "<title>Held · 5.9.10.12</title>", ">no address</span>",
			"valid for <b>3 min</b>",
		},
		"ambiguous": {">Ambiguous</span>", "Two addresses have votes", "another replica"},
		"stale":     {">Unknown</span>", "is stale", "<title>Unknown · ", "cannot be followed"},
		"urls":      {">accepted</span>", ">refused</span>", ">waiting</span>", "badauth"},
		"first":     {">Unknown</span>", "not known", "no leader", "There is no ConfigMap dns/spokedns-wan-ip"},
	} {
		got := render(t, samples[name])
		for _, want := range words {
			if !strings.Contains(got, want) {
				t.Errorf("%s: no %q", name, want)
			}
		}
	}
}

func TestPageLoadsNoExternalResources(t *testing.T) {
	for name, v := range pagetest.Samples(moment()) {
		got := strings.ReplaceAll(render(t, v), "xmlns='http://www.w3.org/2000/svg'", "") // an XML namespace, not a link
		// html/template writes ZgotmplZ in place of an unsafe URL.
		for _, forbidden := range []string{"http:", "https:", "<script", "url(", "@import", "<img", "src=", "ZgotmplZ"} {
			if strings.Contains(got, forbidden) {
				t.Errorf("%s has %q", name, forbidden)
			}
		}
		if strings.Count(got, "<link") != 1 || !strings.Contains(got, `<link rel="icon" href="data:image/svg+xml,`) {
			t.Errorf("%s has a link that is not its icon", name)
		}
	}
}

// Responses of address providers are escaped.
func TestResponsesOfSourcesAreEscaped(t *testing.T) {
	const untrusted = `"><script>alert(1)</script><svg onload=x>`
	v := pagetest.Site(moment())
	v.Problem, v.Holder, v.Node, v.ConfigMap, v.Version = untrusted, untrusted, untrusted, untrusted, untrusted
	v.Notes = []string{untrusted}
	f := &v.Families[0]
	f.Addr, f.Status, f.Why = untrusted, untrusted, untrusted
	f.Spans[0].Addr = untrusted
	f.Sources[0].Name, f.Sources[0].Operator, f.Sources[0].Says = untrusted, untrusted, untrusted

	got := render(t, v)
	if strings.Contains(got, "<script") || strings.Contains(got, "<svg onload") {
		t.Error("untrusted text is not escaped")
	}
	if n := strings.Count(got, "alert(1)"); n < 10 {
		t.Errorf("shown %d times", n)
	}
}
