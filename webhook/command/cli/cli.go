// Package cli is the program spokedns: it selects a command, or runs the webhook.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/command/check"
	"github.com/spokedns/spokedns/webhook/command/confirm"
	"github.com/spokedns/spokedns/webhook/command/convert"
	"github.com/spokedns/spokedns/webhook/command/demo"
	"github.com/spokedns/spokedns/webhook/command/doctor"
	"github.com/spokedns/spokedns/webhook/command/explain"
	"github.com/spokedns/spokedns/webhook/command/list"
	"github.com/spokedns/spokedns/webhook/command/pihole"
	"github.com/spokedns/spokedns/webhook/command/plan"
	"github.com/spokedns/spokedns/webhook/command/takeover"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// overview is what the program prints without arguments, and the beginning of its help.
const overview = `Publish the names of a cluster with the addresses that clients can reach.

Commands, each with its own --help:

    spokedns demo        show the answers for samples or your own manifests
    spokedns plan        show what would change in DNS, without changing it
    spokedns doctor      check whether an installation works
    spokedns list        list the names of a running webhook, and their problems
    spokedns explain     explain the state of a name in a running webhook
    spokedns confirm     release deletions and changes that look like a mistake
    spokedns convert     print values that replace your external-dns releases
    spokedns takeover    let external-dns own existing records
    spokedns version     print the version

As with kubectl, --context and --kubeconfig select the cluster, and --namespace
or -n the namespace. They can come before or after the command.`

const about = overview + `

With a configuration and no command, spokedns runs the webhook. external-dns
(--provider=webhook) sends it the names that objects in the cluster request. It
rewrites, keeps or drops each name by rules, and writes the records to a DNS
service.

    spokedns --config=/etc/spokedns/config.yaml
    CUSTOM_IP=203.0.113.10 spokedns --zone=example.org --backend=rfc2136 \
        --rfc2136-servers=192.0.2.53:53

A configuration file contains views, rules and backends. Without a file, there
is one zone with one backend, and one address for all names except those of the
ingress class nginx-internal. Flags take precedence over environment variables,
in brackets below, and these over the file.`

// Main runs the program, and returns its exit status. stamp is the version that a release build has set, or "".
func Main(stamp string) int {
	program.BypassProxyInCluster()
	err := interrupt.Run(func(ctx context.Context) error {
		return run(ctx, program.Version(stamp), arguments(os.Args), os.Stdin, os.Stdout, os.Stderr)
	})
	if status, ok := errors.AsType[commandline.ExitStatus](err); ok {
		return int(status)
	}
	if err != nil {
		program.PrintError(os.Stderr, "spokedns", config.Explain(err))
		return 1
	}
	return 0
}

// run runs a command, or the webhook itself, until ctx ends.
func run(ctx context.Context, version string, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	switch command, args := cutCommand(args); {
	case command == "" && hasNoTask(version, args):
		_, err := fmt.Fprintln(stdout, overview+"\n\nTo run the webhook itself, give it a configuration: see spokedns --help.")
		return err
	case command == "":
		return serve(ctx, version, args, stdout, stderr)
	case command == "serve-pihole": // only the chart runs it, so the overview omits it
		return pihole.Run(ctx, args, stdout, stderr)
	default:
		return besideWebhook(ctx, command, func() error { return runNamed(ctx, version, command, args, stdin, stdout, stderr) })
	}
}

// runNamed runs a command that users call.
func runNamed(ctx context.Context, version, command string, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	switch command {
	case "demo":
		return demo.Run(ctx, version, args, stdin, stdout, stderr)
	case "plan":
		return plan.Run(ctx, version, args, stdin, stdout, stderr)
	case "convert":
		return convert.Run(ctx, version, args, stdout, stderr)
	case "takeover":
		return takeover.Run(ctx, version, args, stdin, stdout, stderr)
	case "doctor":
		return doctor.Run(ctx, version, args, stdout, stderr)
	case "list":
		return list.Run(ctx, version, args, stdout, stderr)
	case "explain":
		return explain.Run(ctx, version, args, stdout, stderr)
	case "confirm":
		return confirm.Run(ctx, version, args, stdin, stdout, stderr)
	default:
		commands := []string{"confirm", "convert", "demo", "doctor", "explain", "list", "plan", "takeover", "help", "version"}
		return fmt.Errorf("%q is not a command%s", command, spelling.Suggest(command, commands))
	}
}

// hasNoTask reports whether the arguments at most select a cluster, and no environment variable configures a server.
func hasNoTask(version string, args []string) bool {
	if _, rest := cutClusterFlags(args); len(rest) > 0 {
		return false
	}
	in, err := commandline.Parse(serving(version, &serveFlags{}), nil, io.Discard, io.Discard)
	return err == nil && !in.HasConfiguration()
}

// serveFlags are the flags of the webhook without a command.
type serveFlags struct {
	Check       bool `group:"Configuration" env:"-" help:"Check the configuration, describe its rules, and exit."`
	PrintConfig bool `group:"Configuration" env:"-" help:"Print the configuration in effect as a file, without secrets, and exit."`
}

func serving(version string, flags *serveFlags) commandline.Command {
	return commandline.Command{Name: "spokedns", About: about, Flags: flags, Version: version}
}

// serve starts the server, unless a flag only asks for the configuration.
func serve(ctx context.Context, version string, args []string, stdout, stderr io.Writer) error {
	flags := &serveFlags{}
	in, err := commandline.Parse(serving(version, flags), args, stdout, stderr)
	if err != nil {
		return err
	}
	if in == nil { // Parse has printed the help or the version
		return nil
	}
	content, err := in.Read()
	if err != nil {
		return err
	}
	f, err := in.File(content)
	if err != nil {
		return err
	}
	switch {
	case flags.Check:
		return check.Run(ctx, in, f, stdout)
	case flags.PrintConfig:
		text, err := f.YAML()
		if err != nil {
			return err
		}
		_, err = io.WriteString(stdout, text)
		return err
	}
	interrupt.NeedsCleanup(ctx)
	in.OfExternalDNS, in.ReadExternalDNS = externaldns.SelectionOfChart(), dryrun.OwnExternalDNS()
	return server.Run(ctx, in, f, content, stderr)
}
