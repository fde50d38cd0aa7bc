package plan

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"

	"github.com/spokedns/spokedns/webhook/config"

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
		return nil, fmt.Errorf("--values: the installed release cannot be read: %w. Select it with --context and --namespace, "+
			"or plan without a cluster by adding --file with manifests", err)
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
	d.Release, d.Namespace, d.Deployment = found.Name, found.Namespace, found.Deployment
	d.installed = &oldPath{name: "release " + found.Name + " in namespace " + found.Namespace, content: found.Manifests, isInstalled: true}
	d.installed.release, err = release.Parse(d.installed.name, found.Manifests, found.Namespace)
	return err
}

// render returns the release that some files with values result in.
func (d *destination) render(files []render.File) *oldPath {
	p := &oldPath{name: render.Names(files)}
	if p.content, p.err = render.Manifests(files, d.Target); p.err != nil {
		return p
	}
	if p.release, _ = release.Parse(p.name, p.content, d.Namespace); p.release == nil || p.release.Webhook == nil {
		p.release, p.err = nil, errors.New(p.name+": must install the webhook, because only its names can be planned")
	}
	return p
}

// renderValues returns the release of --values.
func (opts *flags) renderValues(d *destination) (*release.Release, error) {
	var files []render.File
	for _, name := range opts.Values {
		content, err := manifest.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("--values=%s: must be a file with Helm values: %w", name, err)
		}
		files = append(files, render.File{Name: name, Content: content})
	}
	rendered := d.render(files)
	return rendered.release, rendered.err
}

// inValues removes the positions from the mistakes in a configuration, because they are those in the file that the chart has written.
func (opts *flags) inValues(err error) error {
	if mistakes, isInvalid := errors.AsType[config.Mistakes](err); isInvalid && len(opts.Values) > 0 {
		for _, m := range mistakes {
			m.File, m.Line = strings.Join(opts.Values, ", "), 0
		}
	}
	return err
}

// rejectValuesAsManifests is for users of Helm, whose flag for values is -f.
func (opts *flags) rejectValuesAsManifests() error {
	for _, name := range opts.File {
		if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() { // a pipe can only be read once
			content, _ := manifest.ReadFile(name)
			if err := commandline.RejectHelmValues(name, content); err != nil {
				return fmt.Errorf("--file: %w", err)
			}
		}
	}
	return nil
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
