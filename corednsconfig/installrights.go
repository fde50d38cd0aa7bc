package main

import (
	"context"
	"fmt"
	"io"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/charts"
	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/install"
	"github.com/spokedns/spokedns/internal/rbac"
	"github.com/spokedns/spokedns/internal/textfile"
)

// newInstaller returns an engine with these options for the specified chart, or for the one in this program.
func newInstaller(source install.Source, opts install.Options) (*install.Engine, error) {
	opts.Chart = install.NamedChart(source)
	if source.Chart == "" {
		var err error
		if opts.Chart, err = install.OpenChart(charts.Webhook, "webhook"); err != nil {
			return nil, err
		}
	}
	return install.New(opts), nil
}

// installRights returns the permissions to install external-dns as the DNSForwardings in the files specify.
func (r rightsCommand) installRights(ctx context.Context) ([]rbac.Right, error) {
	// Nothing is installed, so the engine needs no access to the management cluster.
	engine, err := newInstaller(r.ExternalDNS, install.Options{})
	if err != nil {
		return nil, err
	}

	var all []install.Right
	for _, file := range r.Forwardings {
		text, err := textfile.Read(file)
		if err != nil {
			return nil, fmt.Errorf("--forwarding: %w", err)
		}
		const maxSize = 3 << 20 // of a request to the API server
		if len(text) > maxSize {
			return nil, fmt.Errorf("--forwarding: %s: longer than %d MiB: must be one DNSForwarding", file, maxSize>>20)
		}
		var f v1alpha1.DNSForwarding
		if err := yaml.UnmarshalStrict(text, &f); err != nil {
			return nil, fmt.Errorf("--forwarding: %s: %w", file, err)
		}
		if f.Kind != "DNSForwarding" || f.Spec.ExternalDNS == nil {
			return nil, fmt.Errorf("--forwarding: %s: must be a DNSForwarding with spec.externalDNS", file)
		}

		for i, chosen := range f.Spec.ExternalDNS.Installs {
			rights, err := r.rightsOfInstall(ctx, engine, f, chosen)
			if err != nil {
				return nil, fmt.Errorf("--forwarding: %s: spec.externalDNS.installs[%d].%w", file, i, err)
			}
			all = install.Join(all, rights)
		}
	}
	return rbac.As[rbac.Right](all), nil
}

// rightsOfInstall returns the permissions for one installation.
func (r rightsCommand) rightsOfInstall(
	ctx context.Context, engine *install.Engine, f v1alpha1.DNSForwarding, chosen v1alpha1.Install,
) ([]install.Right, error) {
	const noDrainTimeout = 0
	desired, err := install.WishOf(chosen, install.Place{
		ClusterName: r.Cluster, ClusterNamespace: r.Cluster, Environment: f.Spec.ExternalDNS.Environment,
		ProviderName: f.Name, ProviderNamespace: r.Namespace,
	}, noDrainTimeout)
	if err != nil {
		return nil, err
	}
	return engine.Rights(ctx, desired)
}

// readOnly returns the rights without verbs that change objects.
func readOnly(rights []rbac.Right) (out []rbac.Right) {
	for _, r := range rights {
		var rules []rbacv1.PolicyRule
		for _, rule := range r.Rules {
			rule.Verbs = slices.DeleteFunc(slices.Clone(rule.Verbs), func(verb string) bool {
				return !slices.Contains([]string{"get", "list", "watch"}, verb)
			})
			if len(rule.Verbs) > 0 {
				rules = append(rules, rule)
			}
		}
		if len(rules) > 0 {
			out = append(out, rbac.Right{Namespace: r.Namespace, Rules: rules})
		}
	}
	return out
}

// chartValues prints permissions as values of this program's chart.
func chartValues(w io.Writer, rights []rbac.Right) error {
	var list []map[string]any
	for _, r := range rights {
		item := map[string]any{"rules": r.Rules}
		if r.Namespace != "" {
			item["namespace"] = r.Namespace
		}
		list = append(list, item)
	}
	text, err := yaml.Marshal(map[string]any{"local": map[string]any{"installRights": list}})
	if err != nil {
		return err
	}
	_, err = w.Write(text)
	return err
}
