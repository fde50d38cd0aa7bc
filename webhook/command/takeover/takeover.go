// Package takeover implements `spokedns takeover`: it lets external-dns own existing records.
package takeover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"

	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/command/internal/adoption"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

const about = `Let external-dns own existing records that were created manually, by a script or
by another tool.

    spokedns takeover shop.example.org '*.shop.example.org'
    spokedns takeover --config=views.yaml --like=deployment/external-dns -n dns

The first runs in the pod of the installed release, and the second here.

external-dns changes only records with its ownership record. This command
creates one for each name that an object or the configuration requests and that
has no owner. Its values are kept until external-dns's next synchronization. The
command first shows the changes, and writes nothing without a yes. Flags of
external-dns follow after --. Flags of the webhook are accepted, too.

With names or patterns, the command changes only these. If one of them matches
nothing, it writes nothing.

If a cluster was removed, or its external-dns has a new owner ID, use
--from-owner=ID to take its names, too. From names that several clusters share,
its records are removed. If an object here requests such a name, they become
this cluster's own. With --delete-unrequested, its other names are deleted.`

// arguments are the positional arguments of takeover.
type arguments struct {
	Names []string `arg:"" optional:"" name:"name" sep:"none" help:"Take only these host names. * matches any characters, and with a backslash before it only the wildcard itself. Default: all names."`
}

// flags are the flags of takeover in addition to those of the webhook.
type flags struct {
	FromOwner   string `env:"-" group:"Command" placeholder:"ID" help:"Take the names of this owner, too, and remove it from shared names: an external-dns that does not run any more, or has another owner ID."`
	Delete      bool   `name:"delete-unrequested" env:"-" group:"Command" help:"Delete the names of --from-owner that no object here requests."`
	SkipUnowned bool   `env:"-" group:"Command" help:"Take only the names of --from-owner, and not those without an ownership record."`
	Stopped     bool   `env:"-" group:"Command" help:"You are sure that --from-owner does not run any more: do not wait for an hour after its last heartbeat."`
	Yes         bool   `short:"y" env:"-" group:"Command" help:"Do not ask."`
	pod.Selection
	dryrun.Like
}

// takeover lets external-dns own records. It first changes copies of the zones, to show the result.
type takeover struct {
	*dryrun.Session
	fromOwner string // another owner ID whose names are taken, too; "" for none
	selected  selection
	log       *slog.Logger

	zoneNames [][]string // by the index of the view
}

// Run runs the command. It writes only after the user has confirmed.
func Run(ctx context.Context, version string, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	opts, given := &flags{}, &arguments{}
	ownArgs, externalDNSFlags := commandline.CutFlags(args)
	command := commandline.Command{Name: "spokedns takeover", About: about, Flags: opts, Arguments: given, Version: version}
	in, err := commandline.Parse(command, ownArgs, stdout, stderr)
	if err != nil || in == nil {
		return err
	}
	if err := opts.checkCombination(); err != nil {
		return err
	}
	selected, err := parseSelection(given.Names)
	if err != nil {
		return err
	}
	webhookPod, err := opts.Locate(ctx, in, opts.Object, opts.Namespace)
	if err != nil {
		return err
	}
	if webhookPod != nil { // the same command runs there, including its writes
		return webhookPod.Simulate(ctx, "takeover", args, stdin, stdout, stderr)
	}

	settings := &dryrun.Settings{Invocation: in, Flags: externalDNSFlags}
	return opts.runHere(ctx, settings, selected, stdin, stdout, stderr)
}

// checkCombination returns an error if a flag requires another one.
func (opts *flags) checkCombination() error {
	if opts.Delete && opts.FromOwner == "" {
		return errors.New("--delete-unrequested: requires --from-owner with the owner ID of the removed cluster")
	}
	if opts.SkipUnowned && opts.FromOwner == "" {
		return errors.New("--skip-unowned: requires --from-owner")
	}
	return nil
}

// runHere finds and shows the changes in this process, and makes them after the confirmation.
func (opts *flags) runHere(
	ctx context.Context, settings *dryrun.Settings, selected selection, stdin io.Reader, stdout, stderr io.Writer,
) error {
	givenFlags := settings.Flags // UseFlagsOf adds others
	if err := settings.ReadRelease(opts.Like); err != nil {
		return err
	}
	f, err := settings.Configuration()
	if err != nil {
		return err
	}
	settings.Log = program.Logger(stderr, f.Log.Format, slog.LevelError)
	if err := settings.UseCluster(f); err != nil {
		return err
	}
	readCtx, cancel := context.WithTimeout(ctx, opts.Timeout)
	defer cancel()
	if err := settings.UseFlagsOf(readCtx, opts.Like); err != nil {
		return err
	}
	opts.ignoreFiltersOfOneView(settings, f, givenFlags, stdout)

	session, err := settings.Start(readCtx, f)
	if err != nil {
		return err
	}
	defer session.Stop()

	t := &takeover{Session: session, fromOwner: opts.FromOwner, selected: selected, log: settings.Log}
	p, err := t.propose(readCtx, opts, stdout)
	if err != nil {
		return err
	}
	if !externaldns.HasFlag(settings.Flags, "source") && t.lacksObjects(p) {
		return errors.New("no object requests a host name. Check the cluster's context, or set --like")
	}
	if err := t.checkSelection(p, opts, stdout); err != nil {
		return err
	}
	if p.taken+len(p.shared)+len(p.deletions) == 0 {
		t.showNothingToDo(stdout)
		return nil
	}
	if err := t.rehearse(readCtx, p, stdout); err != nil {
		return err
	}
	t.showShared(p, stdout)
	if f.DryRun {
		return errors.New("nothing was written, because dryRun or --dry-run is set")
	}
	if !opts.approves(p, stdin, stdout) {
		return errors.New("nothing was written")
	}

	interrupt.NeedsCleanup(ctx)
	// The confirmation can take any time, so the checks are repeated, with a new timeout.
	recheckCtx, cancelRecheck := context.WithTimeout(ctx, opts.Timeout)
	defer cancelRecheck()
	runningErr := t.checkNotRunning(recheckCtx, opts.Stopped, io.Discard)
	changedErr := t.recheck(recheckCtx, settings, f, p.deletions)
	if err := cmp.Or(runningErr, changedErr); err != nil {
		return fmt.Errorf("nothing was written: %w", err)
	}
	return t.apply(ctx, p, stdout)
}

