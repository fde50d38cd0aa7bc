// Command webhook is a webhook provider for external-dns. It publishes the names of a cluster with the addresses that clients can reach.
package main

import (
	"os"

	"github.com/spokedns/spokedns/webhook/command/cli"
)

// version is set by the release build: -ldflags "-X main.version=v1.2.3".
var version string

func main() { os.Exit(cli.Main(version)) }
