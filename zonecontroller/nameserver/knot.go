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

// knotd creates zones with Knot's control tool. In Knot, a zone is a secondary as long as its configuration has the item "master". Without
// the item, it becomes a primary and keeps its content. So a new primary begins as a secondary, to receive its initial content (see fill).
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
	section map[string][]string // the items of its configuration; nil if the zone does not exist
	state   State
	lost    bool // the server reports that its file does not exist
}

func (current knotZone) exists() bool { return current.section != nil }

// inspect reads the state of a zone. If a primary zone is not served, it tries to load the zone again.
func (k *knotd) inspect(ctx context.Context, zone string) (knotZone, error) {
	var current knotZone
	var err error
	current.section, err = k.tool.Section(ctx, "zone["+zone+"]")
	if err != nil || !current.exists() {
		return current, err
	}
	current.state, err = k.server.State(ctx, zone)
	switch {
	case err != nil && !current.ours() && backend.KindOf(err) == backend.Denied:
		return current, nil // Knot does not respond to clients without any permission for the zone
	case err != nil:
		return current, k.server.dnsError(err)
	}
	if current.state.Is == Serving || current.role() == v1alpha1.Secondary {
		return current, nil
	}
	return k.reload(ctx, zone, current)
}

// reload loads a primary zone again, and returns its new state. Knot responds "not exists" both for a missing file and for a missing
// DNSSEC key, so only an unsigned zone is known to be lost.
func (k *knotd) reload(ctx context.Context, zone string, current knotZone) (knotZone, error) {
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

// fileOrNew returns the name of the zone's file, or a new name if it has none.
func (current knotZone) fileOrNew(zone string) string {
	if files := current.section["file"]; len(files) == 1 {
		return files[0]
	}
	const noView = ""
	return newFile(zone, noView)
}

// ensure creates or updates a zone, and reports whether it has changed anything.
func (k *knotd) ensure(ctx context.Context, z ZoneConfig, content Content, keys *KeyReport) (bool, error) {
	peerAddresses, err := k.server.resolve(ctx, z)
	if err != nil {
		return false, fmt.Errorf("%s: zone %s: %w", k.server.cfg.Name, z.Zone, err)
	}
	current, err := k.inspect(ctx, z.Zone)
	if err != nil {
		return false, err
	}
	if current.exists() && !current.ours() {
		return false, notOurs(k.server.cfg.Name, z.Zone, current.state.Is == Serving)
	}
	if err := checkSupported(k.server.cfg, z); err != nil {
		return false, err
	}
	if current.exists() && current.role() != k.server.cfg.Role {
		if err := k.server.checkRoleChange(ctx, z); err != nil {
			return false, err
		}
	}

	// Knot would reject the whole zone because of one unknown update key, so such keys are only reported.
	z.UpdateKeys, keys.Unknown, err = k.splitKeys(ctx, z.UpdateKeys)
	if err != nil {
		return false, err
	}
	desired := newKnotConf(current.fileOrNew(z.Zone), z, k.server.cfg.Role, k.server.cfg.TSIG, peerAddresses)
	if err := k.checkStaysSigned(z, current); err != nil {
		return false, err
	}
	if err := k.checkPolicy(ctx, z, current); err != nil {
		return false, err
	}

	if k.server.cfg.Role == v1alpha1.Primary && current.needsContent(z.Zone) {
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
		previousKeys, err := k.keysIn(ctx, current.section["acl"])
		if err != nil {
			return false, err
		}
		if err := k.change(ctx, current, desired); err != nil {
			return true, err
		}
		keys.noteReplaced(previousKeys, z, k.server.cfg.TSIG)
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
	return refusePolicy(k.server.cfg.Name, z, current.exists(), current.policy(), fmt.Errorf("the server has only the policies %q", known))
}

// needsContent reports whether a primary needs its initial content: it does not exist, has lost its content, or an earlier
// attempt was interrupted.
func (current knotZone) needsContent(zone string) bool {
	hasSeedAsMaster := slices.Contains(current.section["master"], knotSeed(knotID(zone)))
	wasInterrupted := current.state.Is != Serving && hasSeedAsMaster
	return !current.exists() || current.lost || wasInterrupted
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
	if err := k.purge(ctx, z.Zone, current.exists()); err != nil {
		return err
	}

	seeding := desired.withSeed(from, k.server.cfg.TSIG.Name)
	if err := k.change(ctx, current, seeding); err != nil {
		return err
	}
	if err := k.server.awaitZone(ctx, z.Zone, k.server.cfg.Timeout); err != nil {
		return &Unfetched{k.server.cfg.Name, z.Zone, []string{k.server.cfg.Seed.Address()}, err}
	}

	// Replace the configuration that was just written with the final one, which has no master.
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
	commands := append([][]string{{"conf-unset", "zone[" + zone + "]"}}, knotUnsetSections(remotes, acls)...)
	return k.tool.Change(ctx, commands)
}
