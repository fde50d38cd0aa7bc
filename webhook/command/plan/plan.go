// Package plan implements `spokedns plan`: it prints what external-dns and the webhook would change.
package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/command/internal/adoption"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

const about = `Show what external-dns and the webhook would change in DNS, without changing it.

    spokedns plan --values=common.yaml --values=prod.yaml
    spokedns plan --values=my-values.yaml --file=new/ --diff=old/
    spokedns plan --config=views.yaml --like=deployment/external-dns -n dns

The first command shows what these Helm values would change in the installed
release. The second needs no cluster, and shows what a pull request changes.
Without --diff, it plans the manifests for empty zones. The third is for a
webhook without the chart, and reads the zones. Without any of these flags, the
plan is made in the pod of the installed release, and reads the zones, too.
Flags of external-dns follow after --:

    spokedns plan --config=views.yaml -- --source=ingress --txt-owner-id=spoke-1

Flags of the webhook are accepted, too: spokedns --help=all lists them.

Exit status: 0 if nothing would change, 2 if something would change, 1 after an
error, and with --strict 3 if a requested name would not be published as
requested. With --diff, only problems that the change causes count.`

// flags are the flags of plan in addition to those of the webhook.
type flags struct {
	Values  []string       `env:"-" group:"Command" placeholder:"FILE" help:"Plan for these Helm values, with the chart of this program. Later files override earlier ones."`
	File    []string       `short:"f" env:"-" group:"Command" placeholder:"PATH" help:"Plan for manifests instead of a cluster: files, folders, or - for standard input."`
	Address netip.Addr     `env:"-" group:"Command" default:"10.0.0.1" placeholder:"ADDRESS" help:"Address that rules and filters see for objects of manifests that have none."`
	Diff    []string       `env:"-" sep:"none" group:"Command" placeholder:"PATH" help:"Compare with the result of other manifests, or of other values, another release or configuration file, instead of with the zones. Repeat it for both."`
	Strict  bool           `env:"-" group:"Command" help:"Exit with status 3 if a requested name is rejected, held, pending, not owned by external-dns, or has an invalid annotation. Manifests that must be rendered first are an error."`
	Empty   *bool          `name:"empty-zones" negatable:"" env:"-" group:"Command" help:"Assume empty zones instead of reading them. This is the default for manifests with the configuration of a release."`
	Answer  netip.AddrPort `env:"-" group:"Command" placeholder:"ADDRESS:PORT" help:"Then run DNS servers with the planned zones until interrupted: the first view has this port, each further view the next one."`
	Output  string         `short:"o" env:"-" group:"Command" default:"text" enum:"text,json,markdown" placeholder:"FORMAT" help:"Output format: text, json or markdown."`
	All     bool           `env:"-" group:"Command" help:"Show unchanged names, and those that rules or external-dns's filters exclude, too."`
	Owners  []string       `name:"from-owner" env:"-" group:"Command" placeholder:"ID" help:"Plan as after a takeover of this owner's names."`
	pod.Selection
	dryrun.Like
}

const (
	// Changes is the exit status if the plan contains changes.
	Changes commandline.ExitStatus = 2
	// Unpublished is the exit status with --strict if a name would not be published as requested.
	Unpublished commandline.ExitStatus = 3
)

