package nameserver

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

// bind creates zones with BIND's control channel.
type bind struct {
	server *Server
	rndc   *rndc.Client
	view   string
}

func (b *bind) zone(name string) rndc.Zone { return rndc.Zone{Name: name, View: b.view} }

func (b *bind) status(ctx context.Context) (string, error) {
	st, err := b.rndc.Status(ctx)
	return st.Version, err
}

// maxSteps is enough for the longest sequence of steps, even if each step is retried once.
const maxSteps = 12

// ensure inspects the zone and performs the next step, until the zone is as specified. For example, a new primary takes two steps: fill
// transfers its initial content as a secondary zone, and promote changes that to a primary.
func (b *bind) ensure(ctx context.Context, z ZoneConfig, content Content, keys *KeyReport) (changed bool, err error) {
	resolved, err := b.server.resolve(ctx, z)
	if err != nil {
		return false, fmt.Errorf("%s: zone %s: %w", b.server.cfg.Name, z.Zone, err)
	}
	desired := func(file string) []clause.Statement {
		return zoneStatements(file, z, b.server.cfg.Role, b.server.cfg.TSIG, resolved)
	}
	transfer := contentTransfer{bind: b, config: z, content: content, desired: desired}
	defer transfer.release()

	for range maxSteps {
		current, err := b.inspect(ctx, z.Zone)
		if err != nil {
			return changed, b.withRemedy(z.Zone, err)
		}
		next := plan(current, z, b.server.cfg.Role, b.view, desired)
		if next == keep { // we have not created the zone
			return changed, notOurs(b.server.cfg.Name, z.Zone, current.serving)
		}
		if err := checkSupported(b.server.cfg, z); err != nil {
			return changed, err
		}
		switch next {
		case nothing: // the zone is as specified, but may not be signed yet
			return changed, b.server.awaitKeys(ctx, z, func() error { return b.rndc.LoadKeys(ctx, b.zone(z.Zone)) })
		case stuck: // the zone is not served, but its content may be recoverable
			return changed, b.stuckError(z.Zone, current)
		}
		if transfer.changesRole(current) {
			if err := b.server.checkRoleChange(ctx, z); err != nil {
				return changed, b.withRemedy(z.Zone, err)
			}
		}

		changed = true
		if err := b.do(ctx, next, &transfer, current); err != nil {
			return changed, b.stepError(next, z, current, err)
		}
		keys.noteReplaced(keysIn(current.conf), z, b.server.cfg.TSIG) // records the update keys that the zone no longer has
		if err := b.awaitStep(ctx, next, z); err != nil {
			return changed, err
		}
	}
	return changed, fmt.Errorf("%s: zone %s is being changed by another program or user at the same time", b.server.cfg.Name, z.Zone)
}

// changesRole reports whether an existing zone must get another role. A new primary that is a secondary only to receive the content of
// this transfer does not count.
func (t *contentTransfer) changesRole(current bindZone) bool {
	isCreatedByThisTransfer := t.offered != nil
	if !current.exists() || isCreatedByThisTransfer {
		return false
	}
	wantPrimary := t.server.cfg.Role == v1alpha1.Primary
	return isPrimary(current.conf) != wantPrimary
}

// stepError explains why a step has failed. For an unknown DNSSEC policy, BIND only responds "not found".
func (b *bind) stepError(failed step, z ZoneConfig, current bindZone, err error) error {
	currentPolicy, _ := clause.Find(current.conf, "dnssec-policy")
	configuresPrimary := failed == promote || isPrimary(current.conf)
	if rndc.Is(err, rndc.NotFound) && configuresPrimary && isNewPolicy(z.DNSSECPolicy, currentPolicy.Value()) {
		existsAsPrimary := failed != promote
		return refusePolicy(b.server.cfg.Name, z, existsAsPrimary, currentPolicy.Value(), err)
	}
	return b.withRemedy(z.Zone, err)
}

// awaitStep waits for the zone after the steps where the server does the rest by itself.
func (b *bind) awaitStep(ctx context.Context, done step, z ZoneConfig) error {
	switch done {
	case add: // a new secondary zone
		_ = b.server.awaitZone(ctx, z.Zone, min(b.server.cfg.Timeout, 2*time.Second)) // after a timeout, the next step is fetch
	case promote, fetch:
		if err := b.server.awaitZone(ctx, z.Zone, b.server.cfg.Timeout); err != nil {
			return &Unfetched{b.server.cfg.Name, z.Zone, addresses(z.Primaries), err}
		}
	}
	return nil
}

