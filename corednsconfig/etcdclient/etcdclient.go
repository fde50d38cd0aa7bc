// Package etcdclient creates the etcd client of a command from its options.
package etcdclient

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/textfile"
)

// Options are etcd's addresses, the TLS settings and the credentials. They are not read from environment variables,
// because names such as USERNAME have another meaning there.
type Options struct {
	Endpoints    []string `name:"endpoints" env:"-" help:"URLs of the etcd servers, http:// or https://." placeholder:"URL" required:""`
	Username     string   `name:"username" env:"-" help:"User name, if etcd requires authentication." placeholder:"USER"`
	PasswordFile string   `name:"password-file" env:"-" help:"File with the user's password." placeholder:"FILE"`
	CAFile       string   `name:"tls-ca-file" env:"-" help:"CA certificates for verifying etcd. Default: the system's." placeholder:"FILE"`
	CertFile     string   `name:"tls-cert-file" env:"-" help:"Client certificate." placeholder:"FILE"`
	KeyFile      string   `name:"tls-key-file" env:"-" help:"Key of the client certificate." placeholder:"FILE"`
	ServerName   string   `name:"tls-server-name" env:"-" help:"Name in etcd's certificate, if it differs from the endpoint's host." placeholder:"NAME"`
}

// Validate returns one error for each invalid option, with its value and what would be valid. It reads no file.
func (o Options) Validate() error {
	var errs []error
	wrong := func(option, value, want string) {
		errs = append(errs, fmt.Errorf("%s is %q: must be %s", option, secret.Shown(option, value), want))
	}
	if len(o.Endpoints) == 0 {
		wrong("endpoints", "", "at least one URL, for example https://etcd.internal:2379")
	}
	if setting.IsOnlyOneSet(o.Username, o.PasswordFile) {
		wrong("password-file", o.PasswordFile, "set together with user")
	}
	if setting.IsOnlyOneSet(o.CertFile, o.KeyFile) {
		wrong("tls-key-file", o.KeyFile, "set together with its certificate")
	}
	return errors.Join(errs...)
}

// Servers returns the endpoints for messages, without credentials.
func (o Options) Servers() string { return secret.Shown("", strings.Join(o.Endpoints, ", ")) }

// Connect returns a client, which the caller closes. It reads the files in the options. If a user is set, it also
// authenticates, within the timeout.
func Connect(ctx context.Context, o Options, timeout time.Duration) (*clientv3.Client, error) {
	tlsConfig, err := o.tls()
	if err != nil {
		return nil, err
	}
	return ConnectWithTLS(ctx, o, tlsConfig, timeout)
}

// ConnectWithTLS is Connect with a TLS configuration instead of the options' files.
func ConnectWithTLS(ctx context.Context, o Options, tlsConfig *tls.Config, timeout time.Duration) (_ *clientv3.Client, err error) {
	const maxResponse = 256 << 20 // bytes: 25 kB for each key of a page
	cfg := clientv3.Config{
		Endpoints: o.Endpoints, Username: o.Username, TLS: tlsConfig, Context: ctx, DialTimeout: timeout, Logger: zap.NewNop(),
		MaxCallRecvMsgSize: maxResponse, DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(keepConnectionError)},
	}
	if o.PasswordFile != "" {
		if cfg.Password, err = Password(o.PasswordFile); err != nil {
			return nil, err
		}
	}
	client, err := clientv3.New(cfg)
	if err != nil {
		return nil, fmt.Errorf("authenticate at %s: %w", o.Servers(), err)
	}
	return client, nil
}

// keepConnectionError is an interceptor for requests that time out without a connection. gRPC's error has the reason, such as an expired
// certificate, but etcd's client would replace it by the error of the context.
func keepConnectionError(
	ctx context.Context, method string, request, reply any, connection *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	err := invoke(ctx, method, request, reply, connection, opts...)
	if status.Code(err) != codes.DeadlineExceeded || connection.GetState() == connectivity.Ready {
		return err
	}

	reason := status.Convert(err).Message()
	// With TLS 1.3, a server rejects a certificate after the client has completed the handshake, so the client may miss the alert.
	for _, symptom := range []string{"remote error: tls", "broken pipe", "connection reset"} {
		if strings.Contains(reason, symptom) {
			reason += "; etcd may have rejected the client certificate: tls-cert-file must be set, not expired, and from etcd's CA"
			break
		}
	}
	return fmt.Errorf("%w: %s", context.DeadlineExceeded, reason)
}

// Password returns the content of a password file, without the line end.
func Password(file string) (string, error) {
	b, err := secret.ReadFile(file)
	return strings.TrimRight(string(b), "\r\n"), err
}

// tls returns the TLS configuration, or nil if no TLS option is set.
func (o Options) tls() (*tls.Config, error) {
	if o.CAFile == "" && o.CertFile == "" && o.ServerName == "" {
		return nil, nil
	}

	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: o.ServerName}
	if o.CAFile != "" {
		authority, err := textfile.Read(o.CAFile)
		if err != nil {
			return nil, fmt.Errorf("tls-ca-file: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(authority) {
			return nil, fmt.Errorf("tls-ca-file is %q: must be a file with certificates in PEM form", o.CAFile)
		}
	}

	if o.CertFile != "" {
		certificate, err := textfile.Read(o.CertFile)
		if err != nil {
			return nil, fmt.Errorf("tls-cert-file: %w", err)
		}
		key, err := textfile.Read(o.KeyFile)
		if err != nil {
			return nil, fmt.Errorf("tls-key-file: %w", err)
		}
		pair, err := tls.X509KeyPair(certificate, key)
		if err != nil {
			return nil, fmt.Errorf("tls-cert-file is %q, tls-key-file %q: %w", o.CertFile, o.KeyFile, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
