// Package doctor implements `spokedns doctor`: it checks whether a configuration works with its DNS services and its cluster.
package doctor

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/server/delegation"
	"github.com/spokedns/spokedns/webhook/view"
)

const about = `Check whether an installation works: its pods, synchronization, names, alerts,
credentials, zones, delegation, owners of records, permissions, and targets.

    spokedns doctor --write
    spokedns doctor --config=views.yaml

The first runs in the webhook's pod, with its configuration and credentials. The
second runs here. Flags of the webhook are accepted, too, and those of
external-dns after --.

Exit status: 1 if a check has failed, otherwise 0.`

// flags are the flags of doctor in addition to those of the webhook.
type flags struct {
	Write    bool           `env:"-" group:"Command" help:"Create, change, query and delete a TXT record in each zone."`
	TryWrite bool           `env:"-" group:"Command" help:"Only test the permission to write: like --write, but without waiting for the name servers."`
	Below    []string       `env:"-" group:"Command" placeholder:"DOMAIN" help:"Put that record into this subdomain of its zone."`
	Wait     *time.Duration `env:"-" group:"Command" placeholder:"TIME" help:"How long name servers may take to answer with that record. Default: 1m to 4m, depending on the service."`
	Resolver string         `env:"-" group:"Command" placeholder:"ADDRESS" help:"Resolver for the addresses of root servers and internal name servers. Default: the first in /etc/resolv.conf."`
	Output   string         `short:"o" env:"-" group:"Command" default:"text" enum:"text,json" placeholder:"FORMAT" help:"Output format: text or json."`
	URL      string         `name:"url" env:"-" group:"Command" placeholder:"URL" help:"Address of a running webhook's pages. Without a configuration, only that webhook is asked."`
	pod.Selection
	dryrun.Like
}

// doctor is one run of the command.
type doctor struct {
	*flags
	file     *config.File // with the effects of external-dns's flags
	given    *config.File // without them
	settings *dryrun.Settings
	resolver *delegation.Resolver
}

// Run runs the command. It returns the exit status 1 if a check has failed.
func Run(ctx context.Context, version string, args []string, stdout, stderr io.Writer) error {
	opts := &flags{}
	args, externalDNSFlags := commandline.CutFlags(args)
	command := commandline.Command{Name: "spokedns doctor", About: about, Flags: opts, Version: version}
	in, err := commandline.Parse(command, args, stdout, stderr)
	if err != nil || in == nil {
		return err
	}

	like := opts.Object // the value of --like
	onlyAsksWebhook := opts.URL != "" && !in.HasConfiguration() && like == ""
	if onlyAsksWebhook {
		d := &doctor{flags: opts}
		found := &report{Checks: d.awaitLeader(ctx, nil).Checks}
		return found.write(stdout, opts.Output)
	}
	webhookPod, err := opts.Locate(ctx, in, like, opts.Namespace)
	if problems, isAlone := pod.LoneIPController(ctx, err); isAlone {
		found := &report{}
		if found.addProblems(problems); len(problems) == 0 {
			found.add(passed, "target", "ipcontroller runs without a webhook, and reports no problem", "")
		}
		return found.write(stdout, opts.Output)
	}
	if err != nil {
		return err
	}
	if webhookPod != nil { // the checks run there instead of here
		return opts.checkRelease(ctx, webhookPod, args, externalDNSFlags, stdout)
	}

	d := &doctor{flags: opts, settings: &dryrun.Settings{Invocation: in, Flags: externalDNSFlags, Log: slog.New(slog.DiscardHandler)}}
	if err := d.configure(ctx); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP) // the test record is also deleted if the terminal is closed
	defer stop()
	found := d.check(ctx)
	if ctx.Err() != nil {
		found.add(failed, "all", "the command was interrupted", "run it again")
	}
	return found.write(stdout, opts.Output)
}

// configure reads the configuration in the same way as `spokedns plan`. The DNS services can be checked without a cluster.
func (d *doctor) configure(ctx context.Context) (err error) {
	if d.resolver, err = delegation.NewResolver(d.Resolver); err != nil {
		return err
	}
	s := d.settings
	if err := s.ReadRelease(d.Like); err != nil {
		return err
	}
	if d.file, err = s.Configuration(); err != nil {
		return err
	}
	if err := s.UseCluster(d.file); err != nil && !d.canSkipCluster(err) {
		return err
	}

	limited, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	if err := s.UseFlagsOf(limited, d.Like); err != nil {
		return err
	}
	d.given, d.file = d.file, s.Effective(d.file)
	return nil
}

// canSkipCluster reports whether the checks continue without a cluster after this error.
func (d *doctor) canSkipCluster(err error) bool {
	readsFlagsFromCluster := d.Object != "" && d.settings.Release == nil // --like names an object, and not a file
	if readsFlagsFromCluster {
		return false
	}
	return !d.file.Kubernetes.Enabled || errors.Is(err, program.ErrNoCluster)
}

