// Package join gives clusters a subdomain and a credential in the central DNS, and revokes both when they leave.
//
// A ConfigMap in the management cluster stores which cluster has which subdomain, and the name of its user. The users in etcd follow it,
// so they return when etcd is rebuilt. A credential is a client certificate for that user. Only the cluster has its key.
package join

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
	"github.com/spokedns/spokedns/corednsconfig/internal/authority"
)

// Options configure a Registry.
type Options struct {
	// Config is the file that describes the central DNS, and CA the directory of etcd's CA. Both are read again at each use.
	Config, CA string
	// Client is for the management cluster, and has no cache. ConfigMap stores the members.
	Client    client.Client
	ConfigMap client.ObjectKey
	// Interval is the time between comparisons of etcd's users with the members.
	Interval time.Duration
	// Call is the timeout of the first request to etcd.
	Call time.Duration
	Log  *slog.Logger
}

// Registry manages the joined clusters. It is safe for concurrent use.
type Registry struct {
	opts    Options
	store   *store
	changed chan struct{} // a member has begun to leave

	etcdWrites sync.Mutex // held from reading the members until etcd has their users, so that no revoked user is restored
}

// changeTimeout limits a series of changes in etcd.
const changeTimeout = time.Minute

// New returns a Registry, or an error if its files cannot be used.
func New(opts Options) (*Registry, error) {
	r := &Registry{opts: opts, store: &store{client: opts.Client, key: opts.ConfigMap}, changed: make(chan struct{}, 1)}
	if _, _, err := r.load(); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Registry) load() (central.Config, authority.Authority, error) {
	config, configErr := central.Load(r.opts.Config)
	issuer, issuerErr := authority.Load(r.opts.CA)
	return config, issuer, errors.Join(configErr, issuerErr)
}

// Join implements install.Central. A cluster that has the certificate of its user keeps that user, and etcd is not needed. Any other gets
// a new user, which revokes the former one: a cluster that was replaced under the same name can no longer write.
func (r *Registry) Join(
	ctx context.Context, cluster, subdomain string, current map[string][]byte,
) (credential map[string][]byte, refusal string, err error) {
	config, issuer, err := r.load()
	if err != nil {
		return nil, "", err
	}
	const advice = ". To choose another, set the cluster's label " + v1alpha1.SubdomainLabel
	if problem := config.CheckSubdomain(subdomain); problem != nil {
		return nil, problem.Error() + advice, nil //nolint:nilerr // a refusal is a result
	}
	all, err := r.store.read(ctx)
	if err != nil {
		return nil, "", err
	}

	user := all[subdomain].User
	hasCurrentPath := strings.HasPrefix(user, config.Landscape.JoinedUser(subdomain, "")) // landscape.path can change
	isMember := all[subdomain].State == joined && hasCurrentPath && authority.Files(current).CommonName() == user
	rival := all.rival(subdomain, cluster)
	asking := applicant{cluster: cluster, subdomain: subdomain, user: issuer.NameOf(current)}
	switch {
	case rival != "" && asking.user == user:
		err = r.store.update(ctx, func(all members) (members, error) { return all.withSuccessor(subdomain, cluster), nil })
	case rival == "" && !isMember:
		user, rival, err = r.admit(ctx, config, issuer, asking)
	}
	if err != nil {
		return nil, "", err
	}
	if rival != "" {
		return nil, fmt.Sprintf("subdomain is %q: must be one that no other cluster has, but %s has it", subdomain, rival) + advice, nil
	}
	credential, err = issuer.Renew(current, authority.Subject{Name: user, Lifetime: authority.Year}, time.Now())
	return credential, "", err
}

// applicant is a cluster that asks for a subdomain.
type applicant struct {
	cluster, subdomain string
	user               string // in the certificate that it has; "" without a valid one
}

// admit stores a member, and then creates its user. If another cluster has the subdomain, it only returns that one.
func (r *Registry) admit(
	ctx context.Context, config central.Config, issuer authority.Authority, a applicant,
) (user, rival string, err error) {
	etcd, hasAuthentication, err := r.connect(ctx, config, issuer)
	if err != nil {
		return "", "", err
	}
	defer etcd.Close()
	if !hasAuthentication {
		return "", "", errors.New("authentication is off in the central etcd, so a credential could write all names: run central-setup")
	}

	r.etcdWrites.Lock()
	defer r.etcdWrites.Unlock()
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	all, err := r.store.read(ctx)
	if rival = all.rival(a.subdomain, a.cluster); err != nil || rival != "" {
		return "", rival, err
	}
	if all[a.subdomain].State == leaving {
		if err := r.dismiss(ctx, etcd, config, a.subdomain); err != nil {
			return "", "", err
		}
	}
	existing, err := central.JoinedUsers(ctx, etcd, config.Landscape)
	if err != nil {
		return "", "", err
	}

	// After the ConfigMap was lost or restored, only etcd knows who has the subdomain.
	switch users := existing[a.subdomain]; {
	case slices.Contains(users, a.user):
		user = a.user
	case len(users) > 0 && all[a.subdomain].State != joined:
		return "", "the cluster of etcd's user " + users[0], nil
	default:
		const idLength = 10 // 50 random bits
		user = config.Landscape.JoinedUser(a.subdomain, strings.ToLower(rand.Text()[:idLength]))
	}
	if err := r.store.update(ctx, func(all members) (members, error) { return all.withMember(a.subdomain, a.cluster, user) }); err != nil {
		return "", "", err
	}
	changes, err := central.Admit(ctx, etcd, config.Landscape, []central.JoinedCluster{{Subdomain: a.subdomain, User: user}})
	r.log(changes)
	return user, "", err
}

