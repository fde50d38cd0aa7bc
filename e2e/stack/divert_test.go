package stack

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
)

// echoHandler responds with its name and the request's host, URL and protocol.
func echoHandler(name string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, name+" "+r.Host+" "+r.URL.String()+" "+r.Proto)
	})
}

func newTestDivert(t *testing.T) *Divert {
	t.Helper()
	d, err := NewDivert(t.TempDir(), map[string]http.Handler{"api.one.example": echoHandler("one"), "two.example": echoHandler("two")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return d
}

// client returns an HTTP client that uses the proxy and trusts its CA.
func (d *Divert) client(t *testing.T) *http.Client {
	t.Helper()
	pem, err := os.ReadFile(d.CAFile)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	proxy, err := url.Parse(d.URL)
	if err != nil {
		t.Fatal(err)
	}
	transport := &http.Transport{Proxy: http.ProxyURL(proxy), TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

func fetch(t *testing.T, client *http.Client, address string) (int, string, error) {
	t.Helper()
	resp, err := client.Get(address)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(body), err
}

func TestDivertAnswersForItsHostsAndNoOthers(t *testing.T) {
	t.Parallel()
	d := newTestDivert(t)
	client := d.client(t)
	for address, want := range map[string]string{
		"https://api.one.example/v1/x?y=z":     "one api.one.example /v1/x?y=z HTTP/2.0",
		"https://API.one.example/":             "one API.one.example / HTTP/2.0",
		"https://two.example:8443/a%2Fb":       "two two.example:8443 /a%2Fb HTTP/2.0",
		"http://two.example/latest/meta-data/": "two two.example /latest/meta-data/ HTTP/1.1",
	} {
		status, body, err := fetch(t, client, address)
		succeeded := err == nil && status == http.StatusOK
		if !succeeded || !strings.EqualFold(body, want) {
			t.Errorf("%s: %d %q, %v; want %q", address, status, body, err, want)
		}
	}
	if len(d.Refused()) != 0 {
		t.Errorf("refused %v", d.Refused())
	}
	if _, _, err := fetch(t, client, "https://www.example.org/"); err == nil || !strings.Contains(err.Error(), "Forbidden") {
		t.Errorf("a host that is not diverted: %v", err)
	}
	if status, _, err := fetch(t, client, "http://127.0.0.2:1/token"); err != nil || status != http.StatusForbidden {
		t.Errorf("a plain request to a host that is not diverted: %d, %v", status, err)
	}
	if want := []string{"www.example.org:443", "127.0.0.2:1"}; !slices.Equal(d.Refused(), want) {
		t.Errorf("refused %v, want %v", d.Refused(), want)
	}
}

func TestDivertRefusesForeignHostsInsideATunnel(t *testing.T) {
	t.Parallel()
	d := newTestDivert(t)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://two.example/", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	req.Host = "foreign.example"
	resp, err := d.client(t).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusForbidden {
		t.Errorf("answered with %s", resp.Status)
	}
}

func TestDivertCertificateNeedsItsCA(t *testing.T) {
	t.Parallel()
	d := newTestDivert(t)
	client := d.client(t)
	client.Transport.(*http.Transport).TLSClientConfig = nil // trust only the system's CAs
	if _, _, err := fetch(t, client, "https://two.example/"); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("an unknown authority: %v", err)
	}
}
