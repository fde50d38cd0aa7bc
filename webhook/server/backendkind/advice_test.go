package backendkind

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/config"
)

func viewWith(t *testing.T, settings string) config.View {
	t.Helper()
	f, err := config.Decode("config", []byte("views: [{name: v, zones: [example.org], backend: {"+settings+"}}]"), All())
	if err != nil {
		t.Fatal(err)
	}
	return f.Views[0]
}

// expectAdvice checks that advice has a text, only mentions firewalls if that text does, and refers to a page that exists.
func expectAdvice(t *testing.T, v config.View, err error, want string) {
	t.Helper()
	got := Advice(v, "dev.example.org", err)
	if !strings.Contains(got, want) || strings.Contains(got, "firewall") != strings.Contains(want, "firewall") {
		t.Errorf("%v: got %q, want %q", err, got, want)
	}
	if _, err := os.Stat("../../../" + regexp.MustCompile(`docs/\S+\.md`).FindString(got)); err != nil {
		t.Error(err)
	}
}

func TestAdviceForTheResponsesOfAService(t *testing.T) {
	respondWith := func(status int) string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(server.Close)
		return server.URL
	}
	untrusted := httptest.NewTLSServer(http.NotFoundHandler())
	defer untrusted.Close()
	stopped := httptest.NewServer(http.NotFoundHandler())
	stopped.Close()

	const (
		gandi = "gandi: {personalAccessToken: token, endpoint: %q}"
		other = "chain: {url: %q}"
	)
	var all sync.WaitGroup // the backends repeat their requests for some seconds
	defer all.Wait()
	for _, c := range []struct{ settings, url, want string }{
		{other, respondWith(http.StatusInternalServerError), "token or other credential"},
		{other, stopped.URL, "log of the provider's container, and check whether it runs"},
		{other, respondWith(http.StatusTooManyRequests), "limits the requests"},
		{other, respondWith(http.StatusNotFound), "check the url"},
		{other, untrusted.URL, "trust that CA"},
		{gandi, respondWith(http.StatusUnauthorized), "credentials"},
		{gandi, respondWith(http.StatusTooManyRequests), "limits the requests"},
		{gandi, respondWith(http.StatusServiceUnavailable), "check its status"},
		{gandi, untrusted.URL, "trust that CA"},
		{gandi, stopped.URL, "whether it runs"},
	} {
		v := viewWith(t, fmt.Sprintf(c.settings, c.url))
		opened, err := new(Opener).Open(v, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		all.Go(func() {
			defer Close([]Opened{{v, opened}}, nil, slog.New(slog.DiscardHandler))
			_, err := opened.List(t.Context(), "example.org")
			expectAdvice(t, v, err, c.want)
		})
	}
}

func TestAdviceForTheTextOfAnError(t *testing.T) {
	const (
		withKey    = `rfc2136: {servers: ["ns:53"], tsig: {name: k, secret: c2VjcmV0}}`
		withoutKey = `rfc2136: {servers: ["ns:53"]}`
		cloud      = "route53: {}"
		etcd       = `etcd: {endpoints: ["http://etcd:2379"]}`
	)
	for _, c := range []struct {
		settings   string
		kind       backend.Kind
		text, want string
	}{
		{withKey, backend.Denied, "the server does not know a key with this name and the algorithm hmac-sha256 (BADKEY)", "tsig.algorithm"},
		{withKey, backend.Denied, "the server has another secret for the key (BADSIG)", "the secret that the server has for key k"},
		{withKey, backend.Denied, "the clocks differ too much (BADTIME)", "synchronize the clocks"},
		{withKey, backend.Denied, "refused by ns:53 (REFUSED): it does not allow key k to update this", "allow key k updates"},
		{withKey, backend.Denied, "refused by ns:53 (REFUSED): it does not have zone dev.example.org or does not allow", "only a subdomain"},
		{withKey, backend.Rejected, "refused by ns:53 (NOTAUTH): it is not a primary of zone dev.example.org", "only a subdomain"},
		{withKey, backend.Temporary, "refused by ns:53 (SERVFAIL): see its log", "read the server's log"},
		{withKey, backend.Temporary, "dial tcp 127.0.0.1:530: i/o timeout", "firewalls"},
		{withKey, backend.Temporary, "dial tcp: lookup ns on 127.0.0.1:53: no such host", "host name"},
		{withoutKey, backend.Denied, "refused by ns:53 (REFUSED): it does not allow anybody without a key to update this", "set tsig"},
		{"chain: {provider: cloudflare}", backend.Temporary, "answers 500 Internal Server Error", "log of container provider-cloudflare"},
		{"chain: {provider: pdns}", backend.Temporary, "no answer within 30s", "log of container provider-pdns"},
		{`chain: {url: "http://remote"}`, backend.Temporary, "answers 502 Bad Gateway", "log of the provider"},
		{`chain: {url: "http://remote"}`, backend.Temporary, "no answer within 30s", "firewalls"},
		{cloud, backend.Temporary, "throttled: the account's requests per second are used up until the timeout", "limits the requests"},
		{cloud, backend.Temporary, "ServiceUnavailable: try again", "check its status"},
		{cloud, backend.Temporary, "503 ServerBusy: try again", "check its status"},
		{cloud, backend.Temporary, "Backend Error (500 backendError)", "check its status"},
		{cloud, backend.Temporary, "The resource named 'org' does not exist. (404 notFound)", "check that the zone exists"},
		{cloud, backend.Temporary, "500 of 600 changes made, this one is the next: i/o timeout", "firewalls"},
		{cloud, backend.Temporary, "no answer within the timeout", "firewalls"},
		{cloud, backend.Denied, "SignatureDoesNotMatch: Signature expired", "synchronize the clocks"},
		{cloud, backend.Denied, "open /keys/secret: no such file or directory", "path of that file"},
		{etcd, backend.Temporary, "the database of etcd is full; compact and defragment it", "what the message names"},
		{etcd, backend.Temporary, "no connection to etcd: tls: failed to verify certificate: x509: certificate has expired", "is valid"},
		{etcd, backend.Temporary, "no answer from etcd, which rejects this client: remote error: tls: bad certificate", "tls.certFile"},
	} {
		expectAdvice(t, viewWith(t, c.settings), &backend.Error{Kind: c.kind, Err: errors.New(c.text)}, c.want)
	}

	v := viewWith(t, cloud)
	expectAdvice(t, v, &backend.Error{Err: &net.OpError{Op: "read", Err: errors.New("reset")}}, "firewalls")
	record := backend.Key{Name: "www.example.org", Type: "TXT"}
	expectAdvice(t, v, &backend.Error{Kind: backend.Rejected, Key: record, Err: errors.New("too long")}, "does not accept this record")
}