// Leave implements controller.Central. It only stores that the cluster is leaving, so it also works while etcd is down.
func (r *Registry) Leave(ctx context.Context, cluster string) error {
	wasMember := false
	err := r.store.update(ctx, func(all members) (members, error) {
		next := all.withLeaving(cluster)
		wasMember = len(next.in(leaving)) > len(all.in(leaving))
		return next, nil
	})
	if wasMember {
		select {
		case r.changed <- struct{}{}:
		default: // a synchronization is already requested
		}
	}
	return err
}

// Run calls Sync at each interval and after Leave, until ctx ends.
func (r *Registry) Run(ctx context.Context) error {
	for {
		if err := r.Sync(ctx); err != nil && ctx.Err() == nil {
			r.opts.Log.Warn("cannot update the users of joined clusters in the central etcd", "error", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-r.changed:
		case <-time.After(r.opts.Interval):
		}
	}
}

// Sync deletes the users and names of leaving members, and restores the users of the others. It never changes a subdomain without a
// member, so the loss of the ConfigMap deletes nothing.
func (r *Registry) Sync(ctx context.Context) error {
	if all, err := r.store.read(ctx); err != nil || len(all) == 0 {
		return err
	}
	config, issuer, err := r.load()
	if err != nil {
		return err
	}
	etcd, _, err := r.connect(ctx, config, issuer)
	if err != nil {
		return err
	}
	defer etcd.Close()

	r.etcdWrites.Lock()
	defer r.etcdWrites.Unlock()
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	all, err := r.store.read(ctx)
	if err != nil {
		return err
	}
	var errs []error
	for _, subdomain := range all.in(leaving) {
		errs = append(errs, r.dismiss(ctx, etcd, config, subdomain))
	}
	existing, err := central.JoinedUsers(ctx, etcd, config.Landscape)
	if err != nil {
		return errors.Join(append(errs, err)...)
	}
	var clusters []central.JoinedCluster
	for _, subdomain := range all.in(joined) {
		if users := existing[subdomain]; len(users) > 0 && !slices.Contains(users, all[subdomain].User) {
			continue // the entry may be from a backup, and its user revoked; Join corrects it
		}
		if err := config.CheckSubdomain(subdomain); err != nil {
			errs = append(errs, fmt.Errorf("cluster %s: %w", all[subdomain].Cluster, err))
			continue
		}
		clusters = append(clusters, central.JoinedCluster{Subdomain: subdomain, User: all[subdomain].User})
	}
	changes, err := central.Admit(ctx, etcd, config.Landscape, clusters)
	r.log(changes)
	return errors.Join(append(errs, err)...)
}

// dismiss deletes the user and the names of a leaving member, and then frees its subdomain.
func (r *Registry) dismiss(ctx context.Context, etcd *clientv3.Client, config central.Config, subdomain string) error {
	changes, err := central.Dismiss(ctx, etcd, config, subdomain)
	r.log(changes)
	if err != nil {
		return err
	}
	return r.store.update(ctx, func(all members) (members, error) { return all.withoutLeft(subdomain), nil })
}

// connect returns a client of etcd's user root, which the caller closes, once etcd has responded.
func (r *Registry) connect(
	ctx context.Context, config central.Config, issuer authority.Authority,
) (etcd *clientv3.Client, hasAuthentication bool, err error) {
	root, err := issuer.Issue(authority.Subject{Name: "root", Lifetime: time.Hour}, time.Now())
	if err != nil {
		return nil, false, err
	}
	tlsConfig, err := root.ClientTLS()
	if err != nil {
		return nil, false, err
	}
	options := etcdclient.Options{Endpoints: config.Server.Etcd.Endpoints}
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

func (r *Registry) log(changes []string) {
	for _, change := range changes {
		r.opts.Log.Info("changed the central etcd", "change", change)
	}
}
