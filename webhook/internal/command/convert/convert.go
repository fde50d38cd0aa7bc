// Package convert implements `spokedns convert`: it prints values for our chart that replace instances of external-dns.
package convert

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/listwatch"
	"github.com/spokedns/spokedns/program"
	"github.com/spokedns/spokedns/webhook/internal/commandline"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/release"
)

const about = `Print values for chart spokedns that replace your external-dns releases.

    spokedns convert --like=deployment/external-dns-public \
        --like=deployment/external-dns-internal -n network > my-values.yaml

The instances become views. The new release has the owner ID of the first one.
The remaining steps go to standard error. The command changes nothing, and
prints no credentials.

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
	for _, like := range opts.Like {
		if externaldns.IsObject(like) {
			err = opts.readCluster(ctx, c, like, version)
		} else {
			err = opts.readFile(c, like)
		}
		if err != nil {
			return fmt.Errorf("--like=%s: %w", like, err)
		}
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

func (opts *flags) readCluster(ctx context.Context, c *conversion, object, version string) error {
	cluster, err := opts.Config("spokedns-webhook/" + version)
	if err != nil {
		return err
	}
	running, err := externaldns.FindRunning(ctx, cluster, opts.Namespace, object)
	if err != nil {
		return fmt.Errorf("in namespace %s (--namespace): %w", opts.Namespace, err)
	}
	api, err := listwatch.New(cluster)
	if err != nil {
		return err
	}
	return c.add(opts.Namespace, object, running, func(kind, name string, into any) bool {
		return api.Get(ctx, fmt.Sprintf("/api/v1/namespaces/%s/%ss/%s", opts.Namespace, strings.ToLower(kind), name), into) == nil
	})
}

func (opts *flags) readFile(c *conversion, file string) error {
	content, err := manifest.ReadFile(file)
	if err != nil {
		return fmt.Errorf("must be deployment/NAME, or a file with the output of helm template: %w", err)
	}
	if err := release.CheckWorkloads(file, content); err != nil {
		return err
	}
	releases, err := release.ParseAll(file, content, opts.Namespace)
	for _, r := range releases {
		get := func(kind, name string, into any) bool {
			u := r.Objects.Find(manifest.Ref{Kind: kind, Namespace: r.Namespace, Name: name})
			return u != nil && runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, into) == nil
		}
		object := strings.ToLower(r.Kind) + "/" + r.Name
		err = errors.Join(err, c.add(r.Namespace, object, r.ExternalDNS, get))
	}
	return err
}