// parallelZones is how many zones are checked at the same time.
const parallelZones = 8

// check asks the webhook, and then checks what it cannot know.
func (d *doctor) check(ctx context.Context) *report {
	all := &report{}
	d.checkFlags(all)
	d.checkSources(ctx, all)
	judged := d.awaitLeader(ctx, nil)
	isRunning := judged.IsComplete
	if !isRunning {
		isKnown := func(c result) bool {
			return c.Problem != "" && slices.ContainsFunc(judged.Checks, func(reported result) bool { return reported.Problem == c.Problem })
		}
		judged.Checks = append(judged.Checks, slices.DeleteFunc(d.simulate(ctx, !all.hasFailed()), isKnown)...)
	}

	var parts []*report // one for each view and zone, so that parallel checks have a fixed order
	var running errgroup.Group
	running.SetLimit(parallelZones)
	opener := new(backendkind.Opener)
	metrics := view.NewMetrics(prometheus.NewRegistry())
	for _, v := range d.file.Views {
		r := &report{view: v.Name}
		parts = append(parts, r)
		if backendkind.IsLocal(v) {
			d.checkLocalServer(ctx, v, r)
			continue
		}
		opened, err := opener.OpenAll([]config.View{v}, nil, metrics, d.settings.Log)
		if err != nil {
			r.add(failed, "access", err.Error(), d.fixForSettings())
			continue
		}
		defer backendkind.Close(opened, nil, d.settings.Log)
		for _, name := range d.zonesOf(ctx, opened[0], judged.Checks, r) {
			z := &zone{doctor: d, report: &report{view: v.Name, zone: name}, Opened: opened[0], judged: judged.Checks}
			parts = append(parts, z.report)
			running.Go(func() error {
				z.check(ctx)
				return nil
			})
		}
	}
	_ = running.Wait() // the errors are in the reports

	for _, part := range parts {
		all.Checks = append(all.Checks, part.Checks...)
		all.Probes = append(all.Probes, part.Probes...)
	}
	if isRunning && missesReadableZone(judged.Checks, all.Checks) {
		judged = d.awaitLeader(ctx, all.Checks)
	}
	all.Checks = withOwnChecks(judged.Checks, all.Checks)
	return all
}

// isInPod reports whether the command runs in a pod of the chart.
func (d *doctor) isInPod() bool { return d.settings.Invocation.Config == commandline.ChartConfig }

// fixForSettings returns what users can do if a backend cannot be opened.
func (d *doctor) fixForSettings() string {
	if d.isInPod() {
		return "correct the setting, or the Secret that webhook.secrets mounts there. The name of a file is that of an entry in the Secret"
	}
	return "correct the setting, or run `spokedns doctor` without flags to use the files of the pod"
}

// zoneLister is a backend whose provider knows its zones.
type zoneLister interface {
	Zones(context.Context) ([]string, error)
}

// zonesOf returns a view's zones: those of the configuration, and those that the webhook has found. If its service knows the zones, but
// the webhook has none, zonesOf tries to find out why.
func (d *doctor) zonesOf(ctx context.Context, b backendkind.Opened, judged []result, r *report) []string {
	zones := b.View.CanonicalZones()
	for _, c := range judged {
		if c.View == b.View.Name && c.Check == "zone" && c.Zone != "" && c.Status != warning {
			zones = append(zones, c.Zone)
		}
	}
	if len(zones) > 0 || b.View.ZonesFrom != nil {
		return slices.Compact(slices.Sorted(slices.Values(zones)))
	}
	err := d.retry(ctx, func(ctx context.Context) (err error) {
		if service, canFind := b.Backend.(backend.ZoneFinder); canFind && b.View.FindsZonesAtService() {
			_, err = service.FindZones(ctx, b.View.DomainFilter.Zones())
		} else if lister, ok := b.Backend.(zoneLister); ok {
			zones, err = lister.Zones(ctx)
		}
		return err
	})
	if err != nil {
		r.add(failed, "access", err.Error(), fixFor(err, b.View))
	}
	return zones
}

// retry retries a request for a few seconds after temporary errors, because a provider in the same pod may still be starting.
func (d *doctor) retry(ctx context.Context, request func(context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	const maxRetryTime = 10 * time.Second
	retryTime := min(maxRetryTime, d.Timeout/2) // the other half is left for the last request
	await(ctx, retryTime, func() bool {
		err = request(ctx)
		return err == nil || backend.KindOf(err) != backend.Temporary
	})
	return err
}

// await calls done at growing intervals until it reports true, the time is over, or ctx ends.
func await(ctx context.Context, longest time.Duration, done func() bool) {
	deadline := time.Now().Add(longest)
	pauses := sleep.Doubling(50*time.Millisecond, time.Second)
	for !done() && time.Now().Before(deadline) && ctx.Err() == nil {
		listwatch.Wait(ctx, pauses.Step())
	}
}
