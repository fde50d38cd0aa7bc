// Command webhook is a webhook provider for external-dns. It publishes the names of a cluster with the addresses that clients can reach.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/program"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/command/check"
	"github.com/spokedns/spokedns/webhook/internal/command/confirm"
	"github.com/spokedns/spokedns/webhook/internal/command/convert"
	"github.com/spokedns/spokedns/webhook/internal/command/demo"
	"github.com/spokedns/spokedns/webhook/internal/command/doctor"
	"github.com/spokedns/spokedns/webhook/internal/command/explain"
	"github.com/spokedns/spokedns/webhook/internal/command/plan"
	"github.com/spokedns/spokedns/webhook/internal/command/takeover"
	"github.com/spokedns/spokedns/webhook/internal/commandline"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/internal/server"
)

const about = `Publish the names of a cluster with the addresses that clients can reach.

external-dns (--provider=webhook) sends the names that objects in the cluster
request. The webhook rewrites, keeps or drops each name by rules, and writes the
records to a DNS service.

    spokedns --config=/etc/spokedns/config.yaml
    CUSTOM_IP=203.0.113.10 spokedns --zone=example.org --backend=rfc2136 \
        --rfc2136-servers=192.0.2.53:53

Commands, each with its own --help:

    spokedns demo        show the answers for samples or your own manifests
    spokedns plan        show what would change in DNS, without changing it
    spokedns doctor      check whether an installation works
    spokedns explain     explain the state of a name in a running webhook
    spokedns confirm     release deletions and changes that look like a mistake
    spokedns convert     print values that replace your external-dns releases
    spokedns takeover    let external-dns own existing records
    spokedns version     print the version

A configuration file contains views, rules and backends. Without a file, there
is one zone with one backend, and one address for all names except those of the
ingress class nginx-internal. Flags take precedence over environment variables,
in brackets below, and these over the file.`

// version is set by the release build: -ldflags "-X main.version=v1.2.3".
var version string

func main() {
	err := interrupt.Run(func(ctx context.Context) error { return run(ctx, arguments(os.Args), os.Stdin, os.Stdout, os.Stderr) })
	if status, ok := errors.AsType[commandline.ExitStatus](err); ok {
		os.Exit(int(status))
	}
	if err != nil {
		program.PrintError(os.Stderr, "spokedns", config.Explain(err))
		os.Exit(1)
	}
}

// arguments returns the arguments of the program. As `kubectl dns explain`, `confirm` or `doctor`, it looks for the webhook in the cluster.
func arguments(command []string) []string {
	args := command[1:]
	isPlugin := filepath.Base(command[0]) == "kubectl-dns"
	if !isPlugin || len(args) == 0 {
		return args
	}
	if args[0] == "explain" || args[0] == "confirm" || args[0] == "doctor" {
		return slices.Insert(slices.Clone(args), 1, "--plugin")
	}
	return args
}

// run runs a command, or the webhook itself, until ctx ends.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	args = process.Arguments(args)
	if len(args) > 0 {
		switch command, args := args[0], args[1:]; command {
		case "demo":
			return demo.Run(ctx, program.Version(version), args, stdin, stdout, stderr)
		case "plan":
			return plan.Run(ctx, program.Version(version), args, stdin, stdout, stderr)
		case "convert":
			return convert.Run(ctx, program.Version(version), args, stdout, stderr)
		case "takeover":
			return takeover.Run(ctx, program.Version(version), args, stdin, stdout, stderr)
		case "doctor":
			return doctor.Run(ctx, program.Version(version), args, stdout, stderr)
		case "explain":
			return explain.Run(ctx, program.Version(version), args, stdout, stderr)
		case "confirm":
			return confirm.Run(ctx, program.Version(version), args, stdin, stdout, stderr)
		default:
			if !strings.HasPrefix(command, "-") {
				commands := []string{"confirm", "convert", "demo", "doctor", "explain", "plan", "takeover", "help", "version"}
				return fmt.Errorf("%q is not a command%s", command, spelling.Suggest(command, commands))
			}
		}
	}
	return serve(ctx, args, stdout, stderr)
}

// serveFlags are the flags of the webhook without a command.
type serveFlags struct {
	Check       bool `group:"Configuration" env:"-" help:"Check the configuration, describe its rules, and exit."`
	PrintConfig bool `group:"Configuration" env:"-" help:"Print the configuration in effect as a file, without secrets, and exit."`
}

func serving(flags *serveFlags) commandline.Command {
	return commandline.Command{Name: "spokedns", About: about, Flags: flags, Version: program.Version(version)}
}

// serve starts the server, unless a flag only asks for the configuration.
func serve(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	flags := &serveFlags{}
	in, err := commandline.Parse(serving(flags), args, stdout, stderr)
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
	in.Manages = externaldns.ManagedByChart()
	return server.Run(ctx, in, f, content, stderr)
}
