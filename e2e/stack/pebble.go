package stack

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
)

// PebbleConfig describes a Pebble, the certificate authority for tests of ACME clients.
type PebbleConfig struct {
	Resolver string // host:port of the only DNS server that Pebble and its clients query
	HTTPPort int    // to which it connects for HTTP-01, instead of port 80
}

// Pebble is a running Pebble. It really validates each challenge.
type Pebble struct {
	*Part
	URL string // of the ACME directory

	resolver string
	dir      string
	roots    *x509.CertPool // of the certificates that it issues
}

// Pebble starts the certificate authority, and waits until it has created its root certificate.
func (s *Stack) Pebble(ctx context.Context, c PebbleConfig) (*Pebble, error) {
	program, err := System("pebble", "pebble")
	if err != nil {
		return nil, err
	}
	port, managementPort, err := FreePorts()
	if err != nil {
		return nil, err
	}
	p := &Pebble{URL: fmt.Sprintf("https://127.0.0.1:%d/dir", port), resolver: c.Resolver, dir: filepath.Join(s.Dir, "pebble")}
	config := fmt.Sprintf(`{"pebble": {"listenAddress": "127.0.0.1:%d", "managementListenAddress": "127.0.0.1:%d", "httpPort": %d,
		"certificate": "tls.crt", "privateKey": "tls.key"}}`, port, managementPort, c.HTTPPort)
	if err := writeFiles(p.dir, map[string]string{"config.json": config}); err != nil {
		return nil, err
	}
	if err := writeCertificates(p.dir, "pebble", "127.0.0.1"); err != nil {
		return nil, err
	}
	client, err := p.client()
	if err != nil {
		return nil, err
	}
	defer client.CloseIdleConnections()

	cmd := exec.Command(program, "-config", "config.json", "-dnsserver", c.Resolver)
	cmd.Dir = p.dir
	// By default, Pebble delays validations, rejects nonces and reuses authorizations at random.
	cmd.Env = []string{"PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0"}
	ready := func(ctx context.Context) error {
		root, err := Get(ctx, client, fmt.Sprintf("https://127.0.0.1:%d/roots/0", managementPort))
		if err != nil {
			return err
		}
		if p.roots, err = certPool([]byte(root)); err != nil {
			return err
		}
		return AnswersOK(client, p.URL)(ctx)
	}
	p.Part, err = s.Start(ctx, "pebble", ready, cmd)
	return p, err
}

// caFile returns the path of the authority that has signed the certificate of Pebble's own listeners.
func (p *Pebble) caFile() string { return filepath.Join(p.dir, "ca.crt") }

func (p *Pebble) client() (*http.Client, error) {
	ca, err := os.ReadFile(p.caFile())
	if err != nil {
		return nil, err
	}
	pool, err := certPool(ca)
	return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}}, err
}

func certPool(pem []byte) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("no certificate in %q", pem)
	}
	return pool, nil
}
