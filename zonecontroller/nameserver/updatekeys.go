package nameserver

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
)

// KeyReport names the TSIG keys that have no access to a zone, although a program may need it.
type KeyReport struct {
	Removed []string // they had access, but the ZoneConfig does not list them
	Unknown []string // the ZoneConfig lists them, but the server does not have them; only Knot reveals that
}

// noteReplaced adds the keys of a replaced configuration that the new one lacks.
func (r *KeyReport) noteReplaced(before []string, z ZoneConfig, own keyfile.Key) {
	for _, name := range before {
		name = strings.ToLower(strings.TrimSuffix(name, "."))
		isListed := slices.ContainsFunc(z.UpdateKeys, func(key v1alpha1.UpdateKey) bool { return key.Name == name })
		if !isListed && name != own.Name && !slices.Contains(r.Removed, name) {
			r.Removed = append(r.Removed, name)
		}
	}
}

// transferKeys returns the keys of other programs that may transfer the zone.
func transferKeys(z ZoneConfig) (names []string) {
	for _, key := range z.UpdateKeys {
		if key.Transfer && !slices.Contains(names, key.Name) {
			names = append(names, key.Name)
		}
	}
	return names
}

// updatePermissions returns BIND's statement of who may update a zone. A zone cannot have both allow-update and update-policy.
func updatePermissions(z ZoneConfig, own keyfile.Key) clause.Statement {
	if len(z.UpdateKeys) == 0 {
		return clause.Of("allow-update").With(clause.Of("key", own.Name))
	}
	var rules []clause.Statement
	grant := func(key, match string, names, types []string) {
		for _, name := range names {
			words := append([]string{"grant", key + ".", match, name + "."}, types...)
			rules = append(rules, clause.Of(words...))
		}
	}
	grant(own.Name, "subdomain", []string{z.Zone}, []string{"ANY"})
	for _, key := range z.UpdateKeys {
		grant(key.Name, "name", key.Names, key.Types)
		grant(key.Name, "subdomain", key.Subdomains, key.Types)
	}
	return clause.Of("update-policy").With(rules...)
}

// keysIn returns the keys that may update or transfer a zone of BIND.
func keysIn(conf []clause.Statement) (names []string) {
	for _, option := range []string{"allow-update", "update-policy", "allow-transfer"} {
		list, _ := clause.Find(conf, option)
		for _, entry := range list.Block {
			if entry.Value() != "" && slices.Contains([]string{"key", "grant"}, entry.Words[0]) {
				names = append(names, entry.Value())
			}
		}
	}
	return names
}

// allowUpdates adds the ACLs for the keys of other programs, and returns their identifiers.
func (c *knotConf) allowUpdates(keys []v1alpha1.UpdateKey) (acls []string) {
	grant := func(key v1alpha1.UpdateKey, match string, names []string) {
		if len(names) == 0 {
			return
		}
		id := fmt.Sprintf("%s-update%d", c.id, len(acls))
		acls = append(acls, id)
		set := func(item string, values ...string) {
			c.set("acl["+id+"]"+item, values...)
		}
		var absolute []string
		for _, name := range names {
			absolute = append(absolute, name+".")
		}
		c.set("acl[" + id + "]")
		set(".key", key.Name)
		set(".action", "update")
		set(".update-owner", "name")
		set(".update-owner-match", match)
		set(".update-owner-name", absolute...)
		if !slices.Contains(key.Types, "ANY") {
			set(".update-type", key.Types...)
		}
	}
	for _, key := range keys {
		grant(key, "equal", key.Names)
		grant(key, "sub-or-equal", key.Subdomains)
	}
	return acls
}

// splitKeys separates the keys that a primary does not have. Knot would reject the whole zone because of one of them.
func (k *knotd) splitKeys(ctx context.Context, keys []v1alpha1.UpdateKey) (known []v1alpha1.UpdateKey, unknown []string, err error) {
	if len(keys) == 0 || k.server.cfg.Role != v1alpha1.Primary {
		return keys, nil, nil
	}
	defined, err := k.tool.Identifiers(ctx, "key.id", "")
	if err != nil {
		return nil, nil, err
	}
	for _, key := range keys {
		if slices.Contains(defined, key.Name+".") {
			known = append(known, key)
		} else {
			unknown = append(unknown, key.Name)
		}
	}
	return known, unknown, nil
}

// keysIn returns the keys of ACLs.
func (k *knotd) keysIn(ctx context.Context, acls []string) (names []string, err error) {
	for _, id := range acls {
		acl, err := k.tool.Section(ctx, "acl["+id+"]")
		if err != nil {
			return nil, err
		}
		names = append(names, acl["key"]...)
	}
	return names, nil
}
