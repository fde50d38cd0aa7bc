// Package demo implements `spokedns demo`: it prints a table of the answers of each view, for samples or for other manifests.
package demo

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

const about = `Show which addresses each view publishes, and why, for samples or your own
manifests and rules. Changes are shown when you save them.

    spokedns demo
    spokedns demo --file=manifests/ --config=views.yaml

An API server with the manifests, external-dns, the webhook and a DNS server for
each view run in this process, on loopback. The demo uses no cluster and no DNS
service: its zones are in memory, and empty at first. Flags of external-dns
follow after --. Flags of the webhook are accepted, too.`

// flags are the flags of demo in addition to those of the webhook.
type flags struct {
	File    []string       `short:"f" env:"-" group:"Command" placeholder:"PATH" help:"Manifests to show: files, folders, or - for standard input. Default: the samples."`
	Folder  string         `env:"-" group:"Command" default:"spokedns-demo" placeholder:"PATH" help:"Folder for the samples and their rules, which you can edit. Existing files are kept."`
	Address netip.Addr     `env:"-" group:"Command" default:"10.0.0.1" placeholder:"ADDRESS" help:"Address for objects that have none, as a load balancer would assign it."`
	Answer  netip.AddrPort `env:"-" group:"Command" default:"127.0.0.1:5300" placeholder:"ADDRESS:PORT" help:"Address of the DNS servers: the first view has this port, each further view the next one."`
	Pages   netip.AddrPort `env:"-" group:"Command" default:"127.0.0.1:8080" placeholder:"ADDRESS:PORT" help:"Address of the web page."`
	Once    bool           `env:"-" group:"Command" help:"Exit after the table. If the samples are unchanged, the exit status says whether their answers are correct."`
}

// Run runs the command until ctx ends, or until the table is printed if --once is set.
func Run(ctx context.Context, version string, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	opts := &flags{}
	args, externalDNSFlags := commandline.CutFlags(args)
	command := commandline.Command{Name: "spokedns demo", About: about, Flags: opts, Version: version}
	in, err := commandline.Parse(command, args, stdout, stderr)
	if err != nil || in == nil {
		return err
	}

	useSampleManifests := len(opts.File) == 0
	useSampleRules := false
	if in.Config == "" {
		// Environment variables may be meant for another webhook, so only flags can replace the sample rules.
		hasNoRuleFlags := in.ForgetVariables()
		useSampleRules = hasNoRuleFlags
	}
	hasOriginalSamples := false
	if useSampleManifests || useSampleRules {
		_, statErr := os.Stat(opts.Folder)
		isNewFolder := statErr != nil
		if opts.Once && isNewFolder { // --once leaves no new folder
			if opts.Folder, err = os.MkdirTemp("", "spokedns-demo-"); err != nil {
				return fmt.Errorf("%w: set TMPDIR to a folder that can be written", err)
			}
			defer func() { _ = os.RemoveAll(opts.Folder) }()
		}
		if hasOriginalSamples, err = Write(opts.Folder, useSampleManifests); err != nil {
			return fmt.Errorf("--folder=%s: %w: must be a folder that can be written", opts.Folder, err)
		}
	}
	opts.selectInput(in, useSampleManifests, useSampleRules)

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s, err := start(ctx, in, opts, externalDNSFlags, stdin, wrapping{stdout, columnsOf(stdout)})
	if err != nil {
		return err
	}
	defer s.Stop()
	interrupt.NeedsCleanup(ctx)

	if s.table, err = s.update(ctx); err != nil {
		return err
	}
	fmt.Fprintf(s.screen, "\n%s%s", s.table.Text(s.screen.columns), s.notes())
	switch {
	case useSampleManifests && !hasOriginalSamples:
		fmt.Fprintf(s.screen, "\n  These are your edited samples. To restore the original ones, stop the demo,\n"+
			"  delete %s, and start it again.\n", opts.Folder)
	case useSampleManifests && useSampleRules:
		if err := s.table.Check(); err != nil {
			return err
		}
		fmt.Fprint(s.screen, "\n  All answers are correct: public clients get the hub's address, internal\n"+
			"  clients get the cluster's own, and no private address is public.\n")
	}

	if opts.Once {
		return nil
	}
	if err := s.printHelp(ctx, opts); err != nil {
		return err
	}
	s.follow(ctx)
	return nil
}

// selectInput points the flags to the samples that are used. Other rules get the backend memory by default.
func (opts *flags) selectInput(in *commandline.Invocation, useSampleManifests, useSampleRules bool) {
	if useSampleManifests {
		opts.File = []string{opts.Folder}
	}
	if useSampleRules {
		in.Config = filepath.Join(opts.Folder, Rules)
	} else {
		in.Classic.Backend = cmp.Or(in.Classic.Backend, "memory")
	}
}