// Run runs the command. It returns Changes or Unpublished if the plan has such names.
func Run(ctx context.Context, version string, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	opts := &flags{}
	ownArgs, externalDNSFlags := commandline.CutFlags(args)
	command := commandline.Command{Name: "spokedns plan", About: about, Flags: opts, Version: version}
	in, err := commandline.Parse(command, ownArgs, stdout, stderr)
	if err != nil || in == nil {
		return err
	}
	if !opts.needsThisComputer() {
		installed, err := opts.Locate(ctx, in, opts.Object, opts.Namespace)
		if err != nil {
			return err
		}
		if installed != nil {
			return installed.Simulate(ctx, "plan", args, nil, stdout, stderr)
		}
	}

	restoreCollector := collectLessOften()
	defer restoreCollector()
	limited, cancel := context.WithTimeout(ctx, opts.Timeout)
	defer cancel()
	// The plan has the reason for each name that fails, so the webhook's log would only repeat it.
	settings := &dryrun.Settings{Invocation: in, Flags: externalDNSFlags, Address: opts.Address, Log: slog.New(slog.DiscardHandler)}
	planned, p, err := opts.simulate(limited, settings, stdin)
	if err != nil {
		if opts.Output == "markdown" { // the comment on a pull request must not be empty
			failed := &preview.Plan{Errors: strings.Split(err.Error(), "\n")}
			return errors.Join(err, failed.Write(stdout, opts.Output, opts.All))
		}
		return err
	}
	defer planned.Stop()

	if err := p.Write(stdout, opts.Output, opts.All); err != nil {
		return err
	}
	if opts.Answer.IsValid() {
		if err := answer(ctx, opts.Answer, planned, stderr); err != nil {
			return err
		}
	}
	return opts.exitStatus(p)
}

// exitStatus returns the result of the command for a plan, or nil for the exit status 0.
func (opts *flags) exitStatus(p *preview.Plan) error {
	switch {
	case len(p.Errors) > 0:
		return errors.New(strings.Join(p.Errors, "\n"))
	case opts.Strict && p.NewlyUnpublished() > 0:
		return Unpublished
	case p.Changes():
		return Changes
	}
	return nil
}

// needsThisComputer reports whether flags name files or ports, which a pod does not have.
func (opts *flags) needsThisComputer() bool {
	return len(opts.Values)+len(opts.File)+len(opts.Diff) > 0 || opts.Answer.IsValid()
}

// simulate returns the plan, and its dry run, which the caller must stop.
func (opts *flags) simulate(
	ctx context.Context, settings *dryrun.Settings, stdin io.Reader,
) (*dryrun.Session, *preview.Plan, error) {
	oldPaths, err := opts.readReleases(ctx, settings)
	if err != nil {
		return nil, nil, err
	}
	f, err := opts.configuration(settings)
	if err != nil {
		return nil, nil, opts.inValues(err)
	}
	old, err := opts.readOld(oldPaths, settings, f)
	if err != nil {
		return nil, nil, err
	}
	manifestMessages, err := opts.readObjects(f, stdin, settings, old)
	if err != nil {
		return nil, nil, err
	}
	if err := settings.UseFlagsOf(ctx, opts.Like); err != nil {
		return nil, nil, err
	}
	if len(opts.Values) > 0 && old.hasValidConfiguration() && old.file.DryRun && !f.DryRun {
		old.file = nil
		settings.Notes = append(settings.Notes, "the former release is a dry run, so all names are planned as new")
	}
	old.complete(ctx, opts.Like, settings)
	if settings.Manifests != nil || len(opts.Values) > 0 && settings.EmptyZones { // only the pod may know the address of its site
		dryrun.AssumeAddresses([]*dryrun.Settings{settings, &old.settings}, []*config.File{f, cmp.Or(old.file, f)})
	}

	oldZones, err := old.publish(ctx, f, settings)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", old, err)
	}
	planned, err := settings.Start(ctx, f)
	if err != nil {
		return nil, nil, explainSecret(settings, err)
	}
	p, err := opts.preview(ctx, planned, oldZones)
	if err == nil {
		err = old.markPreexisting(ctx, p, settings)
	}
	if err != nil {
		planned.Stop()
		return nil, nil, adviseOnZones(settings, err)
	}

	p.Notes = slices.Concat(old.errors, manifestMessages.Notes, settings.Notes, p.Notes)
	viewsSaySo := settings.Earlier == nil && opts.Output != "markdown" // as in "taken to be empty"
	if settings.EmptyZones && !viewsSaySo && p.Count(preview.Create) > 0 {
		p.Notes = append(p.Notes, "the zones were not read, so a new name may already have records there, which external-dns does not "+
			"replace. To see them, plan with --no-empty-zones and without --diff")
	}
	p.InvalidBase = len(old.errors) > 0
	p.Warnings = slices.Concat(manifestMessages.Warnings, old.changedProviders(settings.Release), p.Warnings)
	p.SetErrors(manifestMessages.Errors)
	return planned, p, nil
}

