package stack

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// EtcdConfig describes an etcd server. The zero value uses plain HTTP, has no users, and syncs
// to disk as a production server does.
type EtcdConfig struct {
	Name         string // of the process, "etcd" when empty
	TLS          bool   // serve https, and require a client certificate signed by the same authority
	RootPassword string // when set, authentication is on and root has this password
	NoSync       bool   // do not wait for the disk; for tests that measure nothing
	QuotaBytes   int    // largest database; 0 for etcd's own default
	// Also lists additional listen addresses, such as those that pods can reach. They use the port of Endpoint.
	Also []netip.Addr
}

// Etcd is a running etcd server that can be killed and started again on the same data.
type Etcd struct {
	*Part
	Endpoint                  string // "http://127.0.0.1:port" or "https://…"
	CAFile, CertFile, KeyFile string // what a client needs; empty without TLS

	stack        *Stack
	name         string
	args         []string
	rootPassword string
}

// Etcd starts an etcd server and waits until it answers linearizable reads.
func (s *Stack) Etcd(ctx context.Context, cfg EtcdConfig) (*Etcd, error) {
	cfg.Name = cmp.Or(cfg.Name, "etcd")
	clientPort, peerPort, err := FreePorts()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(s.Dir, cfg.Name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	scheme := "http"
	if cfg.TLS {
		scheme = "https"
	}
	e := &Etcd{Endpoint: fmt.Sprintf("%s://127.0.0.1:%d", scheme, clientPort), stack: s, name: cfg.Name}
	peer := fmt.Sprintf("http://127.0.0.1:%d", peerPort)
	listenURLs := e.Endpoint
	for _, addr := range cfg.Also {
		listenURLs += "," + scheme + "://" + netip.AddrPortFrom(addr, uint16(clientPort)).String()
	}

	e.args = []string{
		"--name", cfg.Name, "--data-dir", filepath.Join(dir, "data"), "--log-level", "warn",
		"--listen-client-urls", listenURLs, "--advertise-client-urls", e.Endpoint,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", cfg.Name + "=" + peer,
		"--bcrypt-cost", "4", // makes password checks fast
	}
	if cfg.NoSync {
		e.args = append(e.args, "--unsafe-no-fsync")
	}
	if cfg.QuotaBytes > 0 {
		e.args = append(e.args, "--quota-backend-bytes", fmt.Sprint(cfg.QuotaBytes))
	}
	if cfg.TLS {
		// The server and its clients use the same certificate.
		if err := writeCertificates(dir, "etcd", "127.0.0.1", "localhost", "etcd.internal"); err != nil {
			return nil, err
		}
		e.CAFile = filepath.Join(dir, "ca.crt")
		e.CertFile = filepath.Join(dir, "tls.crt")
		e.KeyFile = filepath.Join(dir, "tls.key")
		e.args = append(e.args, "--cert-file", e.CertFile, "--key-file", e.KeyFile, "--trusted-ca-file", e.CAFile, "--client-cert-auth")
	}

	if err := e.Restart(ctx); err != nil {
		return nil, err
	}
	if cfg.RootPassword != "" {
		if err := e.enableAuth(ctx, cfg.RootPassword); err != nil {
			return nil, fmt.Errorf("enable authentication of %s: %w", cfg.Name, err)
		}
	}
	return e, nil
}

// Restart starts the server again on the data it had; it must have exited.
func (e *Etcd) Restart(ctx context.Context) error {
	program, err := Tool("etcd")
	if err != nil {
		return err
	}
	e.Part, err = e.stack.Start(ctx, e.name, e.checkReady, exec.Command(program, e.args...))
	return err
}

// Client returns a client with the permissions of root; the caller closes it.
func (e *Etcd) Client() (*clientv3.Client, error) {
	if e.rootPassword == "" {
		return e.ClientAs("", "")
	}
	return e.ClientAs("root", e.rootPassword)
}

// ClientAs returns a client of the given user; the caller closes it.
func (e *Etcd) ClientAs(user, password string) (*clientv3.Client, error) {
	cfg := clientv3.Config{
		Endpoints: []string{e.Endpoint}, Username: user, Password: password,
		DialTimeout: 5 * time.Second, Logger: zap.NewNop(),
	}
	if e.CAFile != "" {
		ca, err := os.ReadFile(e.CAFile)
		if err != nil {
			return nil, err
		}
		pair, err := tls.LoadX509KeyPair(e.CertFile, e.KeyFile)
		if err != nil {
			return nil, err
		}
		pool := x509.NewCertPool()
		pool.AppendCertsFromPEM(ca)
		cfg.TLS = &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	}
	return clientv3.New(cfg)
}

// AddUser creates a user whose only role may read and write the keys below the prefix.
func (e *Etcd) AddUser(ctx context.Context, user, password, prefix string) error {
	client, err := e.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	_, roleErr := client.RoleAdd(ctx, user)
	_, grantErr := client.RoleGrantPermission(ctx, user, prefix, clientv3.GetPrefixRangeEnd(prefix),
		clientv3.PermissionType(clientv3.PermReadWrite))
	_, userErr := client.UserAdd(ctx, user, password)
	_, assignErr := client.UserGrantRole(ctx, user, user)
	return errors.Join(roleErr, grantErr, userErr, assignErr)
}

func (e *Etcd) enableAuth(ctx context.Context, password string) error {
	client, err := e.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	_, userErr := client.UserAdd(ctx, "root", password)
	_, assignErr := client.UserGrantRole(ctx, "root", "root")
	if err := errors.Join(userErr, assignErr); err != nil {
		return err
	}
	if _, err := client.AuthEnable(ctx); err != nil {
		return err
	}
	e.rootPassword = password
	return nil
}

func (e *Etcd) checkReady(ctx context.Context) error {
	client, err := e.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	_, err = client.Get(ctx, "health")
	return err
}
