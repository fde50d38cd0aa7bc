package central

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/internal/dnsname"
)

// JoinedCluster is a cluster that Landscape.Clusters does not list. It can write <Subdomain>.<zone> for each base domain. Apply keeps
// its user.
type JoinedCluster struct {
	Subdomain string
	// User is its user and role in etcd, as returned by JoinedUser.
	User string
}

// JoinedUser returns the name of a joined cluster's user, for example "skydns.joined.workload01.k3f9". etcd cannot revoke a
// certificate, so each credential for a subdomain needs another id.
func (l Landscape) JoinedUser(subdomain, id string) string {
	return l.joinedRolePrefix() + subdomain + "." + id
}

func (l Landscape) joinedRolePrefix() string { return l.rolePrefix() + "joined." }

// subdomainOf returns the subdomain in the name of a joined cluster's user or role, or "" for other names.
func (l Landscape) subdomainOf(user string) string {
	rest, isJoined := strings.CutPrefix(user, l.joinedRolePrefix())
	subdomain, _, _ := strings.Cut(rest, ".")
	if !isJoined {
		return ""
	}
	return subdomain
}

func (l Landscape) joinedZones(subdomain string) []string { return l.ZonesOf(Cluster{Name: subdomain}) }

// CheckSubdomain returns an error if no joining cluster may have the subdomain.
func (c Config) CheckSubdomain(subdomain string) error {
	zones := c.Landscape.joinedZones(subdomain)
	switch {
	case !labelPattern().MatchString(subdomain):
		return fmt.Errorf("subdomain is %q: must be a DNS label: at most 63 lower-case letters, digits and -", subdomain)
	case subdomain == "dns" || subdomain == "any":
		return fmt.Errorf("subdomain is %q: must be neither dns nor any, which CoreDNS uses itself", subdomain)
	case len(zones) == 0:
		return fmt.Errorf("landscape.zones is %q: must have a base domain that is not for reverse lookups", c.Landscape.Zones)
	}
	for _, zone := range zones {
		if !isZone(zone) {
			return fmt.Errorf("subdomain is %q: must be so short that %s has at most 253 characters", subdomain, zone)
		}
	}

	taken := c.Landscape.listedZones()
	for _, file := range c.Server.ZoneFiles {
		if c.Landscape.inZones(file.Zone) {
			taken = append(taken, file.Zone)
		}
	}
	if zone := firstOverlap(taken, zones); zone != "" {
		return fmt.Errorf("subdomain is %q: must not overlap %s, which the configuration of the central DNS lists", subdomain, zone)
	}
	return nil
}

// listedZones returns the shared zones and those of the listed clusters.
func (l Landscape) listedZones() []string {
	zones := slices.Clone(l.SharedZones)
	for _, c := range l.Clusters {
		zones = append(zones, l.ZonesOf(c)...)
	}
	return zones
}

// firstOverlap returns the first of the zones that contains one of the others or is in it, or "".
func firstOverlap(zones, others []string) string {
	for _, zone := range zones {
		if slices.ContainsFunc(others, func(o string) bool { return dnsname.InZone(zone, o) || dnsname.InZone(o, zone) }) {
			return zone
		}
	}
	return ""
}

// checkJoinedRoles returns an error for each listed zone that one of these existing roles of joined clusters can write.
func (l Landscape) checkJoinedRoles(roles []string) error {
	var errs fieldErrors
	for _, role := range roles {
		subdomain := l.subdomainOf(role)
		if subdomain == "" {
			continue
		}
		if zone := firstOverlap(l.listedZones(), l.joinedZones(subdomain)); zone != "" {
			errs.add("a zone of landscape.clusters or landscape.sharedZones", zone,
				"outside the subdomain of the joined cluster "+subdomain+", until that has left")
		}
	}
	return errors.Join(errs...)
}

// JoinedUsers returns the users of joined clusters in etcd, by subdomain. etcd must have the permissions of root.
func JoinedUsers(ctx context.Context, etcd *clientv3.Client, l Landscape) (map[string][]string, error) {
	all, err := etcd.UserList(ctx)
	if err != nil {
		return nil, fmt.Errorf("central: list the users: %w", err)
	}
	users := map[string][]string{}
	for _, user := range all.Users {
		if subdomain := l.subdomainOf(user); subdomain != "" {
			users[subdomain] = append(users[subdomain], user)
		}
	}
	return users, nil
}

