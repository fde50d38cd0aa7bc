package stack

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// WebhookServerURL is where external-dns serves the webhook protocol. The address is not configurable.
const WebhookServerURL = "http://" + webhookServerAddress

const webhookServerAddress = "127.0.0.1:8888"

// WebhookServerConfig selects the provider that external-dns serves as a webhook.
type WebhookServerConfig struct {
	Version string   // of external-dns: "v0.24" (the default) or "v0.20"
	Args    []string // the provider and its settings
	Env     []string // added to the environment
}

// RFC2136Provider returns the flags for external-dns's built-in rfc2136 provider.
func RFC2136Provider(n *Server, zones ...string) []string {
	host, port, _ := net.SplitHostPort(n.Addr)
	args := []string{
		"--provider=rfc2136", "--rfc2136-host=" + host, "--rfc2136-port=" + port, "--rfc2136-tsig-axfr",
		"--rfc2136-tsig-keyname=" + n.Key.Name, "--rfc2136-tsig-secret=" + n.Key.Secret, "--rfc2136-tsig-secret-alg=" + n.Key.Algorithm,
	}
	for _, zone := range zones {
		args = append(args, "--rfc2136-zone="+zone, "--domain-filter="+zone)
	}
	return args
}

// WebhookServer starts the real external-dns as a webhook server and waits until it responds at WebhookServerURL. The port is fixed, so the
// process holds a lock until it exits, and other tests on the machine wait for that lock.
func (s *Stack) WebhookServer(ctx context.Context, c WebhookServerConfig) (*Part, error) {
	program, err := Tool("external-dns-" + cmp.Or(c.Version, "v0.24"))
	if err != nil {
		return nil, err
	}

	lock, err := lockWebhookPort(ctx)
	if err != nil {
		return nil, err
	}
	defer lock.Close() // the child process inherits the lock
	// The lock does not keep unrelated programs from using the port.
	if err := checkUnused(webhookServerAddress); err != nil {
		return nil, fmt.Errorf("external-dns --webhook-server must listen on %s, which is in use: %w", webhookServerAddress, err)
	}

	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	args := []string{"--webhook-server", "--source=fake", "--policy=sync", fmt.Sprintf("--metrics-address=127.0.0.1:%d", port)}
	cmd := exec.Command(program, append(args, c.Args...)...)
	cmd.ExtraFiles = []*os.File{lock}
	cmd.Env = append(os.Environ(), c.Env...)
	return s.Start(ctx, "webhook-server", AnswersOK(http.DefaultClient, WebhookServerURL+"/"), cmd)
}

// lockWebhookPort waits for the lock of the fixed port. The lock is released when the returned file is closed in every
// process that has the file open.
func lockWebhookPort(ctx context.Context) (*os.File, error) {
	path := filepath.Join(os.TempDir(), "spokedns-e2e-webhook-server.lock")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	for {
		if err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
			return f, nil
		}
		if err := sleep.For(ctx, 100*time.Millisecond); err != nil {
			_ = f.Close()
			return nil, fmt.Errorf("wait for the webhook server of another test (%s): %w", path, err)
		}
	}
}
