package join

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/corednsconfig/central"
)

const (
	// rechecksPerSync is how many unchanged users a synchronization compares with their permissions, in turn.
	rechecksPerSync = 5
	// subdomainsPerChange limits how long a synchronization keeps a joining cluster waiting.
	subdomainsPerChange = 20
)

// Run synchronizes at each interval and after Leave, until ctx ends.
func (r *Registry) Run(ctx context.Context) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { r.watchStalled(ctx) })
	for {
		if err := r.sync(ctx); err != nil && ctx.Err() == nil {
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

// sync deletes the users and names of leaving members, and restores the users of the others. It never changes a subdomain without a
// member, so the loss of the ConfigMap deletes nothing.
func (r *Registry) sync(ctx context.Context) error {
	all, readErr := r.store.read(ctx)
	c, loadErr := r.load()
	if err := errors.Join(readErr, loadErr); err != nil {
		return err
	}
	r.observeCertificates(c, all)
	if len(all) == 0 {
		return nil
	}
	etcd, _, err := r.connect(ctx, c)
	if err != nil {
		return err
	}
	defer etcd.Close()

	var due []string
	errs := []error{r.changeEtcd(ctx, func(ctx context.Context, all members) (err error) {
		due, err = r.dueSubdomains(ctx, etcd, c, all)
		return err
	})}
	for some := range slices.Chunk(due, subdomainsPerChange) {
		err := r.changeEtcd(ctx, func(ctx context.Context, all members) error { return r.syncSubdomains(ctx, etcd, c, all, some) })
		if errs = append(errs, err); errors.Is(err, context.DeadlineExceeded) {
			break
		}
	}
	return errors.Join(errs...)
}

// observeCertificates updates the metrics, and reports new CAs.
func (r *Registry) observeCertificates(c center, all members) {
	trusted := c.issuer.Fingerprint()
	if trusted != r.trusted {
		r.trusted = trusted
		r.opts.Changed()
	}
	r.opts.Metrics.setCentralExpiry("CA", c.issuer.Expiry())
	r.opts.Metrics.setMembers(all, func(subdomain string) bool {
		seen, _ := r.trustedBy.Load(subdomain)
		return seen == trusted
	})
}

// dueSubdomains returns those that are leaving, lack their user, or have not been checked for the current zones, and a few others.
func (r *Registry) dueSubdomains(ctx context.Context, etcd *clientv3.Client, c center, all members) ([]string, error) {
	existing, err := central.JoinedUsers(ctx, etcd, c.Landscape)
	if err != nil {
		return nil, err
	}
	r.checkedZones.DropOldest(rechecksPerSync)
	due := all.in(leaving)
	for _, subdomain := range all.in(joined) {
		user := all[subdomain].User
		if !slices.Equal(existing[subdomain], []string{user}) {
			r.checkedZones.Put(user, nil) // it stays due if its creation is interrupted
		}
		if zones, _ := r.checkedZones.Get(user); !slices.Equal(zones, c.Landscape.Zones) {
			due = append(due, subdomain)
		}
	}
	return due, nil
}

func (r *Registry) syncSubdomains(ctx context.Context, etcd *clientv3.Client, c center, all members, subdomains []string) error {
	existing, err := central.JoinedUsers(ctx, etcd, c.Landscape)
	if err != nil {
		return err
	}
	var errs []error
	var clusters []central.JoinedCluster
	for _, subdomain := range subdomains {
		m, exists := all[subdomain]
		switch users, problem := existing[subdomain], c.CheckSubdomain(subdomain); {
		case !exists:
		case m.State == leaving:
			errs = append(errs, r.dismiss(ctx, etcd, c, subdomain))
		case len(users) > 0 && !slices.Contains(users, m.User):
			// The entry may be from a backup, and its user revoked. Join corrects it.
		case problem != nil:
			errs = append(errs, fmt.Errorf("cluster %s: %w", m.Cluster, problem))
		default:
			clusters = append(clusters, central.JoinedCluster{Subdomain: subdomain, User: m.User})
		}
	}
	return errors.Join(append(errs, r.createUsers(ctx, etcd, c, clusters...))...)
}

// createUsers gives the clusters their users, unless these are correct.
func (r *Registry) createUsers(ctx context.Context, etcd *clientv3.Client, c center, clusters ...central.JoinedCluster) error {
	changes, err := central.Admit(ctx, etcd, c.Landscape, clusters)
	r.log(changes)
	if err != nil {
		return err
	}
	for _, cluster := range clusters {
		r.checkedZones.Put(cluster.User, c.Landscape.Zones)
	}
	return nil
}

// dismiss deletes the user and the names of a leaving member, and then frees its subdomain.
func (r *Registry) dismiss(ctx context.Context, etcd *clientv3.Client, c center, subdomain string) error {
	changes, err := central.Dismiss(ctx, etcd, c.Config, subdomain)
	r.log(changes)
	if err != nil {
		return err
	}
	r.trustedBy.Delete(subdomain)
	return r.store.update(ctx, func(all members) (members, error) { return all.withoutLeft(subdomain), nil })
}