// do performs one step of ensure.
func (b *bind) do(ctx context.Context, next step, transfer *contentTransfer, current bindZone) error {
	zone := b.zone(transfer.config.Zone)
	switch next {
	case fill:
		return transfer.fill(ctx)
	case promote:
		return transfer.promote(ctx, current.conf)
	case discard:
		// Nothing is deleted before the new content is available.
		if b.server.cfg.Role == v1alpha1.Primary {
			if err := transfer.offer(ctx); err != nil {
				return err
			}
		}
		return b.forget(ctx, transfer.config.Zone, current)
	case reopen:
		return transfer.reopen(ctx, current.conf)
	case restart:
		return b.startNewJournal(ctx, transfer, current)
	case add:
		desired := transfer.desired(newFile(transfer.config.Zone, b.view))
		return b.addSecondary(ctx, zone, desired)
	case modify:
		desired := transfer.desired(fileOf(current.conf))
		return b.rndc.ModZone(ctx, zone, withExistingState(desired, current.conf, transfer.config))
	case fetch:
		return b.rndc.Retransfer(ctx, zone)
	}
	return fmt.Errorf("no way to %s", next)
}

// addSecondary creates a secondary zone, unless the zone exists. If BIND cannot store the configuration, as on a full disk, it still keeps
// the zone until its restart. Nothing would show that this zone is ours, so addSecondary deletes it at once.
func (b *bind) addSecondary(ctx context.Context, zone rndc.Zone, conf []clause.Statement) error {
	err := b.rndc.AddZone(ctx, zone, conf)
	if rndc.Is(err, rndc.Failure) {
		_ = b.delete(ctx, zone, keepFiles) // the first error names the cause
	}
	return ignore(err, rndc.Exists)
}

// startNewJournal replaces the unreadable journal of a zone by configuring a new file name for it.
func (b *bind) startNewJournal(ctx context.Context, transfer *contentTransfer, current bindZone) error {
	journal := clause.Text("journal", strings.TrimSuffix(newFile(transfer.config.Zone, b.view), ".db")+".jnl")
	b.server.cfg.Log.WarnContext(ctx,
		"the server cannot read the journal of the zone; it continues with the zone's file, and the journal is kept there",
		"server", b.server.cfg.Name, "zone", transfer.config.Zone, "file", fileOf(current.conf), "answer", current.loadError)
	withJournal := append([]clause.Statement{journal}, current.conf...) // withExistingState keeps the first journal
	desired := transfer.desired(fileOf(current.conf))
	return b.rndc.ModZone(ctx, b.zone(transfer.config.Zone), withExistingState(desired, withJournal, transfer.config))
}

// ignore returns nil if err is one of these results of the control channel.
func ignore(err error, results ...string) error {
	if rndc.Is(err, results...) {
		return nil
	}
	return err
}

// configuration returns the server's configuration of the zone, or nil if the zone does not exist. If a zone is deleted and soon created
// again, BIND 9.20 may lose the stored configuration. BIND still serves the zone until the next restart, and the zone's status still names
// the file. In that case the result is an incomplete configuration, so that ensure writes the configuration again.
func (b *bind) configuration(ctx context.Context, zone string) ([]clause.Statement, error) {
	conf, err := b.rndc.ShowZone(ctx, b.zone(zone))
	switch {
	case rndc.Is(err, rndc.NotFound):
		return nil, nil
	case rndc.Is(err, rndc.Failure):
		return b.configurationFromStatus(ctx, zone, err)
	}
	return conf, err
}

// configurationFromStatus returns the type and file of one of our zones. If the status shows no such zone, it returns showErr.
func (b *bind) configurationFromStatus(ctx context.Context, zone string, showErr error) ([]clause.Statement, error) {
	status, err := b.rndc.ZoneStatus(ctx, b.zone(zone))
	if err != nil || !ours(status["files"], zone, b.view) {
		return nil, showErr
	}
	return []clause.Statement{clause.Of("type", status["type"]), clause.Text("file", status["files"])}, nil
}

