package page_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/look"
	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/page/pagetest"
)

// sampleTime is fixed, so that the screenshots do not change from day to day.
func sampleTime() time.Time { return time.Date(2026, 11, 21, 14, 37, 9, 0, time.UTC) }

// serve shows a view at a URL.
func serve(t *testing.T, v page.View) string {
	return show(t, func(b *bytes.Buffer) error { return page.Render(b, v) })
}

// show shows a page at a URL, with the headers that our programs send.
func show(t *testing.T, draw func(*bytes.Buffer) error) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		look.Serve(w, http.StatusOK, draw)
	}))
	t.Cleanup(server.Close)
	return server.URL + "/"
}

// The test also checks that no content is missing, and that the browser reports no problems.
func TestEveryStateFitsEveryScreen(t *testing.T) {
	b := startBrowser(t)
	for name, v := range pagetest.Samples(sampleTime()) {
		url := serve(t, v)
		for _, s := range screens() {
			t.Run(fmt.Sprintf("%s at %s", name, s), func(t *testing.T) {
				p := b.open(t, url, s)
				p.checkLayout(s)
				p.checkContent(v)
				p.checkAccessibility(v)
				p.checkNoProblems(url)
			})
		}
	}
}

// checkContent checks that the page shows all addresses, sources, records, URLs and notes of the view.
func (p *tab) checkContent(v page.View) {
	p.t.Helper()
	text := p.text()
	for _, f := range v.Families {
		for _, want := range []string{f.Name, f.Addr, f.Why} {
			if !strings.Contains(text, want) {
				p.t.Errorf("no %q in:\n%s", want, text)
			}
		}
		for _, source := range f.Sources {
			if !strings.Contains(text, source.Name) || !strings.Contains(text, source.Says) {
				p.t.Errorf("source %s with result %q is not in:\n%s", source.Name, source.Says, text)
			}
		}
	}
	for _, r := range v.Records {
		if !strings.Contains(text, r.Name) || !strings.Contains(text, r.Addrs[0].String()) {
			p.t.Errorf("%s at %s is not in:\n%s", r.Name, r.Addrs[0], text)
		}
	}
	for _, u := range v.URLs {
		if !strings.Contains(text, u.Secret) || !strings.Contains(text, u.Detail) {
			p.t.Errorf("the URL in %s with the details %q is not in:\n%s", u.Secret, u.Detail, text)
		}
	}
	for _, note := range append(v.Notes, v.Problem) {
		if note != "" && !strings.Contains(text, note[1:]) { // the page capitalizes the first letter
			p.t.Errorf("no %q in:\n%s", note, text)
		}
	}
}

// checkAccessibility checks that a screen reader recognizes the tables, and that each chart has a description.
func (p *tab) checkAccessibility(v page.View) {
	p.t.Helper()
	nodes := p.accessibilityTree()
	const pageTitles, headerRows, columnsPerTable = 1, 1, 6
	tables, rows, charts := 0, 0, 0
	for _, f := range v.Families {
		if len(f.Sources) > 0 {
			tables++
			rows += headerRows + len(f.Sources)
		}
		if len(f.Sources) > 0 || len(f.Spans) > 0 {
			charts++
		}
	}
	if len(v.Records) > 0 {
		tables++
		rows += headerRows + len(v.Records)
	}
	columns := columnsPerTable * tables
	if len(v.URLs) > 0 {
		const columnsOfURLs = 3
		tables++
		rows += headerRows + len(v.URLs)
		columns += columnsOfURLs
	}
	addressHeadings := max(len(v.Families), 1) // a page without families has one, too
	for role, want := range map[string]int{
		"table":        tables,
		"row":          rows,
		"columnheader": columns,
		"rowheader":    rows - tables,
		"heading":      pageTitles + addressHeadings + charts + tables,
	} {
		if got := countRole(nodes, role); got != want {
			p.t.Errorf("%d of role %s, want %d", got, role, want)
		}
	}

	described := 0
	for _, n := range nodes {
		if n.role == "image" && strings.Contains(n.name, "addresses and health of the sources in the last 24 hours") {
			described++
			if !strings.Contains(n.name+n.description, "since") {
				p.t.Errorf("the chart's description is incomplete: %+v", n)
			}
		}
	}
	if described != charts {
		p.t.Errorf("%d charts have a description, want %d", described, charts)
	}

	if v.Problem != "" && countRole(nodes, "alert") != 1 {
		p.t.Error("the problem does not have the role alert")
	}
}

