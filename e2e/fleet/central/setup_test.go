package central_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
	"github.com/spokedns/spokedns/corednsconfig/etcdlint"
	"github.com/spokedns/spokedns/e2e/stack"
)

func TestCommandsNameAnInvalidCertificate(t *testing.T) {
	t.Parallel()
	c := &centralDNS{T: t, Stack: stack.ForTest(t)}
	etcd, err := c.Etcd(t.Context(), stack.EtcdConfig{TLS: true, NoSync: true})
	c.must(err)

	// Without a CA file, no command trusts etcd's certificate.
	options := central.SetupOptions{
		Config: filepath.Join(c.Dir, "central.yaml"), Timeout: time.Second,
		Options: etcdclient.Options{Endpoints: []string{etcd.Endpoint}, CertFile: etcd.CertFile, KeyFile: etcd.KeyFile},
	}
	c.must(os.WriteFile(options.Config, []byte(documented(t, "yaml")), 0o600))
	lint := etcdlint.Options{Options: options.Options, Zones: []string{base}, Timeout: time.Second}
	lintAsUser := lint
	lintAsUser.Username = "coredns"
	lintAsUser.PasswordFile = filepath.Join(c.Dir, "password")
	c.must(os.WriteFile(lintAsUser.PasswordFile, []byte("secret"), 0o600))

	for name, run := range map[string]func(context.Context) error{
		"central-setup":             func(ctx context.Context) error { return central.Setup(ctx, options, io.Discard) },
		"lint-etcd":                 func(ctx context.Context) error { return etcdlint.Run(ctx, lint, io.Discard) },
		"lint-etcd with a password": func(ctx context.Context) error { return etcdlint.Run(ctx, lintAsUser, io.Discard) },
	} {
		c.must(stack.Eventually(t.Context(), waitTimeout, func(ctx context.Context) error {
			if got := fmt.Sprint(run(ctx)); !strings.Contains(got, "certificate signed by unknown authority") {
				return fmt.Errorf("the error of %s does not name the certificate: %s", name, got)
			}
			return nil
		}))
	}

	// Now etcd is trusted, but the client has no certificate.
	options.CAFile = etcd.CAFile
	options.CertFile = ""
	options.KeyFile = ""
	options.Timeout = waitTimeout
	reader, writer := io.Pipe()
	defer reader.Close()
	go func() { _ = writer.CloseWithError(central.Setup(t.Context(), options, writer)) }()
	lines := bufio.NewScanner(reader)
	for lines.Scan() {
		if strings.Contains(lines.Text(), "tls-cert-file must be set") {
			return
		}
	}
	t.Errorf("central-setup does not name the missing client certificate while it waits: %v", lines.Err())
}

// A new etcd gets the chart's Job and the setup that watches it at the same time. Both replace the users that have a password.
func TestTwoSetupsCanRunAtOnce(t *testing.T) {
	t.Parallel()
	const user = "skydns.cluster.c1"
	c := &centralDNS{T: t, Stack: stack.ForTest(t)}
	etcd, err := c.Etcd(t.Context(), stack.EtcdConfig{TLS: true, NoSync: true})
	c.must(err)
	const config = "landscape: {zones: [%s], clusters: [{name: c1}, {name: c2}, {name: c3}]}\nserver: {etcd: {endpoints: [%q]}}\n"
	options := central.SetupOptions{
		Config: stack.TempFile(t, "central.yaml", fmt.Appendf(nil, config, base, etcd.Endpoint)), Timeout: waitTimeout,
		Passwords: filepath.Dir(stack.TempFile(t, user, []byte(clusterPassword))),
		Options: etcdclient.Options{
			Endpoints: []string{etcd.Endpoint}, CAFile: etcd.CAFile, CertFile: etcd.CertFile, KeyFile: etcd.KeyFile,
			Username: "root", PasswordFile: stack.TempFile(t, "root", []byte(rootPassword)),
		},
	}

	var setups errgroup.Group
	for range 2 {
		setups.Go(func() error { return central.Setup(t.Context(), options, io.Discard) })
	}
	c.must(setups.Wait())
	client, err := etcd.ClientAs(user, clusterPassword)
	c.must(err)
	defer client.Close()
	_, err = client.Put(t.Context(), "/skydns/example/lab/c1/app/x", "{}")
	c.must(err)
}