// inspect reads the state of the zone.
func (b *bind) inspect(ctx context.Context, zone string) (bindZone, error) {
	conf, err := b.configuration(ctx, zone)
	if rndc.Is(err, rndc.Failure) {
		return b.inspectUnshown(ctx, zone, err)
	}
	if err != nil || conf == nil {
		return bindZone{}, err
	}

	_, soaErr := b.server.dns.SOA(ctx, zone)
	state := bindZone{conf: conf, serving: soaErr == nil}
	if err := b.server.dnsError(soaErr); err != nil { // a response that the zone is not served is no error here
		return state, err
	}

	// The remaining details are only needed to repair our zones on a primary server.
	if b.server.cfg.Role != v1alpha1.Primary || !ours(fileOf(conf), zone, b.view) {
		return state, nil
	}
	if isPrimary(conf) {
		return b.inspectPrimary(ctx, zone, state)
	}
	if !state.serving { // a secondary zone that has expired still has its content in the file
		state.fetched, err = b.hasFile(ctx, zone, fileOf(conf))
	}
	return state, err
}

// inspectPrimary completes the state of a zone that is configured as a primary: whether the server still runs it as a secondary, and why
// it is not loaded. To get that reason, it tells the server to load the zone again.
func (b *bind) inspectPrimary(ctx context.Context, zone string, state bindZone) (bindZone, error) {
	status, err := b.rndc.ZoneStatus(ctx, b.zone(zone))
	state.unapplied = err == nil && status["type"] == "secondary"
	if state.serving {
		return state, ignore(err, rndc.NotLoaded, rndc.NotFound)
	}
	if rndc.Is(err, rndc.NotLoaded) { // also while named starts
		state.loadError, err = b.reload(ctx, zone)
	}
	state.serving = b.serves(ctx, zone) // it may have loaded the zone in the meantime
	return state, ignore(err, rndc.NotLoaded, rndc.NotFound)
}

// inspectUnshown reads the state of a zone whose configuration the server does not show, with the error showErr.
func (b *bind) inspectUnshown(ctx context.Context, zone string, showErr error) (bindZone, error) {
	soa, err := b.server.dns.SOA(ctx, zone)
	switch {
	case err != nil:
		return bindZone{}, showErr
	case isBuiltInEmpty(zone, soa):
		return bindZone{}, &Unsupported{b.server.cfg.Name, zone, "the server serves this zone empty by itself (RFC 6303)",
			fmt.Sprintf("set `disable-empty-zone \"%s\";` in the options of its configuration", zone)}
	default: // without allow-new-zones, the server does not show the zones of its own configuration
		return bindZone{conf: []clause.Statement{}, serving: true}, nil // conf is not nil, because the zone exists
	}
}

// serves queries the server for the zone.
func (b *bind) serves(ctx context.Context, zone string) bool {
	_, err := b.server.dns.SOA(ctx, zone)
	return err == nil
}

// reload tells the server to load the zone again, and returns the server's error, or "" if the zone is loaded.
func (b *bind) reload(ctx context.Context, zone string) (string, error) {
	err := b.rndc.Reload(ctx, b.zone(zone))
	if rejected, ok := errors.AsType[*rndc.Error](err); ok {
		return rejected.Result, nil
	}
	return "", err
}

// forget deletes a zone that the server does not serve. The files are kept, because a user may be able to recover their
// content.
func (b *bind) forget(ctx context.Context, zone string, current bindZone) error {
	if current.serving != b.serves(ctx, zone) {
		return nil // the state has changed since the inspection, so the step must be planned again
	}
	if isPrimary(current.conf) {
		b.server.cfg.Log.WarnContext(ctx, "the zone is created again; its file is kept on the server, with the journal beside it",
			"server", b.server.cfg.Name, "zone", zone, "file", fileOf(current.conf), "answer", current.loadError)
	}
	return b.delete(ctx, b.zone(zone), keepFiles)
}

// What happens to the files of a deleted zone.
const (
	keepFiles   = false
	deleteFiles = true
)

