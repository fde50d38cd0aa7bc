// Package convert implements `spokedns convert`: it prints values for our chart that replace instances of external-dns.
package convert

import (
	"context"
	"io"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

const about = `Print values for chart spokedns that replace your external-dns releases.

    spokedns convert --like=deployment/external-dns-public \
        --like=deployment/external-dns-internal -n network > my-values.yaml

The instances become the views of one release. The remaining steps go to
standard error. The command changes nothing, and prints no credentials.

Exit status: 2 if something could not be converted, 1 after an error.`

// Incomplete is the exit status if the values lack something that an instance has.
const Incomplete commandline.ExitStatus = 2

type flags struct {
	Like      []string `required:"" env:"-" sep:"none" placeholder:"FILE|KIND/NAME" help:"An external-dns, as deployment/NAME, or a file with rendered manifests. Repeat it for each."`
	Namespace string   `short:"n" env:"-" default:"default" placeholder:"NAME" help:"Namespace of the Deployments, and of manifests without one."`
	Zone      []string `env:"-" placeholder:"ZONE" help:"Zones of instances whose --domain-filter does not name them. Route 53, Azure and Google need none."`
	Image     string   `env:"-" default:"registry.example.org/spokedns/webhook" placeholder:"REPOSITORY" help:"The webhook's image in your registry."`
	program.Kubernetes
}

// Run runs the command.
func Run(ctx context.Context, version string, args []string, stdout, stderr io.Writer) error {
	opts := &flags{}
	parser, err := program.Flags{Name: "spokedns convert", About: about, Version: version, Stdout: stdout, Stderr: stderr}.Parser(opts)
	if err != nil {
		return err
	}
	if parsed, err := parser.Parse(args); parsed == nil {
		return err // nil after --help or --version
	}

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	c := &conversion{
		values: tree{"image": tree{"repository": opts.Image}}, givenZones: opts.Zone,
		webhookEnv: map[string]corev1.EnvVar{}, newSecrets: map[string]string{},
	}
	origins, err := opts.read(ctx, version)
	if err != nil {
		return err
	}
	for _, o := range origins {
		c.add(o)
	}

	c.convert()
	if err := (tree{"webhook": c.values}).write(stdout); err != nil {
		return err
	}
	c.report(stderr)
	if len(c.problems) > 0 {
		return Incomplete
	}
	return nil
}
