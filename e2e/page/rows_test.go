package page_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/spokedns/spokedns/e2e/stack"
	names "github.com/spokedns/spokedns/webhook/page/pagetest"
	"github.com/spokedns/spokedns/webhook/status"
)

func phone() screen { return screen{width: 390} }

// startDemo runs the demo with manifests, and returns the URL of its page.
func startDemo(t *testing.T, manifests string) string {
	t.Helper()
	return startDemoIn(t, t.TempDir(), stack.TempFile(t, "objects.yaml", []byte(manifests)))
}

// startDemoIn is startDemo with a folder for the rules, and a file with manifests.
func startDemoIn(t *testing.T, folder, file string) string {
	t.Helper()
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprint("127.0.0.1:", port)
	demo := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "demo", "--folder="+folder, "--answer=127.0.0.1:0",
		"--pages="+address, "--file="+file)
	url := "http://" + address + "/"
	if _, err := stack.ForTest(t).Start(t.Context(), "demo", stack.AnswersOK(http.DefaultClient, url), demo); err != nil {
		t.Fatal(err)
	}
	return url
}

func ingress(namespace, name, host, annotations string) string {
	return fmt.Sprintf(`---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {namespace: %s, name: %s, annotations: {%s}},
 spec: {ingressClassName: internal, rules: [{host: %s}]}}
`, namespace, name, annotations, host)
}

func TestThePageAndTheListShowTheSameMistakes(t *testing.T) {
	const prefix = "external-dns.kubernetes.io/"
	url := startDemo(t, ingress("a", "fine", "fine.example.org", "")+
		ingress("b", "second", "fine.example.org", prefix+"target: 10.0.0.2")+
		ingress("a", "typo", "shop.exmaple.org", "")+ingress("a", "key", "key.example.org", prefix+"tll: '60'")+
		ingress("a", "value", "value.example.org", prefix+"ttl: soon")+ingress("a", "books", "xn--bcher-kva.example.org", "")+`---
{apiVersion: v1, kind: Service, metadata: {namespace: a, name: mqtt, annotations: {`+prefix+`hostnme: mqtt.example.org}},
 spec: {type: LoadBalancer, ports: [{port: 8883}]}}`)
	causes := map[string]string{
		"shop.exmaple.org": "did you mean shop.example.org?", "key.example.org": "tll", "value.example.org": `"soon"`,
		"mqtt.example.org": "hostnme", "fine.example.org": "belongs to namespace",
	}

	b := startBrowser(t)
	p := b.open(t, url, phone())
	p.reloadUntil("Warnings · ", "public: 0 published", "internal: 4 published", "5 with a problem")
	p.checkLayout(phone())
	p.clickAndAwait("header a", "1 to 5 of 5")
	list, err := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "list", "--problems", "--url="+url).CombinedOutput()
	if lines := strings.Count(string(list), "\n"); err != nil || lines != 1+len(causes) {
		t.Errorf("got %v, want a header and %d rows:\n%s", err, len(causes), list)
	}
	for host, cause := range causes {
		ofName := b.open(t, url+"name/"+host, phone())
		ofName.checkLayout(phone())
		for where, text := range map[string]string{"the page": p.text(), "the list": string(list), "its own page": ofName.text()} {
			if !strings.Contains(text, cause) {
				t.Errorf("%s: no %q in %s:\n%s", host, cause, where, text)
			}
		}
		if get[bool](ofName, `document.querySelector("h1 .f-good") !== null`) {
			t.Errorf("%s has a green dot", host)
		}
	}
	b.open(t, url+"?namespace=a", desktop()).reloadUntil("shop.exmaple.org", "service/a/mqtt", "1 to 6 of 6")
	b.open(t, url+"?q=büch", desktop()).reloadUntil("bücher.example.org", "1 to 1 of 1")
}

