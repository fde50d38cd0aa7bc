// Command spokedns is the command webhook with the name that the manual uses, for `go install`.
package main

import (
	"os"

	"github.com/spokedns/spokedns/webhook/command/cli"
)

// version is set by the release build: -ldflags "-X main.version=v1.2.3".
var version string

func main() { os.Exit(cli.Main(version)) }