// preview synchronizes a dry run, and compares the result with the zones in other. If other is nil, it compares with the initial zones.
func (opts *flags) preview(ctx context.Context, planned *dryrun.Session, other map[string]dryrun.Zones) (*preview.Plan, error) {
	var warnings []string
	for _, owner := range opts.Owners {
		ownerWarnings, err := adoption.Simulate(ctx, planned, owner)
		if err != nil {
			return nil, err
		}
		warnings = append(warnings, ownerWarnings...)
	}
	if err := planned.Synchronize(ctx); err != nil {
		return nil, err
	}
	p, err := planned.Preview(ctx, other)
	if err != nil || len(opts.Owners) == 0 {
		return p, err
	}

	for _, v := range p.Views {
		for i := range v.Names {
			if n := &v.Names[i]; n.Action == preview.ChangeOwnership { // the plan shows only what changes after the takeover
				n.Action = preview.Keep
			}
		}
	}
	p.Warnings = append(warnings, p.Warnings...)
	p.Sort()
	return p, nil
}

// readReleases sets the release of --values or --like, if there is one, and returns what the plan compares with.
func (opts *flags) readReleases(ctx context.Context, settings *dryrun.Settings) ([]*oldPath, error) {
	if err := opts.rejectValuesAsManifests(); err != nil {
		return nil, err
	}
	if len(opts.Values) == 0 {
		err := settings.ReadRelease(opts.Like)
		return opts.readOldPaths(settings.Release), err
	}
	if opts.Object != "" || opts.Pod != "" || !settings.Invocation.ForgetVariables() || settings.Invocation.Config != "" {
		return nil, errors.New("--values: must not be combined with --like, --pod, --config or --zone, because the values have all settings")
	}
	d, err := opts.destinationOf(ctx, settings.Invocation)
	if err != nil {
		return nil, err
	}
	if settings.Release, err = opts.renderValues(d); err != nil {
		return nil, err
	}
	switch comparesWithInstalled := len(opts.File)+len(opts.Diff) == 0 && opts.Empty == nil; {
	case comparesWithInstalled && d.installed != nil:
		settings.Notes = append(settings.Notes, "this compares with "+d.installed.name)
		return []*oldPath{d.installed}, nil
	case comparesWithInstalled:
		settings.Notes = append(settings.Notes, "no release with the webhook is installed, so all names are new")
	}
	return d.withOldValues(opts.readOldPaths(settings.Release)), nil
}

// configuration returns the configuration to plan with, and sets whether its zones are read.
func (opts *flags) configuration(settings *dryrun.Settings) (*config.File, error) {
	in := settings.Invocation
	if settings.ConfiguredByRelease() {
		settings.EmptyZones = len(opts.File)+len(opts.Values) > 0 // only the release's pod has the credentials to read the zones
	} else if in.Config == "" && in.Classic.Backend == "" {
		in.Classic.Backend = "memory"
		settings.EmptyZones = true
	}
	if opts.Empty != nil {
		settings.EmptyZones = *opts.Empty
	}
	return settings.Configuration()
}

// answer runs DNS servers with the planned zones until ctx ends.
func answer(ctx context.Context, address netip.AddrPort, planned *dryrun.Session, stderr io.Writer) error {
	const anyPort = false // a port that is in use is an error
	servers := dryrun.NewNameServers(ctx, address, anyPort, stderr)
	if err := servers.Update(planned); err != nil {
		return err
	}
	for i, v := range planned.Configuration().Views {
		fmt.Fprintf(stderr, "view %s answers at %s: %s NAME\n", v.Name, servers.Address(i), servers.Dig(i))
	}
	return servers.Wait()
}
