package join

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
	"github.com/spokedns/spokedns/corednsconfig/internal/authority"
	"github.com/spokedns/spokedns/internal/textfile"
)

// trustedCAsFile is an optional file beside Options.Config. It has further CAs that the clusters trust, while etcd's CA is replaced.
const trustedCAsFile = "trusted-cas.crt"

// center is the central DNS, as its files describe it at one time.
type center struct {
	central.Config
	issuer authority.Authority
}

func (r *Registry) load() (center, error) {
	config, configErr := central.Load(r.opts.Config)
	issuer, issuerErr := authority.Load(r.opts.CA)
	trusted, trustedErr := textfile.Read(filepath.Join(filepath.Dir(r.opts.Config), trustedCAsFile))
	if errors.Is(trustedErr, fs.ErrNotExist) {
		trustedErr = nil
	}
	return center{config, issuer.Trusting(trusted)}, errors.Join(configErr, issuerErr, trustedErr)
}

// connect returns a client of etcd's user root, which the caller closes, once etcd has responded.
func (r *Registry) connect(ctx context.Context, c center) (etcd *clientv3.Client, hasAuthentication bool, err error) {
	root, err := c.issuer.Issue(authority.Subject{Name: "root", Lifetime: time.Hour}, time.Now())
	if err != nil {
		return nil, false, err
	}
	tlsConfig, err := root.ClientTLS()
	if err != nil {
		return nil, false, err
	}
	tlsConfig.VerifyConnection = func(verified tls.ConnectionState) error {
		r.opts.Metrics.setCentralExpiry("etcd", verified.PeerCertificates[0].NotAfter)
		return nil
	}
	options := etcdclient.Options{Endpoints: c.Server.Etcd.Endpoints}
	if etcd, err = etcdclient.ConnectWithTLS(ctx, options, tlsConfig, r.opts.Call); err != nil {
		return nil, false, err
	}

	ctx, cancel := context.WithTimeout(ctx, r.opts.Call)
	defer cancel()
	status, err := etcd.AuthStatus(ctx)
	if err != nil {
		_ = etcd.Close() // the error of the request is the one to report
		return nil, false, fmt.Errorf("central etcd at %s: %w", options.Servers(), err)
	}
	return etcd, status.Enabled, nil
}

// changeEtcd calls change with the current members. Only one change runs at a time, so that no revoked user is restored. The wait for
// the others does not count towards its timeout.
func (r *Registry) changeEtcd(ctx context.Context, change func(context.Context, members) error) error {
	r.etcdWrites.Lock()
	defer r.etcdWrites.Unlock()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	all, err := r.store.read(ctx)
	if err != nil {
		return err
	}
	return change(ctx, all)
}

func (r *Registry) log(changes []string) {
	for _, change := range changes {
		r.opts.Log.Info("changed the central etcd", "change", change)
	}
}
