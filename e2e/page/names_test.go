package page_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/spokedns/spokedns/e2e/stack"
	webhook "github.com/spokedns/spokedns/webhook/page"
	names "github.com/spokedns/spokedns/webhook/page/pagetest"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// serveNames serves the webhook's pages of a site at a URL.
func serveNames(t *testing.T, s *names.Source) string {
	server := httptest.NewServer(webhook.Handler(func() webhook.Source { return s }, "v1.5.0"))
	t.Cleanup(server.Close)
	return server.URL + "/"
}

func TestTheNamesFitEveryScreen(t *testing.T) {
	b := startBrowser(t)
	site := names.Site(sampleTime())
	url := serveNames(t, site)
	for _, s := range screens() {
		t.Run(s.String(), func(t *testing.T) {
			p := b.open(t, url, s)
			p.checkLayout(s)
			text := p.text()
			for _, n := range site.Known {
				lacksAnswer := len(n.Records) > 0 && !strings.Contains(text, n.Records[0].Values[0])
				if !strings.Contains(text, n.Host) || lacksAnswer {
					t.Errorf("%s and its answer are not in:\n%s", n.Host, text)
				}
			}
			for _, want := range []string{
				"ago", "answered with 503", "unreachable since", "Refused to delete 24 records in view public",
				"cluster spoke-1", "1 rejected", "internal: 5 published", "did you mean blog.example.org?",
				"not owned by external-dns",
			} {
				if !strings.Contains(text, want) {
					t.Errorf("no %q in:\n%s", want, text)
				}
			}

			const hosts, columns = 8, 3
			nodes := p.accessibilityTree()
			for role, want := range map[string]int{
				"table": 1, "row": 1 + hosts, "rowheader": hosts, "columnheader": 1 + columns, "cell": hosts * columns, "alert": 1, "search": 1,
			} {
				if got := countRole(nodes, role); got != want {
					t.Errorf("%d of role %s, want %d", got, role, want)
				}
			}
			p.checkNoProblems(url)

			nameURL := url + "name/" + names.Host
			p = b.open(t, nameURL, s)
			p.checkLayout(s)
			text = p.text()
			for _, want := range []string{
				"Published", "A 203.0.113.10", "spoke-1", "rewrite to firewall by rule 2", "action: rewrite",
				"kubectl -n shop get ingress front -o yaml", "connection refused", "203.0.113.9",
			} {
				if !strings.Contains(strings.ToLower(text), strings.ToLower(want)) {
					t.Errorf("no %q in:\n%s", want, text)
				}
			}
			p.checkNoProblems(nameURL)
		})
	}
}

// siteWithViews returns the sample with a number of views, which repeat its two views in turn.
func siteWithViews(count int) *names.Source {
	sample, site := names.Site(sampleTime()), names.Site(sampleTime())
	site.Known, site.Is.Backends = nil, nil
	for i, name := range []string{"public", "internal", "partners", "vpn", "office"}[:count] {
		site.Is.Backends = append(site.Is.Backends, view.BackendHealth{View: name, Kind: "rfc2136", Zones: 1})
		for _, n := range sample.Names(status.Query{View: sample.Is.Backends[i%2].View}).Names {
			n.View = name
			site.Known = append(site.Known, n)
		}
	}
	slices.SortStableFunc(site.Known, func(a, b status.Name) int { return strings.Compare(a.Host, b.Host) })
	return site
}

func TestOneAndFiveViewsFitEveryScreen(t *testing.T) {
	b := startBrowser(t)
	for _, views := range []int{1, 5} {
		url := serveNames(t, siteWithViews(views))
		for _, s := range screens() {
			t.Run(fmt.Sprintf("%d at %s", views, s), func(t *testing.T) {
				p := b.open(t, url, s)
				p.checkLayout(s)
				if got := countRole(p.accessibilityTree(), "columnheader"); got != 2+views {
					t.Errorf("%d columns, want %d", got, 2+views)
				}
			})
		}
	}
}

// clickAndAwait clicks on an element, and waits for a page with some words.
func (p *tab) clickAndAwait(selector string, words ...string) {
	p.t.Helper()
	p.do(chromedp.Click(selector))
	err := stack.Eventually(p.ctx, time.Minute, func(context.Context) error {
		text, err := chromedp.Run(p.ctx, chromedp.Evaluate[string]("document.body.innerText")) // fails while a page replaces another
		for _, w := range words {
			if err == nil && !strings.Contains(text, w) {
				err = fmt.Errorf("no %q in:\n%s", w, text)
			}
		}
		return err
	})
	if err != nil {
		p.t.Fatal(err)
	}
}

// A user searches for part of a name, follows the links, and filters by state. The pages have no scripts.
func TestNamesCanBeSearchedAndFiltered(t *testing.T) {
	b := startBrowser(t)
	url := serveNames(t, names.Site(sampleTime()))
	p := b.open(t, url, desktop())
	p.do(chromedp.SendKeys("[name=q]", "www"))
	p.clickAndAwait("form button", "Names found", "1 to 1 of 1", names.Host)
	if text := p.text(); strings.Contains(text, "mail.example.org") {
		t.Errorf("found too much:\n%s", text)
	}
	p.clickAndAwait("tbody a", "Records in zone example.org", "kubectl")
	p.clickAndAwait("header a", "Names found", "1 to 1 of 1") // the filter is kept
	p.clickAndAwait("header a", "1 to 5 of 5", "mail.example.org")
	p.clickAndAwait(`.chips a[href*="failed"]`, "1 to 1 of 1", "old.example.org")
	if problems, _ := p.recorded(); len(problems) > 0 {
		t.Errorf("Chromium reports problems: %q", problems)
	}
}

// Text from other systems may be long and contain no spaces. It must wrap.
func TestLongNamesStayOnTheScreen(t *testing.T) {
	b := startBrowser(t)
	site := names.Site(sampleTime())
	long := strings.Repeat("averylongword", 20)
	for i := range site.Known {
		n := &site.Known[i]
		n.View = long
		n.Why = long
		n.Decision = long
		n.RuleText = long
		n.Owner = long
		n.Object = long
		n.Records = []status.Record{{Type: "TXT", Values: []string{long}}}
		n.Answers = []status.Answer{{Server: long, Problem: long}}
		for k := range n.Claims {
			n.Claims[k].Name = long
		}
	}
	site.Known[0].Host = long
	site.InVain[0].Object.Name, site.InVain[0].Why = long, long
	site.Is.Cluster = long
	site.Is.Notes = []string{long}
	site.Is.Backends = []view.BackendHealth{{View: long, Kind: long, Broken: long, Why: long}}

	url := serveNames(t, site)
	for _, s := range screens() {
		for _, path := range []string{"", "name/" + names.Host} {
			t.Run(fmt.Sprintf("/%s at %s", path, s), func(t *testing.T) {
				p := b.open(t, url+path, s)
				p.checkLayout(s)
				p.checkNoProblems(url + path)
			})
		}
	}
}
