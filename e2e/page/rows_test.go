package page_test

import (
	"fmt"
	"net/http"
	"os/exec"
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
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprint("127.0.0.1:", port)
	demo := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "demo", "--folder="+t.TempDir(), "--answer=127.0.0.1:0",
		"--pages="+address, "--file="+stack.TempFile(t, "objects.yaml", []byte(manifests)))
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
	p := b.open(t, url+"?q=shop&utm_source=x&zone=a+b", phone())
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