// Text from other systems may be long and contain no spaces. It must wrap.
func TestLongWordsStayOnTheScreen(t *testing.T) {
	b := startBrowser(t)
	long := strings.Repeat("averylongword", 20)
	v := pagetest.Site(sampleTime())
	v.Holder = long
	v.Node = long
	v.ConfigMap = long
	v.Version = long
	v.Problem = long
	v.Notes = []string{long}
	for i := range v.Families {
		f := &v.Families[i]
		f.Why = long
		for k := range f.Sources {
			f.Sources[k].Name = long
			f.Sources[k].Operator = long
			f.Sources[k].Says = long
		}
	}

	url := serve(t, v)
	for _, s := range screens() {
		t.Run(s.String(), func(t *testing.T) {
			p := b.open(t, url, s)
			p.checkLayout(s)
			p.checkNoProblems(url)
		})
	}
}

// The address is what users open the page for.
func TestTheAddressIsTheLargestText(t *testing.T) {
	b := startBrowser(t)
	url := serve(t, pagetest.Site(sampleTime()))
	for _, s := range screens() {
		p := b.open(t, url, s)
		const largestText = `(() => {
			let largestSize = 0, text = "";
			for (const element of document.querySelectorAll("main *")) {
				const hasOwnText = [...element.childNodes].some(n => n.nodeType === Node.TEXT_NODE && n.textContent.trim());
				const size = parseFloat(getComputedStyle(element).fontSize);
				if (hasOwnText && size > largestSize) {
					largestSize = size;
					text = element.textContent;
				}
			}
			return text;
		})()`
		if got := get[string](p, largestText); got != pagetest.IPv4 {
			t.Errorf("%s: the largest text is %q", s, got)
		}
	}
}

// This shows that the other tests would notice a violation of the Content Security Policy.
func TestChromiumBlocksAndReportsPolicyViolations(t *testing.T) {
	b := startBrowser(t)
	url := serve(t, pagetest.Site(sampleTime()))
	for what, script := range map[string]string{
		"an image from elsewhere": `document.body.append(Object.assign(document.createElement("img"), {src: "https://elsewhere.example/x.png"}))`,
		"a script": `document.body.append(Object.assign(document.createElement("script"), ` +
			`{textContent: "document.title = 'taken'"}))`,
		"a style":           `document.body.append(Object.assign(document.createElement("style"), {textContent: "main{display:none}"}))`,
		"a style attribute": `document.querySelector("main").setAttribute("style", "display:none")`,
	} {
		t.Run(what, func(t *testing.T) {
			p := b.open(t, url, desktop())
			p.checkNoProblems(url)
			get[int](p, script+"; 0") // runs the script; the 0 gives get a result to decode
			deadline := time.Now().Add(10 * time.Second)
			for {
				problems, _ := p.recorded()
				if strings.Contains(strings.Join(problems, "\n"), "Content Security Policy") {
					break
				}
				if time.Now().After(deadline) {
					t.Fatalf("no policy violation was reported, only %q", problems)
				}
				time.Sleep(20 * time.Millisecond)
			}

			if title := get[string](p, "document.title"); title == "taken" {
				t.Error("the script has run")
			}
			if shown := get[string](p, `getComputedStyle(document.querySelector("main")).display`); shown == "none" {
				t.Error("the style was applied")
			}
		})
	}
}
