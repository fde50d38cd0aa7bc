package main

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/internal/updateurl"
)

const about = `Find out the site's public addresses, and keep them in a ConfigMap.

Several independent providers are queried; an address is valid if enough of them
agree. Only the elected leader queries and writes; the other replicas are on standby.

    ipcontroller --namespace=dns
    ipcontroller --namespace=dns --ipv6-mode=prefix --ipv6-host-id=::53 --router=natpmp://192.168.0.1

A flag wins over its environment variable, in brackets below.`

// commandLine contains all flags. The environment variable of a flag is its name in upper case: --log-level is LOG_LEVEL.
type commandLine struct {
	Namespace string `placeholder:"NAME" group:"Kubernetes" env:"NAMESPACE,POD_NAMESPACE" help:"Namespace of the ConfigMap and the Lease. Default: the pod's namespace."`
	ConfigMap string `name:"config-map" default:"spokedns-wan-ip" group:"Kubernetes" help:"ConfigMap that stores the addresses."`
	Lease     string `default:"spokedns-ipcontroller" group:"Kubernetes" help:"Lease for leader election."`
	Identity  string `placeholder:"NAME" group:"Kubernetes" env:"IDENTITY,POD_NAME" help:"Name of this replica in the election. Default: the host name with a random suffix."`
	Node      string `name:"node-name" placeholder:"NAME" group:"Kubernetes" help:"Node of this replica. Nodes can have different uplinks, so an address detected on another node needs one more confirmation."`
	Events    bool   `default:"true" negatable:"" group:"Kubernetes" help:"Write Events on the ConfigMap."`

	program.Kubernetes `embed:""`
	program.Election   `embed:""`

	Listen    string `default:":8080" group:"Operations" help:"Address of the page, /raw, /metrics, /healthz and /readyz."`
	OpenPages bool   `group:"Operations" help:"Serve the page and /raw to all clients. Default: only on loopback, as with kubectl port-forward."`

	program.Log `embed:""`

	Detect detect.Config `embed:"" group:"Detection"`

	Records recordFlags `embed:"" group:"Records"`

	UpdateURLs       []string `name:"update-urls" sep:"none" placeholder:"SECRET[=TEXT]" group:"Update URLs" help:"Secret whose key url is called when an address changes, and a text to post. Both can have {ipv4} and {ipv6}. Repeat the flag for each URL."`
	UpdateURLRefresh []string `name:"update-url-refresh" placeholder:"SECRET=TIME" group:"Update URLs" help:"Time after which a URL gets an unchanged address again, such as 12h, 6d or never. Default: it depends on the service."`
}

// parse reads flags and environment variables. It returns nil if it has printed the help or the version.
func parse(args []string, stdout, stderr io.Writer) (*commandLine, error) {
	c := &commandLine{}
	flags := program.Flags{Name: "ipcontroller", About: about, Version: program.Version(version), Stdout: stdout, Stderr: stderr}
	p, err := flags.Parser(c)
	if err != nil {
		return nil, err
	}
	if parsed, err := p.Parse(args); err != nil || parsed == nil {
		return nil, err
	}
	return c, c.complete()
}

// subject returns what has the detected addresses, for messages.
func (c *commandLine) subject() string {
	if c.Detect.Line == "" {
		return "the site"
	}
	return "line " + c.Detect.Line
}

// outage describes that the line does not carry a family.
func (c *commandLine) outage(family detect.Family, why string) string {
	return fmt.Sprintf("%s is down for %s: %s", c.subject(), family, why)
}

// complete sets the namespace and the identity if they are not configured, and validates the other settings.
func (c *commandLine) complete() error {
	namespace, err := program.Namespace(c.Namespace, "the ConfigMap")
	c.Namespace = namespace
	if c.Identity == "" {
		host, _ := os.Hostname() // without a host name, the random suffix still makes the identity unique
		c.Identity = cmp.Or(host, "ipcontroller") + "_" + rand.Text()[:8]
	}
	_, urlsErr := updateurl.ParseTargets(c.UpdateURLs, c.UpdateURLRefresh)
	return errors.Join(err, c.Election.Check(), urlsErr)
}
