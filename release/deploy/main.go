// Command deploy implements `make deploy`: it pushes or loads the images that some values need, installs or upgrades the chart, and runs
// doctor.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/release/checkout"
	"github.com/spokedns/spokedns/release/images"
)

// options are the variables of `make deploy`. The context, the registry and the architectures can be empty.
type options struct {
	context, namespace, release string
	registry, architectures     string
	valuesFiles                 []string
}

func main() {
	var o options
	flag.StringVar(&o.context, "context", "", "context of kubectl (default: the current one)")
	flag.StringVar(&o.namespace, "namespace", "dns", "namespace of the release")
	flag.StringVar(&o.release, "release", "dns", "name of the release")
	flag.StringVar(&o.registry, "registry", "", "host and path of the images (default: global.spokednsRegistry)")
	flag.StringVar(&o.architectures, "arch", "", "architectures of the images, as in GOARCH (default: those of the nodes)")
	flag.Parse()
	o.valuesFiles = flag.Args()

	if err := run(context.Background(), o); err != nil {
		program.PrintError(os.Stderr, "deploy", err.Error())
		os.Exit(1)
	}
}

// run checks all input first, because the first build takes minutes.
func run(ctx context.Context, o options) error {
	values, err := readValues(o.valuesFiles, o.registry)
	if err != nil {
		return err
	}
	c, err := findCluster(ctx, o.context, o.namespace)
	if err != nil {
		return err
	}
	heading("release %s in namespace %s of cluster %s (%s)", o.release, c.namespace, c.context, c.server)
	if o.context == "" && !confirms(os.Stdin) {
		return errors.New("nothing was changed; CONTEXT=NAME selects another cluster")
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	remove, err := c.shareWithHelm()
	defer remove()
	if err != nil {
		return err
	}

	root := checkout.Root()
	build := images.Options{Root: root, Dir: root, Registry: values.registry, Architectures: images.SplitList(o.architectures)}
	if build.Source, err = images.SourceOf(ctx, root, os.Getenv); err != nil {
		return err
	}
	nodes, local, err := inspectNodes(ctx, c, build)
	if err != nil {
		return err
	}
	r := release{cluster: c, name: o.release, chart: filepath.Join(root, "charts", "spokedns"), values: values}
	rendered, err := r.render(ctx)
	if err != nil {
		return err
	}
	build.Programs = rendered.programs(values.registry, build.Source.Release)
	objects, err := rendered.contents()
	if err != nil {
		return err
	}
	if len(build.Architectures) == 0 {
		build.Architectures = architecturesFor(objects.podsWith(values.registry), nodes)
	}
	if err := checkPullPolicy(objects.pods); err != nil {
		return err
	}
	if _, err := output(r.helm(ctx, "list", "--short")); err != nil {
		return fmt.Errorf("kubectl's context does not let Helm read its releases: %w", err)
	}
	c.announceMissing(ctx, os.Stdout, objects, values)

	tag, err := deliver(ctx, build, local)
	if err != nil {
		return err
	}
	heading("helm upgrade --install %s", r.name)
	if err := r.install(ctx, rendered.crds(), tagValues(build.Programs, tag)); err != nil {
		return err
	}
	defer r.printNextUpgrade(os.Stdout, build.Programs, tag) // also if doctor finds a mistake in the values
	return check(ctx, r, build)
}

// inspectNodes returns the nodes if the build depends on them. Without a registry, it also returns how they get the images.
func inspectNodes(ctx context.Context, c cluster, build images.Options) (nodes []corev1.Node, local *localCluster, err error) {
	hasRegistry := build.Registry != images.Registry
	if hasRegistry && len(build.Architectures) > 0 {
		return nil, nil, nil
	}
	nodes, err = c.nodes(ctx)
	switch {
	case err != nil && hasRegistry:
		err = fmt.Errorf("the nodes' architectures are unknown (you can set ARCH=amd64 instead): %w", err)
	case err != nil:
		err = fmt.Errorf("without a registry in REGISTRY or global.spokednsRegistry, the nodes must be readable: %w", err)
	case !hasRegistry:
		local, err = localClusterOf(nodes, thisComputer(), archiveIn(build.Dir))
	}
	return nodes, local, err
}

// deliver builds the images, makes them available to the nodes, and returns their tag. local is nil if there is a registry.
func deliver(ctx context.Context, build images.Options, local *localCluster) (string, error) {
	if local == nil {
		return push(ctx, build)
	}
	return local.load(ctx, build, os.Stdout, func() bool { return awaitEnter(ctx, os.Stdin) })
}

func heading(format string, args ...any) { fmt.Printf("\033[1m==> "+format+"\033[0m\n", args...) }