// ignoreFiltersOfOneView handles a migration in which several views replace one old external-dns instance each, such as a public and an
// internal one. --like (opts.Object) copies the flags of only one instance. Its filters would hide the objects of the other instance, which
// --from-owner names, so they are removed. Names without an owner are then skipped, because the filters may be what protects them.
func (opts *flags) ignoreFiltersOfOneView(settings *dryrun.Settings, f *config.File, given []string, to io.Writer) {
	isOldInstance := settings.OtherProvider // it does not use this webhook
	if !isOldInstance || len(f.Views) == 1 {
		return
	}
	switch {
	case opts.FromOwner == "":
		fmt.Fprintf(to, "Only the objects that %s selects are considered. For the names of another instance, add --from-owner.\n", opts.Object)
	case opts.Delete: // the filters stay: without them, names that the old instance requests or excludes would be deleted
		fmt.Fprintf(to, "With --delete-unrequested, the filters of %s apply. For another instance's names, omit that flag.\n", opts.Object)
	default:
		fmt.Fprintf(to, "The rules of the views apply instead of the filters of %s. Names without an owner are left.\n", opts.Object)
		settings.Flags = externaldns.MergeFlags(given, externaldns.WithoutFilters(settings.Flags))
		opts.SkipUnowned = true
	}
}

// lacksObjects reports whether the context seems to be wrong, or the objects are not restored yet. All names of the other owner would then
// be removed, so the hosts of the configuration only suffice for a proposal that removes nothing.
func (t *takeover) lacksObjects(p *proposal) bool {
	requested := t.Configuration().Policy().RequestedHosts
	if len(p.shared)+len(p.deletions) > 0 {
		requested = claim.Hosts
	}
	for range requested(t.Watcher().Snapshot()) {
		return false
	}
	return true
}

// tryInCopies writes the ownership records to the copies of the zones, and prints what external-dns changes in its next synchronization.
func (t *takeover) tryInCopies(ctx context.Context, names []adoption.Name, changes *plan.Changes, to io.Writer) error {
	unownedBefore := len(t.Unowned())
	applyErr := t.Current().ApplyParts(ctx, extdns.OnePart(changes))
	if err := t.Synchronize(ctx); err != nil {
		return err
	}
	failedForAll := applyErr != nil && len(t.Unowned()) == unownedBefore
	if failedForAll {
		_, err := fmt.Fprintln(to, applyErr)
		return err
	}
	p, err := t.Preview(ctx, nil)
	if err != nil {
		return err
	}
	p.Warnings = nil // the warnings are about other names
	if applyErr != nil {
		p.Notes = append(p.Notes, "not all of them can be taken over: "+applyErr.Error())
	}

	limitToTaken(p, names)
	t.WarnOfPrivateAddresses(p)
	fmt.Fprintf(to, "Owner %s would own these records, and update them in its next synchronization:\n\n", t.ExternalDNS.OwnerID())
	const withUnchanged = true
	return p.Write(to, "text", withUnchanged)
}

// limitToTaken removes everything from a plan that is not about the names that are taken over.
func limitToTaken(p *preview.Plan, names []adoption.Name) {
	for i := range p.Views {
		v := &p.Views[i]
		v.Others = 0 // the number of names that no object requests
		isTaken := func(shown preview.Name) bool {
			// With its new owner, a name can also appear in views that have refused it until now.
			return slices.ContainsFunc(names, func(n adoption.Name) bool {
				affectsView := n.View == v.Name || shown.Action.Changes()
				return n.Host == shown.Host && canTake(n) && affectsView
			})
		}
		v.Names = slices.DeleteFunc(v.Names, func(shown preview.Name) bool { return !isTaken(shown) })
	}
	p.Views = slices.DeleteFunc(p.Views, func(v preview.View) bool { return len(v.Names) == 0 })
}

// approves reports whether the user agrees to the changes, with --yes or when asked.
func (opts *flags) approves(p *proposal, stdin io.Reader, stdout io.Writer) bool {
	question := "Take them over?"
	if len(p.deletions) > 0 {
		question = "Make these changes, including the deletions? Other clusters may still need these names."
	}
	return opts.Yes || commandline.Ask(question, stdin, stdout)
}

// write writes the ownership records to the zones themselves, unless a name has got an owner in the meantime.
func (t *takeover) write(ctx context.Context, names []adoption.Name, changes *plan.Changes) error {
	if err := t.WriteZones(ctx); err != nil { // only switches from the copies to the real zones
		return err
	}
	zones, err := adoption.ZonesOf(ctx, t.Session)
	if err != nil {
		return err
	}
	for _, n := range names {
		obstacleNow := zones.Left(n, t.ExternalDNS.OwnerID(), t.fromOwner)
		if wasProposed := canTake(n); wasProposed && obstacleNow != "" {
			return fmt.Errorf("nothing was written, because the zones have changed meanwhile: %s: %s", n.Host, obstacleNow)
		}
	}
	return t.Current().ApplyParts(ctx, extdns.OnePart(changes))
}