// delete deletes a zone from the server. BIND 9.20 responds before it deletes the stored configuration. If a zone with the
// same name is created in between, its configuration is deleted, too, and the zone is lost at the next restart. A second
// command for another zone waits until the deletion is complete.
func (b *bind) delete(ctx context.Context, zone rndc.Zone, withFile bool) error {
	if err := ignore(b.rndc.DelZone(ctx, zone, withFile), rndc.NotFound); err != nil {
		return err
	}
	_, err := b.hasFile(ctx, zone.Name, newFile(zone.Name, b.view)) // the second command: hasFile tries to add a probe zone
	return err
}

// stuckError returns the error for one of our zones that is not served, and is kept unchanged.
func (b *bind) stuckError(zone string, current bindZone) error {
	if current.loadError == "" {
		return fmt.Errorf(
			"%s: zone %s is loaded and is not answered at %s: look for allow-query and match-clients in the server's configuration, and for its log",
			b.server.cfg.Name, zone, b.server.cfg.Address)
	}
	return fmt.Errorf(
		"%s: zone %s has its content in %s, and the server does not load it: %q; see its log. Nothing is changed until you "+
			"repair the file, or copy it away and run `rndc delzone %s` on the server: the zone is then created again, without "+
			"records that only this server had",
		b.server.cfg.Name, zone, fileOf(current.conf), current.loadError, zone)
}

// checkSupported returns an error if the zone cannot be created without a missing TSIG key, seed server or primary.
func checkSupported(c Config, z ZoneConfig) error {
	switch {
	case c.Role == v1alpha1.Primary && c.TSIG == (keyfile.Key{}):
		return &Unsupported{
			c.Name, z.Zone, "a primary is updated by signed messages, and there is no TSIG key",
			"set spec.tsig of the DNSServer to a Secret with a key that the server has",
		}
	case c.Role == v1alpha1.Primary && c.Seed == nil:
		return errors.New("a primary needs a seed")
	case c.Role == v1alpha1.Secondary && len(z.Primaries) == 0:
		return &Unsupported{c.Name, z.Zone, "no primary is selected to fetch it from", "let the zone's serverSelector select a primary, too"}
	}
	return nil
}

// notOurs is the result for a zone in the server's own configuration, which is used, but never changed.
func notOurs(server, zone string, serving bool) error {
	if serving {
		return nil
	}
	return &Unsupported{server, zone,
		"the zone is in the server's own configuration, which is not changed, and the server does not answer for it",
		"see the server's log, allow the TSIG key to transfer and update the zone, or remove it from the configuration"}
}

// withRemedy adds the necessary changes of the server's configuration to an error.
func (b *bind) withRemedy(zone string, err error) error {
	rejected, isRejected := errors.AsType[*rndc.Error](err)
	if !isRejected {
		return err
	}
	isAboutConfiguration := rejected.Command == "addzone" || strings.Contains(rejected.Text, "configure_zone")
	if rejected.Result == rndc.NotFound && isAboutConfiguration {
		return &Unsupported{
			b.server.cfg.Name, zone, err.Error(),
			"check that the view, the dnssec-policy and the keys of DNSServer and DNSZone have the same names in the server's configuration",
		}
	}
	if rndc.Is(err, rndc.NotPermitted, rndc.Failure) && rejected.Command != "reload" {
		return &Unsupported{
			b.server.cfg.Name, zone, err.Error(),
			"set `allow-new-zones yes;` in the options of the server's configuration, let its user write to its directory, " +
				"and check that this has free space",
		}
	}
	return err
}

func (b *bind) refresh(ctx context.Context, zone string) error {
	if b.server.cfg.Role == v1alpha1.Primary {
		return b.rndc.Notify(ctx, b.zone(zone))
	}
	return b.rndc.Refresh(ctx, b.zone(zone))
}

func (b *bind) retransfer(ctx context.Context, zone string) error {
	return b.rndc.Retransfer(ctx, b.zone(zone))
}

func (b *bind) remove(ctx context.Context, zone string) error {
	conf, err := b.configuration(ctx, zone)
	if err != nil {
		return b.withRemedy(zone, err)
	}
	if !ours(fileOf(conf), zone, b.view) {
		return nil
	}
	if err := b.server.checkIdentity(ctx, zone); err != nil {
		return err
	}
	files := deleteFiles
	if isPrimary(conf) && !b.serves(ctx, zone) {
		files = keepFiles // they may have the only copy of some records
	}
	return b.withRemedy(zone, b.delete(ctx, b.zone(zone), files))
}
