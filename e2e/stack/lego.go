package stack

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// Challenge is the way in which the ACME client lego proves that it controls a name.
type Challenge struct{ args, env []string }

// HTTP01 returns the challenge in which lego serves its token on a port of 127.0.0.1.
func HTTP01(port int) Challenge {
	return Challenge{args: []string{"--http", fmt.Sprintf("--http.port=127.0.0.1:%d", port)}}
}

// DNS01 returns the challenge in which lego writes its token to a primary (host:port) with a dynamic update.
func DNS01(primary string, key TSIGKey) Challenge {
	return Challenge{
		// Without disable-cp, lego would query the zone's NS hosts on port 53.
		args: []string{"--dns=rfc2136", "--dns.disable-cp"},
		env: []string{
			"RFC2136_NAMESERVER=" + primary, "RFC2136_SEQUENCE_INTERVAL=1",
			"RFC2136_TSIG_KEY=" + key.Name, "RFC2136_TSIG_ALGORITHM=" + key.Algorithm + ".", "RFC2136_TSIG_SECRET=" + key.Secret,
		},
	}
}

// Issue lets the real lego order a certificate with a new account. It returns nil if the certificate is from Pebble, and has exactly
// these names. If the order fails, the error has the output of lego.
func (p *Pebble) Issue(ctx context.Context, challenge Challenge, names ...string) error {
	program, err := System("lego", "lego")
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(p.dir, "lego")
	if err != nil {
		return err
	}
	args := []string{
		"--server=" + p.URL, "--dns.resolvers=" + p.resolver,
		"--accept-tos", "--email=admin@example.org", "--path=" + dir, "--filename=issued",
	}
	for _, name := range names {
		args = append(args, "--domains="+name)
	}
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, slices.Concat(args, challenge.args, []string{"run"})...)
	cmd.Env = append([]string{"LEGO_CA_CERTIFICATES=" + p.caFile()}, challenge.env...)
	if err := run(cmd); err != nil {
		return err
	}
	return p.verify(filepath.Join(dir, "certificates", "issued"), names)
}

// verify checks the certificate and the key that lego has stored in path.crt and path.key.
func (p *Pebble) verify(path string, names []string) error {
	pair, err := tls.LoadX509KeyPair(path+".crt", path+".key")
	if err != nil {
		return err
	}
	if got := pair.Leaf.DNSNames; !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(names))) {
		return fmt.Errorf("the certificate has the names %q, want %q", got, names)
	}
	chain, err := os.ReadFile(path + ".crt")
	if err != nil {
		return err
	}
	intermediates, err := certPool(chain)
	if err != nil {
		return err
	}
	_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: p.roots, Intermediates: intermediates})
	return err
}
