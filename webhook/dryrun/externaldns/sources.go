package externaldns

import (
	"context"
	"fmt"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/source"
	"sigs.k8s.io/external-dns/source/types"
	"sigs.k8s.io/external-dns/source/wrappers"
)

// startSources starts all sources, and waits until they have read their objects.
func (e *ExternalDNS) startSources(ctx context.Context, cluster *rest.Config) error {
	for _, v := range otherAPIVersions(e.release) {
		cluster = withAPIVersion(cluster, v, e.warnings.add)
	}
	var sources []source.Source
	for _, name := range e.config.Sources {
		started, err := e.startSource(ctx, name, cluster)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		sources = append(sources, started)
	}
	return e.combine(sources)
}

func (e *ExternalDNS) startSource(ctx context.Context, name string, cluster *rest.Config) (source.Source, error) {
	c, err := source.NewSourceConfig(e.config)
	if err != nil {
		return nil, err
	}
	cluster = adaptSource(e.release, name, c, cluster)
	if name == types.SkipperRouteGroup {
		cluster, err = serveRouteGroups(ctx, cluster)
		if err != nil {
			return nil, err
		}
	}
	return source.BuildWithConfig(ctx, name, Clients(cluster), c)
}

// combine sets the source that reports the endpoints of all sources, with the flags that apply to all of them.
func (e *ExternalDNS) combine(sources []source.Source) error {
	c, err := source.NewSourceConfig(e.config)
	if err != nil {
		return err
	}
	all := wrappers.NewMultiSource(sources, c.DefaultTargets, c.ForceDefaultTargets)
	all = wrappers.NewDedupSource(all)
	if len(c.NAT64Networks) > 0 {
		all, err = wrappers.NewNAT64Source(all, c.NAT64Networks)
		if err != nil {
			return err
		}
	}
	if nets := endpoint.NewTargetNetFilterWithExclusions(c.TargetNetFilter, c.ExcludeTargetNets); nets.IsEnabled() {
		all = wrappers.NewTargetFilterSource(all, nets)
	}
	if c.PTRSupported {
		all = wrappers.NewPTRSource(all, c.CreatePTR)
	}
	e.source = wrappers.NewPostProcessor(all,
		wrappers.WithTTL(c.MinTTL),
		wrappers.WithPostProcessorPreferAlias(c.PreferAlias),
		wrappers.WithPostProcessorProvider(propertyFilter(e.release)),
	)
	return nil
}
