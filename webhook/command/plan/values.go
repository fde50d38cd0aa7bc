package plan

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/dryrun/release"
	"github.com/spokedns/spokedns/webhook/dryrun/release/render"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// destination is where the values of --values would be installed.
type destination struct {
	render.Target
	installed *oldPath // nil if there is no release yet, or no cluster is read
}

// gatewayAPI is the only API whose presence changes the names that the chart publishes.
const gatewayAPI = "gateway.networking.k8s.io/v1"

// destinationOf returns the installed release, or else the one that `make deploy` would install.
func (opts *flags) destinationOf(ctx context.Context, in *commandline.Invocation) (*destination, error) {
	d, namespace := &destination{Target: render.Target{Release: "dns", Namespace: "dns"}}, ""
	if in.HasFlag("--namespace") {
		d.Namespace, namespace = opts.Namespace, opts.Namespace
	}
	if len(opts.File) > 0 { // manifests can have any route
		d.APIs = []string{gatewayAPI + "/HTTPRoute", gatewayAPI + "/GRPCRoute", gatewayAPI + "/TLSRoute"}
		return d, nil
	}
	if err := d.readCluster(ctx, in, namespace); err != nil {
		return nil, fmt.Errorf("--values: the installed release cannot be read: %w. To plan without a cluster, add --file with manifests", err)
	}
	return d, nil
}

func (d *destination) readCluster(ctx context.Context, in *commandline.Invocation, namespace string) error {
	cluster := program.Kubernetes{Kubeconfig: in.Options.Kubernetes.Kubeconfig, Context: in.Options.Kubernetes.Context}
	cfg, ofContext, err := kubectl.ConfigAndNamespace(cluster, "spokedns-webhook/"+in.ProgramVersion)
	if err != nil {
		return err
	}
	api, err := listwatch.New(cfg)
	if err != nil {
		return err
	}
	var served metav1.APIResourceList
	if err := api.Get(ctx, "/apis/"+gatewayAPI, &served); err != nil && !listwatch.Refused(err, http.StatusNotFound) {
		return err
	}
	for _, resource := range served.APIResources {
		d.APIs = append(d.APIs, gatewayAPI+"/"+resource.Kind)
	}

	found, err := pod.FindInstalled(ctx, api, namespace, ofContext)
	if err != nil || found.Name == "" {
		return err
	}
	d.Release, d.Namespace = found.Name, found.Namespace
	d.installed = &oldPath{name: "release " + found.Name + " in namespace " + found.Namespace, content: found.Manifests}
	d.installed.release, err = release.Parse(d.installed.name, found.Manifests, found.Namespace)
	return err
}

// render returns the release that some files with values result in.
func (d *destination) render(files []render.File) *oldPath {
	var names []string
	for _, f := range files {
		names = append(names, f.Name)
	}
	p := &oldPath{name: strings.Join(names, ", ")}
	if p.content, p.err = render.Manifests(files, d.Target); p.err != nil {
		return p
	}
	if p.release, _ = release.Parse(p.name, p.content, d.Namespace); p.release == nil || p.release.Webhook == nil {
		p.release, p.err = nil, errors.New("must install the webhook, because only its names can be planned")
	}
	return p
}

// renderValues returns the release of --values.
func (opts *flags) renderValues(d *destination) (*release.Release, error) {
	var files []render.File
	for _, name := range opts.Values {
		content, err := manifest.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("--values: %w", err)
		}
		files = append(files, render.File{Name: name, Content: content})
	}
	rendered := d.render(files)
	if rendered.err != nil {
		return nil, fmt.Errorf("%s: %w", rendered.name, rendered.err)
	}
	return rendered.release, nil
}

// withOldValues replaces the files with values among the paths of --diff by one release.
func (d *destination) withOldValues(paths []*oldPath) (others []*oldPath) {
	var files []render.File
	for _, p := range paths {
		if commandline.IsHelmValues(p.content) {
			files = append(files, render.File{Name: p.name, Content: p.content})
		} else {
			others = append(others, p)
		}
	}
	if len(files) == 0 {
		return others
	}
	return append(others, d.render(files))
}
