package nameserver

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/knot"
)

// knotd creates zones with Knot's control tool. In Knot, a zone with the item master is a secondary, and otherwise a
// primary that keeps its content. So the initial content is transferred from a master, which is removed afterwards.
type knotd struct {
	server *Server
	tool   *knot.Tool
}

func (k *knotd) status(ctx context.Context) (string, error) {
	version, err := k.tool.Run(ctx, "status", "version")
	return "Knot DNS " + strings.TrimSpace(strings.TrimPrefix(version, "Version:")), err
}

// knotZone is the state of a zone on a Knot server.
type knotZone struct {
	section map[string][]string // nil: the zone does not exist
	state   State
	lost    bool // the server reports that its file does not exist
}

func (k *knotd) inspect(ctx context.Context, zone string) (knotZone, error) {
	var current knotZone
	var err error
	current.section, err = k.tool.Section(ctx, "zone["+zone+"]")
	if err != nil || current.section == nil {
		return current, err
	}
	current.state, err = k.server.State(ctx, zone)
	switch {
	case err != nil && !current.ours() && backend.KindOf(err) == backend.Denied:
		return current, nil // Knot does not respond to clients without any permission for the zone
	case err != nil:
		return current, k.server.dnsError(err)
	}
	if current.state.Is == Serving || len(current.section["master"]) > 0 {
		return current, nil
	}

	signed, err := k.signs(ctx, current)
	if err != nil {
		return current, err
	}
	_, err = k.tool.Run(ctx, "-b", "zone-reload", zone)
	switch {
	case err == nil:
		current.state, err = k.server.State(ctx, zone)
		return current, k.server.dnsError(err)
	case knot.Says(err, "not exists") && !signed:
		current.lost = true
		return current, nil
	case knot.Says(err, "not exists"):
		err = fmt.Errorf("%w: a key of the zone is missing, or its file", err)
	}
	return current, fmt.Errorf("%s: zone %s is not loaded, and is kept unchanged; see the server's log: %w", k.server.cfg.Name, zone, err)
}

// signs reports whether Knot signs a zone, because then it also needs the keys to load the zone. Our zones specify no template, so they
// inherit missing items from the template "default".
func (k *knotd) signs(ctx context.Context, current knotZone) (bool, error) {
	template, err := k.tool.Section(ctx, "template[default]")
	return current.policy() != "" || slices.Equal(template["dnssec-signing"], []string{"on"}), err
}

// policy returns the DNSSEC policy in the zone's own configuration, or "".
func (current knotZone) policy() string {
	if !slices.Equal(current.section["dnssec-signing"], []string{"on"}) {
		return ""
	}
	return cmp.Or(strings.Join(current.section["dnssec-policy"], ""), "default")
}

func (current knotZone) role() v1alpha1.Role {
	if len(current.section["master"]) > 0 {
		return v1alpha1.Secondary
	}
	return v1alpha1.Primary
}

func (current knotZone) ours() bool {
	return len(current.section["comment"]) == 1 && strings.HasPrefix(current.section["comment"][0], knotMark)
}

func (k *knotd) ensure(ctx context.Context, z ZoneConfig, content Content, keys *KeyReport) (bool, error) {
	p, err := k.server.resolve(ctx, z)
	if err != nil {
		return false, fmt.Errorf("%s: zone %s: %w", k.server.cfg.Name, z.Zone, err)
	}
	current, err := k.inspect(ctx, z.Zone)
	if err != nil {
		return false, err
	}
	if current.section != nil && !current.ours() {
		return false, notOurs(k.server.cfg.Name, z.Zone, current.state.Is == Serving)
	}
	if err := checkSupported(k.server.cfg, z); err != nil {
		return false, err
	}
	if current.section != nil && current.role() != k.server.cfg.Role {
		if err := k.server.checkRoleChange(ctx, z); err != nil {
			return false, err
		}
	}

	file := newFile(z.Zone, "")
	if f := current.section["file"]; len(f) == 1 {
		file = f[0]
	}
	z.UpdateKeys, keys.Unknown, err = k.splitKeys(ctx, z.UpdateKeys)
	if err != nil {
		return false, err
	}
	desired := newKnotConf(file, z, k.server.cfg.Role, k.server.cfg.TSIG, p)
	if err := k.checkStaysSigned(z, current); err != nil {
		return false, err
	}
	if err := k.checkPolicy(ctx, z, current); err != nil {
		return false, err
	}

	if k.server.cfg.Role == v1alpha1.Primary && current.empty(z.Zone) {
		return true, k.fill(ctx, z, current, desired, content)
	}
	return k.configure(ctx, z, current, desired, keys)
}

// configure writes the configuration of a zone that needs no initial content, and waits until the zone is served.
func (k *knotd) configure(ctx context.Context, z ZoneConfig, current knotZone, desired knotConf, keys *KeyReport) (bool, error) {
	if desired.same(current.section) && current.state.Is == Serving {
		return false, nil
	}
	if !desired.same(current.section) {
		allowed, err := k.keysIn(ctx, current.section["acl"])
		if err != nil {
			return false, err
		}
		if err := k.change(ctx, current, desired); err != nil {
			return true, err
		}
		keys.noteReplaced(allowed, z, k.server.cfg.TSIG)
	}

	if k.server.cfg.Role == v1alpha1.Secondary && current.state.Is != Serving {
		if err := k.retransfer(ctx, z.Zone); err != nil {
			return true, err
		}
	}
	if err := k.server.awaitZone(ctx, z.Zone, k.server.cfg.Timeout); err != nil {
		return true, &Unfetched{k.server.cfg.Name, z.Zone, addresses(z.Primaries), err}
	}
	return true, k.server.awaitKeys(ctx, z, func() error { return nil }) // Knot needs no retry of the signing
}

