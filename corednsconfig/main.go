// Command corednsconfig makes the clusters of a landscape forward its base domain to the central DNS. It also
// has commands to preview and remove the forwarding rules, and to manage the central DNS.
package main

import (
	"context"
	"io"
	"os"

	"github.com/spokedns/spokedns/corednsconfig/etcdlint"
	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/program"
)

// version is set by the release build: -ldflags "-X main.version=v1.2.3".
var version string

func main() {
	program.BypassProxyInCluster()
	err := interrupt.Run(func(ctx context.Context) error { return run(ctx, os.Args[1:], os.Stdout, os.Stderr) })
	if err != nil {
		program.PrintError(os.Stderr, "corednsconfig", err.Error())
		os.Exit(etcdlint.ExitCode(err))
	}
}

// run runs the program without its process, until ctx ends.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	return process.Run(ctx, &commandLine{}, program.Flags{
		Name: "corednsconfig", About: about, Version: program.Version(version), Stdout: stdout, Stderr: stderr,
	}, args)
}

func userAgent() string { return "spokedns-corednsconfig/" + program.Version(version) }
