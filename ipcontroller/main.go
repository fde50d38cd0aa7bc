// Command ipcontroller detects the site's public addresses and publishes them in a ConfigMap. The replicas elect a leader. Only the
// leader detects addresses and writes; all replicas serve the web page.
package main

import (
	"context"
	"io"
	"os"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/program"
)

// version is set by the release build: -ldflags "-X main.version=v1.2.3".
var version string

func main() {
	program.BypassProxyInCluster()
	err := interrupt.Run(func(ctx context.Context) error { return run(ctx, os.Args[1:], os.Stdout, os.Stderr) })
	if err != nil {
		program.PrintError(os.Stderr, "ipcontroller", err.Error())
		os.Exit(1)
	}
}

// run is main with its arguments and streams as parameters. Help and the version go to stdout, logs to stderr. It returns when ctx ends.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	c, err := parse(args, stdout, stderr)
	if err != nil || c == nil { // c is nil after the help or the version was printed
		return err
	}
	log := c.Logger(stderr)
	cluster, err := c.Config("spokedns-ipcontroller/" + program.Version(version))
	if err != nil {
		return err
	}
	go program.Frugal(ctx, expectedMemory) // tunes the garbage collector to the container's memory limit
	log.Info("starting", "version", program.Version(version), "configmap", c.Namespace+"/"+c.ConfigMap, "identity", c.Identity)
	for _, setting := range c.Detect.Doubts() {
		log.Warn("a setting has no effect", "setting", setting)
	}
	p, err := newController(c, cluster, log)
	if err != nil {
		return err
	}
	interrupt.NeedsCleanup(ctx) // from here on, a signal leaves time to shut down
	return p.run(ctx)
}

// expectedMemory is the memory in bytes that is enough for the program. It normally uses a tenth of that.
const expectedMemory = 64 << 20
