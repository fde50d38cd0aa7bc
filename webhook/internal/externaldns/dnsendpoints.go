package externaldns

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/rest"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/source"
	"sigs.k8s.io/external-dns/source/annotations"
	"sigs.k8s.io/external-dns/source/types"
)

// sourceConfigs returns the configurations of the sources. With --annotation-filter, the linked version of external-dns finds no
// DNSEndpoints. So the source crd gets a configuration without the filter, and the spec of each excluded DNSEndpoint is removed.
func sourceConfigs(config *upstream.Config, cluster *rest.Config) (all []*source.Config, err error) {
	add := func(c *upstream.Config, cluster *rest.Config) {
		if err == nil && len(c.Sources) > 0 {
			var added *source.Config
			added, err = source.NewSourceConfig(c, source.WithClientGenerator(Clients(cluster)))
			all = append(all, added)
		}
	}
	if config.AnnotationFilter == "" || !slices.Contains(config.Sources, types.CRD) {
		add(config, cluster)
		return all, err
	}
	selector, err := annotations.ParseFilter(config.AnnotationFilter)
	crd, others := *config, *config
	crd.Sources, crd.AnnotationFilter = []string{types.CRD}, ""
	others.Sources = slices.DeleteFunc(slices.Clone(config.Sources), func(name string) bool { return name == types.CRD })
	add(&others, cluster)
	add(&crd, withEditedObjects(cluster, "endpoints", func(u *unstructured.Unstructured) {
		if !selector.Matches(labels.Set(u.GetAnnotations())) {
			delete(u.Object, "spec")
		}
	}))
	return all, err
}
