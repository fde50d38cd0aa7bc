package page_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/webhook/extdns"
	names "github.com/spokedns/spokedns/webhook/page/pagetest"
)

// The page of a name shows BIND's current response next to the records that the webhook read last.
func TestNamePageShowsLiveDNSResponses(t *testing.T) {
	s := stack.ForTest(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	program := stack.WebhookProgram(t)
	bind, err := s.Named(t.Context(), stack.NamedConfig{Zones: []string{"example.org"}})
	must(err)

	direct, err := rfc2136.New(rfc2136.Config{Servers: []string{bind.Addr}, TSIG: rfc2136.TSIG{Name: bind.Key.Name, Secret: bind.Key.Secret}})
	must(err)
	t.Cleanup(func() { _ = direct.Close() })
	var existing *backend.RRset
	writeToBIND := func(address string) {
		t.Helper()
		next := &backend.RRset{Key: backend.Key{Name: names.Host, Type: "A"}, TTL: time.Minute, Values: []string{address}}
		must(direct.Apply(t.Context(), "example.org", []backend.Change{{Old: existing, New: next}}))
		existing = next
	}
	writeToBIND("198.51.100.1")

	config := fmt.Sprintf(`views:
  - name: public
    zones: [example.org]
    backend:
      rfc2136:
        servers: [%q]
        tsig: {name: %q, secret: %q}
`, bind.Addr, bind.Key.Name, bind.Key.Secret)
	w, err := s.Webhook(t.Context(), stack.WebhookConfig{Program: program, Args: []string{"--no-kubernetes"}, ConfigYAML: config})
	must(err)
	b := startBrowser(t)
	b.open(t, w.Status+"/", desktop()).reloadUntil("It has sent no request")

	// The test sends the request of external-dns, which makes the webhook read the zone.
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, w.API+"/records", nil)
	must(err)
	req.Header.Set("Accept", extdns.MediaType)
	resp, err := http.DefaultClient.Do(req)
	must(err)
	_, err = io.Copy(io.Discard, resp.Body)
	must(err)
	must(resp.Body.Close())
	p := b.open(t, w.Status+"/", desktop())
	p.reloadUntil("Read the existing records", names.Host, "A 198.51.100.1")

	// The record changes without another request, so the webhook's copy differs from BIND's response.
	writeToBIND("198.51.100.2")
	url := w.Status + "/name/" + names.Host
	p = b.open(t, url, desktop())
	text := p.text()
	lastRead, now, _ := strings.Cut(text, "Current responses of its DNS servers")
	showsLastRead := strings.Contains(lastRead, "198.51.100.1")
	showsCurrent := strings.Contains(now, bind.Addr+" A 198.51.100.2")
	if !showsLastRead || !showsCurrent {
		t.Errorf("want what was read before, and what is answered now, in:\n%s", text)
	}
	if strings.Contains(text, bind.Key.Secret) {
		t.Error("the page has a secret")
	}
	p.checkNoProblems(url)

	bind.Kill()
	p.reloadUntil("connection refused")
}
