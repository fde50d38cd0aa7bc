package join

import (
	"context"
	"errors"
	"fmt"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/internal/sleep"
)

// Join revokes a deleted certificate when it issues the next one. It does not get that far in a cluster whose release is stalled, as by
// wrong values or a refused subdomain. A certificate that has leaked must not stay valid for that long.

const (
	// revokedID is the ID of a user for whom no certificate is ever issued. The member keeps its subdomain and its names.
	revokedID = "revoked"
	// intervalsPerRevocation makes this check rarer than a synchronization, because it makes requests to each stalled cluster.
	intervalsPerRevocation = 6
)

// watchStalled revokes the deleted certificates of stalled clusters, until ctx ends.
func (r *Registry) watchStalled(ctx context.Context) {
	for sleep.For(ctx, intervalsPerRevocation*r.opts.Interval) == nil {
		if err := r.revokeDeleted(ctx); err != nil && ctx.Err() == nil {
			r.opts.Log.Warn("cannot revoke a deleted certificate in the central etcd", "error", err)
		}
	}
}

func (r *Registry) revokeDeleted(ctx context.Context) error {
	// The members are read first, so that a user who is created meanwhile is not revoked.
	all, readErr := r.store.read(ctx)
	c, loadErr := r.load()
	if err := errors.Join(readErr, loadErr); err != nil {
		return err
	}
	var errs []error
	for _, subdomain := range all.in(joined) {
		m, revoked := all[subdomain], central.JoinedCluster{Subdomain: subdomain, User: c.Landscape.JoinedUser(subdomain, revokedID)}
		if m.User == revoked.User || !r.opts.LacksCredential(ctx, m.Cluster) {
			continue
		}
		if err := r.replaceUser(ctx, c, m, revoked); err != nil {
			errs = append(errs, fmt.Errorf("cluster %s: %w", m.Cluster, err))
		}
	}
	return errors.Join(errs...)
}

// replaceUser gives a member another user, unless the member has changed. etcd comes first, so that a failure leads to another attempt.
func (r *Registry) replaceUser(ctx context.Context, c center, m member, next central.JoinedCluster) error {
	etcd, _, err := r.connect(ctx, c)
	if err != nil {
		return err
	}
	defer etcd.Close()
	return r.changeEtcd(ctx, func(ctx context.Context, all members) error {
		if all[next.Subdomain] != m {
			return nil
		}
		if err := r.createUsers(ctx, etcd, c, next); err != nil {
			return err
		}
		return r.store.update(ctx, func(all members) (members, error) { return all.withUser(next.Subdomain, next.User), nil })
	})
}
