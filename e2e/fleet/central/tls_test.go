package central_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/pki"
)

// CoreDNS gives the same answer over both protocols, and loads a renewed certificate without a restart. It also delegates ACME challenges.
func TestAnswersOverTLSAndHTTPS(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	ca, err := pki.New("clients' authority", pki.PerTest)
	c.must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.PEM)
	dir := t.TempDir()
	writeNewCertificate := func() {
		pair, err := ca.Issue(pki.Subject{Name: "central DNS", Hosts: []string{"127.0.0.1"}})
		c.must(err)
		for file, content := range map[string][]byte{c.server.TLS.CertFile: pair.Cert, c.server.TLS.KeyFile: pair.Key} {
			c.must(os.WriteFile(file+".new", content, 0o600))
			c.must(os.Rename(file+".new", file))
		}
	}

	c.server.Reload = true
	c.server.ACMEDomain = "acme.example.net"
	c.server.TLS = central.TLS{CertFile: filepath.Join(dir, "tls.crt"), KeyFile: filepath.Join(dir, "tls.key")}
	for _, port := range []*int{&c.server.TLS.Port, &c.server.TLS.HTTPSPort} {
		*port, err = stack.FreePort()
		c.must(err)
	}
	c.server.Upstreams = []string{cloudDNS(t)}
	writeNewCertificate()
	c.startCoreDNS()

	question := new(dns.Msg).SetQuestion("ns1.ns.dns."+base+".", dns.TypeA)
	want := "ns1.ns.dns." + base + " A 192.0.2.53"
	trust := &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	tlsAddr := fmt.Sprintf("127.0.0.1:%d", c.server.TLS.Port)
	tlsClient := &dns.Client{Net: "tcp-tls", TLSConfig: trust, Timeout: 10 * time.Second}
	in, _, err := tlsClient.ExchangeContext(t.Context(), question, tlsAddr)
	c.must(err)
	if got := answer(in); got != want {
		t.Errorf("over TLS: %s, want %s", got, want)
	}

	in = c.exchangeOverHTTPS(question, trust)
	if got := answer(in); got != want {
		t.Errorf("over HTTPS: %s, want %s", got, want)
	}

	before, err := certificateSerial(t.Context(), tlsAddr, trust)
	c.must(err)
	writeNewCertificate()
	c.must(stack.Eventually(t.Context(), waitTimeout, func(ctx context.Context) error {
		now, err := certificateSerial(ctx, tlsAddr, trust)
		if err == nil && now == before {
			err = fmt.Errorf("the certificate is still %s", now)
		}
		return err
	}))

	// The name of an ACME challenge is an alias for the corresponding name below ACMEDomain.
	for name, want := range map[string]string{
		"_acme-challenge.web.c1." + base: "_acme-challenge.web.c1." + base + " CNAME web.c1.acme.example.net",
		"_acme-challenge." + base:        "_acme-challenge." + base + " CNAME acme.example.net",
	} {
		for _, typ := range []string{"TXT", "CNAME"} {
			if got := answer(c.query(name, typ)); got != want {
				t.Errorf("%s %s: %s, want %s", name, typ, got, want)
			}
		}
	}
}

func (c *centralDNS) exchangeOverHTTPS(question *dns.Msg, trust *tls.Config) *dns.Msg {
	c.Helper()
	packed, err := question.Pack()
	c.must(err)
	req, err := http.NewRequestWithContext(c.Context(), http.MethodPost,
		fmt.Sprintf("https://127.0.0.1:%d/dns-query", c.server.TLS.HTTPSPort), bytes.NewReader(packed))
	c.must(err)
	req.Header.Set("Content-Type", "application/dns-message")
	httpsClient := &http.Client{Transport: &http.Transport{TLSClientConfig: trust}}
	resp, err := httpsClient.Do(req)
	c.must(err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	c.must(err)
	in := new(dns.Msg)
	c.must(in.Unpack(body))
	return in
}

// certificateSerial returns the serial number of the certificate that a server presents.
func certificateSerial(ctx context.Context, addr string, trust *tls.Config) (string, error) {
	conn, err := (&tls.Dialer{Config: trust}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber.String(), nil
}