// Admit makes each cluster's user the only one of its subdomain, and writes the subdomain's own key. It returns a description of each
// change, and writes nothing that is already correct. etcd must have the permissions of root.
func Admit(ctx context.Context, etcd *clientv3.Client, l Landscape, clusters []JoinedCluster) ([]string, error) {
	users := map[string]string{}
	for _, c := range clusters {
		if l.subdomainOf(c.User) != c.Subdomain {
			return nil, fmt.Errorf("central: user is %q: must begin with %s", c.User, l.JoinedUser(c.Subdomain, ""))
		}
		users[c.Subdomain] = c.User
	}
	a := applier{Auth: etcd, ctx: ctx}
	err := a.deleteUsersAndRoles(func(name string) bool {
		current, isAdmitted := users[l.subdomainOf(name)]
		return isAdmitted && name != current
	})
	if err != nil {
		return a.changed, fmt.Errorf("central: %w", err)
	}
	for _, c := range clusters {
		if err := a.admit(etcd, l, c); err != nil {
			return a.changed, fmt.Errorf("central: %w", err)
		}
	}
	return a.changed, nil
}

func (a *applier) admit(kv clientv3.KV, l Landscape, c JoinedCluster) error {
	role := Role{Name: c.User}
	for _, zone := range l.joinedZones(c.Subdomain) {
		role.Grants = append(role.Grants, Grant{Prefix: l.keyPath(zone) + "/", Write: true})
		// Without this key, CoreDNS would answer for the subdomain itself with the addresses of the names in it.
		if err := a.createKey(kv, l.keyPath(zone)+"/$", placeholder(zone, 1)); err != nil {
			return err
		}
	}
	if a.hasUserWithOnly(role) {
		return nil
	}
	if err := a.applyRole(role); err != nil {
		return err
	}
	const noPassword, setPassword = "", false
	return a.applyUser(c.User, noPassword, setPassword)
}

func (a *applier) createKey(kv clientv3.KV, key, value string) error {
	existing, err := kv.Get(a.ctx, key, clientv3.WithCountOnly())
	if err != nil {
		return fmt.Errorf("read %s: %w", key, err)
	}
	if existing.Count > 0 {
		return nil
	}
	if _, err := kv.Put(a.ctx, key, value); err != nil {
		return fmt.Errorf("write %s: %w", key, err)
	}
	a.record("wrote %s", key)
	return nil
}

// hasUserWithOnly reports whether the role and its user are known to exist with exactly these permissions.
func (a *applier) hasUserWithOnly(r Role) bool {
	user, err := a.UserGet(a.ctx, r.Name)
	if err != nil || !slices.Equal(user.Roles, []string{r.Name}) {
		return false
	}
	role, err := a.RoleGet(a.ctx, r.Name)
	if err != nil || len(role.Perm) != len(r.Grants) {
		return false
	}
	return !slices.ContainsFunc(r.Grants, func(g Grant) bool { return !slices.ContainsFunc(role.Perm, g.matches) })
}

// Dismiss deletes the users of a joined cluster's subdomain, and then its keys, so that the cluster cannot write them again. The keys stay
// if the subdomain is no longer available to joining clusters: they may then belong to a listed one. etcd must have the permissions of
// root.
func Dismiss(ctx context.Context, etcd *clientv3.Client, c Config, subdomain string) ([]string, error) {
	a := applier{Auth: etcd, ctx: ctx}
	l := c.Landscape
	if err := a.deleteUsersAndRoles(func(name string) bool { return strings.HasPrefix(name, l.JoinedUser(subdomain, "")) }); err != nil {
		return a.changed, fmt.Errorf("central: %w", err)
	}
	if isAvailable := c.CheckSubdomain(subdomain) == nil; !isAvailable {
		return a.changed, nil
	}
	for _, zone := range l.joinedZones(subdomain) {
		prefix := l.keyPath(zone) + "/"
		deleted, err := etcd.Delete(ctx, prefix, clientv3.WithPrefix())
		if err != nil {
			return a.changed, fmt.Errorf("central: delete the keys below %s: %w", prefix, err)
		}
		a.record("deleted %d keys below %s", deleted.Deleted, prefix)
	}
	return a.changed, nil
}