// checkStaysSigned returns an error if a primary would stop signing the zone.
func (k *knotd) checkStaysSigned(z ZoneConfig, current knotZone) error {
	stopsSigning := current.policy() != "" && z.DNSSECPolicy == ""
	if k.server.cfg.Role != v1alpha1.Primary || !stopsSigning {
		return nil
	}
	err := &Unsupported{k.server.cfg.Name, z.Zone,
		"it is still signed, because Knot would leave the signatures until they expire, and the zone would fail to validate then",
		"remove the DS records from the parent zone, wait for their TTL, and then delete the DNSZone and create it again"}
	return &policyRefused{err, current.policy()}
}

// checkPolicy returns an error if the zone's new DNSSEC policy is not defined on a primary.
func (k *knotd) checkPolicy(ctx context.Context, z ZoneConfig, current knotZone) error {
	if k.server.cfg.Role != v1alpha1.Primary || !isNewPolicy(z.DNSSECPolicy, current.policy()) {
		return nil
	}
	known, err := k.tool.Identifiers(ctx, "policy", "")
	if err != nil || slices.Contains(known, z.DNSSECPolicy) {
		return err
	}
	exists := current.section != nil
	return refusePolicy(k.server.cfg.Name, z, exists, current.policy(), fmt.Errorf("the server has only the policies %q", known))
}

// empty reports whether a primary needs its initial content: it does not exist, has lost its content, or an earlier
// attempt was interrupted.
func (current knotZone) empty(zone string) bool {
	wasInterrupted := current.state.Is != Serving && slices.Contains(current.section["master"], knotSeed(knotID(zone)))
	return current.section == nil || current.lost || wasInterrupted
}

// fill transfers the zone from the seed, the controller's server for initial content, and then changes the zone to a primary.
func (k *knotd) fill(ctx context.Context, z ZoneConfig, current knotZone, desired knotConf, content Content) error {
	offer, err := k.server.offer(ctx, z.Zone, content)
	if err != nil {
		return err
	}
	defer offer.Release()
	from, err := k.server.seedAddr(ctx)
	if err != nil {
		return err
	}
	// Files of an earlier zone with this name, in particular its journal, must not become part of the new one.
	if err := k.purge(ctx, z.Zone, current.section != nil); err != nil {
		return err
	}

	seeding := desired
	seeding.items = append(slices.Clone(desired.items), [2]string{"master", knotSeed(desired.id)})
	remote := "remote[" + knotSeed(desired.id) + "]"
	seeding.other = append([][]string{
		{"conf-set", remote},
		{"conf-set", remote + ".address", knotAddr(from)},
		{"conf-set", remote + ".key", k.server.cfg.TSIG.Name},
	}, desired.other...)
	if err := k.change(ctx, current, seeding); err != nil {
		return err
	}
	if err := k.server.awaitZone(ctx, z.Zone, k.server.cfg.Timeout); err != nil {
		return &Unfetched{k.server.cfg.Name, z.Zone, []string{k.server.cfg.Seed.Address()}, err}
	}

	if current.section, err = k.tool.Section(ctx, desired.zone); err != nil {
		return err
	}
	if err := k.change(ctx, current, desired); err != nil {
		return err
	}
	return k.server.awaitZone(ctx, z.Zone, k.server.cfg.Timeout)
}

// purge deletes the content of a zone. The keys are kept, because the parent zone refers to them.
func (k *knotd) purge(ctx context.Context, zone string, isConfigured bool) error {
	args := []string{"-f", "zone-purge", "+expire", "+zonefile", "+journal", "+timers", zone}
	if !isConfigured {
		args = []string{"-f", "zone-purge", "+orphan", "+journal", "+timers", zone}
	}
	_, err := k.tool.Run(ctx, args...)
	if knot.Says(err, "not exists") || knot.Says(err, "no such") {
		return nil
	}
	return err
}

func (k *knotd) change(ctx context.Context, current knotZone, desired knotConf) error {
	remotes, acls, err := k.identifiers(ctx, desired.id)
	if err != nil {
		return err
	}
	return k.tool.Change(ctx, desired.commands(current.section, remotes, acls))
}

// identifiers returns the remotes and ACLs that belong to the zone.
func (k *knotd) identifiers(ctx context.Context, id string) (remotes, acls []string, err error) {
	if remotes, err = k.tool.Identifiers(ctx, "remote", id+"-"); err != nil {
		return nil, nil, err
	}
	acls, err = k.tool.Identifiers(ctx, "acl", id+"-")
	return remotes, acls, err
}

func (k *knotd) refresh(ctx context.Context, zone string) error {
	command := "zone-refresh"
	if k.server.cfg.Role == v1alpha1.Primary {
		command = "zone-notify"
	}
	_, err := k.tool.Run(ctx, command, zone)
	return err
}

func (k *knotd) retransfer(ctx context.Context, zone string) error {
	_, err := k.tool.Run(ctx, "zone-retransfer", zone)
	return err
}

func (k *knotd) remove(ctx context.Context, zone string) error {
	section, err := k.tool.Section(ctx, "zone["+zone+"]")
	if err != nil || !(knotZone{section: section}).ours() {
		return err
	}
	if err := k.server.checkIdentity(ctx, zone); err != nil {
		return err
	}
	// The files must be deleted first, because Knot no longer knows them after the zone is deleted.
	const isConfigured = true
	if err := k.purge(ctx, zone, isConfigured); err != nil {
		return err
	}
	remotes, acls, err := k.identifiers(ctx, knotID(zone))
	if err != nil {
		return err
	}
	commands := append([][]string{{"conf-unset", "zone[" + zone + "]"}}, knotUnset(nil, "", remotes, acls)...)
	return k.tool.Change(ctx, commands)
}