func TestTheDemoTellsTheTruthAndCanDoWhatItAdvises(t *testing.T) {
	public := func(namespace, name, host string) string {
		return strings.Replace(ingress(namespace, name, host, ""), "internal", "public", 1)
	}
	objects := ingress("a", "admin", "admin.example.org", "") + public("a", "pay", "pay.example.com") +
		ingress("b", "copy", "admin.example.org", "external-dns.kubernetes.io/target: 10.0.0.2") + `---
{apiVersion: v1, kind: Service, metadata: {namespace: a, name: mqtt, annotations: {external-dns.kubernetes.io/host: mqtt.example.org}},
 spec: {type: LoadBalancer, ports: [{port: 8883}]}}
`
	for i := range 30 {
		objects += public("shop", fmt.Sprint("n", i), fmt.Sprintf("n%d.example.org", i))
	}
	folder := t.TempDir()
	url, b := startDemoIn(t, folder, stack.TempFile(t, "objects.yaml", []byte(objects))), startBrowser(t)
	p := b.open(t, url, phone())
	p.reloadUntil("public: 30 published", "1 in no zone", "meant as mqtt.example.org")
	p.clickAndAwait("header a", "1 to 2 of 2")
	p.do(chromedp.SendKeys("[name=q]", "203.0.113.10"))
	p.clickAndAwait("form button", "1 to 30 of 30")
	list, err := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "list", "--problems", "--url="+url).CombinedOutput()
	if err != nil || !strings.Contains(string(list), "In no zone, which may be intended: pay.example.com") {
		t.Errorf("got %v:\n%s", err, list)
	}
	if text := b.open(t, url+"name/admin.example.org", phone()).text(); strings.Count(text, "Choose another host") != 1 {
		t.Errorf("want the refusal once:\n%s", text)
	}
	name := b.open(t, url+"name/n1.example.org", phone())
	if text := name.text(); !regexp.MustCompile(`127\.0\.0\.1:\d+ A 203\.0\.113\.10`).MatchString(text) {
		t.Errorf("want the response of the demo's server:\n%s", text)
	}

	sample, err := os.ReadFile(filepath.Join(folder, "rules.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	save := func(rules string) {
		if err := os.WriteFile(filepath.Join(folder, "rules.yaml"), []byte(rules), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	save("views: [{nme: public, ttl: soon}]")
	name.reloadUntil("still uses its previous configuration")
	save(strings.Replace(string(sample), "[public]", "[pubilc]", 1))
	p = b.open(t, url, phone())
	p.reloadUntil("public: 30 published", "still answered", "spokedns confirm")
	if out, err := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "confirm", "--yes", "--url="+url).CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
	p.reloadUntil("public: 0 published")
}

func TestAPhoneWithLargeTextScrollsNoPageSideways(t *testing.T) {
	b, url := startBrowser(t), serveNames(t, names.Site(sampleTime()))
	for _, path := range []string{"", "zones", "name/" + names.Host} {
		p := b.open(t, url+path, phone())
		get[string](p, `document.documentElement.style.fontSize = "200%"`)
		const scrolling = `[...document.querySelectorAll("html, section, .views")].filter(e => e.scrollWidth > e.clientWidth + 1).length`
		if n := get[int](p, scrolling); n > 0 {
			t.Errorf("/%s: %d parts scroll sideways: %q", path, n, get[[]string](p, overflowing))
		}
	}
}

func TestASearchOnAPhoneShowsItsResult(t *testing.T) {
	b := startBrowser(t)
	url := serveNames(t, names.Site(sampleTime()))
	for _, typed := range []string{"shop.example.org.", "https://shop.example.org/"} {
		p := b.open(t, url, phone())
		p.do(chromedp.SendKeys("[name=q]", typed))
		p.clickAndAwait("form button", "1 to 1 of 1", "ingress/shop/cart")
		const isVisible = `document.querySelector("tbody tr").getBoundingClientRect().bottom < innerHeight`
		if _, err := chromedp.Run(p.ctx, chromedp.Poll[bool](isVisible)); err != nil {
			t.Errorf("the result for %s is not on the screen: %v", typed, err)
		}
	}
	p := b.open(t, url+"?q=shop.example&utm_source=x&zone=a+b", phone())
	p.reloadUntil("This filter is ignored: zone", "1 to 1 of 1")
	p.checkLayout(phone())
}

func TestTheWayBackLeadsToTheFormerPage(t *testing.T) {
	p := startBrowser(t).open(t, serveNames(t, names.Site(sampleTime()))+"?q=example&limit=2", phone())
	p.clickAndAwait("[rel=next]", "3 to 4 of 7")
	p.clickAndAwait("[rel=next]", "5 to 6 of 7")
	p.clickAndAwait("tbody a", "Records in zone")
	p.clickAndAwait("header a", "5 to 6 of 7")
	p.clickAndAwait("[rel=prev]", "3 to 4 of 7")
	p.clickAndAwait("[rel=prev]", "1 to 2 of 7")
}

func TestTheStateAndTheAdviceOfANameFitAPhone(t *testing.T) {
	site := names.Site(sampleTime())
	site.Known = []status.Name{
		{View: "public", Host: names.Host, State: status.Unasked, Why: "views[0] has no object"},
		{View: "internal", Host: names.Host, State: status.Held, Situation: status.Suspicious},
	}
	p := startBrowser(t).open(t, serveNames(t, site)+"name/"+names.Host, phone())
	p.checkLayout(phone())
	const oneLine = 30 // px
	if height := get[float64](p, `document.querySelector("h2").getBoundingClientRect().height`); height > oneLine {
		t.Errorf("the name of the view is %.0f px high", height)
	}
	if text := p.text(); strings.Contains(text, "`") || !strings.Contains(text, "or spokedns confirm") || !strings.Contains(text, "views[0]") {
		t.Errorf("want identifiers as they are written, without backticks:\n%s", text)
	}
}
